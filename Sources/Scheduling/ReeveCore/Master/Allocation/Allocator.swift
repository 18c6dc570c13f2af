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
  /// The requests that fitted on no node in the last complete pass.
  var blocked: [(key: RequestKey, role: Int)] = []
  /// Their frameworks, and those of the requests that were blocked since.
  var contenders: Set<FrameworkNumber> = []
  var suitability = SuitabilityCache()
  var roleNumbers = RoleNumbers()
  var claims = ClaimTable()
  var waits: [RequestKey: WaitingTask] = [:]
  /// The nodes that claims have lately barred a request from, and until when that closes them to their racks.
  var barred = (nodes: NodeBitset(), until: Instant.distantPast)
  /// The closed nodes and the promised memory that racks know of.
  var announcedNodes = NodeBitset()
  var promises: [Int: PromisedMemory] = [:]
  var gangs = GangTransitions()
  var schedule: RoundSchedule
  /// The time of the next round that earlier changes still need. `nil`: they are served.
  var nextRound: Instant?
  var counts = RoundCounts()
  /// The current pass and round, or the last ones.
  var pass = PlanningPass()
  var round = AllocationRound(.short, number: 0, at: Now(boot: .distantPast, wall: .none))
  /// The nodes with more room or other windows than the waiting requests have seen.
  var changedNodes = NodeBitset()
  /// The requests that have passed blocked ones unseen, since the pass began.
  var overtakers = Overtakers()
  /// The uses of each user's jobs at the last weighing.
  var weighedUses: [[JobUse]] = []
  /// The part of each limit that endless attempts use.
  var endlessUse = (amounts: [LimitOwner: ResourceSet](), validUntil: Instant(microseconds: .min))
  /// The interval at which the endless attempts are summed up again. That examines all attempts.
  private(set) var endlessUseInterval = TimeSpan.seconds(10)
  /// Whether this is the copy for a forecast that runs short of time.
  private(set) var isHurried = false
  /// All nodes in the order of their racks, and the index at which the last sample has ended.
  var nodesByRack: [Int] = []
  var lastSampled = 0
  /// The earliest time for the next reclaim, and the number of earlier ones.
  var reclaims = (next: Instant(microseconds: .min), count: 0)
  /// The requests that are going to reclaim resources.
  var announcedReclaims: [RequestKey: AnnouncedReclaim] = [:]

  /// A hurried forecast pauses this many times as long after planning.
  private static let hurriedSlowdown = 200

  init(settings: MasterCore.Settings) {
    self.settings = settings
    schedule = RoundSchedule(settings.budgets)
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

  /// Forgets all that names a lane, because the queue was rebuilt.
  mutating func abandonPass() {
    pass = PlanningPass()
    overtakers = Overtakers()
    schedule.abandonPass()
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
      promises[node] = nil
    }
  }

  /// Restores the plans that ended with the sessions of the real racks.
  mutating func beginForecast(continuing live: Allocator) {
    claims = live.claims
    waits = live.waits
    failedPreemptions = live.failedPreemptions
    schedule = RoundSchedule(settings.budgets)
    pass.keptLimits.merge(pass.formerKeptLimits) { present, _ in present }
    // Otherwise each day at a limit would take thousands of rounds.
    endlessUseInterval = .seconds(600)
  }

  mutating func hurry() {
    isHurried = true
    schedule.slowdown = Self.hurriedSlowdown
  }

  /// The shapes that a later round may look up.
  func referencedShapes() -> [ShapeNumber] {
    var shapes = offers.rows.values.map { $0.shape }
    shapes += reservations.rows.values.map { $0.shape }
    shapes += claims.standingShapes
    shapes += waits.keys.map { $0.shape }
    shapes += pass.gpuDemands.map { $0.owner.shape }
    shapes += announcedReclaims.keys.map { $0.shape }
    return shapes
  }

  mutating func keepShapes(_ used: Set<ShapeNumber>) {
    failedPreemptions.keep(only: used)
    suitability = SuitabilityCache()
  }
}
