import ReeveCore
import ReeveModel

extension World {
  /// Checks the invariants that hold when everything has ended.
  mutating func checkEnd() {
    for violation in invariants.ledger.unfinished { reportViolation("everything accepted ends", violation) }
    if invariants.ledger.shapeIndices.count >= 200 { invariants.tally[.hundredsOfShapes] += 1 }
    if options.hasGangs { checkGangsAreGone() }
    var replayedCore = MasterCore()
    for entry in master.disk.durable { replayedCore.replay(entry) }
    for violation in master.core.violations() { reportViolation("the master's books balance", violation) }
    if master.disk.isIdle, replayedCore.state != master.core.state {
      reportViolation(Replay.invariant, "at the end")
    }
    for (i, rack) in racks.enumerated() where rack.lifecycle.isUp {
      for violation in rack.core.violations() {
        reportViolation("the rack's books balance", "rack \(i): \(violation)")
      }
    }
    for agent in agents {
      for violation in agent.core?.violations() ?? [] {
        reportViolation("the agent's books balance", "\(agent.name): \(violation)")
      }
    }
    for rack in master.core.state.registry.racks where rack.waitingCount + rack.runningCount > 0 {
      reportViolation("the master's books balance", "\(rack.name) still has \(rack)")
    }
  }
}
