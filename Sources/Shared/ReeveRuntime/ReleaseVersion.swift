/// The release of Reeve. The Python package has the same version.
package let releaseVersion = "0.1.0"
