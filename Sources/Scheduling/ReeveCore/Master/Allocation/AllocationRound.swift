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
  let kind: Kind
  /// Counts all rounds, from 1.
  let number: Int
  let clock: Now
  var now: Instant { clock.boot }
  var phase = Phase.granting
  /// Decisions that the core hasn't taken yet.
  var decisions = Deque<AllocationDecision>()
  /// Reservations that racks have granted for ready tasks, the last one first.
  var grants: [ReservationID] = []
  /// The requests of each framework that weren't passed over yet.
  var frameworkRequests: [FrameworkNumber: ArraySlice<RequestKey>] = [:]
  var frameworkGPURequests: [AllocationRequest] = []
  /// Whether any rack has attempts that a preemption allows.
  var hasVictims: [ReservationRequest.Preemption: Bool] = [:]
  /// The slices to offer, with the number of their charges.
  var slices: [Slices: (count: Int, charges: UInt64)] = [:]
  /// The placements of this round, each with its first attempt.
  var launches: [(first: AttemptID, placement: PredictedPlacement)] = []
  /// The number of gangs that were assigned or offered.
  var gangCount = 0

  /// Requests that fitted on no node, in fair order.
  private(set) var blocked: [AllocationRequest] = []
  /// Indices in `blocked` of the requests that may need more claims.
  var unclaimed: [Int] = []
  /// Requests that wait for their inputs, or that a limit is held for. They keep their nodes.
  var postponed: Set<RequestKey> = []
  /// Requests that have searched for nodes earlier, and have now got a task.
  var grantedWaits: [RequestKey] = []

  /// The steps of the round besides its grants, those among them that have chosen nodes, and those of the grants.
  var steps = 0
  var searchSteps = 0
  var grantSteps = 0
  /// Each round serves a request, however many steps its preparation takes.
  var hasServed = false
  /// Whether the round has ended before its last request.
  var hasYielded = false
  var hasSampledNodes = false

  /// In a short round: the lanes that changed nodes admit, the queue of the last request, and each queue's vain steps.
  var openings = Openings(on: [])
  var servedQueue: Int?
  var vainSteps: [Int: Int] = [:]
  /// The number of times that the openings have refused a new shape or time limit of each queue.
  var refusedShapeCounts: [Int: Int] = [:]
  /// The limit that a short round has last looked up, until the next request. Neighbouring lanes mostly share it.
  var lastLimit: (owner: LimitOwner, limit: (quota: ResourceQuota, used: ResourceSet)?)?

  /// Rounds inherit these, so their attempts and jobs may be gone.
  var timelines: [Int: (timeline: NodeTimeline, revision: UInt64)] = [:]
  /// The racks whose backlog was below its target, and that no long task waits for. `nil`: not needed yet.
  var racksWithBacklogRoom: [RackNumber]?

  /// A step examines this many attempts of a node.
  static let attemptsPerStep = 8
  /// Estimates and kills change a timeline without a new revision of its node.
  private static let timelineLifetime = TimeSpan.seconds(1)

  struct Slices: Hashable, Sendable {
    var framework: FrameworkNumber
    var key: UInt32
    var shape: ShapeNumber
    var rack: RackNumber
  }

  enum Phase: Sendable { case granting, sharing, ended }

  enum Kind: Sendable {
    /// Serves only the requests that the latest changes can affect, and makes no claims.
    case short
    /// The rounds of a `PlanningPass`.
    case firstSlice, laterSlice
  }

  init(_ kind: Kind, number: Int, at clock: Now) {
    self.kind = kind
    self.number = number
    self.clock = clock
  }

  var completesPass: Bool { kind != .short && !hasYielded }

  var placementCount: Int { launches.count + slices.count + gangCount }

  /// Notes that a request was next and fitted on no node.
  mutating func block(_ request: AllocationRequest) {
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
    steps += 1 + timeline.occupants.count / Self.attemptsPerStep
    return timeline
  }
}
