package import ReeveAPI
package import ReeveModel

/// A message with the result of a command: a task, an attempt, or a job with one task.
package protocol EndedMessage {
  var reason: Reeve_Api_V1_FailureReason { get }
  var exitCode: Int32 { get }
  var hasExitCode: Bool { get }
  var signal: Int32 { get }
  var hasSignal: Bool { get }
}

extension Reeve_Api_V1_Task: EndedMessage {}
extension Reeve_Api_V1_Attempt: EndedMessage {}
extension Reeve_Api_V1_Job: EndedMessage {}

extension EndedMessage {
  /// The reason, with its code and its rules. Both enums use the same numbers.
  package var failure: FailureReason {
    FailureReason(rawValue: UInt8(clamping: reason.rawValue)) ?? .exitUnknown
  }

  /// The exit code, or the negated number of the signal. 0 if there is neither.
  package var status: Int32 { hasSignal ? -signal : exitCode }

  /// The reason in words, such as `exit code 3`.
  var failureWords: String { failure.words(status: status) }
  var exitCodeValue: Value { hasExitCode ? .integer(exitCode) : .null }
  var signalValue: Value { hasSignal ? .integer(signal) : .null }
}
