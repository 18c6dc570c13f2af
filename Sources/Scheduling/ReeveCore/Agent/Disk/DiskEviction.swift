package import ReeveModel

/// Space on a node that counts against one user, and that is freed as a whole.
package struct DiskHolding<Item: Sendable>: Sendable {
  /// A user loses kept files in this order.
  package enum Kind: Comparable, Sendable {
    /// Results that their user has had time to fetch, and the time of their last change.
    case old(WallTime)
    case oldFailure(WallTime)
    case recent
    /// Files that unfinished tasks may need.
    case needed
    /// An attempt, which must be stopped.
    case running
    /// Files that can't be removed while their user's attempts run.
    case pinned
  }

  package var item: Item
  /// Empty: unknown. All such files count as those of one user.
  package var user: String
  package var kind: Kind
  package var use: DiskUse
  package var requestedBytes: Int64

  package init(_ item: Item, of user: String, _ kind: Kind, _ use: DiskUse, requestedBytes: Int64 = 0) {
    self.item = item
    self.user = user
    self.kind = kind
    self.use = use
    self.requestedBytes = requestedBytes
  }
}

/// Chooses the files to remove and the attempts to stop when a disk fills up.
///
/// Each step takes from the user with the most space beyond their requests.
package struct DiskEviction<Item: Sendable> {
  package typealias Holding = DiskHolding<Item>

  /// The holdings of one user. Those that go first are at the ends of the lists.
  private struct Account {
    var kept: [Holding] = []
    var running: [Holding] = []
    var excess: Int64 = 0
    var runningExcess: Int64 = 0
  }

  private let sample: DiskSample
  private let isShared: Bool
  private var accounts: [Account] = []
  /// Users with less than this lose nothing, because other programs are filling the disk.
  private let blamedAmountMin: Int64

  /// Other programs must take several times as much as a user, because they may be nodes on the same disk.
  private static var outsideFactor: Int64 { 4 }

  /// - Parameters:
  ///   - holdings: everything that Reeve keeps on the disk.
  ///   - sample: the free space.
  ///   - recentlyFree: the most that was free in the last minutes.
  ///   - isShared: whether the cluster has several users. A lone user keeps all recent results.
  package init(_ holdings: [Holding], _ sample: DiskSample, recentlyFree: DiskUse, isShared: Bool) {
    self.sample = sample
    self.isShared = isShared
    let explained = holdings.reduce(sample.free) { $0 + $1.use }
    blamedAmountMin = (sample.amount(of: recentlyFree) - sample.amount(of: explained)) / Self.outsideFactor
    let holdingsByUser = Dictionary(grouping: holdings) { isShared ? $0.user : "" }
    accounts = holdingsByUser.sorted { $0.key < $1.key }.map { account(of: $0.value) }
  }

  /// The largest attempt of the largest user. `nil`: no attempt is to blame.
  package var largestAttempt: Holding? {
    guard sample.isLow, let account = accounts.max(by: { $0.excess < $1.excess }),
      account.excess >= max(blamedAmountMin, sample.significantAmount)
    else { return nil }
    return account.running.last
  }

  /// The holdings to free, in order. Files stay if their removal wouldn't restore the reserve.
  package var victims: [Holding] {
    var accounts = accounts
    var victims = [Holding]()
    var freed = Int64(0)
    while sample.pressure(afterFreeing: freed) != .normal,
      let i = accounts.indices.max(by: { accounts[$0].excess < accounts[$1].excess }),
      accounts[i].excess >= blamedAmountMin
    {
      let isLow = sample.pressure(afterFreeing: freed) == .low
      if let victim = takeVictim(from: &accounts[i], isLow: isLow) {
        victims.append(victim)
        accounts[i].excess -= excess(of: victim)
        freed = freed.saturatingAdd(sample.amount(of: victim.use))
      } else {
        // Stopped attempts may release pinned files, so the next user waits for another measurement.
        guard isLow, !victims.contains(where: { $0.kind == .running }) else { break }
        accounts.remove(at: i)
      }
    }
    return sample.pressure(afterFreeing: freed) == .low ? victims.filter { $0.kind == .running } : victims
  }

  /// Takes old files first. After them, the user loses attempts or kept files, by which are larger.
  private func takeVictim(from account: inout Account, isLow: Bool) -> Holding? {
    if let next = account.kept.last, next.kind < .recent { return account.kept.popLast() }
    guard isLow, account.excess >= sample.significantAmount else { return nil }
    if isShared, account.runningExcess < account.excess / 2, let files = account.kept.popLast() {
      return files
    }
    guard let attempt = account.running.popLast(), isShared || excess(of: attempt) >= sample.significantAmount
    else { return nil }
    account.runningExcess -= excess(of: attempt)
    return attempt
  }

  private func account(of holdings: [Holding]) -> Account {
    var account = Account()
    let amounts = holdings.map { (holding: $0, excess: excess(of: $0)) }
    for (holding, amount) in amounts.sorted(by: {
      ($1.holding.kind, $0.excess) < ($0.holding.kind, $1.excess)
    }) {
      account.excess = account.excess.saturatingAdd(amount)
      if holding.kind == .running {
        account.running.append(holding)
        account.runningExcess = account.runningExcess.saturatingAdd(amount)
      } else if holding.kind != .pinned, amount > 0 {
        account.kept.append(holding)
      }
    }
    return account
  }

  private func excess(of holding: Holding) -> Int64 {
    sample.amount(of: holding.use.beyond(holding.requestedBytes))
  }
}
