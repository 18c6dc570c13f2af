import Synchronization

/// A client of the instance metadata service of EC2, version 2 (IMDSv2).
package final class InstanceMetadata: Sendable {
  /// The longest lifetime that the service grants. It rejects an expired token, and the client gets a new one.
  private static let tokenSeconds = 21600

  private let http: CloudHTTP
  /// `nil`: the service is switched off.
  private let endpoint: String?
  private let timeout: Duration
  private let token = Mutex<String?>(nil)

  /// - Parameters:
  ///   - environment: may have `AWS_EC2_METADATA_SERVICE_ENDPOINT` and `AWS_EC2_METADATA_DISABLED`.
  ///   - timeout: the limit of each request. It is short, because machines outside EC2 get no answer.
  package init(environment: [String: String], timeout: Duration = .seconds(1)) {
    http = CloudHTTP(environment: environment)
    let url = environment.setting("AWS_EC2_METADATA_SERVICE_ENDPOINT") ?? "http://169.254.169.254"
    let isDisabled = environment["AWS_EC2_METADATA_DISABLED"]?.lowercased() == "true"
    endpoint = isDisabled ? nil : url.withoutFinalSlash
    self.timeout = timeout
  }

  /// Reads a path below `latest`, such as `meta-data/instance-id`.
  /// - Returns: `nil` if the path doesn't exist.
  /// - Throws: a `CloudError` if the service is off or doesn't answer.
  package func get(_ path: String) async throws -> String? {
    var response = try await send("GET", path, ["x-aws-ec2-metadata-token": currentToken()])
    if response.status == 401 {
      token.withLock { $0 = nil }
      response = try await send("GET", path, ["x-aws-ec2-metadata-token": currentToken()])
    }
    return response.status == 404 ? nil : try Self.text(of: response)
  }

  private func currentToken() async throws -> String {
    if let cachedToken = token.withLock({ $0 }) { return cachedToken }
    let lifetime = ["x-aws-ec2-metadata-token-ttl-seconds": "\(Self.tokenSeconds)"]
    let newToken = try Self.text(of: await send("PUT", "api/token", lifetime)).trimmed
    token.withLock { $0 = newToken }
    return newToken
  }

  private func send(_ method: String, _ path: String, _ headers: [String: String]) async throws
    -> CloudResponse
  {
    guard let endpoint else { throw CloudError(.invalid, "AWS_EC2_METADATA_DISABLED is set") }
    return try await http.send(
      CloudRequest(method, "\(endpoint)/latest/\(path)", headers: headers),
      timeout: timeout
    )
  }

  private static func text(of response: CloudResponse) throws -> String {
    if response.isSuccess { return response.text }
    var error = CloudError(response: response)
    error.message = "the metadata service answered with HTTP status \(response.status)"
    throw error
  }
}
