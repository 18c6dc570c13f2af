import Foundation
import ReeveModel

struct LogPiece: Sendable {
  /// The latest attempt of the task, which wrote the bytes.
  var attempt: AttemptID
  /// Position in the stream. This is higher than requested if the requested bytes were discarded.
  var offset: UInt64
  var bytes: Data
  /// The current size of the whole stream.
  var size: UInt64

  init(of attempt: AttemptID, offset: UInt64, bytes: Data, size: UInt64) {
    self.attempt = attempt
    self.offset = offset
    self.bytes = bytes
    self.size = size
  }
}

/// Selects the output of a task and the position to start from.
struct LogFollow: Sendable {
  var task: TaskSelector
  var stdout = true
  var stderr = true
  var tail = LogTail()
  /// The only attempt to read. `.none`: the latest one, and all later ones.
  var attempt = AttemptID.none
}

/// The maximum amount of existing output to read of each stream. 0: unlimited.
struct LogTail: Hashable, Sendable {
  var bytes: UInt64 = 0
  var lines: UInt64 = 0
}

enum LogUpdate: Sendable {
  case output(isStderr: Bool, LogPiece)
  /// Nothing has changed. Writing this to the client detects closed connections.
  case heartbeat
  /// The last event: the ended task, and why some of its output is missing.
  case ended(TaskView, missing: Refusal?)
}
