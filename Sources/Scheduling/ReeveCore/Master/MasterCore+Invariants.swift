import OrderedCollections
import ReeveModel

extension MasterCore {
  /// Describes each inconsistency between the tables of this core. Empty: all tables agree.
  ///
  /// Call this only after a whole turn, as the simulator does.
  /// - Complexity: O(*n*), where *n* is the size of the whole state.
  package func violations() -> [String] {
    var problems: [String] = []
    var waitingCounts = [Int](repeating: 0, count: cluster.state.registry.racks.count)
    var runningCounts = waitingCounts
    var assigned = [Resources](repeating: .zero, count: waitingCounts.count)
    var usageByUser: [UserNumber: ResourceSet] = [:]
    for (task, attempt) in cluster.state.active {
      let rack = attempt.rack.index - 1
      if attempt.hasStarted { runningCounts[rack] += 1 } else { waitingCounts[rack] += 1 }
      assigned[rack] += cluster.state.templates[attempt.template.index].shape.amounts.standard
      let user = cluster.state.jobs.user(of: attempt.job)
      usageByUser[user, default: .zero] += cluster.state.resources(of: task, attempt)
      let state = cluster.state.state(of: task)
      if state != (attempt.hasStarted ? .running : .assigned) {
        problems.append(
          "task \(task) is \(state.map { "\($0)" } ?? "unknown") with attempt \(attempt.attempt)"
        )
      }
    }
    if leadership.isLeading, membership.scaler.table != cluster.state.pools.table {
      problems.append("the scaler's pools differ from the journaled ones")
    }
    var counts = TaskCounts()
    for job in cluster.state.jobs.jobs {
      counts += job.counts
      problems += violations(of: job)
    }
    if counts != cluster.state.jobs.counts {
      problems.append("all jobs together count \(cluster.state.jobs.counts), have \(counts)")
    }
    let openCount = cluster.state.jobs.jobs.count {
      $0.head == $0.number && !cluster.state.jobs.isOver($0.head)
    }
    if openCount != cluster.state.jobs.openCount {
      problems.append("\(openCount) jobs are open, \(cluster.state.jobs.openCount) are counted")
    }
    let active = counts[.assigned] + counts[.running]
    if active != cluster.state.active.count {
      problems.append("\(active) tasks are active, \(cluster.state.active.count) are known")
    }
    for (i, rack) in cluster.state.registry.racks.enumerated()
    where rack.waitingCount != waitingCounts[i] || rack.runningCount != runningCounts[i]
      || rack.assigned != assigned[i]
    {
      problems.append(
        "rack \(rack.name) counts \(rack), has \(waitingCounts[i]) waiting, \(runningCounts[i]) running"
      )
    }
    problems += userCountViolations()
    for user in cluster.state.jobs.users.all
    where cluster.state.jobs.users[user].used != usageByUser[user] ?? .zero {
      problems.append(
        "user \(user) has \(cluster.state.jobs.users[user]), and tasks of \(usageByUser[user] ?? .zero)"
      )
    }
    for (task, _) in cluster.state.retryStates where cluster.state.state(of: task)?.isTerminal ?? true {
      problems.append("task \(task) has ended, and its setbacks are kept")
    }
    if let task = cluster.state.jobs.taskWithWrongOutputs(in: cluster.state.outputs.allRecords) {
      problems.append("task \(task) has not ended well, and what it has set is kept")
    }
    return problems + allocation.sharingViolations() + priorityViolations()
      + allocation.reservationViolations()
      + allocation.searchViolations()
      + inverseOfferViolations() + memberViolations() + shapeViolations() + storedBytesViolations()
  }

  /// Compares the incrementally updated inherited priorities with those of the whole graph.
  private func priorityViolations() -> [String] {
    guard leadership.isLeading, cluster.state.policy.looksAtPriorities else { return [] }
    var recomputed = InheritedPriorities()
    recomputed.rebuild(from: cluster.state)
    return cluster.state.jobs.jobs.flatMap { job in
      (0..<job.count).compactMap { taskIndex in
        let inheritedPriority = queue.factors.priorities.value(at: taskIndex, of: job)?.priority
        guard !job.states[taskIndex].isTerminal,
          inheritedPriority != recomputed.value(at: taskIndex, of: job)?.priority
        else {
          return nil
        }
        return
          "task \(taskIndex) of \(job.spec.id) inherits \(inheritedPriority.map { "\($0)" } ?? "nothing")"
      }
    }
  }

  private func userCountViolations() -> [String] {
    let table = cluster.state.jobs
    var sums: [UserNumber: Int] = [:]
    for job in table.jobs {
      sums[table.user(of: job.number), default: 0] += job.counts[.queued] + job.counts[.blocked]
    }
    return table.users.all.compactMap { number in
      let user = table.users[number]
      let sum = sums[number] ?? 0
      return user.pendingCount == sum ? nil : "\(user) has \(sum) pending tasks"
    }
  }

  private func violations(of job: Job) -> [String] {
    var problems: [String] = []
    var recounted = TaskCounts()
    for taskIndex in 0..<job.count {
      let state = job.states[taskIndex]
      recounted[state] += 1
      if state == .blocked, cluster.state.isReady(taskIndex, of: job.number) {
        problems.append("task \(taskIndex) of \(job.spec.id) is blocked and waits for nothing")
      }
    }
    if job.counts != recounted {
      problems.append("job \(job.spec.id) counts \(job.counts), has \(recounted)")
    }
    if job.externalTargets.contains(where: { $0.verdict != .none && cluster.state.jobs.has($0.job) }) {
      problems.append("job \(job.spec.id) keeps the outcome of a present job")
    }
    var recomputed = job
    recomputed.recountUnmet(externalUnmet: cluster.state.externalUnmet(of: job))
    if recomputed.unmet != job.unmet {
      problems.append("job \(job.spec.id) waits for \(job.unmet), not \(recomputed.unmet)")
    }
    if job.counts.total != job.spec.count {
      problems.append("job \(job.spec.id) has lost tasks: \(job.counts)")
    }
    if (job.counts.unfinished == 0) != (job.ended != .none) {
      problems.append("job \(job.spec.id) ended at \(job.ended) with \(job.counts.unfinished) unfinished")
    }
    if let openJob = cluster.state.jobs.open(job.number) { problems += violations(of: openJob, job.spec.id) }
    return problems
  }

  private func violations(of openJob: OpenJob, _ id: JobID) -> [String] {
    var recounted = openJob.archived.tasks
    var violations: [String] = []
    for part in openJob.parts { recounted += cluster.state.jobs[part].counts }
    if recounted != openJob.counts {
      violations.append("open job \(id) counts \(openJob.counts), has \(recounted)")
    }
    if openJob.isOver != (openJob.ended != .none) {
      violations.append("open job \(id) ended at \(openJob.ended) with \(recounted.unfinished) unfinished")
    }
    return violations
  }
}
