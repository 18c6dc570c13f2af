import ReeveCore
import ReeveModel

extension World {
  /// Checks the invariants that hold when everything has ended.
  mutating func checkEnd() {
    for what in promises.ledger.unfinished { find("everything accepted ends", what) }
    if promises.ledger.shapeIndices.count >= 200 { promises.tally[.hundredsOfShapes] += 1 }
    var replayed = MasterCore()
    for entry in master.disk.durable { replayed.replay(entry) }
    for what in master.core.violations() { find("the master's books balance", what) }
    if master.disk.isIdle, replayed.state != master.core.state { find(Replay.invariant, "at the end") }
    for (i, rack) in racks.enumerated() where rack.life.isUp {
      for what in rack.core.violations() { find("the rack's books balance", "rack \(i): \(what)") }
    }
    for agent in agents {
      for what in agent.core?.violations() ?? [] {
        find("the agent's books balance", "\(agent.name): \(what)")
      }
    }
    for rack in master.core.state.registry.racks where rack.waitingCount + rack.runningCount > 0 {
      find("the master's books balance", "\(rack.name) still has \(rack)")
    }
  }
}
