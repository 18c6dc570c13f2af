/// The part of its node's disk that an attempt occupies.
package struct DiskUse: Hashable, Sendable {
  package var bytes: Int64
  /// The number of files and directories.
  package var files: Int64

  package init(bytes: Int64 = 0, files: Int64 = 0) { (self.bytes, self.files) = (bytes, files) }
}
