import Glibc
package import ReeveModel

/// Identifies a checkpoint of a task. The newest one of the highest attempt counts.
package struct Checkpoint: Hashable, Comparable, Sendable, CustomStringConvertible {
  package var attempt: AttemptID
  /// Starts at 1 for each attempt.
  package var serial: UInt32

  package init(attempt: AttemptID, serial: UInt32) {
    self.attempt = attempt
    self.serial = serial
  }

  /// Parses the format of `description`.
  package init?(_ text: some StringProtocol) {
    let parts = text.split(separator: "-", omittingEmptySubsequences: false)
    guard parts.count == 2, let attempt = AttemptID(text: parts[0]), let serial = UInt32(parts[1]) else {
      return nil
    }
    self.init(attempt: attempt, serial: serial)
  }

  package var description: String { "\(attempt)-\(serial)" }

  package static func < (a: Checkpoint, b: Checkpoint) -> Bool {
    (a.attempt, a.serial) < (b.attempt, b.serial)
  }
}

// The layout that all stores have in common.
extension Checkpoint {
  /// The previous checkpoint is kept in case the last one is damaged.
  package static let keptPerTask = 2
  static let fileEnding = ".tar.zst"

  package var fileName: String { "\(self)\(Self.fileEnding)" }

  /// `nil`: the file is no checkpoint.
  package init?(fileName: some StringProtocol) {
    guard fileName.hasSuffix(Self.fileEnding) else { return nil }
    self.init(fileName.dropLast(Self.fileEnding.count))
  }

  /// The name of the directory for a task's checkpoints.
  package static func directoryName(of task: String) -> String { KeptAttempt.directoryName(task) }
}

/// Stores the checkpoints of tasks. Their next attempts can continue from them on any node.
///
/// Tasks are named `JOB/TASK`.
package protocol CheckpointStore: Sendable {
  /// Returns the checkpoints of a task, newest first.
  func list(_ task: String) throws(DataError) -> [Checkpoint]
  /// Stores a checkpoint that `fill` writes to the given path, unless `fill` returns `false`.
  ///
  /// If anything fails, nothing is stored. Afterwards, this checkpoint, the previous one and those of later
  /// attempts remain. Older ones are deleted.
  func keep(
    _ checkpoint: Checkpoint,
    of task: String,
    _ fill: (String) throws(DataError) -> Bool
  ) throws(DataError)
  /// Calls `body` with the path of a checkpoint. The path is valid only during the call.
  func read(
    _ checkpoint: Checkpoint,
    of task: String,
    _ body: (String) throws(DataError) -> Void
  ) throws(DataError)
  /// Deletes the checkpoints of an attempt and all earlier ones.
  func drop(_ task: String, upTo attempt: AttemptID) throws(DataError)
}
