import Foundation
import ReeveTestSupport

/// A virtual environment that `Scripts/setup` installs.
enum PythonTools: String {
  /// The Python package of this checkout, Dask and scikit-learn.
  case adapters
  /// Also Spark, Ray, Snakemake and Jupyter.
  case frameworks
  case schemathesis

  /// Returns the directory with `python3` and the other programs.
  func directory() throws -> String {
    let path = "\(Repository.root.path)/.build/\(rawValue)-tools/bin"
    guard access("\(path)/python3", X_OK) == 0 else {
      throw TestFailure("\(path) is missing: run Scripts/setup with the name of the suite")
    }
    return path
  }
}
