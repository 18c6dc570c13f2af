package import ReeveModel

/// Orders frameworks by weighted Dominant Resource Fairness, with progressive filling.
///
/// Roles are compared by share and weight, then the users of a role by all that they hold, and then the
/// frameworks of a user. A role below its guarantee comes first, and no role exceeds its limit. See Ghodsi et al.,
/// "Dominant Resource Fairness: Fair Allocation of Multiple Resource Types", NSDI 2011, §4.
package struct DRFSorter: Sendable {
  private var total: ResourceSet
  private var roles: [RoleAccount] = []
  private var accounts: [FrameworkShare] = []
  private(set) var users: [UserNumber: UserAccount] = [:]

  private struct RoleAccount: Sendable {
    let role: Role
    var usage = ResourceSet.zero
    /// The dominant share, divided by the weight.
    var share = 0.0
    var isBelowGuarantee = false
    /// The number of its frameworks that may still receive resources.
    var openCount = 0
  }

  private struct FrameworkShare: Sendable {
    let framework: FrameworkNumber
    let role: Int
    var usage: ResourceSet
    var share: Double
    var isOpen: Bool
    /// The owner, or for the queue the owner of its next task.
    var user = UserNumber(0)
    var userShare = 0.0
  }

  /// - Parameter total: the resources of all nodes.
  package init(of total: ResourceSet) { self.total = total }

  /// Adds a framework without use or demand. Add each once, in the order of their numbers.
  package mutating func add(_ framework: FrameworkNumber, of role: Role) {
    let roleIndex = roles.firstIndex { $0.role.name == role.name } ?? roles.count
    if roleIndex == roles.count { roles.append(RoleAccount(role: role)) }
    accounts.append(
      FrameworkShare(framework: framework, role: roleIndex, usage: .zero, share: 0, isOpen: false)
    )
  }

  /// Begins a round without demand.
  package mutating func begin(of total: ResourceSet) {
    self.total = total
    for i in roles.indices { (roles[i].usage, roles[i].openCount) = (.zero, 0) }
  }

  /// Sets the use and demand of a framework. Call `open` after the last update.
  package mutating func update(_ accountIndex: Int, usage: ResourceSet, hasDemand: Bool) {
    accounts[accountIndex].usage = usage
    accounts[accountIndex].share = usage.dominantShare(of: total)
    accounts[accountIndex].isOpen = hasDemand
    roles[accounts[accountIndex].role].usage += usage
    roles[accounts[accountIndex].role].openCount += hasDemand ? 1 : 0
  }

  /// Whether a role has several frameworks. Only then do their users matter.
  var hasRivals: Bool { accounts.count > roles.count }

  func user(of framework: FrameworkNumber) -> UserNumber? {
    accountIndex(of: framework).map { accounts[$0].user }
  }

  mutating func setUser(_ user: UserNumber, _ account: UserAccount, of framework: FrameworkNumber) {
    guard let i = accountIndex(of: framework) else { return }
    users[user] = account
    (accounts[i].user, accounts[i].userShare) = (user, account.share(of: total))
  }

  package mutating func open() { for i in roles.indices { recomputeShare(i) } }

  private mutating func recomputeShare(_ roleIndex: Int) {
    let (role, usage) = (roles[roleIndex].role, roles[roleIndex].usage)
    roles[roleIndex].share = usage.dominantShare(of: total) / role.weight
    roles[roleIndex].isBelowGuarantee = role.isBelowGuarantee(usage)
  }

  private func accountIndex(of framework: FrameworkNumber) -> Int? {
    let accountIndex = accounts.partitioningIndex { $0.framework >= framework }
    return accountIndex < accounts.count && accounts[accountIndex].framework == framework ? accountIndex : nil
  }

  /// The framework with demand that has the least of its fair share.
  package var next: FrameworkNumber? {
    guard let role = firstRole(besides: nil), let account = firstAccount(of: role) else {
      return nil
    }
    return accounts[account].framework
  }

  private func goesBefore(role a: Int, _ b: Int) -> Bool {
    if roles[a].isBelowGuarantee != roles[b].isBelowGuarantee { return roles[a].isBelowGuarantee }
    return (roles[a].share, a) < (roles[b].share, b)
  }

  private func goesBefore(account a: Int, _ b: Int) -> Bool {
    (accounts[a].userShare, accounts[a].share, a) < (accounts[b].userShare, accounts[b].share, b)
  }

  private func firstRole(besides other: Int?) -> Int? {
    var first: Int?
    for i in roles.indices where roles[i].openCount > 0 && i != other {
      if first.map({ goesBefore(role: i, $0) }) ?? true { first = i }
    }
    return first
  }

  private func firstAccount(of role: Int) -> Int? {
    var first: Int?
    for i in accounts.indices where accounts[i].isOpen && accounts[i].role == role {
      if first.map({ goesBefore(account: i, $0) }) ?? true { first = i }
    }
    return first
  }

  /// The number of tasks of a shape that a framework may get before it is another's turn.
  ///
  /// The turn ends when its share exceeds the next one. Zero: the role has reached its limit.
  package func allowance(of framework: FrameworkNumber, for shape: ResourceSet) -> Int {
    guard let account = accountIndex(of: framework) else { return 0 }
    let roleIndex = accounts[account].role
    let role = roles[roleIndex].role
    let countMax = role.countWithinLimit(of: shape, usage: roles[roleIndex].usage)
    guard countMax > 0 else { return 0 }
    var countInTurn = Int.max
    if hasRivals {
      let (step, weight) = (shape.dominantShare(of: total), userWeight(of: account))
      for i in accounts.indices where accounts[i].isOpen && accounts[i].role == roleIndex && i != account {
        countInTurn = min(countInTurn, count(from: account, past: i, step, userWeight: weight))
        guard accounts[i].framework == .batch, accounts[i].user == accounts[account].user, !users.isEmpty
        else { continue }
        // The queue's next user may be close behind this one, so the turn adds only 1/32 to the share.
        let shortTurn = Self.count(from: 0, past: accounts[account].userShare / 32, step / weight)
        countInTurn = min(countInTurn, shortTurn)
      }
    }
    if let next = firstRole(besides: roleIndex) {
      if roles[roleIndex].isBelowGuarantee {
        countInTurn = min(
          countInTurn,
          max(1, role.countWithinGuarantee(of: shape, usage: roles[roleIndex].usage))
        )
      } else {
        let step = shape.dominantShare(of: total) / role.weight
        countInTurn = min(
          countInTurn,
          Self.count(from: roles[roleIndex].share, past: roles[next].share, step)
        )
      }
    }
    return min(countMax, countInTurn)
  }

  /// The number of tasks that level a framework's share with another's, if they take its resources.
  ///
  /// The result is at least 1, unless the limit of the role forbids that.
  func lead(of framework: FrameworkNumber, over other: FrameworkNumber, in shape: ResourceSet) -> Int {
    guard let first = accountIndex(of: framework), let second = accountIndex(of: other) else { return 0 }
    let (firstRole, secondRole) = (accounts[first].role, accounts[second].role)
    let countMax = roles[firstRole].role.countWithinLimit(of: shape, usage: roles[firstRole].usage)
    guard first != second else { return countMax }
    let step = shape.dominantShare(of: total)
    let count =
      firstRole == secondRole
      ? self.count(from: first, past: second, 2 * step, userWeight: userWeight(of: first))
      : Self.count(
        from: roles[firstRole].share,
        past: roles[secondRole].share,
        step / roles[firstRole].role.weight + step / roles[secondRole].role.weight
      )
    return min(countMax, count)
  }

  var hasGuarantees: Bool { roles.contains { $0.isBelowGuarantee } }

  /// The number of tasks that still fit into the guarantee of a framework's role.
  func countWithinGuarantee(of framework: FrameworkNumber, _ shape: ResourceSet) -> Int {
    guard let role = accountIndex(of: framework).map({ roles[accounts[$0].role] }), role.isBelowGuarantee
    else {
      return 0
    }
    return role.role.countWithinGuarantee(of: shape, usage: role.usage)
  }

  private func userWeight(of account: Int) -> Double { users[accounts[account].user]?.entitledShare ?? 1 }

  /// The number of steps until a framework comes after another one of its role.
  private func count(from a: Int, past b: Int, _ step: Double, userWeight: Double) -> Int {
    accounts[a].user == accounts[b].user
      ? Self.count(from: accounts[a].share, past: accounts[b].share, step)
      : Self.count(from: accounts[a].userShare, past: accounts[b].userShare, step / userWeight)
  }

  /// The number of steps until `share` exceeds `next`.
  private static func count(from share: Double, past next: Double, _ step: Double) -> Int {
    guard step > 0 else { return 1 }
    let steps = (next - share) / step
    return steps < 1e9 ? max(0, Int(steps)) + 1 : Int.max
  }

  /// Adds resources to a framework's use.
  package mutating func addUsage(_ resources: ResourceSet, _ framework: FrameworkNumber) {
    guard let i = accountIndex(of: framework) else { return }
    accounts[i].usage += resources
    accounts[i].share = accounts[i].usage.dominantShare(of: total)
    roles[accounts[i].role].usage += resources
    recomputeShare(accounts[i].role)
    guard !users.isEmpty else { return }
    let user = accounts[i].user
    users[user]?.used += resources
    let share = users[user]?.share(of: total) ?? 0
    for other in accounts.indices where accounts[other].user == user { accounts[other].userShare = share }
  }

  /// Excludes a framework from the rest of the round.
  package mutating func close(_ framework: FrameworkNumber) {
    guard let i = accountIndex(of: framework), accounts[i].isOpen else { return }
    accounts[i].isOpen = false
    roles[accounts[i].role].openCount -= 1
  }
}
