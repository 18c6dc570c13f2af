import ReeveModel

/// Keeps tasks out of the queue whose dependencies have lost files in a power cut, or may turn out to have.
///
/// A node that is away may be rebooting. The dependents of its unsynced tasks therefore wait for its report.
struct PowerCutGuard: Sendable {
  private enum AbsentNode: Sendable {
    case awaited(until: Instant)
    /// Attempts from this one on were assigned without the node's report. The `spared` dependents had started earlier.
    case givenUp(before: AttemptID, spared: [TaskRange])
  }

  /// The nodes with unsynced tasks that aren't up.
  private var absences: [NodeNumber: AbsentNode] = [:]
  /// The unsynced tasks of awaited nodes.
  private(set) var unsyncedTasks = NodesOfTasks()
  /// Queued tasks that depend on doubted ones. The ranges are distinct.
  private(set) var paused: [TaskRange] = []
  /// Tasks that `screen` has held back because they must fail.
  var doomed: [TaskRange] = []
  /// Whether a node may have come or gone since the last review.
  var needsReview = true
  private(set) var nextDeadline: Instant?

  func isPaused(_ task: TaskNumber) -> Bool { !paused.isEmpty && paused.hasTask(task) }

  mutating func forget(_ tasks: [TaskRange]) {
    paused = paused.subtracting(tasks)
    doomed = doomed.subtracting(tasks)
  }

  mutating func recordStatus(_ node: NodeStatus) {
    if node.state != .up || !absences.isEmpty && absences[node.number] != nil { needsReview = true }
  }

  mutating func extendDeadlines(by gap: TimeSpan) {
    for case (let node, .awaited(let end)) in absences { absences[node] = .awaited(until: end + gap) }
    nextDeadline = nextDeadline.map { $0 + gap }
  }

  /// The first attempt that didn't wait for an absent node. `nil`: all have waited.
  func firstUnguardedAttempt(of node: NodeNumber, in state: ClusterState) -> AttemptID? {
    if case .givenUp(let attempt, _) = absences[node] { return attempt }
    return state.registry[node].isLost ? state.registry[node].lostBefore : nil
  }

  /// The dependents that are known to have started before a node was given up.
  func sparedTasks(of node: NodeNumber) -> [TaskRange] {
    if case .givenUp(_, let tasks) = absences[node] { tasks } else { [] }
  }

  /// Returns the tasks that may enter the queue, and holds back the others.
  mutating func screen(_ runs: [TaskRange], in state: ClusterState) -> [TaskRange] {
    let failing = state.doomedByPowerCut(among: runs)
    let waiting = state.dependents(among: runs, of: unsyncedTasks)
    doomed += failing
    for case (let node, .givenUp(let attempt, let spared)) in absences where !spared.isEmpty {
      absences[node] = .givenUp(before: attempt, spared: spared.subtracting(runs.distinct))
    }
    if !waiting.isEmpty { paused = (paused + waiting).distinct }
    return runs.subtracting(failing).subtracting(waiting)
  }

  /// Finds the nodes to wait for, each for at most `limit`.
  /// - Returns: The tasks that must leave the queue and be screened again.
  mutating func review(_ cluster: Cluster, limit: TimeSpan, at now: Instant) -> [TaskRange] {
    let previousAbsences = absences
    let state = cluster.state
    absences = [:]
    needsReview = false
    nextDeadline = nil
    var tasks = NodesOfTasks()
    for (node, rows) in state.writes.unsynced where state.registry.has(node) {
      let rack = state.registry[node].rack
      guard !cluster.racks[rack].isSynchronized || !cluster.isUp(node) else { continue }
      absences[node] = previousAbsences[node] ?? .awaited(until: now + limit)
      guard case .awaited(let end) = absences[node] else { continue }
      let isInterrupted = cluster.racks[rack].nodes[node]?.health.interruption != nil
      if end <= now || state.registry[node].isLostForGood || isInterrupted {
        absences[node] = Self.giveUp(node, withUnsynced: rows.flatMap(\.tasks), in: state)
      } else {
        tasks.set(node, of: rows.flatMap(\.tasks), in: state.jobs)
        nextDeadline = min(nextDeadline ?? end, end)
      }
    }
    guard tasks != unsyncedTasks else { return [] }
    let queued = state.candidates(after: tasks) { state, isHeld in state == .queued && !isHeld }
    let waiting = state.dependents(among: queued, of: tasks).distinct
    let changedTasks = paused.subtracting(waiting) + waiting.subtracting(paused)
    unsyncedTasks = tasks
    paused = waiting
    return changedTasks
  }

  private static func giveUp(_ node: NodeNumber, withUnsynced tasks: [TaskRange], in state: ClusterState)
    -> AbsentNode
  {
    let entry = state.registry[node]
    // An earlier leader may have started any dependent since.
    if entry.isLost, entry.lostBefore.term < state.term {
      return .givenUp(before: entry.lostBefore, spared: [])
    }
    var sources = NodesOfTasks()
    sources.set(node, of: tasks, in: state.jobs)
    let started = state.candidates(after: sources) { state, _ in state == .running || state == .succeeded }
    return .givenUp(
      before: state.firstFreeAttempt,
      spared: state.dependents(among: started, of: sources).distinct
    )
  }
}
