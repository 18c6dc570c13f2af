import Glibc
import OrderedCollections
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveRuntime
import ReeveSimulation
import SwiftProtobuf

/// Measures the cost of sharing the cluster between users.
struct UsersScenario: Scenario {
  let name = "users"
  let summary = "Tasks/s of ten users, compared with one user"

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    try await BenchCluster.audited(setting.virtual(), name, report) { cluster in
      var clients: [ClusterClient] = []
      defer { for client in clients { client.close() } }
      var address = try ClusterAddress.find { cluster.variables[$0] }
      for i in 0..<10 {
        let login = try await cluster.client.change {
          try await $0.cluster.createToken(.with { $0.user = "user-\(i)" }, options: $0.options).login
        }
        address.credentials = Credentials(try ClusterLogin(parsing: login, from: "the answer"))
        clients.append(ClusterClient(address))
        // Connects before the measurement.
        _ = try await clients[i].policy()
      }
      try await cluster.compareRates(name, with: clients.count, report) { users in
        clients.prefix(users).map { (.array(setting.tasks / users), $0) }
      }
    }
  }
}

/// Measures the cost of many different shapes.
struct ShapesScenario: Scenario {
  let name = "shapes"
  let summary = "Tasks/s with 1,000 shapes, compared with one (nodes: --inventory)"

  private static let joinTimeout = Duration.seconds(60)

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    var base = setting.virtual(nodes: setting.inventory?.count)
    // `reeve up` starts only equal nodes, at least one per rack. They are drained below.
    if setting.inventory != nil { base.nodes = base.racks }
    try await BenchCluster.audited(base, name, report) { [racks = base.racks] cluster in
      let pipe = try ParentDeathPipe()
      var agents: [Program] = []
      defer {
        for agent in agents { kill(agent.pid, SIGTERM) }
        withExtendedLifetime(pipe) { for agent in agents { agent.wait() } }
      }
      if let nodes = setting.inventory {
        let names = try await cluster.client.nodes().map(\.name)
        try await cluster.client.change {
          try await $0.nodes.drainNodes(.with { $0.nodes = names }, options: $0.options)
        }
        let log = "\(cluster.directory)/agents.log"
        for arguments in Self.agentArguments(for: nodes, racks: racks) {
          agents.append(
            try Program(
              [cluster.executable] + arguments,
              variables: cluster.variables,
              log: log,
              parentDeathPipe: pipe,
              yields: true
            )
          )
        }
        try await Self.waitForNodes(names.count + nodes.count, in: cluster, log: log)
      }
      try await cluster.compareRates(name, with: 1_000, report) {
        [(JobSpec(id: .random(), tasks: setting.tasks, shapes: $0), cluster.client)]
      }
    }
  }

  /// The command lines of one agent per kind of node. The nodes are dealt to the racks in turn.
  private static func agentArguments(for nodes: [NodeBlueprint], racks: Int) -> [[String]] {
    var counts: OrderedDictionary<NodeBlueprint, Int> = [:]
    for node in nodes { counts[node, default: 0] += 1 }
    var assignedCount = 0
    return counts.map { node, count in
      var arguments = [
        "agent", "--exit-with-parent", "--virtual", "\(count)", "--name", "recorded-\(assignedCount)",
        "--cpus", "\(Double(node.resources.cpuMillis) / 1_000)", "--memory", "\(node.resources.memory)B",
      ]
      for unit in node.units { arguments += ["--resource", "\(unit.name)=\(unit.count)"] }
      for i in 0..<min(count, racks) { arguments += ["--rack", "rack-\((assignedCount + i) % racks)"] }
      assignedCount += count
      return arguments
    }
  }

  private static func waitForNodes(_ count: Int, in cluster: BenchCluster, log: String) async throws {
    let deadline = ContinuousClock.now + joinTimeout
    while try await cluster.client.nodes().count(where: { [.up, .draining, .drained].contains($0.state) })
      < count
    {
      guard ContinuousClock.now < deadline else {
        throw Refusal(.unavailable, "the recorded nodes weren't up within \(joinTimeout)", hint: "see \(log)")
      }
      try await Task.sleep(for: .milliseconds(200))
    }
  }
}

extension BenchCluster {
  /// Reports the rates of the jobs for 1 and for `varietyCount`, and their ratio.
  fileprivate func compareRates(
    _ scenario: String,
    with varietyCount: Int,
    _ report: @Sendable (Figure) -> Void,
    jobs: (Int) -> [(job: JobSpec, client: ClusterClient)]
  ) async throws {
    _ = try await run(.array(20_000))
    var rates: [Double] = []
    for count in [1, varietyCount] {
      let (submissions, start) = (jobs(count), ContinuousClock.now)
      try await withThrowingTaskGroup(of: Void.self) { group in
        for (job, client) in submissions {
          group.addTask { observations.recordAnswer(try await client.submit(job)) }
        }
        try await group.waitForAll()
      }
      try await waitForEnds(of: submissions.map(\.job))
      let rate = Double(submissions.reduce(0) { $0 + $1.job.count }) / (ContinuousClock.now - start).seconds
      report(Figure("\(scenario).tasks_per_second_\(count)", rate, "tasks/s"))
      rates.append(rate)
    }
    report(Figure("\(scenario).ratio", rates[1] / rates[0], "ratio"))
  }
}
