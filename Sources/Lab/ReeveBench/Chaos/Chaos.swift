import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveFaults
import ReeveModel

/// Runs the loads of `throughput` and `mixed` while parts of the cluster fail.
struct ChaosScenario: Scenario {
  let name = "chaos"
  let summary = "Tasks/s with up to one kill or delay per second"

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    try await BenchCluster.audited(name, report) {
      try await FragileCluster.start(setting.virtual(), FragileCluster.Plan(hasRelays: true), directory: $0)
    } body: { cluster, fragile in
      _ = try await cluster.run(.array(20_000))
      let tasks = Double(setting.tasks)
      let faultlessRate = tasks / (try await cluster.run(.array(setting.tasks))).seconds
      var faultInjector = Trouble(of: fragile, client: cluster.client, ProcessCosts(cluster))
      let time = try await faultInjector.during {
        try await cluster.run(.array(setting.tasks), mayFail: true)
      }
      report(Figure("chaos.tasks_per_second", tasks / time.seconds, "tasks/s"))
      report(Figure("chaos.of_calm", tasks / time.seconds / faultlessRate, "ratio"))
      let result = try await faultInjector.during {
        try await ClientLoad(cluster: cluster, tasks: setting.tasks).run()
      }
      result.reportFigures("chaos.mixed", tasks: setting.tasks, report)
      for fault in Trouble.ChaosFault.allCases {
        report(Figure("chaos.faults.\(fault)", Double(faultInjector.counts[fault] ?? 0), "times"))
      }
      faultInjector.accounts.reportFigures(name, tasks: 2 * setting.tasks, report)
    }
  }
}

/// Causes a fault in a cluster every second, in rounds of all kinds of faults.
///
/// A round begins only when all racks have recovered. On a slow machine, a rack might otherwise never have all
/// of its nodes between two faults, and its tasks would never end.
struct Trouble {
  enum ChaosFault: String, CaseIterable {
    /// A master that could lead is killed.
    case standby
    case leader
    /// A process that schedules a quarter of the racks is killed.
    case rack
    /// A process that simulates a quarter of the nodes is killed.
    case nodes
    /// The messages between roles get other delays.
    case delay
  }

  let accounts: ProcessCosts
  private(set) var counts: [ChaosFault: Int] = [:]
  private let cluster: FragileCluster
  private let client: ClusterClient
  private var random = SeededRandom(1)
  private var turn = 0

  /// The range of delays, in milliseconds.
  private static let delayRangeMillis = 0...20

  init(of cluster: FragileCluster, client: ClusterClient, _ accounts: ProcessCosts) {
    self.cluster = cluster
    self.client = client
    self.accounts = accounts
  }

  /// Causes faults while `body` runs.
  mutating func during<R: Sendable>(_ body: @escaping @Sendable () async throws -> R) async throws -> R {
    defer { for relay in cluster.relays { relay.hold(milliseconds: 0) } }
    return try await accounts.during {
      try await withThrowingTaskGroup(of: R?.self) { group in
        defer { group.cancelAll() }
        group.addTask { try await body() }
        while true {
          let beginsRound = turn.isMultiple(of: ChaosFault.allCases.count)
          group.addTask { [client] in
            try await Task.sleep(for: .seconds(1))
            if beginsRound { try await Self.waitForRecovery(client) }
            return nil
          }
          if let result = try await group.next() ?? nil { return result }
          accounts.noteMemory()
          while !strike() {}
        }
      }
    }
  }

  /// Waits until the leader has synchronized with all racks, and these have heard their nodes.
  private static func waitForRecovery(_ client: ClusterClient) async throws {
    while (try? await client.racks())?.allSatisfy({ $0.state == .connected }) != true {
      try await Task.sleep(for: .milliseconds(50))
    }
    // A rack registers without its late nodes. Its earlier launches wait until it has heard all of them.
    while (try? await client.nodes())?.allSatisfy({ $0.state != .unknown }) != true {
      try await Task.sleep(for: .milliseconds(250))
    }
  }

  /// Causes the next fault.
  /// - Returns: whether that was possible.
  private mutating func strike() -> Bool {
    let fault = ChaosFault.allCases[turn % ChaosFault.allCases.count]
    turn += 1
    let successors = cluster.successors
    let victim: RoleProcess?
    switch fault {
    // Masters are killed only if another one has read the whole journal. Otherwise the cluster would be down
    // for a while.
    case .leader: victim = successors.isEmpty ? nil : cluster.leader
    case .standby: victim = successors.count < 2 ? nil : successors.randomElement(using: &random)
    case .rack: victim = cluster.racks.randomElement(using: &random)
    case .nodes: victim = cluster.agents.randomElement(using: &random)
    case .delay:
      for relay in cluster.relays {
        relay.hold(milliseconds: .random(in: Self.delayRangeMillis, using: &random))
      }
      counts[fault, default: 0] += 1
      return true
    }
    guard let victim else { return false }
    victim.send(SIGKILL)
    counts[fault, default: 0] += 1
    return true
  }
}
