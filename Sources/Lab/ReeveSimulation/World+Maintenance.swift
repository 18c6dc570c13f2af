import ReeveCore
import ReeveModel

/// The maintenance windows that an agent must follow, judged by the journal and its machine alone.
struct WindowCheck: Sendable {
  static let invariant = "no task runs inside a window"

  /// For each window, the number of successive ticks with the same path from the leader to the agent.
  fileprivate var ticks: [Range<WallTime>: Int] = [:]
  fileprivate var path: [ConnectionID] = []
  /// The first tick inside a window. Until then, a pause or a step of the clock excuses the agent.
  fileprivate var insideSince: Instant?
}

// Plans maintenance windows during the faults, and checks them.
extension World {
  /// A window comes with tasks, because random ones hardly ever meet it.
  private mutating func planWindow(of agentIndex: Int) {
    var chance = Generator(seed: options.seed << 32 ^ UInt64(now.microseconds))
    let notice = chance.span(.seconds(1), .seconds(12))
    let duration = chance.span(.seconds(1), .seconds(10))
    let wall = max(wallClock(of: .master), wallClock(of: .agent(agentIndex)))
    let start = WallTime(microseconds: wall.microseconds + notice.microseconds)
    guard chance.chance(0.3 / Double(agents.count)),
      now + notice + duration < faults.healsAt
    else { return }
    let nodes = chance.chance(0.2) ? agents.map(\.name) : [agents[agentIndex].name]
    var template = TaskTemplate(command: ["work"], resources: Resources(cpuMillis: 100, memory: 1 << 20))
    template.constraints = [AttributeConstraint("node", in: [agents[agentIndex].name])]
    template.grace = chance.span(.seconds(1), .seconds(5))
    template.timeLimit = chance.chance(0.3) ? chance.span(.seconds(1), .seconds(20)) : nil
    if options.hasSlurmUser { template.onNodeLoss = .fail }
    let index = clients[0].plannedRequests.count
    var job = JobSpec(id: JobID("repair\(index)"), user: "repair")
    job.append(template, [Behaviour(milliseconds: 20_000, status: 0, statusAfterSIGTERM: 0)])
    let cancel = Request.order(.cancel, [TaskSelector(job: job.id)])
    clients[0].plannedRequests += [
      .init(request: .submit(job), time: now, mayBeRefused: true),
      .init(request: cancel, time: faults.healsAt, prerequisite: index, mayBeUnknown: true),
    ]
    var changes = [(WindowChange.plan(start: start, duration: duration, reason: "repair"), now)]
    if chance.chance(0.2) {
      changes.append((.cancel(at: start), now + chance.span(.zero, notice + duration)))
    }
    clients[0].plannedRequests += changes.map {
      .init(request: .order(.windows(nodes, $0), []), time: $1, mayBeUnknown: true)
    }
    lastWindowEnd = max(lastWindowEnd, WallTime(microseconds: start.microseconds + duration.microseconds))
    wantTurn(.client(0))
  }

  /// Advances a late clock. It would reach its windows after the cluster has settled.
  mutating func passWindows(on process: ProcessID) {
    self[process].wallSkew.microseconds += max(
      0,
      lastWindowEnd.microseconds - wallClock(of: process).microseconds
    )
  }

  /// Windows that reach an agent bind it at once.
  mutating func noteArrival(of windows: [Range<WallTime>], at agentIndex: Int) {
    agents[agentIndex].windows.ticks = windows.reduce(into: [:]) { $0[$1] = .max / 2 }
  }

  /// The windows on a node's disk bind each new agent.
  mutating func noteRestart(of agentIndex: Int) {
    agents[agentIndex].windows = WindowCheck()
    noteArrival(of: agents[agentIndex].machine.windows, at: agentIndex)
  }

  /// Runs at each tick of an agent. A window binds it once the news has had time to arrive.
  mutating func checkWindows(of agentIndex: Int) {
    let agent = agents[agentIndex]
    var check = agent.windows
    var periods: [Range<WallTime>] = []
    for entry in master.disk.durable {
      if case .windowsSet(let node, let windows) = entry, node == agent.location?.node {
        periods = windows.filter { !$0.isOver }.map(\.period)
      }
      if case .nodeForgotten(let node) = entry, node == agent.location?.node { periods = [] }
    }
    let path = pathToLeader(of: agentIndex)
    let wall = wallClock(of: .agent(agentIndex))
    if !path.isEmpty, periods.count < 2 { planWindow(of: agentIndex) }
    let enough = 4 + Int(4 * faults.messageDelayMax.seconds)
    check.ticks = periods.reduce(into: [:]) { ticks, period in
      let count = check.ticks[period, default: 0]
      ticks[period] = count >= enough || !path.isEmpty && path == check.path ? count + 1 : 0
    }
    check.path = path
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
