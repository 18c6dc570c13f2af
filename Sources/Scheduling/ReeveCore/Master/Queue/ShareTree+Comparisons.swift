import ReeveModel

// Compares two accounts, for preemption.
extension ShareTree {
  /// The number of tasks that level an account with another, if they take its resources. It is at least 1.
  func count(of amounts: ResourceSet, levelling account: Int, with other: Int) -> Int {
    let (own, rival) = standings(of: account, and: other, forGPUs: amounts.hasGPUs)
    let step = amounts.dominantShare(of: total)
    return 1 + Int(steps: step / own.weight + step / rival.weight, in: rival.share - own.share)
  }

  func hasMore(_ account: Int, than other: Int) -> Bool {
    let (own, rival) = standings(of: account, and: other, forGPUs: true)
    return own.share > rival.share
  }

  /// The standings by which two accounts compare. If their roles differ, these compete instead.
  private func standings(of account: Int, and other: Int, forGPUs: Bool) -> (Standing, Standing) {
    let role = accounts[account].role
    let otherRole = accounts[other].role
    guard role != otherRole else { return (accounts[account].standing, accounts[other].standing) }
    return (roles[role].standing[forGPUs: forGPUs], roles[otherRole].standing[forGPUs: forGPUs])
  }
}
