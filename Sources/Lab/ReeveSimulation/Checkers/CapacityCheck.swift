import ReeveCore
import ReeveModel

/// Checks that the attempts on a node never exceed its resources.
struct CapacityCheck: Checker {
  static let invariant = "what runs on a node fits in it"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard case .spawned(let agent, let spawn, _, let usedResources, let total) = event,
      !usedResources.fits(in: total)
    else {
      return []
    }
    return ["with \(spawn.attempt) node \(agent) runs \(usedResources), and has \(total)"]
  }
}
