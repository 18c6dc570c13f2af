import ReeveModel

/// Checks assignments, new sizes and submissions against the limits of their users and roles.
struct LimitCheck: Checker {
  static let invariant = "no user or role exceeds a limit"

  private var roleLimits: [String: Resources] = [:]
  private var frameworkRoles: [JobID: String] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard case .durable(let entry) = event else { return [] }
    switch entry {
    case .roleSet(let role): roleLimits[role.name] = role.limit == .unlimited ? nil : role.limit.standard
    case .roleForgotten(let name): roleLimits[name] = nil
    case .frameworkSubscribed(let framework): frameworkRoles[framework.jobID] = framework.info.role
    case .limitChanged(.size(let number, let size)):
      guard var task = ledger.task(number), !task.shape.placement.isExclusive else { break }
      let before = task.limitedUse.standard
      task.size = size.resources
      let growth = (task.limitedUse.standard - before).orZero
      if growth != .zero { return violations(adding: [(number.index - 1, growth)], ledger) }
    case .jobSubmitted(let job):
      guard let limit = ledger.users[job.spec.user]?.limits.pendingTasks else { break }
      let pending = job.spec.count + ledger.tasks.count { $0.user == job.spec.user && $0.state == .queued }
      if pending > limit { return ["job \(job.spec.id) gives its user \(pending) pending tasks"] }
    default:
      guard let numbers = entry.assignedTasks, !ledger.users.isEmpty || !roleLimits.isEmpty else { break }
      let additions = numbers.map { ($0.index - 1, ledger.tasks[$0.index - 1].limitedAmounts.standard) }
      return violations(adding: additions, ledger)
    }
    return []
  }

  private func violations(adding additions: [(index: Int, amounts: Resources)], _ ledger: ReferenceLedger)
    -> [String]
  {
    func role(at index: Int) -> String { frameworkRoles[ledger.tasks[index].job] ?? ledger.tasks[index].role }
    var violations: [String] = []
    for (name, added) in Dictionary(grouping: additions, by: { ledger.tasks[$0.index].user }) {
      guard let user = ledger.users[name] else { continue }
      let used = added.reduce(ledger.limitedUse(of: name).standard) { $0 + $1.amounts }
      if !user.allows(ResourceSet(used)) { violations.append("\(added) give user \(name) \(used)") }
    }
    for (name, added) in Dictionary(grouping: additions, by: { role(at: $0.index) }) {
      guard let limit = roleLimits[name] else { continue }
      let used = added.reduce(ledger.limitedUse { role(at: $0) == name }.standard) { $0 + $1.amounts }
      if !used.fits(in: limit) { violations.append("\(added) give role \(name) \(used)") }
    }
    return violations.sorted()
  }
}

extension UserRecord {
  /// Simulated users have limits only for standard resources.
  func allows(_ usage: ResourceSet) -> Bool {
    !isDisabled && usage.standard.fits(in: limits.resources?.standard ?? .unlimited)
  }
}
