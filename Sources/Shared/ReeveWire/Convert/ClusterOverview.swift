package import ReeveModel

extension Reeve_V1_ClusterOverview {
  package init(_ overview: ClusterOverview) {
    self.init()
    atMicros = overview.at.microseconds
    nodes = UInt32(clamping: overview.nodes)
    nodesUp = UInt32(clamping: overview.nodesUp)
    racks = UInt32(clamping: overview.racks)
    racksConnected = UInt32(clamping: overview.racksConnected)
    frameworks = UInt32(clamping: overview.frameworks)
    total = Reeve_V1_Resources(overview.total)
    free = Reeve_V1_Resources(overview.free)
    (gpuMillis, freeGpuMillis) = (overview.gpuMillis, overview.freeGPUMillis)
    jobs = UInt64(clamping: overview.jobs)
    openJobs = UInt64(clamping: overview.openJobs)
    tasks = Reeve_V1_JobProgress(JobProgress(id: JobID(""), counts: overview.tasks))
    policy = overview.policy.word
    assigned = UInt64(clamping: overview.tally.assigned)
    started = UInt64(clamping: overview.tally.started)
    ended = overview.tally.ended.wire
    retried = overview.tally.retried.wire
    locality = Reeve_V1_LocalityCounts(overview.tally.locality)
  }
}

extension ClusterOverview {
  package init(wire: Reeve_V1_ClusterOverview) throws(WireError) {
    self.init()
    at = try WallTime("at_micros", wire: wire.atMicros)
    nodes = Int(wire.nodes)
    nodesUp = Int(wire.nodesUp)
    racks = Int(wire.racks)
    racksConnected = Int(wire.racksConnected)
    frameworks = Int(wire.frameworks)
    total = try Resources("total", wire: wire.total, in: Limits.amounts)
    free = try Resources("free", wire: wire.free, in: Limits.freeAmounts)
    (gpuMillis, freeGPUMillis) = (wire.gpuMillis, wire.freeGpuMillis)
    jobs = try check("jobs", count: wire.jobs)
    openJobs = try check("open_jobs", count: wire.openJobs)
    tasks = try part("tasks") { () throws(WireError) in try TaskCounts(wire: wire.tasks) }
    policy = try QueueOrder(wire: wire.policy)
    tally.assigned = try check("assigned", count: wire.assigned)
    tally.started = try check("started", count: wire.started)
    tally.ended = try ReasonCounts("ended", wire: wire.ended)
    tally.retried = try ReasonCounts("retried", wire: wire.retried)
    tally.locality = try LocalityCounts("locality", wire: wire.locality)
  }
}

extension ReasonCounts {
  fileprivate var wire: [Reeve_V1_ReasonCount] {
    all.map { reason, count in
      var wire = Reeve_V1_ReasonCount()
      wire.reason = reason.code
      wire.count = UInt64(clamping: count)
      return wire
    }
  }

  fileprivate init(_ field: String, wire: [Reeve_V1_ReasonCount]) throws(WireError) {
    self.init()
    for (i, one) in wire.enumerated() {
      self[try FailureReason(wire: one.reason)] = try check("\(field)[\(i)].count", count: one.count)
    }
  }
}
