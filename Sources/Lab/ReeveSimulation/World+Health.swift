import ReeveCore
import ReeveModel

// Nodes that are unhealthy for a while, and agents that detect it.
extension World {
  mutating func sicken(_ agentIndex: Int) -> Bool {
    let until = now + chance.span(.seconds(1), .seconds(25))
    note(.agent(agentIndex), 44, "is unwell for \(until - now)")
    agents[agentIndex].machine.illUntil = until
    return true
  }

  mutating func hollow(_ agentIndex: Int) -> Bool {
    let until = now + chance.span(.seconds(1), .seconds(40))
    note(.agent(agentIndex), 46, "is a black hole for \(until - now)")
    agents[agentIndex].machine.failsUntil = until
    return true
  }

  /// Counts nodes that a rack has begun to distrust, or to trust again.
  mutating func noteTrust(of agentIndex: Int, _ countBefore: Int) {
    let now = racks[agentIndex].core.distrustedNodes
    if now > countBefore { promises.tally[.doubted] += now - countBefore }
    if now < countBefore { promises.tally[.trustedAgain] += countBefore - now }
  }

  mutating func checkHealth(of agentIndex: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    let isIll = agents[agentIndex].machine.illUntil.map { now < $0 } ?? false
    if !isIll { agents[agentIndex].machine.illUntil = nil }
    agents[agentIndex].failedChecks = isIll ? agents[agentIndex].failedChecks + 1 : 0
    agents[agentIndex].checkedAt = now
    let wasWell = agents[agentIndex].core?.health.isWell
    if !plants(.hidesIllness) {
      agents[agentIndex].core?.handle(.checked(.probe, problem: isIll ? "ill" : nil), at: time, into: &effects)
    }
    guard let isWell = agents[agentIndex].core?.health.isWell, isWell != wasWell else { return }
    note(.agent(agentIndex), 45, isWell ? "finds that it is well" : "finds that it is unwell")
    promises.tally[isWell ? .wellAgain : .unwell] += 1
  }
}
