import Foundation

/// Finds a file or directory in the data that isn't part of the repository. `nil`: missing on this machine.
func sharedData(_ path: String) -> URL? {
  let package = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
    .deletingLastPathComponent().deletingLastPathComponent()
  let named = ProcessInfo.processInfo.environment["REEVE_SHARED_DATA"].map { URL(filePath: $0) }
  let data = named ?? package.deletingLastPathComponent().appending(path: "shared/data")
  let found = data.appending(path: path)
  return FileManager.default.fileExists(atPath: found.path) ? found : nil
}
