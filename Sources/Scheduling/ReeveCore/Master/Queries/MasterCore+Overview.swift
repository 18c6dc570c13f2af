import ReeveModel

extension MasterCore {
  /// Summarizes the cluster. This reads only counters, because clients ask several times a second.
  func overview(at wall: WallTime) -> ClusterOverview {
    var overview = ClusterOverview()
    overview.at = wall
    overview.racks = cluster.state.registry.rackList.count
    overview.racksConnected = cluster.racks.rows.count(where: \.isSynchronized)
    overview.frameworks = cluster.state.frameworks.live.count - 1
    overview.jobs = cluster.state.jobs.headCount
    overview.openJobs = cluster.state.jobs.openCount
    overview.tasks = cluster.state.jobs.counts
    overview.policy = cluster.state.policy.order
    overview.tally = usage.tally
    for i in cluster.state.registry.nodes.indices {
      let number = NodeNumber(UInt32(i) + 1)
      guard cluster.state.registry.has(number) else { continue }
      overview.nodes += 1
      guard let status = cluster.racks[cluster.state.registry[number].rack].nodes[number],
        status.state == .up, status.health.isHealthy, cluster.state.registry.drains[number] == nil
      else { continue }
      overview.nodesUp += 1
      overview.total += status.total
      overview.free += status.free
      overview.gpuMillis = overview.gpuMillis.saturatingAdd(status.gpuMillis)
      overview.freeGPUMillis = overview.freeGPUMillis.saturatingAdd(status.freeGPUMillis)
    }
    return overview
  }
}
