import ReeveModel

/// Checks that tasks of one shape are assigned in the order of the policy.
///
/// All entries that make a task ready come before the assignment in the journal. The ledger is therefore up
/// to date.
struct PolicyOrder: Checker {
  static let invariant = "tasks of one shape are assigned in the order of the policy"

  private struct Standing: Comparable {
    /// The smallest rank goes first.
    var rank: Double
    var number: Int
    static func < (a: Standing, b: Standing) -> Bool {
      a.rank == b.rank ? a.number < b.number : a.rank < b.rank
    }
  }

  /// Tasks of one shape whose order depends only on the policy.
  private struct Class: Hashable {
    var shape: Shape
    /// Set if the order depends on the shares of users.
    var user: String?
    /// Set if the order depends on jobs and templates, or on measured run times.
    var job: JobID?
    var template: TaskTemplate?
    /// Set if shorter tasks may overtake longer ones.
    var limit: TimeSpan?
  }

  mutating func see(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard case .durable(.assigned(_, _, let tasks)) = event else { return [] }
    let taken = Set(tasks)
    let urgencies = ledger.policy.looksAtPriorities ? ledger.urgencies() : []
    var last: [Class: Standing] = [:]
    for task in tasks {
      // After several lost nodes a task runs alone, so that it isn't in line with others of its template.
      guard let known = ledger.task(task), !ledger.frameworkJobs.contains(known.job),
        known.losses + 1 < Limits.defaultNodeLosses
      else { continue }
      let (of, standing) = standing(of: known, task.index, urgencies, ledger)
      last[of] = max(last[of] ?? standing, standing)
    }
    var found: [String] = []
    for i in ledger.tasks.indices {
      // Most tasks aren't queued. They are skipped before they are copied.
      guard ledger.tasks[i].state == .queued, !ledger.tasks[i].isHeld else { continue }
      let task = ledger.tasks[i]
      // Retried tasks wait for their back-off, and tasks of limited arrays wait for each other.
      guard !task.mayWait, !ledger.frameworkJobs.contains(task.job),
        !taken.contains(TaskNumber(UInt64(i) + 1))
      else { continue }
      let (of, standing) = standing(of: task, i + 1, urgencies, ledger)
      guard let limit = last[of], standing < limit else { continue }
      found.append("task \(i + 1) is ready, and \(limit) of its shape is assigned before it")
    }
    return found
  }

  private func standing(
    of task: ReferenceLedger.LedgerTask,
    _ number: Int,
    _ urgencies: [Int32],
    _ ledger: ReferenceLedger
  ) -> (Class, Standing) {
    var of = Class(shape: task.template.shape)
    if ledger.policy.backfills { of.limit = task.template.timeLimit }
    var rank = 0.0
    switch ledger.policy.order {
    case .fcfs: break
    case .priority:
      rank = -Double(urgencies.isEmpty ? task.priority : urgencies[number - 1])
      if ledger.policy.criteria != .plain { (of.job, of.template) = (task.job, task.template) }
    case .sjf:
      if let limit = task.template.timeLimit {
        rank = limit.seconds
      } else {
        (of.job, of.template) = (task.job, task.template)
      }
    case .fair: of.user = ledger.jobs[task.job]?.parts.first?.spec.user
    }
    return (of, Standing(rank: rank, number: number))
  }
}
