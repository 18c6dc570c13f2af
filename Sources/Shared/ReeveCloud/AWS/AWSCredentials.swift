package import FoundationEssentials

/// The keys that sign requests to AWS.
package struct AWSCredentials: Sendable, Equatable, CustomStringConvertible {
  package var accessKey: String
  package var secretKey: String
  package var sessionToken: String?
  /// `nil`: unknown, or never.
  package var expiry: Date?

  package init(accessKey: String, secretKey: String, sessionToken: String? = nil, expiry: Date? = nil) {
    self.accessKey = accessKey
    self.secretKey = secretKey
    self.sessionToken = sessionToken
    self.expiry = expiry
  }

  /// The secrets are left out, so that they never reach a log.
  package var description: String { accessKey }
}

extension AWSCredentials {
  private struct OptionalText: Decodable {
    let text: String?

    init(from decoder: any Decoder) { text = try? String(from: decoder) }
  }

  /// Reads the JSON of a `credential_process`, a container endpoint or the metadata service.
  init(json: [UInt8], from source: String) throws {
    let document = try? JSONDecoder().decode([String: OptionalText].self, from: Data(json))
    try self.init(fields: document?.compactMapValues(\.text) ?? [:], from: source)
  }

  /// Reads the answer of STS.
  init(answer: XMLTree) throws {
    let fields = answer.first(named: "Credentials")?.children.map { ($0.name, $0.text) } ?? []
    try self.init(fields: Dictionary(fields) { first, _ in first }, from: "STS")
  }

  private init(fields: [String: String], from source: String) throws {
    guard let accessKey = fields.setting("AccessKeyId"), let secretKey = fields.setting("SecretAccessKey")
    else {
      throw CloudError(.credentials, "\(source) returned no AccessKeyId and SecretAccessKey")
    }
    self.init(
      accessKey: accessKey,
      secretKey: secretKey,
      sessionToken: fields.setting("SessionToken", "Token")
    )
    guard let time = fields.setting("Expiration") else { return }
    expiry = try? Date(time, strategy: .iso8601)
    if expiry == nil {
      throw CloudError(.credentials, "\(source) returned the invalid Expiration \"\(time)\"")
    }
  }
}
