import AsyncHTTPClient
import FoundationEssentials
import NIOHTTP1
import Synchronization

/// A client of S3 and of compatible servers, such as Google Cloud Storage, MinIO, Ceph and SeaweedFS.
///
/// Each call retries transient errors, has a time limit, and can be cancelled. It throws a `CloudError` that names
/// the object and the next step. Making a client reads no file and opens no connection.
package final class S3Client: Sendable {
  /// The `code` of the error for a stored object that is damaged.
  package static let checksumMismatch = "ChecksumMismatch"
  /// A request that moves fewer bytes per second fails, so that a trickle can't block its caller for ever.
  private static let speedMin: Int64 = 32 << 10

  private let session: AWSSession
  let options: S3Options
  private let endpoints = Mutex<[String: S3Endpoint]>([:])

  package init(session: AWSSession = AWSSession(), options: S3Options = S3Options()) {
    self.session = session
    self.options = options
  }

  /// Runs `body` with retries, and explains its error as one of `call`.
  func retrying<Value>(_ call: S3Call, _ body: () async throws -> Value) async throws -> Value {
    do { return try await options.retry.run(body) } catch let error as CloudError {
      throw call.explain(error)
    }
  }

  /// Sends a call with retries.
  @discardableResult func perform(_ call: S3Call) async throws -> CloudResponse {
    try await retrying(call) { try await send(call) }
  }

  func send(_ call: S3Call) async throws -> CloudResponse {
    try await send(call, read: CloudResponse.collecting)
  }

  /// Sends a call once, or twice if the bucket is in another region. `read` gets only a successful response.
  func send<Value: Sendable>(
    _ call: S3Call,
    read: @escaping @Sendable (HTTPClientResponse) async throws -> Value
  ) async throws -> Value {
    let first = try await endpoint(of: call.location.bucket)
    do {
      return try await send(call, to: first, read: read)
    } catch let error as CloudError {
      let second = try await endpoint(of: call.location.bucket)
      guard second.region != first.region else { throw error }
      return try await send(call, to: second, read: read)
    }
  }

  private func endpoint(of bucket: String) async throws -> S3Endpoint {
    if let cachedEndpoint = endpoints.withLock({ $0[bucket] }) { return cachedEndpoint }
    let newEndpoint = try await S3Endpoint(of: bucket, in: session)
    endpoints.withLock { $0[bucket] = $0[bucket] ?? newEndpoint }
    return newEndpoint
  }

  private func send<Value: Sendable>(
    _ call: S3Call,
    to endpoint: S3Endpoint,
    read: @escaping @Sendable (HTTPClientResponse) async throws -> Value
  ) async throws -> Value {
    let url = try endpoint.url(of: call.isListing ? "" : call.location.key)
    let query = call.query.isEmpty ? "" : "?\(call.query.formEncoded)"
    var request = CloudRequest(call.method, url + query, headers: call.headers, body: call.body)
    if call.part == nil { request.headers["x-amz-content-sha256"] = SignatureV4.digest(call.body) }
    let stall = options.stall * call.timeoutFactor
    return try await session.signing(for: "s3", in: endpoint.region) { signer in
      try await session.http.exchange(
        signer.sign(request, at: .now),
        streaming: call.part.map { .stream($0, length: .known(call.size)) },
        stall: stall,
        total: stall * 2 + .seconds(call.size / Self.speedMin)
      ) { response in
        if (200..<300).contains(response.status.code) { return try await read(response) }
        let rejection = try await CloudResponse.collecting(response)
        if let region = endpoint.correctRegion(in: rejection) {
          self.endpoints.withLock { $0[call.location.bucket]?.region = region }
        }
        throw CloudError(response: rejection)
      }
    }
  }
}
