import ReeveModel

extension ShareTree {
  /// The values by which the next task of a member competes, so that it can be compared with a later one.
  struct Place: Sendable {
    fileprivate let role: Int
    fileprivate let account: Int
    fileprivate let roleStanding: Standing
    fileprivate let standing: Standing
    fileprivate let step: Double
    fileprivate let hasPrecedence: Bool

    /// Whether this task would win if only the two competed. Tasks of one account precede each other.
    func precedes(_ other: Place) -> Bool {
      guard account != other.account else { return true }
      let isSameRole = role == other.role
      guard isSameRole || hasPrecedence == other.hasPrecedence else { return hasPrecedence }
      var choice = FairChoice()
      choice.add(0, isSameRole ? standing : roleStanding, taskShare: step)
      choice.add(1, isSameRole ? other.standing : other.roleStanding, taskShare: other.step)
      return choice.takeWinner()?.winner.index == 0
    }
  }

  func place(of index: MemberIndex) -> Place {
    let member = self[index]
    return Place(
      role: index.role,
      account: member.account,
      roleStanding: roles[index.role].standing[forGPUs: member.needsGPUs],
      standing: accounts[member.account].standing,
      step: member.step ?? 0,
      hasPrecedence: isBelowGuarantee(index.role) && member.needsGuaranteed
    )
  }
}
