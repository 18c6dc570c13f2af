/// Shares the transfers that a node serves to other nodes between users.
///
/// A reader that gets no slot tries another node, or asks again.
package struct TransferSlots: Sendable {
  private var countsByUser: [String: Int] = [:]
  private var count = 0

  /// More transfers would only slow each other down.
  private static let countMax = 16

  package init() {}

  /// Takes a slot if one is free, or if the user has less than an even part of them.
  ///
  /// No transfer is interrupted, so the node serves more for a while. Each user can always have one.
  package mutating func admit(_ user: String) -> Bool {
    let ownCount = countsByUser[user, default: 0]
    let userCount = countsByUser.count + (ownCount == 0 ? 1 : 0)
    guard count < Self.countMax || ownCount < max(1, Self.countMax / userCount) else { return false }
    countsByUser[user] = ownCount + 1
    count += 1
    return true
  }

  package mutating func release(_ user: String) {
    let remaining = countsByUser[user, default: 1] - 1
    countsByUser[user] = remaining == 0 ? nil : remaining
    count -= 1
  }
}
