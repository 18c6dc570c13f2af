/// The server and the region of a bucket.
package struct S3Endpoint: Sendable {
  private let bucket: String
  /// `nil`: AWS.
  private let server: String?
  /// The `addressing_style` of the profile.
  private let style: String?
  /// A wrong region is corrected by the first answer.
  package var region: String

  /// - Throws: a `CloudError` if the configuration can't be read.
  package init(of bucket: String, in session: AWSSession) async throws {
    self.bucket = bucket
    server = try session.endpoint(of: "s3")
    style = try session.profile()["s3.addressing_style"]
    region = try await session.region() ?? "us-east-1"
  }

  /// The URL of a key. The bucket is in the host name at AWS, and in the path at other servers.
  /// - Throws: a `CloudError` if the server's URL or the region is invalid.
  package func url(of key: String) throws -> String {
    let address = try WebAddress(server ?? "https://\(AWSSession.host(of: "s3", in: region))")
    // The certificate of AWS doesn't cover names with dots.
    let fitsHost = bucket.allSatisfy { $0.isLowercase || $0.isNumber || $0 == "-" }
    let path = key.percentEncoded(keepingSlashes: true)
    if style == "virtual" || (style != "path" && server == nil && fitsHost) {
      return "\(address.scheme)://\(bucket).\(address.authority)\(address.path)/\(path)"
    }
    return "\(address.scheme)://\(address.authority)\(address.path)/\(bucket)\(key.isEmpty ? "" : "/")\(path)"
  }

  /// The region that a rejection names instead of this one. `nil`: it has another cause.
  func correctRegion(in response: CloudResponse) -> String? {
    guard [301, 307, 400].contains(response.status) else { return nil }
    let bucketRegion =
      response.headers["x-amz-bucket-region"] ?? (try? XMLTree(parsing: response.body))?.text("Region")
    return bucketRegion == region || bucketRegion == "" ? nil : bucketRegion
  }
}
