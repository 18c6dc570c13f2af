import ReeveModel

/// Checks that agents keep each result until it is durable or no longer counts.
struct Outboxes: Checker {
  static let invariant = "no end is thrown away before it counts"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard case .forgotten(let agent, let attempt) = event, ledger.isCurrent(attempt) else { return [] }
    return ["node \(agent) forgets the end of \(attempt), which is not durable"]
  }
}
