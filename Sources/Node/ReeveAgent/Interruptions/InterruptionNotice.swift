import Foundation
import ReeveModel
import ReeveRuntime

/// The announcement that a machine will be taken away.
struct InterruptionNotice: Sendable {
  /// The event, such as `AWS will terminate the instance`.
  var cause: String
  var deadline: Date
  /// Whether the agent exits when it has handed everything over. Otherwise it serves its files to the end.
  var endsAgent = false

  /// The cause with the deadline, for `reeve nodes`.
  var text: String { "\(cause) at \(deadline.formatted(.iso8601))" }

  var timeLeft: TimeSpan { .microseconds(Int64(max(0, deadline.timeIntervalSinceNow) * 1e6)) }
}

// The notice on disk. A restarted agent needs it, because a signal isn't repeated.
extension InterruptionNotice {
  /// Reads a notice. `nil`: there is none, or its deadline has passed.
  init?(file: String) {
    let lines = (try? String(contentsOfFile: file, encoding: .utf8))?.split(separator: "\n") ?? []
    guard lines.count == 3, let micros = Int64(lines[1]), let endsAgent = Bool(String(lines[2])) else {
      return nil
    }
    self.init(cause: String(lines[0]), deadline: Date(WallTime(microseconds: micros)), endsAgent: endsAgent)
    guard timeLeft > .zero else { return nil }
  }

  func write(to file: String) throws(Refusal) {
    try writeWhole("\(cause)\n\(WallTime(deadline).microseconds)\n\(endsAgent)\n", to: file)
  }
}
