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
  private var running: [Int: [AttemptID: AgentEffect.Spawn]] = [:]

  mutating func see(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .stated(let agent, let said): nodes[agent] = said.units
    case .exited(let agent, let end): running[agent]?[end.attempt] = nil
    case .nodeDied(let agent, _): running[agent] = nil
    case .spawned(let agent, let spawn, _, _, _):
      running[agent, default: [:]][spawn.attempt] = spawn
      let all = Array(running[agent, default: [:]].values)
      return found(wrong: all, on: agent, after: spawn)
    default: break
    }
    return []
  }

  private func found(wrong all: [AgentEffect.Spawn], on agent: Int, after spawn: AgentEffect.Spawn)
    -> [String]
  {
    var found: [String] = []
    if all.count > 1, all.contains(where: \.template.placement.isExclusive) {
      found.append(
        "with \(spawn.attempt) \(all.count) attempts are on node \(agent), which one has for itself"
      )
    }
    let antiAffinity = spawn.template.placement.antiAffinity
    if !antiAffinity.isEmpty, all.count(where: { $0.template.placement.antiAffinity == antiAffinity }) > 1 {
      found.append("with \(spawn.attempt) node \(agent) has two of \(antiAffinity), which keep apart")
    }
    for unit in spawn.template.placement.units {
      let got = all.compactMap { $0.units[unit.name] }
      var loads: [String: Int64] = [:]
      for one in got { for id in one.ids { loads[id, default: 0] += one.millisPerUnit } }
      let count = got.reduce(Int64(loads.count)) { $1.ids.isEmpty ? $0 + $1.count : $0 }
      let has = nodes[agent]?[unit.name]?.count ?? 0
      if count > has {
        found.append("with \(spawn.attempt) node \(agent) has given \(count) of \(has) \(unit.name)")
      }
      let ids = loads.filter { $0.value > 1_000 }.keys
      if !ids.isEmpty {
        found.append("on node \(agent) \(unit.name) is two attempts': \(ids.sorted())")
      }
      if spawn.units[unit.name]?.withoutIDs != unit { found.append("\(spawn.attempt) got \(spawn.units)") }
    }
    return found
  }
}
