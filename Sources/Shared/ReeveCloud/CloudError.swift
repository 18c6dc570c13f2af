/// The reason why a call to a cloud service failed.
package enum CloudErrorCause: Sendable {
  /// No connection was made, or it broke.
  case unreachable
  case timeout
  /// The service limits the rate of requests, or has an internal error.
  case busy
  /// The credentials are missing, wrong or expired.
  case credentials
  /// The credentials lack a permission.
  case denied
  case notFound
  case alreadyExists
  /// The request or a setting is wrong.
  case invalid
  /// The answer can't be read, or the data doesn't match its checksum.
  case corrupt
  /// A file on this machine can't be read or written.
  case localFile
}

/// A failed call to a cloud service, in words for the user.
package struct CloudError: Error, Equatable, CustomStringConvertible {
  package var cause: CloudErrorCause
  package var message: String
  /// The next step for the user.
  package var hint: String?
  /// The service's name for the error, such as `NoSuchBucket`.
  package var code: String?
  /// The HTTP status. `nil`: no answer arrived.
  package var status: Int?

  package init(
    _ cause: CloudErrorCause,
    _ message: String,
    hint: String? = nil,
    code: String? = nil,
    status: Int? = nil
  ) {
    self.cause = cause
    self.message = message
    self.hint = hint
    self.code = code
    self.status = status
  }

  /// Whether the same call may succeed a moment later.
  package var isTransient: Bool { [.unreachable, .timeout, .busy, .corrupt].contains(cause) }

  package var description: String { hint.map { "\(message): \($0)" } ?? message }
}
