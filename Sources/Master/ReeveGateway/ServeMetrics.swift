import Glibc
import HTTPTypes
import Hummingbird
import HummingbirdCore
import Logging
import NIOCore
import ReeveModel
package import ReeveRuntime

/// Serves `/metrics` until the process ends, and returns when it listens.
///
/// Requests need no token, because it would travel unencrypted.
/// - Parameters:
///   - address: The address to listen on. Port 0: any free port.
///   - collect: Returns the metrics that aren't in the registry of the process.
/// - Throws: `Refusal` if the address can't be used.
@concurrent package func startMetricsServer(
  at address: Address,
  collect: @escaping @Sendable @concurrent () async -> MetricsText = { MetricsText() }
) async throws {
  let log = Logger(label: "reeve.metrics")
  let opened = Promise<Result<Int, Refusal>>()
  let router = Router(context: BasicRequestContext.self)
  router.get("metrics") { _, _ in await collect().response }
  let application = Application(
    router: router,
    server: .http1(configuration: HTTP1Channel.Configuration(idleTimeout: .seconds(30))),
    configuration: ApplicationConfiguration(address: .hostname(address.host, port: address.port)),
    onServerRunning: { opened.fulfill(.success($0.localAddress?.port ?? address.port)) },
    logger: log
  )
  Task {
    do { try await application.run() } catch {
      let reason = (error as? IOError).map { String(cString: strerror($0.errnoCode)) } ?? "unknown host name"
      let message = "can't listen on \(address): \(reason)"
      let hint = "use a free port at an address of this machine"
      opened.fulfill(.failure(Refusal(.invalid, field: "--metrics", message, hint: hint)))
    }
  }
  let port = try await opened.value.get()
  log.info("serving metrics", metadata: ["http": "\(address.host):\(port)"])
}

extension MetricsText {
  /// These metrics, followed by those in the registry of the process.
  var response: Response {
    var all = self
    MetricsRegistry.shared.write(to: &all)
    return Response(
      status: .ok,
      headers: [.contentType: "text/plain; version=0.0.4; charset=utf-8", .cacheControl: "no-store"],
      body: ResponseBody(byteBuffer: ByteBuffer(string: all.text))
    )
  }
}
