import ReeveModel

extension ClusterState {
  /// The failures in jobs with a limit for failed tasks, by job.
  func limitedFailures(among ends: [TaskEnd]) -> [JobNumber: [TaskEnd]] {
    var failures: [JobNumber: [TaskEnd]] = [:]
    var job = JobNumber(0)
    for i in ends.indices where ends[i].reason.outcome == .failed {
      job = jobs.job(of: ends[i].task, guess: job)
      let head = jobs[job].head
      if jobs[head].spec.failuresMax > 0 { failures[head, default: []].append(ends[i]) }
    }
    return failures
  }

  /// Whether an attempt that no node reports may have started all the same, and its task cares about that.
  func countsAsStarted(_ active: ActiveTask) -> Bool {
    let template = templates[active.template.index]
    return template.onNodeLoss != .requeue && registry.mayBeOnLostNode(active.attempt, of: active.rack)
      || !template.mayRunAgain && registry.mayBeOnResetNode(active.attempt, of: active.rack)
  }
}
