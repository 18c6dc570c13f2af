import ReeveModel

extension MasterCore {
  /// Summarizes the cluster. This reads only counters, because clients ask several times a second.
  func overview(at wall: WallTime) -> ClusterOverview {
    var overview = ClusterOverview()
    overview.at = wall
    overview.racks = cluster.state.registry.rackList.count
    overview.racksConnected = cluster.racks.rows.count(where: \.isSynchronized)
    overview.frameworks = cluster.state.frameworks.live.count - 1
    overview.jobs = cluster.state.jobs.headCount + cluster.state.jobs.removed.jobs
    overview.openJobs = cluster.state.jobs.openCount
    overview.tasks = cluster.state.jobs.counts
    overview.tasks += cluster.state.jobs.removed.tasks
    overview.policy = cluster.state.policy.order
    overview.tally = usage.tally
    overview.dependencyFailures =
      cluster.state.jobs.dependencyFailures + cluster.state.jobs.removed.dependencyFailures
    overview.unsuccessful = cluster.state.jobs.unsuccessful
    overview.term = cluster.state.term
    overview.leaderSince = leadership.since
    overview.isStoreFull = leadership.isDiskLow
    for node in cluster.nodeViews {
      overview.nodes += 1
      guard node.isInService else { continue }
      if node.status.trialReason.isEmpty { overview.nodesUp += 1 }
      overview.occupancy += node.occupancy
    }
    return overview
  }

  func frameworkViews(at now: Instant) -> [FrameworkView] {
    let allocation = allocation
    let fairAmounts = allocation.fairDivision()
    let use = CurrentUse(allocation)
    // An ended framework whose tasks still stop gives way to a new one with its ID.
    let table = cluster.state.frameworks
    return table.live.filter { $0 == .batch || table[table[$0].info.qualifiedID] == $0 }.map { number in
      let row = cluster.state.frameworks[number]
      let share = use.share(ofFramework: number)
      let fairShare = fairAmounts.frameworks[number] ?? 0
      let (code, sentence) = allocation.explainNoOffer(number, has: share, due: fairShare, at: now)
      var view = FrameworkView(
        info: row.info,
        state: number == .batch || frameworks[number].session != nil ? .connected : .away,
        leaves: leaves(number).map { max(.zero, $0 - now) } ?? .zero,
        used: use.used(byFramework: number),
        offered: frameworks[number].offered.standard,
        share: share,
        fairShare: fairShare,
        demands: allocation.demandViews(of: number, at: now),
        job: jobProgress(of: number),
        code: code,
        sentence: sentence
      )
      view.history = usage.history(ofFramework: row.info.qualifiedID, at: now)
      if number != .batch { view.info.answerTime = frameworks[number].timer.answerTime }
      view.offerCounts = frameworks[number].offerCounts
      return view
    }
  }

  private func jobProgress(of number: FrameworkNumber) -> JobProgress {
    guard number == .batch else { return progress(of: cluster.state.frameworks[number].job) }
    // Only ready and active tasks are counted, because adding up all jobs would delay other queries.
    var counts = TaskCounts()
    counts[.queued] = queue.ready.readyShapes.reduce(0) { $0 + queue.ready.readyCount($1) }
    for rack in cluster.state.registry.racks {
      counts[.assigned] += rack.waitingCount
      counts[.running] += rack.runningCount
    }
    for other in cluster.state.frameworks.live where other != .batch {
      let frameworkCounts = cluster.state.jobs.counts(of: cluster.state.frameworks[other].job)
      counts[.assigned] -= frameworkCounts[.assigned]
      counts[.running] -= frameworkCounts[.running]
    }
    return JobProgress(id: cluster.state.frameworks[number].info.id, counts: counts)
  }
}
