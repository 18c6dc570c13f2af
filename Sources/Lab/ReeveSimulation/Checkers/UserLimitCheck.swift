import ReeveModel

/// Checks assignments and submissions against the limits of their users.
struct UserLimitCheck: Checker {
  static let invariant = "no user exceeds a limit"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard !ledger.users.isEmpty else { return [] }
    switch event {
    case .durable(let entry) where entry.assignedTasks != nil:
      let numbers = entry.assignedTasks ?? []
      let tasks = numbers.map { ledger.tasks[$0.index - 1] }
      for (name, added) in Dictionary(grouping: tasks, by: \.user) {
        guard let user = ledger.users[name] else { continue }
        let used = added.reduce(ledger.usage(of: name)) { $0 + $1.shape.amounts }
        if !user.allows(used) { return ["tasks \(numbers) give \(name) \(used.standard)"] }
      }
    case .durable(.jobSubmitted(let job)):
      guard let limit = ledger.users[job.spec.user]?.limits.pendingTasks else { break }
      let pending = job.spec.count + ledger.tasks.count { $0.user == job.spec.user && $0.state == .queued }
      if pending > limit { return ["job \(job.spec.id) gives its user \(pending) pending tasks"] }
    default: break
    }
    return []
  }
}

extension UserRecord {
  /// Simulated users have limits only for standard resources.
  func allows(_ usage: ResourceSet) -> Bool {
    !isDisabled && usage.standard.fits(in: limits.resources?.standard ?? .unlimited)
  }
}
