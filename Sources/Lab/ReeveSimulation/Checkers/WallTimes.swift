import ReeveModel

/// Checks that wall time never runs backwards in the journal, however the masters' clocks are set.
struct WallTimes: Checker {
  static let invariant = "wall time never runs backwards in the journal"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .durable(.jobSubmitted(let job)) where job.submitted < ledger.lastWall:
      ["job \(job.spec.id) was submitted at \(job.submitted), after \(ledger.lastWall)"]
    case .durable(.calledOff(_, _, let wall)) where wall < ledger.lastWall:
      ["tasks were called off at \(wall), after \(ledger.lastWall)"]
    case .durable(.retried(let ends)):
      ends.filter { $0.ended < ledger.lastWall }
        .map { "task \($0.task) failed at \($0.ended), after \(ledger.lastWall)" }
    default: []
    }
  }
}
