/// An invalid message that no version of Reeve sends. The receiver closes the connection and logs the error.
package struct WireError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The path of the field, such as `templates[4].resources.memory`. Empty: the whole message.
  package private(set) var field: String
  /// Describes the problem and contains the invalid value.
  package let problem: String

  package init(_ field: String, _ problem: String) {
    self.field = field
    self.problem = problem
  }

  package var message: String { field.isEmpty ? problem : "\(field): \(problem)" }
  package var description: String { message }

  /// Adds the name of the enclosing field to the path.
  func inside(_ outer: String) -> WireError {
    var error = self
    error.field =
      if field.isEmpty { outer } else if field.hasPrefix("[") { outer + field } else { "\(outer).\(field)" }
    return error
  }
}
