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
      heads += state.jobs.pendingJobs().filter { stuck[$0] == nil }
    }
    let jobs = heads.prefix(limit).compactMap { head in
      (stuck[head] ?? state.jobs.firstPendingTask(of: head)).map {
        WaitingJob(progress(of: head), task: $0, isStuck: stuck[head] != nil)
      }
    }
    return .waitingJobs(jobs, omitted: max(0, heads.count - limit))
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
