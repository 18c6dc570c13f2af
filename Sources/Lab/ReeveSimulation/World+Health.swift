import ReeveCore
import ReeveModel

// Nodes that are unhealthy for a while, and agents that detect it.
extension World {
  mutating func sicken(_ i: Int) -> Bool {
    let until = now + chance.span(.seconds(1), .seconds(25))
    note(.agent(i), 44, "is unwell for \(until - now)")
    agents[i].machine.illUntil = until
    return true
  }

  mutating func hollow(_ i: Int) -> Bool {
    let until = now + chance.span(.seconds(1), .seconds(40))
    note(.agent(i), 46, "is a black hole for \(until - now)")
    agents[i].machine.failsUntil = until
    return true
  }

  /// Counts nodes that a rack has begun to distrust, or to trust again.
  mutating func noteTrust(of i: Int, _ before: Int) {
    let now = racks[i].core.distrustedNodes
    if now > before { promises.tally[.doubted] += now - before }
    if now < before { promises.tally[.trustedAgain] += before - now }
  }

  mutating func checkHealth(of i: Int, _ time: Now, _ effects: inout [AgentEffect]) {
    let isIll = agents[i].machine.illUntil.map { now < $0 } ?? false
    if !isIll { agents[i].machine.illUntil = nil }
    agents[i].failedChecks = isIll ? agents[i].failedChecks + 1 : 0
    agents[i].checkedAt = now
    let wasWell = agents[i].core?.health.isWell
    if !plants(.hidesIllness) {
      agents[i].core?.handle(.checked(.probe, problem: isIll ? "ill" : nil), at: time, into: &effects)
    }
    guard let isWell = agents[i].core?.health.isWell, isWell != wasWell else { return }
    note(.agent(i), 45, isWell ? "finds that it is well" : "finds that it is unwell")
    promises.tally[isWell ? .wellAgain : .unwell] += 1
  }
}
