import ReeveModel

// Pools, and jobs that only their machines can run.
extension Workload {
  /// Adds an operator who sets two pools and submits jobs for them.
  ///
  /// The second pool stays, and can run each task that fits on all nodes. The first may be removed.
  mutating func addPools() -> SimulatedCloud {
    let pools = [pool("small", cpus: 4), pool("large", cpus: 8)]
    let start = Instant(microseconds: 0)
    var plannedRequests = [Client.PlannedRequest(request: .order(.pools(.set(pools)), []), time: start)]
    func add(_ request: Request, at time: Instant) -> Int {
      plannedRequests.append(Client.PlannedRequest(request: request, time: time, prerequisite: 0))
      return plannedRequests.count - 1
    }
    let limit = PoolCommand.limit(machines: random.within(3...8) + (hasGangs ? 2 : 0), machineTime: nil)
    _ = add(.order(.pools(limit), []), at: start + random.span(.zero, .seconds(30)))
    if random.chance(0.2) {
      let index = add(.order(.pools(.remove("small")), []), at: start + random.span(.zero, .seconds(60)))
      // The command may be repeated after the pool is gone.
      plannedRequests[index].mayBeUnknown = true
    }
    for j in 0..<random.within(1...4) {
      let time = start + random.span(.zero, .seconds(50))
      _ = add(.submit(poolJob(j)), at: time)
      _ = add(.ask(.pools), at: time + .seconds(2))
    }
    clients.append(plannedRequests)
    if hasGangs, random.chance(0.3) { addNarrowPool() }
    var cloud = SimulatedCloud()
    cloud.faultRate = random.pick([0, 0.1, 0.3])
    cloud.noticesLeft = random.pick([0, 2, 5])
    if random.chance(0.2) { cloud.exhausted = "small" }
    return cloud
  }

  private mutating func pool(_ name: String, cpus: Int64) -> MachinePool {
    let resources = Resources(cpuMillis: cpus * 1_000, memory: cpus << 31, disk: 10 << 30)
    var pool = MachinePool(name: name, provider: "/cloud", resources: resources)
    pool.attributes = [TaskTemplate.Variable(name: "elastic", value: "yes")]
    pool.units = cpus > 4 ? [CustomResourceAmount("gpu", 2)] : []
    // The first pool never takes the whole limit of the cluster, because kept machines could block the second.
    pool.machinesMax = random.within(1...(cpus > 4 ? 4 : 2))
    if hasGangs, cpus > 4 { pool.machinesMax += 1 }
    pool.idle = random.pick([.zero, .seconds(2), .seconds(10)])
    pool.finishWithin = random.pick([.seconds(2), .seconds(30), .seconds(300)])
    pool.joinWithin = random.span(.seconds(15), .seconds(30))
    pool.keepOutputs = random.pick([.zero, .seconds(5)])
    return pool
  }

  private mutating func poolJob(_ j: Int) -> JobSpec {
    var spec = JobSpec(id: JobID("p\(j)"), name: "pool job", user: "operator")
    // A role may be limited to the largest node, and each task must fit into that.
    let largestCPUMillis = nodes.map(\.total.cpuMillis).max() ?? 0
    let resources = Resources(
      cpuMillis: min(largestCPUMillis, random.pick([500, 2_000, 4_000, 8_000])),
      memory: 1 << 30
    )
    var template = TaskTemplate(command: ["work"], resources: resources)
    template.constraints = [AttributeConstraint("elastic", in: ["yes"])]
    if random.chance(0.2) {
      template.placement.units = [CustomResourceAmount(gpuMillis: random.pick([400, 1_000]))]
    }
    if random.chance(0.3) { template.onNodeLoss = random.pick([.wait, .fail]) }
    if random.chance(0.3) { template.checkpoint = CheckpointRule(directory: "state", interval: .seconds(1)) }
    if hasGangs, template.onNodeLoss != .wait, random.chance(0.6) { template.nodes = 2 }
    spec.templates = [template]
    fill(&spec, isEndless: false)
    addData(to: &spec)
    return spec
  }
}
