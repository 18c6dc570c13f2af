import DequeModule
import ReeveModel

/// Tasks that the master expects to start on one node.
struct PredictedPlacement: Sendable {
  /// Index in `OfferedNodes`.
  var node: Int
  var count: Int
  /// The reason to suggest the node to its rack. `nil`: the rack will find it by itself.
  var cause: PlacementReason.Cause?
}

/// The state of one round of the allocator.
struct AllocationRound: Sendable {
  let now: Instant
  let wallTime: WallTime
  var phase = Phase.granting
  /// Decisions that the core hasn't taken yet.
  var decisions = Deque<AllocationDecision>()
  /// Reservations that racks have granted for ready tasks, the last one first.
  var grants: [ReservationID] = []
  /// The requests of each framework that weren't passed over yet.
  var frameworkRequests: [FrameworkNumber: ArraySlice<RequestKey>] = [:]
  /// Why each lane was passed over.
  var reasons: [(key: RequestKey, reason: WaitReason)] = []
  /// The lanes among them whose gangs wait for fewer racks.
  var rackWaits: [RequestKey] = []
  /// The first request that waits for each limit. Later ones leave enough for it.
  var heldLimits: [LimitOwner: LimitHold] = [:]
  /// The same from the round before.
  var formerLimitHolds: [LimitOwner: LimitHold] = [:]
  var frameworkGPURequests: [AllocationRequest] = []
  /// The waiting tasks with GPUs, the most urgent first, and their users.
  var gpuDemands: [GPUDemand] = []
  var gpuUsers: Set<UserNumber> = []
  /// `nil`: not needed yet.
  var nodesBySpareRoom: [SpareRoom: NodeBitset]?
  /// The nodes on which each shape doesn't fit beside the room for GPUs, for its last priority.
  var gpuDuties: [ShapeNumber: GPUDuty] = [:]
  /// Whether any rack has attempts that a preemption allows.
  var hasVictims: [ReservationRequest.Preemption: Bool] = [:]
  /// The slices to offer, with the number of their charges.
  var slices: [Slices: (count: Int, charges: UInt64)] = [:]
  /// The placements of this round, each with its first attempt.
  var launches: [(first: AttemptID, placement: PredictedPlacement)] = []
  /// The number of gangs that were assigned or offered.
  var gangCount = 0
  /// The gangs that have got a plan, in fair order, each with the value of `placementCount` at that time.
  var planned: [(request: AllocationRequest, placementCount: Int)] = []
  /// How many more plans may be made, and revised.
  var plansLeft: Int
  var revisionsLeft: Int
  /// The nodes that suit any of these gangs.
  var plannedNodes = NodeBitset()

  /// Requests that fitted on no node, in fair order.
  private(set) var blocked: [AllocationRequest] = []
  /// The frameworks of these requests.
  private(set) var contenders: Set<FrameworkNumber> = []
  /// Indices in `blocked` of the requests that may need more reservations.
  var unreserved: [Int] = []
  /// For each shape, the number of first requests in `blocked` of which none needs its nodes.
  var unrelatedCounts: [ShapeNumber: Int] = [:]
  /// Requests that wait for their inputs, or that a limit is held for. They keep their nodes.
  var postponed: Set<RequestKey> = []
  /// Nodes that are reserved for the blocked requests. All later requests must respect that.
  private(set) var binding = NodeBitset()
  private(set) var bindingCount = 0

  var equalLanes = EqualLanes()
  /// The number of lanes that were examined in vain.
  var passedLaneCount: Int { reasons.count - equalLanes.skippedCount }
  /// Whether the round has ended before the last request.
  var isCutShort = false
  /// Whether it was cut short because it has granted so much. The next round then follows at once.
  var isInterrupted = false
  var granted = (turns: 0, tasks: 0)
  var accountCount = 0
  var forecastsLeft: Int
  /// Whether a hold, or a task, has had the choice among only a part of its nodes.
  var hasSampledNodes = false
  var hasUnscoredNodes = false
  /// The numbers of lanes that were examined for `gpuDemands`, and of attempts in new timelines.
  var gpuLaneCount = 0
  private(set) var examinedAttemptCount = 0
  /// The rounds of a busy master inherit these, so their attempts and jobs may be gone.
  var timelines: [Int: (timeline: ReleaseTimeline, revision: UInt64)] = [:]
  /// The racks whose backlog was below its target, and that no long task waits for. `nil`: not needed yet.
  var racksWithBacklogRoom: [RackNumber]?

  /// Estimates and kills change a timeline without a new revision of its node.
  private static let timelineLifetime = TimeSpan.seconds(1)

  struct Slices: Hashable, Sendable {
    var framework: FrameworkNumber
    var key: UInt32
    var shape: ShapeNumber
    var rack: RackNumber
  }

  enum Phase: Sendable { case granting, sharing, ended }

  init(
    _ budgets: AllocationBudgets,
    at now: Instant = Instant(microseconds: .min),
    wallTime: WallTime = .none
  ) {
    (self.now, self.wallTime) = (now, wallTime)
    forecastsLeft = budgets.forecastsMax
    (plansLeft, revisionsLeft) = (budgets.plansMax, budgets.revisionsMax)
  }

  var placementCount: Int { launches.count + slices.count + gangCount }

  /// Notes that a request was next and fitted on no node.
  mutating func block(_ request: AllocationRequest, reserved nodes: [Int]) {
    if blocked.last?.key.framework != request.key.framework { contenders.insert(request.key.framework) }
    unreserved.append(blocked.count)
    blocked.append(request)
    for node in nodes { bind(node) }
  }

  /// Whether a blocked lane of the same user, or with a better rank, may need more reservations.
  func hasUnreservedLane(before run: ReadyQueue.LaneRun) -> Bool {
    unreserved.contains { index in
      blocked[index].run.map { $0.laneIndex.queue == run.laneIndex.queue || $0.cappedRank < run.cappedRank }
        ?? false
    }
  }

  mutating func bind(_ node: Int) {
    binding[node] = true
    bindingCount += 1
  }

  mutating func unbind(_ node: Int) {
    guard binding[node] else { return }
    binding[node] = false
    bindingCount -= 1
  }

  mutating func timeline(of node: Int, in cluster: inout Cluster) -> ReleaseTimeline {
    let revision = cluster.revision(of: node)
    if var cached = timelines[node], cached.revision == revision,
      now < cached.timeline.now + Self.timelineLifetime
    {
      cached.timeline.now = now
      return cached.timeline
    }
    let timeline = ReleaseTimeline(
      of: cluster.nodes.rooms[node],
      with: cluster.occupants(of: node, at: now),
      at: now
    )
    timelines[node] = (timeline, revision)
    examinedAttemptCount += timeline.occupants.count
    return timeline
  }
}
