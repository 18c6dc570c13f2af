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
  let clock: Now
  var now: Instant { clock.boot }
  var phase = Phase.granting
  /// Decisions that the core hasn't taken yet.
  var decisions = Deque<AllocationDecision>()
  /// Reservations that racks have granted for ready tasks, the last one first.
  var grants: [ReservationID] = []
  /// The requests of each framework that weren't passed over yet.
  var frameworkRequests: [FrameworkNumber: ArraySlice<RequestKey>] = [:]
  /// Why each lane was passed over.
  var reasons: [(key: RequestKey, reason: WaitReason)] = []
  /// The first request that waits for each limit. Later ones leave enough for it.
  var keptLimits: [LimitOwner: KeptLimit] = [:]
  /// The same from the round before.
  var formerKeptLimits: [LimitOwner: KeptLimit] = [:]
  var frameworkGPURequests: [AllocationRequest] = []
  /// The waiting tasks with GPUs, the most urgent first.
  var gpuDemands: [IdleGPURule.Demand] = []
  /// Whether any rack has attempts that a preemption allows.
  var hasVictims: [ReservationRequest.Preemption: Bool] = [:]
  /// The slices to offer, with the number of their charges.
  var slices: [Slices: (count: Int, charges: UInt64)] = [:]
  /// The placements of this round, each with its first attempt.
  var launches: [(first: AttemptID, placement: PredictedPlacement)] = []
  /// The number of gangs that were assigned or offered.
  var gangCount = 0
  /// The gangs whose plans had more nodes to choose from than they need.
  var flexibleGangs: [RequestKey] = []
  /// How many more plans may be made, and revised.
  var plansLeft: Int
  var revisionsLeft: Int

  /// Requests that fitted on no node, in fair order.
  private(set) var blocked: [AllocationRequest] = []
  /// The frameworks of these requests.
  private(set) var contenders: Set<FrameworkNumber> = []
  /// Indices in `blocked` of the requests that may need more claims.
  var unclaimed: [Int] = []
  /// Requests that wait for their inputs, or that a limit is held for. They keep their nodes.
  var postponed: Set<RequestKey> = []

  var equalLanes = EqualLanes()
  /// The number of lanes that were examined in vain.
  var passedLaneCount: Int { reasons.count - equalLanes.skipped.count }
  /// The `releaseCount` of the claims when they first refused a request. `nil`: they haven't.
  var releaseCountAtRefusal: Int?
  /// Whether the round has ended before the last request.
  var isCutShort = false
  /// Whether it was cut short because it has granted so much. The next round then follows at once.
  var isInterrupted = false
  var granted = (quanta: 0, tasks: 0)
  var accountCount = 0
  var outlooksLeft: Int
  /// Whether a claim, or a task, has had the choice among only a part of its nodes.
  var hasSampledNodes = false
  var hasUnscoredNodes = false
  /// The numbers of lanes that were examined for `gpuDemands`, and of attempts in new timelines.
  var gpuLaneCount = 0
  var examinedAttemptCount = 0
  /// Rounds inherit these, so their attempts and jobs may be gone.
  var timelines: [Int: (timeline: NodeTimeline, revision: UInt64)] = [:]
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

  init(_ budgets: AllocationBudgets, at clock: Now = Now(boot: .distantPast, wall: .none)) {
    self.clock = clock
    outlooksLeft = budgets.outlooksMax
    (plansLeft, revisionsLeft) = (budgets.plansMax, budgets.revisionsMax)
  }

  var placementCount: Int { launches.count + slices.count + gangCount }

  /// Notes that a request was next and fitted on no node.
  mutating func block(_ request: AllocationRequest) {
    if blocked.last?.key.framework != request.key.framework { contenders.insert(request.key.framework) }
    unclaimed.append(blocked.count)
    blocked.append(request)
  }

  mutating func timeline(of node: Int, in cluster: Cluster) -> NodeTimeline {
    let revision = cluster.revision(of: node)
    if var cached = timelines[node], cached.revision == revision,
      now < cached.timeline.now + Self.timelineLifetime
    {
      cached.timeline.now = now
      return cached.timeline
    }
    let timeline = NodeTimeline(
      of: cluster.nodes.rooms[node],
      with: cluster.occupants(of: node, at: now),
      at: now
    )
    timelines[node] = (timeline, revision)
    examinedAttemptCount += timeline.occupants.count
    return timeline
  }
}
