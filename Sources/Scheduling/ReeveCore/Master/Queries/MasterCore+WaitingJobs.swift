import ReeveModel

// Finds the jobs with pending tasks. Each is explained by a further query, because that takes milliseconds.
extension MasterCore {
  func waitingJobs(_ id: JobID?, limit: Int, onlyStuck: Bool, at now: Now) -> Answer {
    let stuck = startFeasibility(at: now).map(allocation.stuckTasks) ?? [:]
    var heads = stuck.keys.sorted()
    if let id {
      guard let head = cluster.state.jobs[id] else { return .refused(cluster.state.noJob(id.text)) }
      heads = onlyStuck && stuck[head] == nil ? [] : [head]
    } else if !onlyStuck {
      heads += pendingJobs().filter { stuck[$0] == nil }
    }
    let jobs = heads.prefix(limit).compactMap { head in
      (stuck[head] ?? firstPendingTask(of: head)).map {
        WaitingJob(progress(of: head), task: $0, isStuck: stuck[head] != nil)
      }
    }
    return .waitingJobs(jobs, omitted: max(0, heads.count - limit))
  }

  /// The oldest job of each user, followed by the others.
  private func pendingJobs() -> [JobNumber] {
    let table = cluster.state.jobs
    var (heads, remaining, i) = ([JobNumber](), table.counts.pending, table.jobs.count)
    // The search ends at the oldest job that waits.
    while remaining > 0, i > 0 {
      i -= 1
      let pending = table.jobs[i].counts.pending
      if pending > 0 { heads.append(table.jobs[i].head) }
      remaining -= pending
    }
    var (users, first, others) = (Set<UserNumber>(), [JobNumber](), [JobNumber]())
    for head in heads.sorted() where head != first.last && head != others.last {
      if users.insert(table.user(of: head)).inserted { first.append(head) } else { others.append(head) }
    }
    return first + others
  }

  /// Prefers queued tasks that aren't held, because the others mostly wait for them.
  private func firstPendingTask(of head: JobNumber) -> TaskNumber? {
    let table = cluster.state.jobs
    guard
      let state = [TaskState.queued, .assigned, .blocked].first(where: { table.counts(of: head)[$0] > 0 }),
      let part = table.parts(of: head).first(where: { table[$0].counts[state] > 0 })
    else { return nil }
    let job = table[part]
    var (index, firstHeld) = (0, TaskNumber?.none)
    while index < job.count {
      let run = job.states.run(in: index..<job.count)
      if run.state == state, !run.isHeld { return job.task(index) }
      if run.state == state, firstHeld == nil { firstHeld = job.task(index) }
      index = run.indices.upperBound
    }
    return firstHeld
  }

  func spans(for query: SpanQuery, at now: Now) -> SpanPage {
    SpanScan.page(for: query, in: cluster.state, reasons: pendingReasons(at: now))
  }

  func pendingReasons(at now: Now) -> PendingReasons {
    PendingReasons(allocation, feasibility: startFeasibility(at: now), machineWall: now.machineWall)
  }

  /// `nil`: a new leader doesn't know the nodes yet, because their racks haven't connected.
  private func startFeasibility(at now: Now) -> StartFeasibility? {
    let awaitsRacks =
      now.wall.microseconds - leadership.since.microseconds < settings.takeOverGrace.microseconds
      && cluster.state.registry.rackList.contains { !cluster.racks[$0].isSynchronized }
    return awaitsRacks ? nil : StartFeasibility(allocation, scaler: membership.scaler, at: now)
  }
}
