import ArgumentParser
import Logging
import ReeveGateway
import ReeveRuntime
import ReeveModel
import ReeveOutput

/// The option to serve metrics, for roles without an HTTP API.
struct MetricsOption: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Address for Prometheus, which reads /metrics (default: none)",
      valueName: "host:port"
    ),
    transform: { try Address(parsing: $0) }
  )
  var metrics: Address?

  /// Serves metrics while `body` runs.
  @concurrent func serve(
    while body: @escaping @Sendable @concurrent () async throws -> Void
  ) async throws {
    guard let metrics else { return try await body() }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await serveMetrics(at: metrics, log: Logger(label: "reeve.metrics")) }
      group.addTask { try await body() }
      defer { group.cancelAll() }
      try await group.next()
    }
  }
}
