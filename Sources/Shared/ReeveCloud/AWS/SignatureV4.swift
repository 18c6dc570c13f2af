import Crypto
package import FoundationEssentials

/// Signs requests with AWS Signature Version 4.
///
/// See "Create a signed AWS API request" in the IAM User Guide. The path is signed as it is, which is right for S3
/// and for services with the path `/`.
package struct SignatureV4: Sendable {
  private let credentials: AWSCredentials
  private let service: String
  private let region: String

  package init(credentials: AWSCredentials, service: String, region: String) {
    self.credentials = credentials
    self.service = service
    self.region = region
  }

  /// Adds the headers `authorization`, `host`, `x-amz-date` and the session token. All headers are signed.
  ///
  /// If the request has the header `x-amz-content-sha256`, its value stands for the body.
  /// - Throws: a `CloudError` if the URL is invalid.
  package func sign(_ request: CloudRequest, at date: Date) throws -> CloudRequest {
    let address = try WebAddress(request.url)
    let time = Date.ISO8601FormatStyle(dateSeparator: .omitted, timeSeparator: .omitted).format(date)
    var request = request
    request.headers["host"] = address.authority
    request.headers["x-amz-date"] = time
    request.headers["x-amz-security-token"] = credentials.sessionToken
    let headers = request.headers.sorted { $0.key < $1.key }
    let names = headers.map(\.key).joined(separator: ";")
    let canonical = [
      request.method, address.path.isEmpty ? "/" : address.path, Self.canonical(query: address.query),
      headers.map { "\($0):\($1.split(separator: " ").joined(separator: " "))\n" }.joined(), names,
      request.headers["x-amz-content-sha256"] ?? Self.digest(request.body),
    ]
    let scope = [String(time.prefix(8)), region, service, "aws4_request"]
    let text = [
      "AWS4-HMAC-SHA256", time, scope.joined(separator: "/"),
      Self.digest(Array(canonical.joined(separator: "\n").utf8)),
    ]
    let signature = (scope + [text.joined(separator: "\n")]).reduce(
      Array("AWS4\(credentials.secretKey)".utf8)
    ) {
      Array(HMAC<SHA256>.authenticationCode(for: Array($1.utf8), using: SymmetricKey(data: $0)))
    }
    request.headers["authorization"] =
      "AWS4-HMAC-SHA256 Credential=\(credentials.accessKey)/\(scope.joined(separator: "/")), "
      + "SignedHeaders=\(names), Signature=\(signature.hexadecimal)"
    return request
  }

  static func digest(_ bytes: [UInt8]) -> String { SHA256.hash(data: bytes).hexadecimal }

  private static func canonical(query: String) -> String {
    let pairs = query.split(separator: "&").map { pair in
      (pair.prefix { $0 != "=" }, pair.drop { $0 != "=" }.dropFirst())
    }
    return pairs.sorted(by: <).map { "\($0)=\($1)" }.joined(separator: "&")
  }
}
