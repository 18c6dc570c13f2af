import OrderedCollections
import ReeveModel

/// Decides which requests get resources, and on which racks. `README.md` explains a round.
///
/// It can't commit, so it returns its decisions. Others read its state through an `AllocatorView`.
struct Allocator: Sendable {
  let settings: MasterCore.Settings
  var offers = OfferTable()
  var reservations = ReservationTable()
  var starvation = StarvationTable()
  var failedPreemptions = FailedPreemptions()
  /// Frameworks with demand that fitted on no rack in the last allocation.
  var contenders: Set<FrameworkNumber> = []
  var suitability = SuitabilityCache()
  var roleNumbers = RoleNumbers()
  var claims = ClaimTable()
  var waits: [RequestKey: WaitingTask] = [:]
  /// The nodes that claims have lately barred a request from, and until when that closes them to their racks.
  var barred = (nodes: NodeBitset(), until: Instant.distantPast)
  /// The closed nodes that racks know of, and whether any rack knows of promised memory.
  var announcedNodes = NodeBitset()
  var hasPromisedMemory = false
  var gangs = GangTransitions()
  var pacer: RoundPacer
  /// The current round, or the last one.
  var round: AllocationRound
  /// The part of each limit that endless attempts use.
  var endlessUse = (amounts: [LimitOwner: ResourceSet](), validUntil: Instant(microseconds: .min))
  /// The interval at which the endless attempts are summed up again. That examines all attempts.
  private(set) var endlessUseInterval = TimeSpan.seconds(10)
  /// Whether this is the copy for a forecast that runs short of time.
  private(set) var isHurried = false
  /// The reasons of the last round that has reached all lanes.
  var earlierReasons: [(key: RequestKey, reason: WaitReason)] = []
  /// The number of such rounds.
  var completeRoundCount = 0
  /// The earliest time for a round that passes more than `shallowDepth` lanes.
  var nextDeepRound = Instant(microseconds: .min)
  /// All nodes in the order of their racks, and the index at which the last sample has ended.
  var nodesByRack: [Int] = []
  var lastSampled = 0
  /// The earliest time for the next reclaim, and the number of earlier ones.
  var reclaims = (next: Instant(microseconds: .min), count: 0)
  /// The requests that are going to reclaim resources.
  var announcedReclaims: [RequestKey: AnnouncedReclaim] = [:]
  /// The time at which the last round has left something to do.
  var nextRound: Instant?

  /// Each passed lane also costs a comparison of all queues. This many of them count like another lane.
  static let queuesPerPause = 200

  init(settings: MasterCore.Settings) {
    self.settings = settings
    pacer = RoundPacer(settings.budgets)
    round = AllocationRound(settings.budgets)
  }
}

extension Allocator {
  mutating func scheduleRound(at time: Instant) { nextRound = min(nextRound ?? time, time) }

  /// The end of the wait for a round that is due. `nil`: the last turn had its round.
  var pauseEnd: Instant? { gangs.pause.deadline ?? pacer.deadline }

  /// The next time at which a round is needed without an event.
  var nextDeadline: Instant? {
    if let pauseEnd { return pauseEnd }
    return [nextRound, failedPreemptions.nextDeadline].compactMap(\.self).min()
  }
}

// Look-ups of offers.
extension Allocator {
  /// Offers that weren't answered within `offerExpiry`.
  func expiredOffers(at now: Instant) -> [OfferID] { offers.overdue(at: now) { _ in settings.offerExpiry } }

  /// Offers that weren't answered in time while others wait for resources.
  func hoardedOffers(at now: Instant, _ frameworks: FrameworkSessions) -> [OfferID] {
    offers.overdue(at: now) { offerAgeMax(of: $0, frameworks) }
  }

  /// The time at which the next offer ends.
  func offersDeadline(_ frameworks: FrameworkSessions) -> Instant? {
    offers.deadline { offerAgeMax(of: $0, frameworks) }
  }

  private func offerAgeMax(of framework: FrameworkNumber, _ frameworks: FrameworkSessions) -> TimeSpan {
    contenders.contains { $0 != framework } ? frameworks[framework].timer.answerTime : settings.offerExpiry
  }

  func offer(_ id: OfferID) -> OfferTable.OutstandingOffer? { offers[id] }

  /// Open offers that meet a condition, the oldest first.
  func offerIDs(where isWanted: (OfferTable.OutstandingOffer) -> Bool) -> [OfferID] {
    offers.all(where: isWanted)
  }

  /// The offers for gangs of which a node has left the service or its rack.
  func incompleteOffers(_ cluster: Cluster) -> [OfferID] {
    guard offers.hasGangs else { return [] }
    return offers.all { offer in
      offer.members.contains {
        !cluster.nodes.rows[$0].isInService || !cluster.nodes.takesMembers($0, in: cluster.state.registry)
      }
    }
  }
}

// Changes between rounds.
extension Allocator {
  mutating func refreshNodes(at now: Instant, _ cluster: inout Cluster) {
    cluster.refreshNodes(besides: claims.awaitedNodes, at: now, &suitability)
  }

  mutating func releaseClaims(where isVoid: (FrameworkNumber) -> Bool) {
    for key in waits.keys where isVoid(key.framework) {
      claims.trim(key, to: 0)
      waits[key] = nil
    }
  }

  /// Drops the preemptions, reservations and claims on a rack whose session is over.
  mutating func forgetRack(
    _ rack: RackNumber,
    at now: Instant,
    _ cluster: inout Cluster,
    _ frameworks: inout FrameworkSessions
  ) {
    for row in reservations.pending where row.rack == rack && !row.victims.isEmpty {
      failedPreemptions.noteInterruption(of: row.shape, at: now)
    }
    // Other racks may wait for the members of a gang whose kill command is lost.
    let mayGangContinue = gangs.victims.keys.contains {
      cluster.state.gangs[$0] != nil && cluster.state.active[$0]?.rack == rack
    }
    forgetGangVictims(on: rack, at: now, cluster)
    dropReservations(&cluster, &frameworks) { $0.rack == rack || mayGangContinue && $0.isPending }
    for node in cluster.nodes.nodes(of: rack) {
      claims.displaceAll(on: node)
      announcedNodes[node] = false
    }
  }

  /// Restores the plans that ended with the sessions of the real racks.
  mutating func beginForecast(continuing live: Allocator) {
    claims = live.claims
    waits = live.waits
    failedPreemptions = live.failedPreemptions
    // Otherwise each day at a limit would take thousands of rounds.
    endlessUseInterval = .seconds(600)
  }

  mutating func hurry() { isHurried = true }

  /// The shapes that a later round may look up.
  func referencedShapes() -> [ShapeNumber] {
    var shapes = offers.rows.values.map { $0.shape }
    shapes += reservations.rows.values.map { $0.shape }
    shapes += claims.standingShapes
    shapes += waits.keys.map { $0.shape }
    shapes += announcedReclaims.keys.map { $0.shape }
    return shapes
  }

  mutating func keepShapes(_ used: Set<ShapeNumber>) {
    failedPreemptions.keep(only: used)
    suitability = SuitabilityCache()
  }
}
