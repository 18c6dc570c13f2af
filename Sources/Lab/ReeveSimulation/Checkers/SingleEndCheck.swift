import ReeveModel

/// Checks that a task has one result per series.
struct SingleEndCheck: Checker {
  static let invariant = "a task ends once"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    if case .durable(.calledOff(let runs, _, _)) = event {
      return ledger.tasks(in: runs).filter { ledger.task($0)?.state.isTerminal ?? false }
        .map { "task \($0) has ended, and is called off" }
    }
    guard case .durable(.ended(let ends)) = event else { return [] }
    var violations: [String] = []
    if Set(ends.map(\.task)).count != ends.count {
      violations.append("one record ends a task twice: \(ends)")
    }
    for end in ends {
      guard let task = ledger.task(end.task) else { continue }
      if task.state.isTerminal {
        violations.append("task \(end.task) has ended as \(task.state), and ends again")
      }
    }
    return violations
  }
}
