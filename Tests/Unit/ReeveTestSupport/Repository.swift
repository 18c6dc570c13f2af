package import Foundation

/// The checkout whose tests run.
package enum Repository {
  /// `Scripts/test` names it, because it compiles a copy of the sources.
  package static let root =
    directory(in: "REEVE_REPOSITORY") ?? URL(filePath: #filePath + "/../../../..").standardized

  /// Returns the place of a file, given its path from the root.
  package static func file(_ path: String) -> URL { root.appending(path: path) }

  /// Finds a file or directory in the data that isn't part of the repository. `nil`: missing on this machine.
  package static func sharedData(_ path: String) -> URL? {
    let usual = root.deletingLastPathComponent().appending(path: "shared/data")
    let found = (directory(in: "REEVE_SHARED_DATA") ?? usual).appending(path: path)
    return FileManager.default.fileExists(atPath: found.path) ? found : nil
  }

  private static func directory(in variable: String) -> URL? {
    ProcessInfo.processInfo.environment[variable].map { URL(filePath: $0) }
  }
}
