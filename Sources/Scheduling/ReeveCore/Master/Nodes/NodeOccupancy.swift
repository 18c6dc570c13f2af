package import ReeveModel

/// An index of the attempts on each node. Reservations and preemptions are planned from it.
///
/// Starts are journaled with their nodes, so offers needn't repeat priorities and time limits. Ended attempts
/// are only removed when the list of their node has doubled, because most nodes are never read.
struct NodeOccupancy: Sendable {
  /// By node number.
  private var nodes: [OccupiedNode] = []
  /// Number of ends that have raised the patience of their node.
  private(set) var longRunCount: UInt64 = 0

  /// An attempt without a time limit never counts as endless before this age.
  static let endlessThresholdMin = TimeSpan.seconds(60)

  /// A later start has waited for something, such as its inputs.
  private static let promptStartMax = TimeSpan.seconds(1)

  /// The number of ended attempts that even an empty node may list. Each costs a look-up when the node is read.
  private static let pruneSlack = 4

  private struct OccupiedNode: Sendable {
    var entries: [Entry] = []
    var pruneAt = pruneSlack
    /// Whether a registration may have added an attempt again.
    var mayRepeat = false
    var revision: UInt64 = 0
    /// Twice the longest recent run time on the node. It counts for as long as that after the end.
    var endlessThreshold: (span: TimeSpan, until: Instant)?
  }

  private struct Entry: Sendable {
    var name: TaskAttempt
    var since: Instant
    /// Whether the node is only predicted. The entry then ends when the attempt starts.
    var isPredicted: Bool
  }

  /// Adds a launch on its predicted node, or an attempt that has started.
  mutating func add(
    _ name: TaskAttempt,
    on node: NodeNumber,
    since: Instant,
    isPredicted: Bool,
    _ state: borrowing ClusterState
  ) {
    guard state.registry.has(node) else { return }
    while nodes.count <= node.index { nodes.append(OccupiedNode()) }
    if nodes[node.index].entries.count >= nodes[node.index].pruneAt { prune(node, state) }
    nodes[node.index].entries.append(Entry(name: name, since: since, isPredicted: isPredicted))
    nodes[node.index].revision += 1
  }

  /// The time from which the limit of an attempt counts in plans.
  ///
  /// After a prompt start, it stays the time of the launch. Otherwise each report would move the plans a little,
  /// and a steady stream of equal tasks would move them for ever.
  func startTime(of start: TaskStart, reportedAt now: Instant) -> Instant {
    guard start.node.index < nodes.count,
      let launch = nodes[start.node.index].entries.last(where: { $0.name.attempt == start.attempt }),
      now - launch.since < Self.promptStartMax
    else { return now }
    return launch.since
  }

  /// Adds the member of a gang, or corrects its age. It occupies its node from the assignment on.
  mutating func add(
    member name: TaskAttempt,
    on node: NodeNumber,
    since: Instant,
    _ state: borrowing ClusterState
  ) {
    if node.index < nodes.count { nodes[node.index].entries.removeAll { $0.name == name } }
    add(name, on: node, since: since, isPredicted: false, state)
  }

  /// Adds an attempt whose start was journaled earlier. Its age is estimated from the wall clock.
  mutating func add(registered start: TaskStart, _ state: borrowing ClusterState, at now: Now) {
    let name = TaskAttempt(attempt: start.attempt, task: start.task)
    add(name, on: start.node, since: start.estimatedInstant(at: now), isPredicted: false, state)
    if start.node.index < nodes.count { nodes[start.node.index].mayRepeat = true }
  }

  /// Learns from an attempt that has ended by itself how long tasks on its node can take.
  mutating func noteRunTime(_ time: TimeSpan, on node: NodeNumber, at now: Instant) {
    let span = TimeSpan.microseconds(2 * min(time, Limits.timeLimit).microseconds)
    guard span > Self.endlessThresholdMin, node.index < nodes.count,
      span >= endlessThreshold(on: node, at: now)
    else {
      return
    }
    nodes[node.index].endlessThreshold = (span, now + span)
    longRunCount += 1
  }

  private func endlessThreshold(on node: NodeNumber, at now: Instant) -> TimeSpan {
    nodes[node.index].endlessThreshold.flatMap { now < $0.until ? $0.span : nil } ?? Self.endlessThresholdMin
  }

  func has(_ attempt: AttemptID, on node: NodeNumber, _ state: borrowing ClusterState) -> Bool {
    node.index < nodes.count && currentEntries(of: node, state).contains { $0.name.attempt == attempt }
  }

  /// Whether an attempt on a node may be old enough to count as endless.
  func mayHaveEndless(on node: NodeNumber, at now: Instant) -> Bool {
    node.index < nodes.count
      && nodes[node.index].entries.contains { $0.since + Self.endlessThresholdMin <= now }
  }

  /// Grows when an attempt is added to the node.
  func revision(of node: NodeNumber) -> UInt64 { node.index < nodes.count ? nodes[node.index].revision : 0 }

  private mutating func prune(_ node: NodeNumber, _ state: borrowing ClusterState) {
    nodes[node.index].entries = currentEntries(of: node, state)
    nodes[node.index].mayRepeat = false
    nodes[node.index].pruneAt = 2 * nodes[node.index].entries.count + Self.pruneSlack
  }

  private func currentEntries(of node: NodeNumber, _ state: borrowing ClusterState) -> [Entry] {
    let mayRepeat = nodes[node.index].mayRepeat
    let active = state.active
    let gangs = state.gangs
    var seenAttempts: Set<AttemptID> = []
    return nodes[node.index].entries.filter { entry in
      if !gangs.isEmpty, let gang = gangs[entry.name.task], let rank = gang.rank(of: entry.name.attempt) {
        return !gang.members[rank].hasEnded && seenAttempts.insert(entry.name.attempt).inserted
      }
      guard let task = active[entry.name.task], task.attempt == entry.name.attempt else { return false }
      guard entry.isPredicted ? !task.hasStarted : task.node == node else { return false }
      return !mayRepeat || seenAttempts.insert(task.attempt).inserted
    }
  }

  /// The current attempts on a node.
  func occupants(of node: NodeNumber, _ state: borrowing ClusterState, at now: Instant) -> [NodeOccupant] {
    guard node.index < nodes.count else { return [] }
    let waitLimit = endlessThreshold(on: node, at: now)
    var nodeOccupants: [NodeOccupant] = []
    let entries = currentEntries(of: node, state)
    nodeOccupants.reserveCapacity(entries.count)
    var template = TemplateNumber(0)
    var needs = TaskNeeds(.zero)
    var duration = TaskDuration(limit: nil, observed: nil)
    for entry in entries {
      guard let active = state.active[entry.name.task] else { continue }
      // A user can change the time limit of a running attempt.
      let isResized = !state.jobs[active.job].resized.isEmpty
      // Neighbours mostly have the same template.
      if nodeOccupants.isEmpty || template != active.template || isResized {
        template = active.template
        needs = TaskNeeds(
          state.templates[template.index].resources,
          state.templates[template.index].placement
        )
        duration = state.duration(of: template)
        if isResized { duration.limit = state.duration(of: state.template(of: entry.name.task)).limit }
      }
      let age = now - entry.since
      var occupant = NodeOccupant(
        needs: needs,
        since: entry.since,
        latestEnd: duration.limit.map { entry.since + $0 }
      )
      if !state.limits.sizes.isEmpty, let size = state.limits.sizes[entry.name.task] {
        occupant.needs.resources = size.resources
      }
      occupant.name = entry.name
      occupant.job = active.job
      // An attempt about which nothing is known is expected to run as long again as it has.
      occupant.expectedEnd = entry.since + (duration.expected(atAge: age) ?? age + age)
      if duration.limit == nil {
        let expected = duration.expected() ?? .zero
        occupant.endlessFrom = entry.since + max(waitLimit, expected + expected)
      }
      occupant.nodes = state.templates[template.index].nodes
      occupant.canGrow = state.templates[template.index].memoryMax != nil
      occupant.isKilled = active.killReason != .none
      nodeOccupants.append(occupant)
    }
    return nodeOccupants
  }
}

extension Now {
  /// An attempt has started before its report, and so ends before a task with the same limit that starts now.
  ///
  /// If both ended together, each report would admit the next such task beside a claim, and delay it for ever.
  var latestReportedStart: Instant { boot - .microseconds(1) }
}

/// An attempt on a node, with the times at which it may free its resources.
package struct NodeOccupant: Sendable {
  /// The task is 0 if the occupant stands for a claim.
  package var name = TaskAttempt(attempt: .none, task: TaskNumber(0))
  var job = JobNumber(0)
  var needs: TaskNeeds
  var since: Instant
  package var expectedEnd: Instant
  /// The end of the time limit. `nil`: it has none.
  var latestEnd: Instant?
  /// The time from which no claim waits for the attempt. `nil`: never.
  package var endlessFrom: Instant?
  /// The number of nodes of the attempt's task.
  var nodes = 1
  var canGrow = false
  var isKilled = false

  package init(needs: TaskNeeds, since: Instant, latestEnd: Instant?) {
    self.needs = needs
    self.since = since
    self.latestEnd = latestEnd
    expectedEnd = latestEnd ?? .distantFuture
  }

  /// `nil`: the occupant stands for a claim.
  var task: TaskNumber? { name.attempt == .none ? nil : name.task }
}
