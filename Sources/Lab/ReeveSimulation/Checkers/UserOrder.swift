import ReeveModel

/// Checks that users with tasks of one shape are served by rank, and then by share.
///
/// A user with less of each resource has the smaller dominant share, whichever nodes are in service.
struct UserOrder: Checker {
  static let invariant = "users are served by priority, and then by share"

  /// The first attempts of assignments that no reservation has influenced, until they are durable.
  private var unreservedAttempts: Set<AttemptID> = []
  /// The user of the last entry, if that was an assignment. A user's turn can take several entries.
  private var servedUser: String?

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .assignedWithoutReservations(let first): unreservedAttempts.insert(first)
    case .crashed: unreservedAttempts = []
    case .durable(.assigned(_, let first, let tasks)):
      let index = tasks[0].index - 1
      defer { servedUser = ledger.tasks[index].user }
      guard unreservedAttempts.remove(first) != nil, servedUser != ledger.tasks[index].user else { break }
      return passedTask(by: index, ledger).map { ["task \(tasks[0]) is assigned before task \($0 + 1)"] }
        ?? []
    case .durable: servedUser = nil
    default: break
    }
    return []
  }

  private func passedTask(by index: Int, _ ledger: ReferenceLedger) -> Int? {
    let task = ledger.tasks[index]
    guard ledger.ordersUsers, ledger.hasPlainCriteria, !task.isOfFramework, !task.readsData,
      let rank = ledger.rank(at: index)
    else { return nil }
    var comparedUsers: Set = [task.user]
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
