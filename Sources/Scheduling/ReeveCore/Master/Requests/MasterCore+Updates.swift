import ReeveModel

// Changes of names, partitions, begin times and dependencies.
extension MasterCore {
  /// Updates tasks of one job. The job itself changes if all its unfinished tasks are selected.
  /// - Returns: The number of unfinished tasks among the selected ones.
  mutating func apply(
    _ update: SettingsChange,
    to selected: [TaskRange],
    at now: Now,
    into effects: inout [MasterEffect]
  )
    throws(Refusal) -> Int
  {
    let unfinished = runs(selected) { state, _ in !state.isTerminal }
    guard !unfinished.isEmpty else { return 0 }
    let plan = try UpdatePlan(update, of: unfinished, in: cluster)
    try check(plan.change, of: plan.pending)
    try admit(plan.pending + plan.running, by: plan.change)
    try admit(AddedWork(storedBytes: plan.addedBytes), of: owner(of: unfinished[0]))
    if !plan.pending.isEmpty {
      queue.throttle.dropWaiting(plan.pending, of: plan.job)
      _ = try resizePending(plan.pending, by: plan.change, into: &effects)
    }
    resize(plan.running, by: plan.changeOfRunning, into: &effects)
    if let amendment = plan.amendment { amend(amendment, at: now, into: &effects) }
    return unfinished.taskCount
  }

  private mutating func amend(_ amendment: JobAmendment, at now: Now, into effects: inout [MasterEffect]) {
    let affected = state.jobsAffected(by: amendment).map { state.jobs[$0].tasks }
    let queued = runs(affected) { state, _ in state == .queued }
    commit(.jobAmended(amendment), into: &effects)
    markJobChanged(amendment.job)
    markChanged(dequeueBlocked(among: queued))
    if amendment.parallel != nil {
      let waiting = runs([state.jobs[amendment.job].tasks]) { state, _ in state == .queued }
      dequeue(waiting)
      queue.recountArray(of: amendment.job, in: cluster.state)
      queue.pending += waiting
    }
    endUnmeetable(in: amendment.job, at: now.wall, into: &effects)
  }
}
