import HTTPTypes
package import Hummingbird
import HummingbirdCore
package import Logging
import NIOCore
package import ReeveRuntime

/// Serves the metrics of this process at `/metrics` until the task is cancelled.
///
/// For roles without any other HTTP service. Requests need no token, because these metrics contain no data of
/// users. A token would also travel unencrypted.
@concurrent package func serveMetrics(at address: Address, log: Logger) async throws {
  let router = Router(context: BasicRequestContext.self)
  router.get("metrics") { _, _ in
    var text = MetricsText()
    MetricsRegistry.shared.write(to: &text)
    return text.response
  }
  try await Application(
    router: router,
    server: .http1(configuration: HTTP1Channel.Configuration(idleTimeout: .seconds(30))),
    configuration: ApplicationConfiguration(address: .hostname(address.host, port: address.port)),
    onServerRunning: { channel in
      log.info(
        "listening",
        metadata: ["http": "\(address.host):\(channel.localAddress?.port ?? address.port)"]
      )
    },
    logger: log
  ).run()
}

extension MetricsText {
  package var response: Response {
    Response(
      status: .ok,
      headers: [.contentType: "text/plain; version=0.0.4; charset=utf-8", .cacheControl: "no-store"],
      body: ResponseBody(byteBuffer: ByteBuffer(string: text))
    )
  }
}
