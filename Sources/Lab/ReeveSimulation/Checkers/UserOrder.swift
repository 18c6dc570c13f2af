import ReeveModel

/// Checks that users with tasks of one shape are served by rank, and then by share.
///
/// A user must go first who has less of each resource, and has had no more in any period that ends now. That holds
/// whichever nodes are in service, and however fast the master forgets past use.
///
/// The tolerance is one task of each user, because large tasks can't level shares. The passed user is charged with
/// the largest waiting task, for which room may be held. The served user must lead by more than the assigned task.
struct UserOrder: Checker {
  static let invariant = "users are served by priority, and then by share"

  private typealias Amount = (ResourceSet) -> Int64

  /// The tasks of one account at one time.
  private struct Use {
    var assigned = ResourceSet.zero
    var started = ResourceSet.zero
    /// One waiting task of each shape.
    var waiting: [Int: ResourceSet] = [:]
    var competes = false

    /// The most that the master may count.
    func most(_ amount: Amount) -> Double {
      Double(amount(assigned)) + Double(waiting.values.map(amount).max() ?? 0)
    }

    /// The least that the master must count. It may forget the use of a user who doesn't wait.
    func least(_ amount: Amount) -> Double { competes ? Double(amount(started)) : 0 }
  }

  /// The first attempt of each assignment without reservations, until that is durable.
  private var unreservedAttempts: Set<AttemptID> = []
  /// The account of the last entry, if that was an assignment. A turn can take several entries.
  private var servedAccount: String?
  /// The periods between durable entries, with the use by account.
  private var history: [(seconds: Double, uses: [String: Use])] = []
  private var historyEnd = Instant(microseconds: 0)

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    if case .durable = event, historyEnd < ledger.now {
      history.append(((ledger.now - historyEnd).seconds, uses(in: ledger)))
      historyEnd = ledger.now
    }
    switch event {
    case .assignedWithoutReservations(let first): unreservedAttempts.insert(first)
    case .crashed:
      unreservedAttempts = []
      history = []
    case .durable(.assigned(_, let first, let tasks)):
      let index = tasks[0].index - 1
      defer { servedAccount = ledger.tasks[index].account }
      guard unreservedAttempts.remove(first) != nil, servedAccount != ledger.tasks[index].account,
        let passed = passedTask(by: index, ledger)
      else { break }
      return ["task \(tasks[0]) is assigned before task \(passed + 1)"]
    case .durable: servedAccount = nil
    default: break
    }
    return []
  }

  private func uses(in ledger: ReferenceLedger) -> [String: Use] {
    // The tasks of a part are adjacent and have one account. A look-up for each would dominate the simulation.
    var uses = [String: Use]()
    var account = ""
    var use = Use()
    var previous: Int?
    for i in ledger.tasks.indices where ledger.tasks[i].state.hasAttempt || ledger.tasks[i].state == .queued {
      if previous.map({ ledger.tasks[$0].part }) != ledger.tasks[i].part {
        if previous != nil { uses[account] = use }
        account = ledger.tasks[i].account
        use = uses.removeValue(forKey: account) ?? Use()
      }
      previous = i
      if ledger.tasks[i].state.hasAttempt {
        let amounts = ledger.tasks[i].heldAmounts
        use.assigned += amounts
        if ledger.tasks[i].state == .running { use.started += amounts }
      } else if !ledger.tasks[i].isHeld {
        if use.waiting[ledger.tasks[i].shapeIndex] == nil {
          use.waiting[ledger.tasks[i].shapeIndex] = ledger.tasks[i].amounts
        }
        if !use.competes, !ledger.tasks[i].mayWait { use.competes = true }
      }
    }
    if previous != nil { uses[account] = use }
    return uses
  }

  private func passedTask(by index: Int, _ ledger: ReferenceLedger) -> Int? {
    let task = ledger.tasks[index]
    guard ledger.ordersUsers, ledger.hasPlainCriteria, !task.isOfFramework, !task.readsData,
      let rank = ledger.rank(at: index)
    else { return nil }
    var comparedAccounts: Set = [task.account]
    return ledger.competingTasks.first { other in
      guard ledger.areInterchangeable(other, index), let otherRank = ledger.rank(at: other) else {
        return false
      }
      // A task that could preempt others stays out of the backlogs.
      guard otherRank == rank else { return otherRank < rank && !ledger.policy.preempts }
      let account = ledger.tasks[other].account
      return comparedAccounts.insert(account).inserted && mustServe(account, before: task, ledger)
    }
  }

  private func mustServe(
    _ account: String,
    before task: ReferenceLedger.LedgerTask,
    _ ledger: ReferenceLedger
  ) -> Bool {
    let uses = uses(in: ledger)
    guard let passed = uses[account], let served = uses[task.account], served.started != .zero else {
      return false
    }
    var amounts: [Amount] = [\.standard.cpuMillis, \.standard.memory, \.standard.disk]
    for name in Set(ledger.shapeIndices.keys.flatMap { $0.amounts.custom.map(\.name) }) {
      amounts.append { $0[name] }
    }
    return amounts.allSatisfy { amount in
      let most = passed.most(amount) + Double(amount(task.amounts))
      return (most == 0 || most < served.least(amount))
        && !hasHadMore(account, than: task.account, of: amount)
    }
  }

  /// Whether an account may have had more than a rival in some period that ends now.
  private func hasHadMore(_ account: String, than rival: String, of amount: Amount) -> Bool {
    var excess = 0.0
    return history.reversed().contains { seconds, uses in
      excess += seconds * ((uses[account]?.most(amount) ?? 0) - (uses[rival]?.least(amount) ?? 0))
      return excess > 0
    }
  }
}

extension ReferenceLedger.LedgerTask {
  /// The tasks of one account have a common share.
  fileprivate var account: String { "\(role) \(user)" }
}
