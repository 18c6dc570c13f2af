import ReeveModel

/// The service by which each user leads each rival in the same role, as dominant share times seconds.
///
/// A lead is the largest difference in any period that ends now, because a master forgets use that delayed no task.
/// It grows from an assignment on, and falls from the rival's start on, because tasks in a backlog may not count.
struct ServiceLeads: Sendable {
  /// A user in a role. The user's tasks in other roles don't count.
  struct Account: Hashable {
    let role: String
    let user: String
  }

  /// All service of each user. That is the lead over a rival who hasn't had an attempt yet.
  private var sums: [Account: Double] = [:]
  private var leads: [Account: [Account: Double]] = [:]
  private var countedUntil: Instant?

  func lead(of user: Account, over rival: Account) -> Double {
    user == rival ? 0 : leads[user]?[rival] ?? sums[user] ?? 0
  }

  /// Adds the time since the last call. Call it before the ledger changes. An exclusive task counts as the largest node.
  mutating func addService(
    until now: Instant,
    in ledger: ReferenceLedger,
    of total: ResourceSet,
    largestNode: Resources
  ) {
    let seconds = (now - (countedUntil ?? now)).seconds
    countedUntil = now
    guard seconds > 0 else { return }
    var assigned = sums.mapValues { _ in ResourceSet.zero }
    var started = [Account: ResourceSet]()
    for i in ledger.tasks.indices where ledger.tasks[i].state.hasAttempt {
      let user = ledger.account(at: i)
      var amounts = ledger.tasks[i].heldAmounts
      if ledger.tasks[i].assignedTemplate.placement.isExclusive {
        amounts.standard = largestNode * ledger.tasks[i].assignedTemplate.nodes
      }
      assigned[user, default: .zero] += amounts
      if ledger.tasks[i].state == .running { started[user, default: .zero] += amounts }
    }
    for (user, use) in assigned {
      let gain = seconds * use.dominantShare(of: total)
      for rival in assigned.keys where rival.role == user.role && (gain > 0 || started[rival] != nil) {
        let loss = seconds * (started[rival]?.dominantShare(of: total) ?? 0)
        leads[user, default: [:]][rival] = max(0, lead(of: user, over: rival) + gain - loss)
      }
      sums[user, default: 0] += gain
    }
  }
}

extension ReferenceLedger {
  func account(at index: Int) -> ServiceLeads.Account {
    ServiceLeads.Account(role: tasks[index].role, user: tasks[index].user)
  }
}
