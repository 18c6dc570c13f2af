/// The one rule between roles, and between users: the smallest share wins. Between level shares, the least service.
///
/// With small tasks, this is Dominant Resource Fairness (Ghodsi et al., NSDI 2011). Large tasks can't make shares
/// equal, so their owners take turns. The two steps follow Bennett and Zhang, "WF²Q: Worst-case Fair Weighted Fair
/// Queueing", INFOCOM 1996.
struct FairChoice: Sendable {
  struct Competitor: Sendable {
    /// Identifies the competitor for the caller.
    let index: Int
    fileprivate(set) var share: Double
    /// The most that the next task adds to the share.
    let step: Double
    fileprivate let backlog: Double
    fileprivate let service: Double
    /// Decides between the jobs and frameworks of one account.
    fileprivate let ownShare: Double
  }

  private var competitors: [Competitor] = []

  /// Rounding must not decide between equal shares.
  private static let precision = 1e-9

  /// `taskShare` is the dominant share of the competitor's next task.
  @inline(__always) mutating func add(
    _ index: Int,
    _ standing: Standing,
    taskShare: Double,
    ownShare: Double = 0
  ) {
    competitors.append(
      Competitor(
        index: index,
        share: standing.share,
        step: taskShare / standing.weight,
        backlog: standing.backlog,
        service: standing.service,
        ownShare: ownShare
      )
    )
  }

  /// Chooses among the competitors, and removes all of them.
  /// - Returns: the winner, and the number of its tasks after which another one may win.
  mutating func takeWinner() -> (winner: Competitor, quantumLength: Int)? {
    defer { competitors.removeAll(keepingCapacity: true) }
    guard competitors.count > 1 else { return competitors.first.map { ($0, .max) } }
    discountBacklogs()
    let smallestStep = competitors.reduce(Double.infinity) { min($0, $1.step) }
    var least = Double.infinity
    var reach = Double.infinity
    for other in competitors {
      // A task also lowers the shares of the others. Equal tasks need no margin for that, once their owner has one.
      let margin = other.share + Self.precision < other.step ? other.step : other.step - smallestStep
      least = min(least, other.share)
      reach = min(reach, other.share + other.step + margin / Double(competitors.count - 1))
    }
    var best: Competitor?
    // A share is level if one more task would carry each rival past it.
    for next in competitors
    where next.share <= max(least + Self.precision, reach - Self.precision) {
      if let best, (best.service, best.share, best.ownShare) <= (next.service, next.share, next.ownShare) {
        continue
      }
      best = next
    }
    guard let best else { return nil }
    let end = competitors.reduce(Double.infinity) { $1.index == best.index ? $0 : min($0, $1.share) }
    return (best, max(1, Int(steps: best.step, in: end - best.share)))
  }

  /// Scales the shares with backlogs down to the tasks that have started. Their proportions stay.
  private mutating func discountBacklogs() {
    var shares = 0.0
    var backlogs = 0.0
    for other in competitors where other.backlog > 0 {
      shares = shares + other.share
      backlogs = backlogs + other.backlog
    }
    guard shares > 0 else { return }
    for i in competitors.indices where competitors[i].backlog > 0 {
      competitors[i].share *= max(0, 1 - backlogs / shares)
    }
  }
}
