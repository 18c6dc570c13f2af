import ReeveAPI
import ReeveClient
import ReeveCloud
import ReeveCommandClient
import ReeveModel
import ReeveRuntime

/// The leader's turns by their length, from its metrics.
struct TurnCounts {
  /// The number of turns that took at most each number of seconds.
  private var counts: [Double: Double] = [:]

  init(of cluster: BenchCluster, since earlier: TurnCounts? = nil) async throws {
    let address = try await cluster.client.masters().first(where: \.leader)?.httpAddress ?? ""
    var request = CloudRequest("GET", "http://\(address)/metrics")
    let token = try Token.read(cluster.variables["REEVE_TOKEN_FILE"] ?? "")
    request.headers["authorization"] = "Bearer \(token.text)"
    let lines = try await CloudHTTP(environment: [:]).send(request).text.split(separator: "\n")
    for line in lines where line.hasPrefix("reeve_decision_seconds_bucket{core=\"master core\"") {
      let numbers = line.split { $0 == "\"" || $0 == " " }.compactMap { Double($0) }
      if numbers.count == 2 { counts[numbers[0]] = numbers[1] - (earlier?.counts[numbers[0]] ?? 0) }
    }
    guard counts[0.05] != nil else { throw Refusal(.unavailable, "the master reports no times of turns") }
  }

  /// The longest turn has no figure if it exceeds all bounds.
  func figures(_ scenario: String) -> [Figure] {
    let total = counts[.infinity, default: 0]
    let bound = counts.filter { $0.value == total }.keys.min() ?? .infinity
    return [
      Figure("\(scenario).turns", total, "turns"),
      Figure("\(scenario).turns_above_50ms", total - counts[0.05, default: 0], "turns"),
      Figure("\(scenario).longest_turn_at_most", bound * 1_000, "ms"),
    ].filter(\.value.isFinite)
  }
}
