import AsyncHTTPClient
import FoundationEssentials
import NIOCore
import NIOSSL
import Synchronization

/// The settings that requests must share to use the same connections.
struct ConnectionSettings: Hashable {
  private var proxy: HTTPClient.Configuration.Proxy?
  /// `nil`: the certificates of the system.
  private var certificateFile: String?
  private var stall: Duration

  /// Each client is made at its first use and lives as long as the process.
  private static let clients = Mutex<[ConnectionSettings: HTTPClient]>([:])

  /// - Parameters:
  ///   - address: the server.
  ///   - environment: the variables for proxies, as curl reads them, and `AWS_CA_BUNDLE`.
  ///   - stall: the longest time without progress.
  /// - Throws: a `CloudError` if a variable is invalid.
  init(for address: WebAddress, environment: [String: String], stall: Duration) throws {
    self.stall = stall
    certificateFile = address.scheme == "https" ? environment.setting("AWS_CA_BUNDLE") : nil
    let name = "\(address.scheme)_proxy"
    guard let url = environment.setting(name, name.uppercased()), !address.isLocal,
      !Self.isExempt(address, by: environment.setting("no_proxy", "NO_PROXY") ?? "")
    else { return }
    // The error doesn't repeat the value, because it may contain a password.
    guard let parts = URLComponents(string: url.contains("://") ? url : "http://\(url)"),
      parts.scheme == "http", let host = parts.encodedHost, (1...65535).contains(parts.port ?? 1)
    else {
      throw CloudError(
        .invalid,
        "invalid proxy in \(name.uppercased())",
        hint: "write it as http://HOST:PORT"
      )
    }
    let login = parts.user.map {
      HTTPClient.Authorization.basic(username: $0, password: parts.password ?? "")
    }
    proxy = .server(host: host, port: parts.port ?? 80, authorization: login)
  }

  private static func isExempt(_ address: WebAddress, by list: String) -> Bool {
    list.lowercased().split { $0 == "," || $0 == " " }.contains { entry in
      let name = String(entry.drop { $0 == "." || $0 == "*" })
      return entry == "*" || [address.host, address.authority].contains(name)
        || address.host.hasSuffix(".\(name)")
    }
  }

  func client() throws -> HTTPClient {
    try Self.clients.withLock { clients in
      if let client = clients[self] { return client }
      let client = HTTPClient(eventLoopGroupProvider: .singleton, configuration: try configuration())
      clients[self] = client
      return client
    }
  }

  private func configuration() throws -> HTTPClient.Configuration {
    var result = HTTPClient.Configuration()
    // A redirect would carry the signature and the session token to another host.
    result.redirectConfiguration = .disallow
    result.httpVersion = .http1Only
    result.proxy = proxy
    result.timeout = .init(connect: TimeAmount(stall), read: TimeAmount(stall), write: TimeAmount(stall))
    result.connectionPool.retryConnectionEstablishment = false
    // S3 closes connections that are idle for 20 s.
    result.connectionPool.idleTimeout = .seconds(15)
    // A request that waits for a connection would time out behind long transfers.
    result.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = 256
    guard let certificateFile else { return result }
    guard let roots = try? NIOSSLCertificate.fromPEMFile(certificateFile), !roots.isEmpty else {
      throw CloudError(
        .invalid,
        "can't read certificates from \(certificateFile)",
        hint: "set AWS_CA_BUNDLE to a PEM file"
      )
    }
    var tls = TLSConfiguration.makeClientConfiguration()
    tls.trustRoots = .certificates(roots)
    result.tlsConfiguration = tls
    return result
  }
}
