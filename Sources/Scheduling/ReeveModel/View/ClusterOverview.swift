/// A summary of the cluster.
package struct ClusterOverview: Hashable, Sendable {
  package var at = WallTime.none
  package var nodes = 0
  /// Nodes that are up and healthy, and neither drained nor failing.
  package var nodesUp = 0
  package var racks = 0
  package var racksConnected = 0
  /// Frameworks that are connected or may return, without the built-in queue.
  package var frameworks = 0
  /// Sum over the nodes that accept tasks.
  package var occupancy = Occupancy()
  package var jobs = 0
  /// Jobs that haven't ended.
  package var openJobs = 0
  /// Sum over all jobs.
  package var tasks = TaskCounts()
  package var policy = QueueOrder.fcfs
  /// Counted since this master became the leader.
  package var tally = Tally()
  /// The failed tasks that never ran, because a dependency had failed.
  package var dependencyFailures = 0
  /// Tasks that ended without success, counted since the cluster was created.
  package var unsuccessful: [FailureReason: Int] = [:]
  package var term = Term(0)
  package var leaderSince = WallTime.none
  package var isStoreFull = false

  package init() {}
}

/// Counters of attempts since the master became the leader. They never decrease.
package struct Tally: Hashable, Sendable {
  /// Attempts assigned to racks.
  package var assigned = 0
  package var started = 0
  /// Ended tasks by reason. `.none`: succeeded.
  package var ended = ReasonCounts()
  /// Attempts that led to a retry, by reason.
  package var retried = ReasonCounts()
  /// Ended attempts with inputs.
  package var locality = LocalityCounts()
  /// Times from the submission of tasks to the start of their first attempt, with buckets up to a week.
  package var waits = TimeHistogram(bounds: [0.1, 1, 10, 60, 300, 900, 3_600, 14_400, 86_400, 604_800])

  package init() {}
}

/// A counter for each reason.
package struct ReasonCounts: Hashable, Sendable {
  private var counts = Array(repeating: 0, count: Int(FailureReason.largest) + 1)

  package init() {}

  package subscript(reason: FailureReason) -> Int {
    get { counts[Int(reason.rawValue)] }
    set { counts[Int(reason.rawValue)] = newValue }
  }

  package var total: Int { counts.reduce(0, +) }

  /// The counters above zero, in the order of their reasons' numbers.
  package var all: [(reason: FailureReason, count: Int)] {
    FailureReason.allCases.filter { self[$0] > 0 }.map { ($0, self[$0]) }
  }
}

extension FailureReason {
  fileprivate static let largest = allCases.map(\.rawValue).max() ?? 0
}
