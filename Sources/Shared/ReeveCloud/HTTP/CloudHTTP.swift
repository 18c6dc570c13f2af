import AsyncHTTPClient
import Glibc
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL

/// Sends HTTP requests with time limits. It follows no redirects.
///
/// The value is cheap. Threads and connections are made by the first request.
package struct CloudHTTP: Sendable {
  /// The longest body that is kept in memory. A page of 1,000 EC2 instances has about 10 MB.
  static let bodyBytesMax = 64 << 20

  private let environment: [String: String]

  /// - Parameter environment: may have `HTTPS_PROXY`, `HTTP_PROXY`, `NO_PROXY` and `AWS_CA_BUNDLE`.
  package init(environment: [String: String]) { self.environment = environment }

  /// Sends a request once, and returns the response with any status.
  /// - Throws: a `CloudError` if no complete response arrives within `timeout`.
  @concurrent
  package func send(_ request: CloudRequest, timeout: Duration = .seconds(30)) async throws -> CloudResponse {
    try await exchange(request, stall: timeout, total: timeout, read: CloudResponse.collecting)
  }

  /// Sends a request once, and lets `read` consume the response.
  ///
  /// `stall` limits the time without progress, and `total` the whole exchange.
  @concurrent
  func exchange<Value: Sendable>(
    _ request: CloudRequest,
    streaming body: HTTPClientRequest.Body? = nil,
    stall: Duration,
    total: Duration,
    read: @escaping @Sendable (HTTPClientResponse) async throws -> Value
  ) async throws -> Value {
    let address = try WebAddress(request.url)
    let client = try ConnectionSettings(for: address, environment: environment, stall: stall).client()
    var message = HTTPClientRequest(url: request.url)
    message.method = HTTPMethod(rawValue: request.method)
    message.headers = HTTPHeaders(Array(request.headers))
    message.body = body ?? (request.body.isEmpty ? nil : .bytes(request.body))
    do {
      return try await withThrowingTaskGroup(of: Value?.self) { [message] group in
        group.addTask { try await read(try await client.execute(message, deadline: .distantFuture)) }
        group.addTask {
          try await Task.sleep(for: total)
          return nil
        }
        defer { group.cancelAll() }
        guard let value = try await group.next() ?? nil else { throw Self.timeout(of: address, after: total) }
        return value
      }
    } catch {
      try Task.checkCancellation()
      throw Self.explain(error, from: address, stall: stall)
    }
  }

  private static func timeout(of address: WebAddress, after time: Duration) -> CloudError {
    let seconds = time.components.seconds
    let milliseconds = Int(time / .milliseconds(1))
    return CloudError(
      .timeout,
      "\(address.authority) didn't answer within \(seconds > 0 ? "\(seconds)s" : "\(milliseconds)ms")",
      hint: "check the service and the network to it"
    )
  }

  private static func explain(_ error: any Error, from address: WebAddress, stall: Duration) -> CloudError {
    let timeouts: [HTTPClientError] = [
      .readTimeout, .writeTimeout, .connectTimeout, .tlsHandshakeTimeout, .httpProxyHandshakeTimeout,
      .getConnectionFromPoolTimeout,
    ]
    var reason = "\(error)"
    switch error {
    case let error as CloudError: return error
    case let error as HTTPClientError where timeouts.contains(error):
      return timeout(of: address, after: stall)
    case ChannelError.connectTimeout: return timeout(of: address, after: stall)
    case NIOSSLError.handshakeFailed, is NIOSSLExtraError:
      return CloudError(
        .unreachable,
        "the TLS handshake with \(address.authority) failed",
        hint:
          "check that it serves https, and set AWS_CA_BUNDLE if its certificate is from your own authority"
      )
    case is NIOTooManyBytesError:
      return CloudError(
        .invalid,
        "the answer of \(address.authority) is longer than \(bodyBytesMax >> 20) MiB"
      )
    case let error as NIOConnectionError:
      guard let first = error.connectionErrors.first?.error else {
        reason = "host not found"
        break
      }
      return explain(first, from: address, stall: stall)
    case let error as IOError: reason = String(cString: strerror(error.errnoCode)).lowercased()
    case HTTPParserError.invalidEOFState: reason = "closed early"
    case let error as HTTPClientError: reason = error.shortDescription.lowercased()
    default: break
    }
    return CloudError(
      .unreachable,
      "the connection to \(address.authority) failed (\(reason))",
      hint: "check the endpoint's URL and the network"
    )
  }
}

extension CloudResponse {
  /// Copies the status and the headers.
  init(head response: HTTPClientResponse) {
    let headers = Dictionary(response.headers.map { ($0.name.lowercased(), $0.value) }) { first, _ in first }
    self.init(status: Int(response.status.code), headers: headers)
  }

  @Sendable static func collecting(_ response: HTTPClientResponse) async throws -> CloudResponse {
    var result = CloudResponse(head: response)
    result.body = Array(try await response.body.collect(upTo: CloudHTTP.bodyBytesMax).readableBytesView)
    return result
  }
}
