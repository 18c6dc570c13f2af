import ArgumentParser
import ReeveGateway
import ReeveRuntime
import ReeveModel
import ReeveOutput

/// The option to serve metrics.
struct MetricsOption: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Address for Prometheus, which reads /metrics (default: none)",
      valueName: "host:port"
    ),
    transform: { try Address(parsing: $0) }
  )
  var metrics: Address?

  var arguments: [String] { metrics.map { ["--metrics", "\($0)"] } ?? [] }

  /// Serves the metrics until the process ends.
  func start() async throws {
    if let metrics { try await startMetricsServer(at: metrics) }
  }
}
