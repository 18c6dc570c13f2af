import ReeveModel

/// The accounts between which the cluster is shared: roles, and the users in each role.
///
/// A user's jobs and frameworks are members of the same account. Roles, accounts and members keep their indices.
struct ShareTree: Sendable {
  struct RoleAccount: Sendable {
    var role: Role
    var standing = RoleStanding()
    /// The resources that count for the limit and the guarantee: all attempts, offers and reservations.
    var committed = ResourceSet.zero
    fileprivate var isBelowGuarantee = false
    fileprivate var members: [Member] = []
    /// The winner among the members, unless `isStale`.
    fileprivate var next: Quantum?
    /// The step of some member with the best rank whose next task needs no GPU. `nil`: there is none.
    fileprivate var stepWithoutGPUs: Double?
    fileprivate var isStale = true
    /// The least service of the accounts that have waited in the last round.
    fileprivate var leastService: Double?
  }

  struct Account: Sendable {
    let role: Int
    let user: UserNumber
    /// Whether the last tasks that joined a backlog were known to be short.
    var hasShortTasks = false
    /// Whether it holds resources now. Its standing can also count past usage.
    var hasUse = false
    var standing = Standing()
    /// The part of the role's use that belongs to the account.
    fileprivate var part = RoleUse()
    /// Whether the use must be computed again.
    var isStale = true
  }

  /// A queue of ready tasks, or a framework.
  struct Member: Sendable {
    enum Source: Hashable, Sendable {
      case queue(Int)
      case framework(FrameworkNumber)
    }

    let source: Source
    var account: Int
    /// The dominant share of the next task. `nil`: no request is left in this round.
    var step: Double?
    /// Whether the next task requests a resource that its role has a guarantee for.
    var needsGuaranteed = false
    var needsGPUs = false
    /// The rank of the next task. Only queues have one.
    var rank: Double?
    /// The dominant share of the member alone.
    var ownShare = 0.0
  }

  struct MemberIndex: Equatable, Sendable {
    let role: Int
    let member: Int
  }

  /// The member whose request is next.
  struct Quantum: Sendable {
    let index: MemberIndex
    /// The number of tasks after which another member may be next.
    var length: Int
    /// The best rank of the role's other queues. `nil`: they have no request.
    var rivalRank: Double?
  }

  private(set) var roles: [RoleAccount] = []
  private(set) var accounts: [Account] = []
  private(set) var total = ResourceSet.zero
  /// Rank penalty for a user with 100 % share. 0: shares only decide between equal ranks.
  var fullSharePenalty = 0.0
  /// The part of the cluster that a quantum may take, although a rival would be next.
  ///
  /// Level rivals would otherwise take turns with single tasks, each with its own search and journal entry.
  private static let quantumTolerance = 0.002
  /// By user number.
  private var accountsByUser: [[Int]] = []
  private var servedUntil: Instant?
  /// Kept only for its memory.
  private var choice = FairChoice()

  subscript(index: MemberIndex) -> Member {
    get { roles[index.role].members[index.member] }
    _modify {
      roles[index.role].isStale = true
      yield &roles[index.role].members[index.member]
    }
  }

  func accounts(of user: UserNumber) -> [Int] {
    user.index < accountsByUser.count ? accountsByUser[user.index] : []
  }

  func existingAccount(of user: UserNumber, in role: String) -> Int? {
    accounts(of: user).first { roles[accounts[$0].role].role.name == role }
  }

  mutating func account(of user: UserNumber, in role: String) -> Int {
    if let account = existingAccount(of: user, in: role) { return account }
    let roleIndex = roles.firstIndex { $0.role.name == role } ?? roles.count
    if roleIndex == roles.count {
      roles.append(RoleAccount(role: Role(name: role)))
      let least = leastRoleService
      roles[roleIndex].standing.changeBoth { $0.keepUp(with: least) }
    }
    while accountsByUser.count <= user.index { accountsByUser.append([]) }
    accountsByUser[user.index].append(accounts.count)
    accounts.append(Account(role: roleIndex, user: user))
    accounts[accounts.count - 1].standing.keepUp(with: roles[roleIndex].leastService)
    return accounts.count - 1
  }

  /// Adds a member. It takes the index of a framework that has no request.
  mutating func add(_ member: Member) -> MemberIndex {
    let role = accounts[member.account].role
    let vacant = roles[role].members.firstIndex { $0.step == nil && $0.rank == nil }
    if vacant == nil { roles[role].members.append(member) }
    let index = MemberIndex(role: role, member: vacant ?? roles[role].members.count - 1)
    self[index] = member
    return index
  }

  /// Sets the resources of a member's next task, and its rank if the member is a queue.
  mutating func setNextTask(_ amounts: borrowing ResourceSet, rank: Double? = nil, of index: MemberIndex) {
    var member = self[index]
    member.rank = rank
    member.step = amounts.dominantShare(of: total)
    member.needsGPUs = amounts.hasGPUs
    if let guarantee = roles[index.role].role.guarantee {
      member.needsGuaranteed = amounts.dominantShare(of: guarantee.finite) > 0
    }
    self[index] = member
  }

  /// Notes that a member has no request left in this round.
  mutating func withdraw(_ index: MemberIndex) { self[index].step = nil }

  mutating func removeMembers() {
    for role in roles.indices {
      roles[role].members = []
      roles[role].next = nil
    }
  }

  // MARK: Use

  /// Sets all use to zero, and reads the roles and weights again.
  /// - Returns: whether the next tasks must be set again.
  mutating func reset(to total: ResourceSet, roles named: (String) -> Role, weight: (UserNumber) -> Double)
    -> Bool
  {
    let hasChanged = !matches(total, roles: named)
    self.total = total
    for i in roles.indices {
      if hasChanged { roles[i].role = named(roles[i].role.name) }
      let roleWeight = roles[i].role.weight
      roles[i].standing.changeBoth { $0.reset(weight: roleWeight) }
      roles[i].committed = .zero
      roles[i].isBelowGuarantee = roles[i].role.isBelowGuarantee(.zero)
    }
    for i in accounts.indices {
      accounts[i].part = RoleUse()
      reset(i, weight: weight(accounts[i].user))
      markStale(i)
    }
    return hasChanged
  }

  /// Whether the size of the cluster and the roles are those of the last `reset`.
  func matches(_ total: ResourceSet, roles named: (String) -> Role) -> Bool {
    total == self.total && roles.allSatisfy { $0.role == named($0.role.name) }
  }

  mutating func markStale(_ account: Int) { accounts[account].isStale = true }

  /// Sets the use of one account to zero.
  mutating func reset(_ account: Int, weight: Double) {
    let role = accounts[account].role
    if accounts[account].part.committed != .zero || accounts[account].part.all != .zero {
      roles[role].standing.subtract(accounts[account].part, of: total)
      roles[role].committed -= accounts[account].part.committed
      roles[role].isBelowGuarantee = roles[role].role.isBelowGuarantee(roles[role].committed)
      accounts[account].part = RoleUse()
    }
    accounts[account].hasUse = false
    accounts[account].standing.reset(weight: weight)
    roles[role].isStale = true
  }

  /// Notes that the use of an account is complete.
  mutating func markWeighed(_ account: Int) { accounts[account].isStale = false }

  /// Counts attempts, offers or reservations for the limit and the guarantee of an account's role.
  mutating func addCommitted(_ resources: ResourceSet, to account: Int) {
    let role = accounts[account].role
    roles[role].committed += resources
    roles[role].isBelowGuarantee = roles[role].role.isBelowGuarantee(roles[role].committed)
    accounts[account].part.committed += resources
    accounts[account].isStale = true
  }

  mutating func charge(_ resources: ResourceSet, to member: MemberIndex) {
    self[member].ownShare += resources.dominantShare(of: total)
    charge(resources, to: self[member].account)
  }

  /// Counts resources for the order. Either all of their tasks have GPUs, or none.
  mutating func charge(_ resources: ResourceSet, to account: Int) {
    roles[accounts[account].role].standing.add(resources, of: total, to: &accounts[account].part)
    accounts[account].isStale = true
    if resources != .zero { accounts[account].hasUse = true }
    chargeWithinRole(resources, to: account)
  }

  mutating func setHasShortTasks(_ hasShortTasks: Bool, of account: Int) {
    accounts[account].hasShortTasks = hasShortTasks
  }

  /// Notes that charged resources wait in backlogs. Long tasks count in full, because they could take every slot.
  mutating func markBacklog(_ resources: ResourceSet, of account: Int) {
    guard accounts[account].hasShortTasks else { return }
    let share = resources.dominantShare(of: total)
    let role = accounts[account].role
    accounts[account].standing.backlog += share / accounts[account].standing.weight
    roles[role].standing.addBacklog(share, hasGPUs: resources.hasGPUs, to: &accounts[account].part)
  }

  mutating func chargeWithinRole(_ resources: ResourceSet, to account: Int) {
    accounts[account].standing.add(resources, of: total)
    roles[accounts[account].role].isStale = true
  }

  // MARK: Service

  mutating func forgetWaits() {
    for i in roles.indices { roles[i].standing.changeBoth { $0.isWaiting = false } }
    for i in accounts.indices { accounts[i].standing.isWaiting = false }
  }

  /// Notes that the next task of a member waits for resources until the next planning pass.
  mutating func noteWait(of member: MemberIndex) {
    noteWaitWithinRole(of: self[member].account)
    roles[member.role].standing[forGPUs: self[member].needsGPUs].isWaiting = true
  }

  /// Ends a round that hasn't reached all requests. These count as waiting.
  mutating func yieldRound() {
    for role in roles.indices {
      for member in roles[role].members.indices where roles[role].members[member].step != nil {
        let index = MemberIndex(role: role, member: member)
        noteWait(of: index)
        withdraw(index)
      }
    }
  }

  mutating func noteWaitWithinRole(of account: Int) { accounts[account].standing.isWaiting = true }

  /// Adds the time since the last call to the service of all accounts. Call it before their shares change.
  mutating func addService(until now: Instant) {
    let seconds = max(0, (now - (servedUntil ?? now)).seconds)
    servedUntil = now
    guard accounts.count > 1 else { return }
    for i in roles.indices {
      roles[i].standing.changeBoth { $0.addService(for: seconds) }
      roles[i].leastService = nil
    }
    for i in accounts.indices {
      accounts[i].standing.addService(for: seconds)
      guard accounts[i].standing.isWaiting else { continue }
      let role = accounts[i].role
      roles[role].leastService = min(roles[role].leastService ?? .infinity, accounts[i].standing.service)
    }
    for i in accounts.indices { accounts[i].standing.keepUp(with: roles[accounts[i].role].leastService) }
    let least = leastRoleService
    for i in roles.indices { roles[i].standing.changeBoth { $0.keepUp(with: least) } }
  }

  private var leastRoleService: Double? {
    roles.indices.lazy.compactMap { [roles] in roles[$0].standing.waitingService }.min()
  }

  // MARK: Order

  /// The member that is next. Roles below their guarantee come first.
  mutating func nextQuantum() -> Quantum? {
    for role in roles.indices where roles[role].isStale {
      roles[role].next = nextQuantum(in: role)
      roles[role].isStale = false
    }
    guard roles.count > 1 else { return roles.isEmpty ? nil : roles[0].next }
    guard let quantum = chooseRole(forGPUs: false) else { return nil }
    // A role can win for a user who stands behind a request for GPUs. Such requests then go first, in their own order.
    let isForOthers = self[quantum.index].needsGPUs && roles[quantum.index.role].stepWithoutGPUs != nil
    guard isForOthers, var first = chooseRole(forGPUs: true) else { return quantum }
    first.length = min(first.length, quantum.length)
    return first
  }

  /// With `forGPUs`, only roles compete whose next task needs GPUs.
  private mutating func chooseRole(forGPUs: Bool) -> Quantum? {
    let hasGuarantee = roles.indices.contains { hasPrecedence($0) }
    for role in roles.indices where !hasGuarantee || hasPrecedence(role) {
      guard let member = roles[role].next.map({ self[$0.index] }), let step = member.step,
        member.needsGPUs || !forGPUs
      else { continue }
      if member.needsGPUs, !forGPUs, let otherStep = roles[role].stepWithoutGPUs {
        choice.add(role, roles[role].standing[forGPUs: false], taskShare: otherStep)
      } else {
        choice.add(role, roles[role].standing[forGPUs: member.needsGPUs], taskShare: step)
      }
    }
    guard let (winner, length) = choice.takeWinner(), var quantum = roles[winner.index].next else {
      return nil
    }
    let toleratedCount = Int(steps: self[quantum.index].step ?? 0, in: Self.quantumTolerance)
    quantum.length = min(quantum.length, max(length, toleratedCount))
    return quantum
  }

  /// Whether any other account waits, or has a request left in this round.
  func hasRival(of account: Int) -> Bool {
    accounts.indices.contains { $0 != account && accounts[$0].standing.isWaiting }
      || roles.contains { $0.members.contains { $0.step != nil && $0.account != account } }
  }

  /// Whether the next task of a role is covered by its guarantee, at least in part.
  func hasPrecedence(_ role: Int) -> Bool {
    roles[role].isBelowGuarantee && roles[role].next.map { self[$0.index].needsGuaranteed } ?? false
  }

  /// Only the queues with the best rank compete, and the frameworks.
  private mutating func nextQuantum(in role: Int) -> Quantum? {
    var ranks: (best: Double?, second: Double?)
    for member in roles[role].members where member.step != nil {
      guard let rank = rank(of: member) else { continue }
      ranks = (
        min(rank, ranks.best ?? rank), ranks.best.map { min(max(rank, $0), ranks.second ?? .infinity) }
      )
    }
    var stepWithoutGPUs: Double?
    // The span avoids a copy of each account.
    let accounts = accounts
    let rows = accounts.span
    for (index, member) in roles[role].members.enumerated() {
      guard let step = member.step, member.rank == nil || rank(of: member) == ranks.best else { continue }
      if !member.needsGPUs { stepWithoutGPUs = step }
      choice.add(index, rows[member.account].standing, taskShare: step, ownShare: member.ownShare)
    }
    roles[role].stepWithoutGPUs = stepWithoutGPUs
    guard case (let winner, var length)? = choice.takeWinner() else { return nil }
    if fullSharePenalty > 0, case (let best?, let second?) = ranks {
      length = min(length, 1 + Int(steps: winner.step, in: (second - best) / fullSharePenalty))
    }
    // A quantum may also add 1/32 to a share.
    let tolerance = max(
      winner.share / 32,
      Self.quantumTolerance / accounts[roles[role].members[winner.index].account].standing.weight
    )
    return Quantum(
      index: MemberIndex(role: role, member: winner.index),
      length: max(length, Int(steps: winner.step, in: tolerance)),
      rivalRank: ranks.second
    )
  }

  private func rank(of member: Member) -> Double? { member.rank.map { $0 + rankOffset(of: member.account) } }

  func rankOffset(of account: Int) -> Double { fullSharePenalty * accounts[account].standing.share }

  func isBelowGuarantee(_ role: Int) -> Bool { roles[role].isBelowGuarantee }

  var hasGuarantees: Bool { roles.contains { $0.isBelowGuarantee } }

  /// The number of tasks that still fit into the guarantee of a role.
  func countWithinGuarantee(of amounts: ResourceSet, in role: Int) -> Int {
    guard roles[role].isBelowGuarantee else { return 0 }
    return roles[role].role.countWithinGuarantee(of: amounts, usage: roles[role].committed)
  }
}
