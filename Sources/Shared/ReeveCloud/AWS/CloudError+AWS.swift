extension CloudError {
  /// Reads the error in an answer of EC2, STS or S3.
  package init(response: CloudResponse) {
    let tree = try? XMLTree(parsing: response.body)
    let code = tree?.first(named: "Code")?.text
    let text = tree?.first(named: "Message")?.text.trimmed ?? ""
    let name = code ?? "HTTP status \(response.status)"
    let detail = text.hasSuffix(".") ? text.dropLast() : text[...]
    let message = text.isEmpty ? name : "\(detail.prefix(Self.messageLengthMax)) (\(name))"
    self.init(Self.cause(ofStatus: response.status), message, code: code, status: response.status)
    if let code { classify(code) }
  }

  /// EC2 appends a long encoded text to some errors.
  private static let messageLengthMax = 400

  private static func cause(ofStatus status: Int) -> CloudErrorCause {
    switch status {
    case 401: .credentials
    case 403: .denied
    case 404: .notFound
    case 408: .timeout
    case 412: .alreadyExists
    case 429, 500, 502...504: .busy
    default: .invalid
    }
  }

  private mutating func classify(_ code: String) {
    switch code {
    case "ExpiredToken", "ExpiredTokenException", "RequestExpired", "TokenRefreshRequired":
      cause = .credentials
      message = "the session token has expired (\(code))"
      hint = "renew the AWS credentials, or use a role or a credential_process, which renew themselves"
    case "AuthFailure", "InvalidAccessKeyId", "InvalidClientTokenId", "InvalidToken", "InvalidSecurity",
      "SignatureDoesNotMatch":
      cause = .credentials
      message = "the credentials were rejected (\(code))"
      hint = "check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the profile in ~/.aws"
    case "RequestTimeTooSkewed":
      cause = .credentials
      hint = "correct the clock of this machine"
    case "AccessDenied", "UnauthorizedOperation":
      cause = .denied
    case "Throttling", "ThrottlingException", "RequestLimitExceeded", "RequestThrottled", "SlowDown",
      "InternalError", "ConditionalRequestConflict":
      cause = .busy
    case "RequestTimeout":
      cause = .timeout
    case "BadDigest", "XAmzContentSHA256Mismatch", "IncompleteBody":
      cause = .corrupt
    default:
      // EC2 reports missing capacity with status 500, but another pool is better than another try.
      if code.hasPrefix("Insufficient") || code == "NoSuchBucket" { cause = .invalid }
    }
  }
}
