import ArgumentParser
import ReeveClient
import ReeveModel

/// Options for the connection to the cluster.
struct ConnectionOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      """
      Time to retry if the cluster doesn't answer; 0 fails at once (default: REEVE_CONNECT_TIMEOUT, or 10s)
      """,
      valueName: "time"
    ),
    transform: { try Self.timeout($0, field: "") }
  )
  var connectTimeout: TimeSpan?

  private static let variable = "REEVE_CONNECT_TIMEOUT"

  private static func timeout(_ text: String, field: String) throws(Refusal) -> TimeSpan {
    text == "0" ? .zero : try Quantity.duration(text, field: field)
  }

  /// The outage policy for calls that are answered at once.
  var outagePolicy: OutagePolicy {
    get throws {
      let limit =
        try connectTimeout
        ?? ClusterAddress.variable(Self.variable).map { try Self.timeout($0, field: Self.variable) }
        ?? .seconds(OutagePolicy.usualLimit.components.seconds)
      let isQuiet = ErrorReport.wantsJSON(CommandLine.arguments)
      return OutagePolicy(limit: .microseconds(limit.microseconds)) { failure in
        // Scripts expect a single JSON object on standard error.
        guard !isQuiet else { return }
        StandardError.write(
          "reeve: \(failure.message); retrying for \(Quantity.text(limit)) (--connect-timeout)\n"
        )
      }
    }
  }

  /// Finds the cluster that the environment names, and waits for it if it is just starting.
  func cluster() async throws -> ClusterAddress {
    let end = ContinuousClock.now + (try outagePolicy.limit ?? .zero)
    while true {
      do throws(Refusal) { return try ClusterAddress.find() } catch {
        // A login socket doesn't answer while its master or agent restarts.
        let isStarting = error.field == "login" || DataDirectory.isHeld(ClusterAddress.dataDirectory())
        guard error.code == .unavailable, isStarting, .now < end else { throw error }
        try await Task.sleep(for: .milliseconds(20))
      }
    }
  }

  /// Runs `body` with a client, and closes its connection afterwards.
  @concurrent func with<R: Sendable>(_ body: @Sendable (ReeveClient) async throws -> R) async throws -> R {
    guard let early = await EarlyConnection.take() else {
      return try await ReeveClient.with(try await cluster(), outagePolicy: try outagePolicy, body: body)
    }
    let client = ReeveClient(continuing: early, outagePolicy: try outagePolicy)
    defer { client.close() }
    return try await body(client)
  }
}
