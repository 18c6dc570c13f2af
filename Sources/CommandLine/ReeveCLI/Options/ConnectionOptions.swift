import ArgumentParser
package import ReeveClient
import ReeveCommandClient
import ReeveModel

/// Options for the connection to the cluster.
package struct ConnectionOptions: ParsableArguments, Sendable {
  @Option(
    name: .customLong("cluster"),
    help: ArgumentHelp("Use this cluster from `reeve clusters` [env: REEVE_CLUSTER]", valueName: "name"),
    completion: .clusters
  )
  var clusterName: String?

  // A nested `ConnectTimeoutOption` would make every command start slower.
  @Option(help: ConnectTimeoutOption.help, transform: ConnectTimeoutOption.parse)
  var connectTimeout: TimeSpan?

  package init() {}

  /// The outage policy for calls that are answered at once.
  var outagePolicy: OutagePolicy { get throws { try ConnectTimeoutOption.policy(connectTimeout) } }

  /// Finds the cluster that the options or the environment name, and waits for it if it is just starting.
  func cluster() async throws -> ClusterAddress {
    let end = ContinuousClock.now + (try outagePolicy.limit ?? .zero)
    while true {
      do throws(Refusal) { return try ClusterAddress.find(environment: variable) } catch {
        // A login socket doesn't answer while its master or agent restarts.
        let isStarting = error.field == "login" || DataDirectory.isHeld(ClusterAddress.dataDirectory())
        guard error.code == .unavailable, isStarting, .now < end else { throw error }
        try await Task.sleep(for: .milliseconds(20))
      }
    }
  }

  /// The environment, in which `--cluster` replaces the variables that lead to another cluster.
  private func variable(_ name: String) -> String? {
    guard let clusterName else { return ClusterAddress.variable(name) }
    return switch name {
    case "REEVE_CLUSTER": clusterName
    case "REEVE_TOKEN_FILE", "REEVE_ADDRESS": nil
    default: ClusterAddress.variable(name)
    }
  }

  /// Runs `body` with a client, and closes its connection afterwards.
  @concurrent package func with<R: Sendable>(_ body: @Sendable (ClusterClient) async throws -> R) async throws
    -> R
  {
    guard let earlyConnection = await EarlyConnection.takeClient() else {
      return try await ClusterClient.with(try await cluster(), outagePolicy: try outagePolicy, body: body)
    }
    earlyConnection.outagePolicy = try outagePolicy
    let client = ClusterClient(earlyConnection)
    defer { client.close() }
    return try await body(client)
  }

  /// Makes one call with `ClusterClient.change`.
  @concurrent func change<Response: Sendable>(
    fields: [String: String] = [:],
    _ body: @escaping @Sendable (ClusterClient.Services) async throws -> Response
  ) async throws -> Response {
    try await with { try await $0.change(fields: fields, body) }
  }
}

/// The option `--connect-timeout`, for commands that can't choose their cluster.
struct ConnectTimeoutOption: ParsableArguments {
  @Option(help: Self.help, transform: Self.parse)
  var connectTimeout: TimeSpan?

  var outagePolicy: OutagePolicy { get throws { try Self.policy(connectTimeout) } }

  private static let variable = "REEVE_CONNECT_TIMEOUT"

  fileprivate static var help: ArgumentHelp {
    ArgumentHelp(
      "Time to retry if the cluster doesn't answer (default: 10s)",
      discussion: "0 fails at once. [env: REEVE_CONNECT_TIMEOUT]",
      valueName: "time"
    )
  }

  fileprivate static func parse(_ text: String) throws -> TimeSpan { try timeout(text, field: "") }

  private static func timeout(_ text: String, field: String) throws(Refusal) -> TimeSpan {
    text == "0" ? .zero : try Quantity.duration(text, field: field)
  }

  fileprivate static func policy(_ givenTimeout: TimeSpan?) throws -> OutagePolicy {
    let limit =
      try givenTimeout ?? ClusterAddress.variable(variable).map { try timeout($0, field: variable) }
      ?? .seconds(OutagePolicy.usualLimit.components.seconds)
    let isQuiet = ErrorReport.wantsJSON(CommandLine.arguments)
    return OutagePolicy(limit: .microseconds(limit.microseconds)) { failure in
      // Scripts expect a single JSON object on standard error.
      guard !isQuiet else { return }
      StandardError.notice("\(failure.message); retrying for \(Quantity.text(limit)) (--connect-timeout)")
    }
  }
}
