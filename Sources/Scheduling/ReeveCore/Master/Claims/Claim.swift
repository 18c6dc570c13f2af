package import ReeveModel

/// Room on one node that is kept from other tasks for some time.
package struct Claim: Equatable, Sendable {
  /// Decides which requests must respect a claim, and which may use it.
  package enum Rank: Hashable, Sendable {
    /// All requests respect it, and none uses it.
    case best
    /// Requests without GPUs respect it, up to a priority. Tasks with the owner's shape use it.
    case gpus(priority: Int32)
    /// The rank of a waiting task. All requests respect it, unless they outrank that task.
    case request(RequestRank)

    package func isBetter(than request: RequestRank) -> Bool {
      switch self {
      case .best: true
      case .gpus(let priority): request.priorityAgainstGPUs.map { $0 <= priority } ?? false
      case .request(let rank): !request.outranks(rank)
      }
    }
  }

  package enum End: Hashable, Sendable {
    /// The claim ends like an attempt with this time limit. `nil`: it has none.
    case after(TimeSpan?)
    /// No task can wait for the end.
    case never
  }

  package let rule: RuleReference
  /// Index in `OfferedNodes`.
  package let node: Int
  /// The request that is going to use the room. Only the master places tasks beside it. `nil`: there is none.
  package var owner: RequestKey?
  package var rank = Rank.best
  /// The needs of each task.
  package var needs: TaskNeeds
  package var count = 1
  /// The part of the attempts with GPUs that the claim takes over when they end.
  package var inherited = Resources.zero
  /// Other tasks may use the room if they end by this time. `nil`: as soon as one task fits.
  package var start: Instant?
  package var end = End.after(nil)
  /// Whether the other claims of its owner are useless without this one, as those of a gang.
  package var isIndispensable = false
  /// Whether the tasks in the way are stopped before the start, so that they need time for that.
  package var stopsTasks = false

  package init(by rule: any ClaimRule.Type, on node: Int, for needs: TaskNeeds) {
    self.rule = RuleReference(type: rule)
    self.node = node
    self.needs = needs
  }

  /// The claim of a waiting task, or of one member of a gang.
  package init(by rule: any ClaimRule.Type, on node: Int, for task: Applicant) {
    self.init(by: rule, on: node, for: task.needs)
    owner = task.key
    rank = .request(task.rank)
    end = .after(task.bound)
  }

  /// `nil`: the claim belongs to no single waiting task.
  var requestRank: RequestRank? { if case .request(let rank) = rank { rank } else { nil } }

  var isForIdleGPUs: Bool { if case .gpus = rank { true } else { false } }

  /// Whether a waiting task of a request has made the claim.
  @inline(__always) func isAwaited(by request: RequestKey) -> Bool {
    if case .request = rank { owner == request } else { false }
  }

  /// The planned start of a waiting task. Later tasks may claim the room until then. `nil`: there is none.
  var gapEnd: Instant? { requestRank == nil || start == .distantFuture ? nil : start }

  /// The time limit of a task that may use a gap. A gang can't, because its members start together.
  var gapLength: TimeSpan? { if case .after(let limit) = end, !isIndispensable { limit } else { nil } }

  var amounts: Resources { needs.resources * count }

  func isOpen(to request: RequestKey) -> Bool {
    switch rank {
    case .best: false
    case .gpus: owner?.shape == request.shape && count > 0
    case .request: owner == request
    }
  }

  /// Updates the claim of a waiting task.
  /// - Returns: whether that can change the room that the claims of the node leave.
  mutating func renew(rank newRank: RequestRank, start newStart: Instant?, bound: TimeSpan?) -> Bool {
    let isChanged =
      start != newStart || end != .after(bound)
      || requestRank?.priorityAgainstGPUs != newRank.priorityAgainstGPUs
    rank = .request(newRank)
    start = newStart
    end = .after(bound)
    return isChanged
  }

  mutating func setPending(_ isPending: Bool) {
    guard var waiting = requestRank else { return }
    waiting.isPending = isPending
    rank = .request(waiting)
  }

  /// Whether the owner of another claim on the node must respect this one, once its owner has been served.
  func precedes(_ other: Claim) -> Bool {
    guard let otherRank = other.requestRank else { return true }
    guard var ownRank = requestRank else { return rank.isBetter(than: otherRank) }
    ownRank.isPending = false
    return !otherRank.outranks(ownRank)
  }
}

/// A task that asks for room, with all that claims need to know about it.
package struct Applicant: Sendable {
  package let key: RequestKey
  package let needs: TaskNeeds
  package var rank: RequestRank
  /// The time limit. `nil`: it has none, or the policy doesn't backfill.
  package var bound: TimeSpan?
  /// The time that it needs before a claim that stops tasks. `nil`: it passes no such claim.
  package var boundWithStop: TimeSpan?

  package init(key: RequestKey, needs: TaskNeeds, rank: RequestRank, bound: TimeSpan? = nil) {
    self.key = key
    self.needs = needs
    self.rank = rank
    self.bound = bound
  }
}

/// The rank of a request against claims.
///
/// Shares aren't part of it, because users with level shares would take each other's nodes in turn.
/// Unless the policy prefers one of two requests, the older claim therefore wins, and no task starves.
package struct RequestRank: Hashable, Sendable {
  /// The first task of a lane, as the policy sees it.
  package struct Place: Hashable, Sendable {
    let queue: Int
    let position: QueuePosition
    /// The rank against other queues, without and with the penalty for the user's share.
    let rank: Double
    let rankWithShare: Double

    package init(queue: Int, position: QueuePosition, rank: Double, rankWithShare: Double) {
      self.queue = queue
      self.position = position
      self.rank = rank
      self.rankWithShare = rankWithShare
    }
  }

  /// Index in `ShareTree`.
  let role: Int
  /// `nil`: the request belongs to a framework.
  let place: Place?
  /// `nil`: the request may take the room of idle GPUs.
  package var priorityAgainstGPUs: Int32?
  /// Whether all other requests outrank the claim, because its owner hasn't been served in this round.
  var isPending = false

  package init(role: Int, place: Place?) {
    self.role = role
    self.place = place
  }

  func outranks(_ other: RequestRank) -> Bool {
    guard !other.isPending else { return true }
    guard role == other.role, let place, let rival = other.place else { return false }
    if place.queue == rival.queue { return place.position < rival.position }
    return place.rank < rival.rank && place.rankWithShare < rival.rankWithShare
  }
}

extension Instant {
  /// Later than each time limit, and early enough for sums.
  static let distantFuture = Instant(microseconds: .max / 4)
  static let distantPast = Instant(microseconds: .min / 4)
}
