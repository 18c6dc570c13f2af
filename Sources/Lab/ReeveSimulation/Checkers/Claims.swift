import ReeveCore
import ReeveModel

/// Checks that custom resources and exclusive nodes have one owner at a time.
///
/// Fractions of a GPU add up to at most the whole.
/// Tasks with the same anti-affinity name must not share a node.
struct Claims: Checker {
  static let invariant = "custom resources and exclusive nodes have one owner, and what keeps apart is apart"

  private var nodes: [Int: [CustomResourceAmount]] = [:]
  /// The running attempts of each agent.
  private var runningAttemptsByAgent: [Int: [AttemptID: AgentEffect.Spawn]] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .stated(let agent, let registration): nodes[agent] = registration.units
    case .exited(let agent, let end): runningAttemptsByAgent[agent]?[end.attempt] = nil
    case .nodeDied(let agent, _): runningAttemptsByAgent[agent] = nil
    case .spawned(let agent, let spawn, _, _, _):
      runningAttemptsByAgent[agent, default: [:]][spawn.attempt] = spawn
      let runningSpawns = Array(runningAttemptsByAgent[agent, default: [:]].values)
      return violations(wrong: runningSpawns, on: agent, after: spawn)
    default: break
    }
    return []
  }

  private func violations(
    wrong runningSpawns: [AgentEffect.Spawn],
    on agent: Int,
    after spawn: AgentEffect.Spawn
  )
    -> [String]
  {
    var violations: [String] = []
    if runningSpawns.count > 1, runningSpawns.contains(where: \.template.placement.isExclusive) {
      violations.append(
        "with \(spawn.attempt) \(runningSpawns.count) attempts are on node \(agent), which one has for itself"
      )
    }
    let antiAffinity = spawn.template.placement.antiAffinity
    if !antiAffinity.isEmpty,
      runningSpawns.count(where: { $0.template.placement.antiAffinity == antiAffinity }) > 1
    {
      violations.append("with \(spawn.attempt) node \(agent) has two of \(antiAffinity), which keep apart")
    }
    for unit in spawn.template.placement.units {
      let grants = runningSpawns.compactMap { $0.units[unit.name] }
      var loads: [String: Int64] = [:]
      for grant in grants { for id in grant.ids { loads[id, default: 0] += grant.millisPerUnit } }
      let count = grants.reduce(Int64(loads.count)) { $1.ids.isEmpty ? $0 + $1.count : $0 }
      let availableCount = nodes[agent]?[unit.name]?.count ?? 0
      if count > availableCount {
        violations.append(
          "with \(spawn.attempt) node \(agent) has given \(count) of \(availableCount) \(unit.name)"
        )
      }
      let ids = loads.filter { $0.value > 1_000 }.keys
      if !ids.isEmpty {
        violations.append("on node \(agent) \(unit.name) is two attempts': \(ids.sorted())")
      }
      if spawn.units[unit.name]?.withoutIDs != unit {
        violations.append("\(spawn.attempt) got \(spawn.units)")
      }
    }
    return violations
  }
}
