import ReeveModel

/// Offers, reservations and preemptions in progress, and the requests that wait for resources.
struct Allocator: Sendable {
  let settings: MasterCore.Settings
  var offers = OfferTable()
  var reservations = ReservationTable()
  var starvation = StarvationTable()
  var failedPreemptions = FailedPreemptions()
  /// All live frameworks, without their use. `nil`: the sorter must be rebuilt.
  var sorter: DRFSorter?
  /// Frameworks with demand that fitted on no rack in the last allocation.
  var contenders: Set<FrameworkNumber> = []
  var plan = ReservationPlan()
  var gangs = GangPlanner()
  var pacer = LaunchPacer()
  /// The first task of the queue that waits for its role's limit. Later tasks leave enough of that for it.
  var limitedShape: ShapeNumber?
  /// The first task of each user that waits for the user's limit.
  var limitedTasks: [UserNumber: (rank: Double, amounts: ResourceSet)] = [:]
  /// The part of the queue's limit that endless attempts use.
  var endlessUse = (amounts: ResourceSet.zero, validUntil: Instant(microseconds: .min))
  /// The earliest time for a round that passes more than `shallowDepth` lanes.
  private(set) var nextDeepRound = Instant(microseconds: .min)
  /// The earliest time for the next reclaim, and the number of earlier ones.
  var reclaims = (next: Instant(microseconds: .min), count: 0)
  /// The requests that are going to reclaim resources.
  var announcedReclaims: [StarvationTable.Name: AnnouncedReclaim] = [:]
  /// The time at which the last round has left something to do.
  private var nextRound: Instant?

  /// Number of lanes that each round may pass over. Deeper rounds leave a pause in proportion to their
  /// depth, so that many blocked shapes take only a part of the master's time.
  static let shallowDepth = 128
  private static let pausePerLane = TimeSpan.microseconds(10)

  init(settings: MasterCore.Settings) { self.settings = settings }
}

extension Allocator {
  /// Begins a round with the use and demand of all live frameworks.
  /// - Parameters:
  ///   - total: the resources of all nodes.
  ///   - state: the frameworks, with the use of their tasks.
  ///   - sessions: the demands and offers of the frameworks.
  ///   - queueWants: whether the queue has demand.
  ///   - now: current time.
  /// - Returns: the round, with the frameworks in fair order.
  mutating func beginRound(
    sharing total: ResourceSet,
    among state: ClusterState,
    _ sessions: FrameworkSessions,
    queueWants: Bool,
    at now: Instant
  ) -> AllocationRound {
    (limitedShape, limitedTasks, nextRound) = (nil, [:], nil)
    pacer.removePaidAccounts(at: now)
    let table = state.frameworks
    var shares = sorter ?? DRFSorter(of: .zero)
    if sorter == nil {
      for number in table.live { shares.add(number, of: state.competingRole(of: number)) }
      sorter = shares
    }
    shares.begin(of: total)
    for (accountIndex, number) in table.live.enumerated() {
      let hasDemand =
        number == .batch
        ? queueWants : sessions[number].hasDemand(at: now) || !sessions[number].returned.isEmpty
      shares.update(accountIndex, usage: table[number].used + sessions[number].offered, hasDemand: hasDemand)
    }
    shares.open()
    return AllocationRound(shares: shares, at: now)
  }

  /// Remembers the blocked requests of a round. `countsWaits`: whether anything depends on how long they wait.
  mutating func endRound(_ round: AllocationRound, countsWaits: Bool) {
    contenders = round.contenders
    starvation.update(
      blocked: countsWaits ? round.blocked.map(\.name) : [],
      isComplete: !round.isCutShort,
      at: round.now
    )
    failedPreemptions.expire(at: round.now, isAnyBlocked: !round.blocked.isEmpty)
    if round.isCutShort {
      scheduleRound(at: nextDeepRound)
    } else if round.passedLaneCount > Self.shallowDepth {
      nextDeepRound = round.now + .microseconds(Self.pausePerLane.microseconds * Int64(round.passedLaneCount))
    }
  }

  /// Whether the owner of a job must pause. A round then follows the pause.
  mutating func pauses(ownerOf job: JobNumber, in jobs: JobTable, at now: Instant) -> Bool {
    guard let end = pacer.pauseEnd(for: job, in: jobs, at: now) else { return false }
    scheduleRound(at: end)
    return true
  }

  mutating func scheduleRound(at time: Instant) { nextRound = min(nextRound ?? time, time) }

  /// The next time at which a round is needed without an event.
  var nextDeadline: Instant? {
    gangs.pause.deadline
      ?? [nextRound, plan.nextDeadline, failedPreemptions.nextDeadline].compactMap(\.self).min()
  }
}

// Offers that weren't answered in time.
extension Allocator {
  /// Offers that weren't answered within `offerExpiry`.
  func expiredOffers(at now: Instant) -> [OfferID] { offers.created(by: now - settings.offerExpiry) }

  /// Offers older than `contestedOfferTimeout`, if another framework waits for resources.
  func hoardedOffers(at now: Instant) -> [OfferID] {
    guard !contenders.isEmpty else { return [] }
    return offers.created(by: now - settings.contestedOfferTimeout).filter { id in
      guard let row = offers[id] else { return false }
      return contenders.contains { $0 != row.framework }
    }
  }

  /// The time at which the oldest offer expires.
  var offersDeadline: Instant? {
    offers.oldest.map { $0 + (contenders.isEmpty ? settings.offerExpiry : settings.contestedOfferTimeout) }
  }
}
