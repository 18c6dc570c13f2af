/// A job with its task counts, as shown to users.
package struct JobProgress: Hashable, Sendable {
  package var id: JobID
  package var number = JobNumber(0)
  /// The number that users see.
  package var serial: UInt64 = 0
  package var name: String
  package var comment = ""
  package var user: String
  package var role = ""
  package var labels: [TaskTemplate.Variable]
  package var submitted: WallTime
  /// `.none`: not ended yet.
  package var ended: WallTime
  /// The time until which files of the job are kept, unless space runs low. `.none`: not ended yet.
  package var keptUntil = WallTime.none
  /// The latest job that has resumed this one and reuses its results. `nil`: none.
  package var reuser: JobID?
  /// Whether tasks can be added.
  package var isOpen = false
  /// Whether the whole job was stopped while it was open.
  package var isStopped = false
  /// The final state and the progress that the job's framework has reported.
  package var outcome: FrameworkEnd.Outcome?
  package var work: FrameworkProgress?
  /// `nil`: the built-in queue launches the tasks.
  package var framework: JobID?
  /// The users that cancelled tasks of the job.
  package var cancelledBy: [String] = []
  package var counts: TaskCounts
  /// Failed tasks that never ran, because a dependency had failed. `counts` includes them.
  package var dependencyFailures = 0
  /// Ended tasks whose files may have been lost in a power cut.
  package var hitByPowerCut = 0
  package var repeats = RepeatCounts()
  /// See `DataSetPins.warnings`.
  package var dataWarnings: [String] = []
  /// Ended attempts with inputs.
  package var locality = LocalityCounts()
  /// The part of the cluster that the running tasks hold. `nil`: the list isn't sorted by size.
  package var occupancy: Occupancy?
  /// The sum of all ended attempts.
  package var usage = UsageSum()
  /// The reasons for which tasks have ended, in any series. Empty until the job has ended.
  package var reasons: FailureReasons = []
  /// The result of a job with one task.
  package var reason: FailureReason
  /// The exit code of a job with one task, or the negated signal number.
  package var status: Int32

  package init(
    id: JobID,
    name: String = "",
    user: String = "",
    labels: [TaskTemplate.Variable] = [],
    submitted: WallTime = .none,
    ended: WallTime = .none,
    counts: TaskCounts = TaskCounts(),
    reason: FailureReason = .none,
    status: Int32 = 0
  ) {
    self.id = id
    self.name = name
    self.user = user
    self.labels = labels
    self.submitted = submitted
    self.ended = ended
    self.counts = counts
    self.reason = reason
    self.status = status
  }

  /// The state of the job, with the words for tasks. `failed` if any task failed.
  package var shown: String {
    if counts.unfinished > 0 || isOpen {
      return counts.running > 0 || counts.ended > 0 ? "running" : "pending"
    }
    if let outcome { return outcome.rawValue }
    if counts[.failed] > 0 { return "failed" }
    let isCancelled = isStopped || counts[.cancelled] > 0
    return isCancelled || counts[.succeeded] == 0 && counts[.skipped] > 0 ? "cancelled" : "completed"
  }
}

/// How often Reeve has repeated tasks of a job to keep its results complete and consistent.
package struct RepeatCounts: Hashable, Sendable {
  /// Repeats of completed tasks, because an output was lost.
  package var lost: Int
  /// Repeats of started or completed tasks, because a direct or indirect producer gave other results.
  package var outdated: Int
  /// Repeats of tasks whose attempt was evicted, or lost with its node.
  package var requeued: Int

  package init(lost: Int = 0, outdated: Int = 0, requeued: Int = 0) {
    self.lost = lost
    self.outdated = outdated
    self.requeued = requeued
  }
}

/// Number of tasks in each state.
@usableFromInline package struct TaskCounts: Hashable, Sendable {
  /// Indexed by the state's raw value.
  ///
  /// A SIMD vector of eight isn't possible. It needs an alignment of more than 16 bytes, which the stacks of
  /// async functions don't have.
  @usableFromInline var counts = InlineArray<8, Int>(repeating: 0)

  package init() {}

  @inlinable package subscript(state: TaskState) -> Int {
    get { counts[Int(state.rawValue)] }
    set { counts[Int(state.rawValue)] = newValue }
  }

  package var ended: Int {
    self[.succeeded] + self[.failed] + self[.cancelled] + self[.skipped]
  }
  package var running: Int { self[.running] }
  /// Tasks that are shown as `pending`.
  package var pending: Int { self[.blocked] + self[.queued] + self[.assigned] }
  /// Tasks that are shown as `cancelled`.
  package var shownCancelled: Int { self[.cancelled] + self[.skipped] }
  package var unfinished: Int { pending + running }
  package var total: Int { counts.indices.reduce(0) { $0 + counts[$1] } }

  @inlinable package static func += (a: inout TaskCounts, b: TaskCounts) {
    for i in a.counts.indices { a.counts[i] += b.counts[i] }
  }

  @inlinable package static func -= (a: inout TaskCounts, b: TaskCounts) {
    for i in a.counts.indices { a.counts[i] -= b.counts[i] }
  }

  @inlinable package static func == (a: TaskCounts, b: TaskCounts) -> Bool {
    a.counts.indices.allSatisfy { a.counts[$0] == b.counts[$0] }
  }

  @usableFromInline package func hash(into hasher: inout Hasher) {
    for i in counts.indices { hasher.combine(counts[i]) }
  }
}
