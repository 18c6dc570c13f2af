import ReeveModel

/// The gangs that wait for nodes, and the plan of the first one. A new leader plans again.
struct GangPlanner: Sendable {
  /// Its nodes are in `ReservationPlan`. It is void if none is left there.
  var plan: GangPlan?
  var waiting: [AllocationRequest.Key: WaitingGang] = [:]
  /// The attempts that were told to stop for a gang. The journal has them as running until they end.
  var victims: [TaskNumber: AttemptID] = [:]
  /// The gangs that had the plan, and whose members haven't all started yet.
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
}

/// The first gang of a blocked request.
struct WaitingGang: Sendable {
  /// `nil`: the request belongs to a framework.
  let task: TaskNumber?
  /// When the gang first had its turn.
  let since: Instant
  /// By index in `OfferedNodes`, each with the revision of its node.
  var forecasts: [Int: (forecast: MemberForecast, revision: UInt64)] = [:]
  var forecastsExpire = Instant(microseconds: .min)
  /// A node with an endless attempt, if such attempts leave too few nodes for a plan.
  var obstacle: MemberForecast?

  /// Revisions miss changed time limits, and gangs that are stopping on other nodes.
  static let forecastLifetime = TimeSpan.seconds(1)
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
}

extension [MemberForecast] {
  /// The `count` nodes that are ready first. Without a known time, those with the smallest shortage.
  func earliest(_ count: Int, preferring reserved: Set<Int>) -> [MemberForecast] {
    let keys = map { ($0.ready?.microseconds ?? .max, $0.shortage, reserved.contains($0.node) ? 0 : 1) }
    return indices.sorted { keys[$0] < keys[$1] }.prefix(count).map { self[$0] }
  }
}
