package import ReeveModel

/// Share of the cluster that each user has, relative to the user's weight.
struct FairShares: Sendable {
  private var accounts: [UserNumber: UserAccount] = [:]
  var total = ResourceSet.zero

  init() {}

  mutating func set(_ account: UserAccount, of user: UserNumber) { accounts[user] = account }
  mutating func add(_ resources: ResourceSet, to user: UserNumber) {
    accounts[user, default: UserAccount()].used += resources
  }

  subscript(user: UserNumber) -> Double { (accounts[user] ?? UserAccount()).share(of: total) }

  /// Increase of a user's share if the user gets more resources.
  func growth(_ resources: ResourceSet, of user: UserNumber) -> Double {
    var account = accounts[user] ?? UserAccount()
    let share = account.share(of: total)
    account.used += resources
    return account.share(of: total) - share
  }
}

/// Resources that a user's tasks hold, and the user's weight (`due`).
package struct UserAccount: Sendable {
  package var used: ResourceSet
  package var due: Double

  package init(used: ResourceSet = .zero, due: Double = 1) { (self.used, self.due) = (used, due) }

  /// Dominant share of the cluster, divided by the user's weight.
  func share(of total: ResourceSet) -> Double { used.dominantShare(of: total) / due }
}
