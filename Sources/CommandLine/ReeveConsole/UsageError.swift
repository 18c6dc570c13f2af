import Glibc

/// A command line that can't be understood, or a file that can't be read.
package struct UsageError: Error, CustomStringConvertible {
  /// The problem with its value, in lower case and without a final period.
  package var message: String
  /// The next step, in the same form. Empty: there is none.
  package var hint: String
  /// The option with the wrong value. Empty: the message names it.
  package var field: String

  package init(_ message: String, hint: String = "", field: String = "") {
    self.message = message
    self.hint = hint
    self.field = field
  }

  package var description: String {
    (field.isEmpty ? "" : "\(field): ") + message + (hint.isEmpty ? "" : "; \(hint)")
  }

  /// The error for a file that can't be read. `errno` has the reason.
  package static func unreadable(_ name: String) -> UsageError {
    UsageError(
      "can't read \(name): \(String(cString: strerror(errno)))",
      hint: "check the path and its permissions"
    )
  }

  /// The error for two options that exclude each other.
  package static func conflict(_ first: String, _ second: String, hint: String = "use only one of them")
    -> UsageError
  {
    UsageError("\(first) and \(second) can't be combined", hint: hint)
  }

  /// The error for a number outside of its range.
  package static func outOfRange(_ option: String, _ value: some CustomStringConvertible, use range: String)
    -> UsageError
  {
    UsageError("\(option) \(value) is out of range", hint: "use \(range)")
  }
}
