import ReeveCore
import ReeveModel

/// The maintenance windows that an agent must follow, judged by the journal and its machine alone.
struct WindowCheck: Sendable {
  static let invariant = "no task runs inside a window"

  fileprivate var life = 0
  /// For each window, the number of successive ticks with the same path from the leader to the agent.
  fileprivate var ticks: [Range<WallTime>: Int] = [:]
  fileprivate var path: [ConnectionID] = []
  /// The first tick inside a window. Until then, a pause or a step of the clock excuses the agent.
  fileprivate var insideSince: Instant?
}

// Plans maintenance windows during the faults, and checks them.
extension World {
  mutating func planWindows() {
    var chance = Generator(seed: options.seed ^ 0x77_696e)
    for _ in 0..<chance.within(1...4) {
      let nodes = chance.chance(0.3) ? agents.map(\.name) : [chance.pick(agents).name]
      let (notice, duration) = (
        chance.span(.seconds(5), .seconds(20)), chance.span(.seconds(1), .seconds(15))
      )
      let time = now + chance.span(.seconds(2), faults.healsAt - now)
      guard time + notice + duration < faults.healsAt else { continue }
      let start = WallTime(microseconds: Self.epoch + (time + notice).microseconds)
      var changes = [(WindowChange.plan(start: start, duration: duration, reason: "repair"), time)]
      if chance.chance(0.2) {
        changes.append((.cancel(at: start), time + chance.span(.zero, notice + duration)))
      }
      clients[0].plannedRequests += changes.map {
        .init(request: .order(.windows(nodes, $0), []), time: $1, mayBeUnknown: true)
      }
    }
  }

  /// Runs at each tick of an agent. A window binds it once the news has had time to arrive.
  mutating func checkWindows(of agentIndex: Int) {
    let agent = agents[agentIndex]
    var check = agent.windows.life == agent.lifecycle.number ? agent.windows : WindowCheck()
    var periods: [Range<WallTime>] = []
    for entry in master.disk.durable {
      if case .windowsSet(let node, let windows) = entry, node == agent.location?.node {
        periods = windows.map(\.period)
      }
      if case .nodeForgotten(let node) = entry, node == agent.location?.node { periods = [] }
    }
    let (path, wall) = (pathToLeader(of: agentIndex), wallClock(of: .agent(agentIndex)))
    let enough = 4 + Int(4 * faults.slowestMessage.seconds)
    check.ticks = periods.reduce(into: [:]) { ticks, period in
      let count = check.ticks[period, default: 0]
      ticks[period] = count >= enough || !path.isEmpty && path == check.path ? count + 1 : 0
    }
    (check.life, check.path) = (agent.lifecycle.number, path)
    let isInside = check.ticks.contains { $0.value >= enough && $0.key.contains(wall) }
    if isInside { invariants.tally[.insideWindow] += 1 }
    check.insideSince = isInside ? check.insideSince ?? now : nil
    agents[agentIndex].windows = check
    if let since = check.insideSince, since + .milliseconds(10) < now,
      let process = agent.machine.running.first
    {
      reportViolation(WindowCheck.invariant, "\(agent.name) runs \(process.spawn.attempt)")
    }
  }

  /// Empty: messages can't pass.
  private func pathToLeader(of agentIndex: Int) -> [ConnectionID] {
    guard partitions.allSatisfy({ $0.until < now }), master.disk.isIdle,
      let rack = agents[agentIndex].location.flatMap({ Int($0.address) }),
      let lower = agents[agentIndex].rack, let upper = racks[rack].master,
      racks[rack].masterSession != nil, racks[rack].registeredSession == racks[rack].masterSession,
      racks[rack].nodes.contains(where: { $0.connection == lower }),
      master.lifecycle.connections.contains(upper),
      [master.lifecycle, racks[rack].lifecycle].allSatisfy({ $0.isUp && $0.stoppedUntil == nil })
    else { return [] }
    return [lower, upper]
  }

  /// All windows are over when the cluster has settled.
  mutating func checkNodesAreBack() {
    let names =
      master.core.state.registry.drains.filter { $0.value.record.reason == "repair" }.map { "node \($0.key)" }
      + agents.filter { $0.core?.health.problem.hasSuffix("maintenance") == true }.map(\.name)
    if let name = names.min() { reportViolation("nodes return after their windows", name) }
  }
}
