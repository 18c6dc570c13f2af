import ReeveCore
import ReeveModel

// Nodes that are unhealthy for a while, and agents that detect it.
extension World {
  mutating func makeUnhealthy(_ agentIndex: Int) -> Bool {
    let until = now + random.span(.seconds(1), .seconds(25))
    addTrace(.agent(agentIndex), 44, "is unwell for \(until - now)")
    agents[agentIndex].machine.unhealthyUntil = until
    return true
  }

  mutating func makeBlackHole(_ agentIndex: Int) -> Bool {
    let until = now + random.span(.seconds(1), .seconds(40))
    addTrace(.agent(agentIndex), 46, "is a black hole for \(until - now)")
    agents[agentIndex].machine.failsUntil = until
    return true
  }

  /// Counts nodes that a rack has begun to distrust, or to trust again.
  mutating func noteTrust(of rackIndex: Int, _ countBefore: Int) {
    let now = inPlace(&racks[rackIndex].core) { $0.distrustedNodes }
    if now > countBefore { invariants.tally[.doubted] += now - countBefore }
    if now < countBefore { invariants.tally[.trustedAgain] += countBefore - now }
  }

  mutating func checkHealth(of agentIndex: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    let isUnhealthy = agents[agentIndex].machine.unhealthyUntil.map { now < $0 } ?? false
    if !isUnhealthy { agents[agentIndex].machine.unhealthyUntil = nil }
    agents[agentIndex].failedChecks = isUnhealthy ? agents[agentIndex].failedChecks + 1 : 0
    agents[agentIndex].checkedAt = now
    let wasHealthy = agents[agentIndex].core?.health.isHealthy
    if !isPlanted(.hidesIllness) {
      agents[agentIndex].core?.handle(
        .checked(.probe, problem: isUnhealthy ? "ill" : nil),
        at: time,
        into: &effects
      )
    }
    guard let isHealthy = agents[agentIndex].core?.health.isHealthy, isHealthy != wasHealthy else { return }
    addTrace(.agent(agentIndex), 45, isHealthy ? "finds that it is well" : "finds that it is unwell")
    invariants.tally[isHealthy ? .wellAgain : .unwell] += 1
  }
}
