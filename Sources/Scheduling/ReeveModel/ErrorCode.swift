/// An error that a user can fix: a code for scripts, the field, the problem and the next step.
package struct Refusal: Error, Hashable, Sendable, CustomStringConvertible {
  package enum Code: String, Sendable, CaseIterable {
    case invalid
    case unknownKey = "unknown-key"
    case syntax
    case cycle
    case unknownDependency = "unknown-dependency"
    case duplicate
    case exceedsLargestNode = "exceeds-largest-node"
    case noMatchingNode = "no-matching-node"
    case conflict
    case notFound = "not-found"
    case tooLarge = "too-large"
    case denied
    case unavailable
    case rateLimited = "rate-limited"
  }

  package var code: Code
  /// For `rateLimited`: the time after which the client should repeat its request.
  package var retryMillis: Int32 = 0
  /// Path of the wrong field, such as `tasks[4].memory`. Empty: the error concerns the whole input.
  package var field: String
  /// The problem with its value, in lower case and without a final period: `job "nightly" not found`.
  package var message: String
  /// The next step, in the same form: ``list all jobs with `reeve ps --all` ``. Empty: there is none.
  package var hint: String

  package init(_ code: Code, field: String = "", _ message: String, hint: String = "") {
    self.code = code
    self.field = field
    self.message = message
    self.hint = hint
  }

  /// The message and the hint in one line, for places that have room for only one text.
  package var text: String { hint.isEmpty ? message : "\(message); \(hint)" }

  package var description: String { field.isEmpty ? text : "\(field): \(text)" }
}
