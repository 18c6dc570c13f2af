import Foundation
import ReeveNode
import ReeveModel
import Synchronization

/// Small files with data about attempts, so that a restarted agent finds it.
///
/// A file exists until the attempt's result has been acknowledged. Files aren't synced, because attempts
/// don't survive a crash of the machine.
final class AttemptFiles: Sendable {
  private let directory: String
  private let trackedAttempts: Mutex<Set<AttemptID>>

  /// - Parameters:
  ///   - directory: The directory of the files. It is created if necessary.
  ///   - attempts: The attempts whose files are kept. All others are deleted.
  /// - Throws: An error of the file system.
  init(directory: String, keeping attempts: Set<AttemptID>) throws {
    self.directory = directory
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    var knownAttempts: Set<AttemptID> = []
    for name in try FileManager.default.contentsOfDirectory(atPath: directory) {
      if let attempt = UInt64(name).map({ AttemptID($0) }), attempts.contains(attempt) {
        knownAttempts.insert(attempt)
      } else {
        try? FileManager.default.removeItem(atPath: "\(directory)/\(name)")
      }
    }
    self.trackedAttempts = Mutex(knownAttempts)
  }

  private func path(_ attempt: AttemptID) -> String { "\(directory)/\(attempt.rawValue)" }

  /// Replaces the file atomically. Concurrent readers get the old content.
  func write(_ bytes: Data, of attempt: AttemptID) throws {
    let path = path(attempt)
    let newPath = "\(path).new"
    try bytes.write(to: URL(filePath: newPath))
    guard rename(newPath, path) == 0 else {
      throw DataError(.system, "can't write \(path): \(String(cString: strerror(errno)))")
    }
    trackedAttempts.withLock { _ = $0.insert(attempt) }
  }

  /// - Returns: `nil` if there is no file.
  func read(_ attempt: AttemptID) -> Data? {
    guard trackedAttempts.withLock({ $0.contains(attempt) }) else { return nil }
    return try? Data(contentsOf: URL(filePath: path(attempt)))
  }

  func remove(_ attempts: [AttemptID]) {
    let removedAttempts = trackedAttempts.withLock { knownAttempts in
      attempts.filter { knownAttempts.remove($0) != nil }
    }
    for attempt in removedAttempts { unlink(path(attempt)) }
  }
}
