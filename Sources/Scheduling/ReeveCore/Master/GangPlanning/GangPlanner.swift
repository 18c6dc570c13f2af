import ReeveModel

/// The gangs that wait for nodes. A new leader plans again.
struct GangPlanner: Sendable {
  var waiting: [RequestKey: WaitingGang] = [:]
  /// The request that gets the next hold on its nodes, unless another has a better rank.
  ///
  /// A rival's plan was in its way while its own user or role passed it. That side may never fall behind the rival.
  var successor: (key: RequestKey, rank: Double, nodes: NodeBitset)?
  /// The attempts that were told to stop for a gang, and the gangs that racks preempt.
  ///
  /// The journal has them as running until they end.
  var victims: [TaskNumber: (attempt: AttemptID, preemptor: RequestKey)] = [:]
  /// The gangs that had a plan, and whose members haven't all started yet.
  var launched: [TaskAttempt] = []
  var pause = GangEndPause()
}

/// The start for which a gang has reserved its nodes.
struct GangPlan: Sendable {
  let request: AllocationRequest
  /// The latest start (shadow time). `nil`: unknown.
  let start: Instant?
  /// The time by which other tasks must leave the room of the members. `nil`: any time limit suffices.
  let backfillEnd: Instant?
  /// The node that is ready last.
  let last: MemberForecast
  /// Whether the start of another task can change the choice of nodes.
  let isProvisional: Bool
  /// Whether the gang waits for these nodes because they are in the fewest racks.
  let isCompact: Bool
}

/// The first gang of a blocked request.
struct WaitingGang: Sendable {
  /// `nil`: the request belongs to a framework.
  let task: TaskNumber?
  /// When the gang first had its turn.
  let since: Instant
  /// The end of its wait for fewer racks. `nil`: it hasn't fitted anywhere yet.
  var rackDeadline: Instant?
  /// By index in `OfferedNodes`, each with the revision of its node and the room of its idle GPUs.
  var forecasts: [Int: (forecast: MemberForecast, revision: UInt64, kept: Resources)] = [:]
  var forecastsExpire = Instant(microseconds: .min)
  /// A node with an endless attempt, if such attempts leave too few nodes for a plan.
  var obstacle: MemberForecast?

  /// Revisions miss changed time limits, and gangs that are stopping on other nodes.
  static let forecastLifetime = TimeSpan.seconds(1)

  /// The latest start in the fewest racks that is better than another start. No gang gains more than its time limit.
  func latestStart(ratherThan start: Instant, limit: TimeSpan?) -> Instant {
    let extra = TimeSpan.microseconds(
      Int64((Allocator.rackTolerance - 1) * Double((start - since).microseconds))
    )
    return start + min(extra, limit ?? extra)
  }
}

/// When a node has room for a member.
struct MemberForecast: Sendable {
  /// Index in `OfferedNodes`.
  let node: Int
  /// The latest time. `nil`: unknown.
  var ready: Instant?
  /// The last task in the way. If `ready` is unknown, it has no time limit.
  var blocker: TaskNumber?
  /// The share of the node that the member still lacks when all time limits are over.
  var shortage = 0.0
  /// The time from which the gang no longer waits for the node. `nil`: never.
  var endlessFrom: Instant?
  /// Whether the member would only replace a task of the same owner.
  var isOwn = false
}

/// The nodes of a set that are ready first. Without a known time, those with the smallest shortage.
struct NodeChoice {
  let all: [MemberForecast]
  let earliest: [MemberForecast]
  /// The better choice is the smaller one.
  let order: (start: Int64, shortage: Double, newCount: Int)

  /// `nil`: there are fewer than `count` nodes.
  init?(_ count: Int, among all: [MemberForecast], held: Set<Int>) {
    guard all.count >= count else { return nil }
    let keys = all.map { ($0.ready?.microseconds ?? .max, $0.shortage, held.contains($0.node) ? 0 : 1) }
    let indices = all.indices.sorted { keys[$0] < keys[$1] }.prefix(count)
    (self.all, earliest) = (all, indices.map { all[$0] })
    order = indices.reduce((0, 0, 0)) { (keys[$1].0, $0.1 + keys[$1].1, $0.2 + keys[$1].2) }
  }

  /// `nil`: unknown.
  var start: Instant? { earliest.last?.ready }

  /// Without a deadline, each start will do.
  func starts(by deadline: Instant?) -> Bool { order.start <= deadline?.microseconds ?? .max }
}
