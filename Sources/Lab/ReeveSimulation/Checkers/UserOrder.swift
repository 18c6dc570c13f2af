import ReeveModel

/// Checks that users with tasks of one shape are served by rank, and then by share.
///
/// A user with less of each resource has the smaller dominant share, whichever nodes are in service. A user who
/// has yielded because of a lead keeps only the rank.
struct UserOrder: Checker {
  static let invariant = "users are served by priority, and then by share"

  /// The yielding users by the first attempt of each assignment without reservations, until that is durable.
  private var unreservedAttempts: [AttemptID: [String]] = [:]
  /// The user of the last entry, if that was an assignment. A user's turn can take several entries.
  private var servedUser: String?

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .assignedWithoutReservations(let first, let users): unreservedAttempts[first] = users
    case .crashed: unreservedAttempts = [:]
    case .durable(.assigned(_, let first, let tasks)):
      let index = tasks[0].index - 1
      defer { servedUser = ledger.tasks[index].user }
      guard let yieldingUsers = unreservedAttempts.removeValue(forKey: first),
        servedUser != ledger.tasks[index].user,
        let passed = passedTask(by: index, besides: yieldingUsers, ledger)
      else { break }
      return ["task \(tasks[0]) is assigned before task \(passed + 1)"]
    case .durable: servedUser = nil
    default: break
    }
    return []
  }

  private func passedTask(by index: Int, besides yieldingUsers: [String], _ ledger: ReferenceLedger) -> Int? {
    let task = ledger.tasks[index]
    guard ledger.ordersUsers, ledger.hasPlainCriteria, !task.isOfFramework, !task.readsData,
      let rank = ledger.rank(at: index)
    else { return nil }
    var comparedUsers = Set([task.user] + yieldingUsers)
    return ledger.competingTasks.first { other in
      guard ledger.areInterchangeable(other, index), let otherRank = ledger.rank(at: other) else {
        return false
      }
      // A task that could preempt others stays out of the backlogs.
      guard otherRank == rank else { return otherRank < rank && !ledger.policy.preempts }
      return comparedUsers.insert(ledger.tasks[other].user).inserted
        && isSmaller(ledger.usage(of: ledger.tasks[other].user), than: ledger.usage(of: task.user))
    }
  }

  private func isSmaller(_ a: ResourceSet, than b: ResourceSet) -> Bool {
    a.standard.cpuMillis < b.standard.cpuMillis && a.standard.memory < b.standard.memory
      && a.standard.disk < max(1, b.standard.disk) && a.custom.allSatisfy { $0.millis < b[$0.name] }
  }
}
