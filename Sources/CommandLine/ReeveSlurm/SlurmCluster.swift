import ReeveClient
import ReeveModel
import Synchronization

/// The connection of a command. It opens on first use, because some commands need no cluster.
final class SlurmCluster: Sendable {
  /// A fail-over takes up to five seconds, and Parsl abandons a command after ten.
  private static let outageLimit = Duration.seconds(7)
  private let opened = Mutex<ClusterClient?>(nil)

  /// The client, whose calls throw a `Refusal`. Its streams wait for a master without a limit, once one has answered.
  func client() async throws -> ClusterClient {
    if let client = opened.withLock({ $0 }) { return client }
    let deadline = ContinuousClock.now + (try Self.timeout())
    let address = try await Self.address(until: deadline)
    let connection = ReeveClient(address, outagePolicy: OutagePolicy(limit: max(.zero, deadline - .now)))
    connection.connect()
    let client = ClusterClient(connection) { $0 }
    opened.withLock { $0 = client }
    return client
  }

  /// Makes a call, and repeats it during a short outage. Each command in `body` takes effect once.
  func call<Response: Sendable>(
    _ body: @escaping @Sendable (ClusterClient.Services) async throws -> Response
  ) async throws -> Response {
    try await client().call(body)
  }

  /// Rejects a filter for other clusters. Otherwise it would select the jobs of this one.
  static func check(names: [String]) throws(SlurmError) {
    if let first = names.first, Set(names).isDisjoint(with: [SlurmVariable.clusterName, "all", "-1"]) {
      throw SlurmError(
        "No cluster '\(first)' known by database. This one is called \(SlurmVariable.clusterName)"
      )
    }
  }

  private static func timeout() throws(Refusal) -> Duration {
    let name = "REEVE_CONNECT_TIMEOUT"
    guard let text = ClusterAddress.variable(name) else { return outageLimit }
    return text == "0" ? .zero : .microseconds(try Quantity.duration(text, field: name).microseconds)
  }

  private static func address(until deadline: ContinuousClock.Instant) async throws -> ClusterAddress {
    let installed = SlurmInstallation.variables()
    while true {
      do throws(Refusal) {
        return try ClusterAddress.find { EnclosingJob.variable($0) ?? installed[$0] }
      } catch {
        // A login socket doesn't answer while its master or agent restarts.
        guard error.code == .unavailable, error.field == "login", .now < deadline else { throw error }
        try await Task.sleep(for: .milliseconds(50))
      }
    }
  }
}
