import ReeveModel

/// Checks that the numbers of terms, jobs, tasks and attempts only grow, even if the journal loses entries.
struct UniqueNumbers: Checker {
  static let invariant = "no number is reused"
  private var nextFree: [String: UInt64] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard case .durable(let entry) = event else { return [] }
    switch entry {
    case .termBegan(let term): return use("term", UInt64(term.rawValue))
    case .assigned(_, let first, let tasks): return use("attempt", first.rawValue, count: tasks.count)
    case .gangAssigned(_, let first, let nodes): return use("attempt", first.rawValue, count: nodes.count)
    case .jobSubmitted(let job):
      let violations = use("task", job.firstTask.rawValue, count: job.spec.count)
      guard job.spec.addition.isEmpty, let number = UInt64(job.spec.id.text) else { return violations }
      return violations + use("job", number)
    default: return []
    }
  }

  private mutating func use(_ kind: String, _ first: UInt64, count: Int = 1) -> [String] {
    let free = nextFree.updateValue(first + UInt64(count), forKey: kind) ?? 0
    return first < free ? ["\(kind) \(first) is given after \(free - 1)"] : []
  }
}
