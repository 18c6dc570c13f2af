import ReeveModel

/// Decides whether a fault on a node affects one user, one job, or all users.
///
/// Each fault bars the user of its task from the node. The node is out of service for all only in these cases:
/// - A prolog or an epilog has failed, and the user's failures have drained fewer than two nodes.
/// - The tasks of a second user have failed there, or the cluster has only one user.
struct Blame: Sendable {
  struct Fault: Sendable {
    /// Its user is empty if the node doesn't know it.
    var bar: NodeBar
    var task: TaskNumber
  }

  /// The answer to a fault.
  struct Verdict {
    var bar: NodeBar?
    var drain: Drain?
    /// Whether the node returns to service for the other users.
    var excusesNode = false
    var hold: (job: JobNumber, reason: String)?
  }

  private struct BarKey: Hashable, Comparable {
    let node: NodeNumber
    let user: String

    static func < (a: Self, b: Self) -> Bool { (a.node, a.user) < (b.node, b.user) }
  }

  private var faults: [Fault] = []
  /// The exclusions by racks. They stand until the cluster has a second user.
  private var exclusions: [NodeNumber: Fault] = [:]
  /// The last failed task of each node that its rack excludes.
  private var notedFailures: [NodeNumber: TaskNumber] = [:]
  /// The end of the current phase of each bar.
  private var deadlines: [BarKey: Instant] = [:]
  private(set) var nextDeadline: Instant?

  private static let drainsPerUser = 2
  /// A job is held when its prolog has failed on this many nodes.
  private static let prologFailuresMax = 2
  /// The time for which an expired bar is remembered.
  private static let memory = TimeSpan.seconds(600)

  /// Notes a launch that a node has refused.
  mutating func noteRefusal(_ end: TaskEnd, in state: ClusterState) {
    guard let job = state.jobs.number(of: end.task) else { return }
    let reason = end.detail?.message ?? ""
    let bar = NodeBar(node: end.node, user: state.owner(of: job), cause: .refusal, reason: reason)
    faults.append(Fault(bar: bar, task: end.task))
  }

  /// Notes a failed prolog or epilog in a node's status, and a new exclusion.
  mutating func noteStatus(_ node: NodeStatus, in state: ClusterState) {
    if let failure = node.health.hookFailure, node.state == .up {
      let cause: NodeBar.Cause = failure.hook == .prolog ? .prolog : .epilog
      var bar = NodeBar(node: node.number, user: failure.user, cause: cause, reason: node.health.problem)
      if let head = state.jobs.number(of: failure.task).map({ state.jobs[$0].head }) {
        bar.reason = "job \(state.fullName(ofJob: head)): \(bar.reason)"
        if cause == .prolog { bar.job = head }
      }
      faults.append(Fault(bar: bar, task: failure.task))
    }
    if node.failedTasks.isEmpty { exclusions[node.number] = nil }
    guard node.failedTasks.last != notedFailures[node.number] else { return }
    notedFailures[node.number] = node.failedTasks.last
    // A single failure among those of an attacker must not get its user barred.
    let users = node.failedTasks.reversed().compactMap(state.jobs.number(of:)).map(state.owner(of:))
    let blamedUser = users.max { a, b in users.count { $0 == a } < users.count { $0 == b } }
    guard let task = node.failedTasks.last, let blamedUser else { return }
    let bar = NodeBar(node: node.number, user: blamedUser, cause: .failures, reason: node.trialReason)
    exclusions[node.number] = Fault(bar: bar, task: task)
  }

  /// Answers the exclusions of some nodes again, because an answer ends with its session.
  mutating func forgetAnswers(for nodes: [NodeStatus]) {
    for node in nodes { notedFailures[node.number] = nil }
  }

  /// Removes and returns the faults that need an answer.
  mutating func takeFaults(in state: ClusterState) -> [Fault] {
    if !exclusions.isEmpty, state.jobs.users.all.count > 1 {
      faults += exclusions.values.sorted { $0.bar.node < $1.bar.node }
      exclusions = [:]
    }
    defer { faults = [] }
    return faults.filter { state.registry.has($0.bar.node) }
  }

  /// The answer to a fault. A repeated report gets the same one, but doesn't extend the bar.
  static func verdict(on fault: Fault, in state: ClusterState, at now: WallTime) -> Verdict {
    let bar = fault.bar
    var verdict = Verdict(bar: newBar(like: bar, in: state.limits.bars))
    switch bar.cause {
    case .refusal: break
    case .failures:
      let others = state.limits.bars.bars(on: bar.node).filter { $0.user != bar.user }
      verdict.excusesNode = !others.contains { $0.cause == .failures }
    case .prolog, .epilog:
      let drainedCount = state.registry.drains.count { $0.key != bar.node && $0.value.blamedUser == bar.user }
      verdict.excusesNode = !bar.user.isEmpty && drainedCount >= drainsPerUser
      if !verdict.excusesNode {
        verdict.drain = Drain(record: DrainRecord(reason: bar.reason, author: Drain.agentAuthor, time: now))
        verdict.drain?.blamedUser = bar.user
      }
      verdict.hold = hold(after: bar, in: state)
    }
    return verdict
  }

  /// - Returns: `nil` if the user is unknown, or already has this bar.
  private static func newBar(like bar: NodeBar, in bars: BarTable) -> NodeBar? {
    let former = bars[bar.user, bar.node]
    var bar = bar
    // Another fault doesn't erase the failure of a prolog.
    if bar.cause != .prolog, let former { bar.job = former.job }
    let isRepeated = former?.phase == .active && former?.cause == bar.cause && former?.job == bar.job
    guard !bar.user.isEmpty, !isRepeated else { return nil }
    // After a refusal, the next try costs no task.
    let durations: ClosedRange<TimeSpan> =
      bar.cause == .refusal ? .seconds(1) ... .seconds(30) : .seconds(10) ... .seconds(600)
    let doubled = former.map { $0.duration + $0.duration } ?? .zero
    bar.duration = min(max(doubled, durations.lowerBound), durations.upperBound)
    return bar
  }

  private static func hold(after bar: NodeBar, in state: ClusterState) -> (job: JobNumber, reason: String)? {
    guard state.jobs.has(bar.job), state.jobs[bar.job].framework == .batch else { return nil }
    let others = state.limits.bars.bars(of: bar.user).filter {
      $0.job == bar.job && $0.node != bar.node && state.registry.has($0.node)
    }
    guard others.count + 1 >= prologFailuresMax, let first = others.first else { return nil }
    let names = [first.node, bar.node].map { state.registry[$0].name.quoted }.joined(separator: " and ")
    return (bar.job, "its prolog has failed on the nodes \(names) (\(bar.reason))")
  }

  /// Starts the timer for the current phase of a bar.
  mutating func schedule(_ bar: NodeBar, at now: Instant) {
    let key = BarKey(node: bar.node, user: bar.user)
    guard bar.phase != .forgotten else { return deadlines[key] = nil }
    let deadline = now + (bar.phase == .active ? bar.duration : Self.memory)
    deadlines[key] = deadline
    nextDeadline = min(nextDeadline ?? deadline, deadline)
  }

  /// The bars whose phase is over, in their next phase.
  mutating func takeDueBars(in bars: BarTable, at now: Instant) -> [NodeBar] {
    guard let earliest = nextDeadline, earliest <= now else { return [] }
    let dueKeys = deadlines.filter { $0.value <= now }.keys.sorted()
    for key in dueKeys { deadlines[key] = nil }
    nextDeadline = deadlines.values.min()
    return dueKeys.compactMap { key in
      guard var bar = bars[key.user, key.node] else { return nil }
      bar.phase = bar.phase == .active ? .expired : .forgotten
      return bar
    }
  }
}
