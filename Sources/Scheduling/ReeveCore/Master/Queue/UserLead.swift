import ReeveModel

/// How much more of the cluster a user has had than a waiting rival, like the deficit in deficit round robin.
///
/// The rival is the other waiting user with the largest share. A mean would also count users who can't start.
struct UserLead: Sendable {
  private struct Rival {
    var queue: Int
    var share: Double
    var waitingSince: Instant

    /// Among equal shares, the newest rival counts, because no user has a lead over it yet.
    func outranks(_ other: Rival?) -> Bool {
      other.map { (share, waitingSince) > ($0.share, $0.waitingSince) } ?? true
    }
  }

  /// The number of tasks whose share is the penalty of a lead.
  ///
  /// Fewer don't suffice for a gang of the whole cluster, because backlogs can double the share of the rival.
  static let penaltyTaskCount = 4.0

  /// The difference of the shares, integrated over time. It is never negative.
  private(set) var shareSeconds = 0.0
  /// The share that the lead adds in this turn. `nil`: the user hasn't yielded.
  var penalty: Double?
  /// The time since which the user has had ready tasks. `nil`: there are none.
  private var waitingSince: Instant?

  /// Adds a period with constant shares to all leads, and ends their penalties.
  static func count(in queues: inout [UserQueue], from start: Instant, to end: Instant) {
    var rivals: (first: Rival?, second: Rival?)
    for queue in queues.indices {
      let since = queues[queue].isEmpty ? nil : queues[queue].lead.waitingSince ?? start
      queues[queue].lead.waitingSince = since
      guard let since else { continue }
      let rival = Rival(queue: queue, share: share(of: queues[queue]), waitingSince: since)
      if rival.outranks(rivals.first) {
        rivals = (rival, rivals.first)
      } else if rival.outranks(rivals.second) {
        rivals.second = rival
      }
    }
    for queue in queues.indices {
      let rival = rivals.first?.queue == queue ? rivals.second : rivals.first
      let ownShare = share(of: queues[queue])
      queues[queue].lead.add(ownShare, against: rival, from: start, to: end)
    }
  }

  /// A share above the whole cluster comes from backlogs, whose tasks use nothing yet.
  private static func share(of queue: UserQueue) -> Double {
    min(queue.heldShare, 1 / queue.account.entitledShare)
  }

  /// A lead ends with the rival's wait, and never exceeds its length. The use of an idle cluster is therefore free.
  private mutating func add(_ share: Double, against rival: Rival?, from start: Instant, to end: Instant) {
    penalty = nil
    guard let rival else { return shareSeconds = 0 }
    let sum = shareSeconds + (share - rival.share) * (end - start).seconds
    shareSeconds = max(0, min(sum, (end - rival.waitingSince).seconds))
  }
}
