import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveSimulation

/// Measures the master's core with the work of a site, in virtual time and without faults or queries.
struct SimulatedSiteScenario: Scenario {
  /// Whether a site with ten times the nodes, users and tasks follows.
  let grows: Bool
  var name: String { grows ? "site-scale" : "site-core" }
  var summary: String {
    grows
      ? "Like site-core, compared with ten times the nodes, users and tasks"
      : "Master's CPU time per task for a tenth of that work, simulated"
  }

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    var times: [Double] = []
    for factor in grows ? [1, 10] : [1] {
      let nodes = setting.virtualNodes * factor
      let tasks = setting.tasks / 10 * factor
      let site = try SiteWorkload(
        nodes: nodes,
        tasks: tasks,
        inventory: setting.inventory,
        pods: setting.pods
      )
      let (time, record) = try simulate(site)
      let prefix = "\(name).\(nodes)_nodes"
      let micros = time.seconds * 1e6 / Double(tasks)
      for figure in try record.figures(prefix, period: nil) { report(figure) }
      report(Figure("\(prefix).master_per_task", micros, "us"))
      times.append(micros)
    }
    if grows { report(Figure("\(name).ratio", times[1] / times[0], "ratio")) }
  }

  private func simulate(_ site: SiteWorkload) throws -> (masterTime: Duration, SiteRecord) {
    let cluster = try makeCluster(for: site)
    let names = site.nodes.indices.map { "node-\($0)" }
    var audit = RecordAudit()
    var record = SiteRecord(site.nodes, names: names)
    // The nodes have registered in their order, before the journal could be observed.
    for (number, name) in zip(UInt32(1)..., names) {
      record.add(.nodePlaced(RegisteredNode(number: NodeNumber(number), name: name), RackNumber(0)))
    }
    cluster.onMasterEffect = { effect in
      guard case .record(let entry) = effect else { return }
      audit.checkEntry(entry)
      record.add(entry)
    }
    cluster.startTiming(by: BootClock.threadTime)
    for (arrival, job) in site.jobs(nodeNames: names, period: .seconds(10)) {
      cluster.submit(job, at: arrival)
    }
    for (id, role, tasks) in site.frameworks {
      cluster.subscribe(
        FrameworkInfo(id: JobID(id), role: role),
        count: tasks,
        of: SiteWorkload.frameworkTask
      )
    }
    // A minute without a start shows that the remaining tasks are stuck.
    while record.completed < site.tasks, cluster.now < (cluster.attempts.last?.start ?? .zero) + .seconds(60)
    {
      try Task.checkCancellation()
      cluster.run(for: .milliseconds(100))
      if let refusal = cluster.refusals.first { throw refusal }
    }
    audit.close(acknowledged: [:], shown: [])
    if let finding = audit.findings.first { throw Refusal(.conflict, "\(name): \(finding)") }
    try record.checkResults(tasks: site.tasks)
    return (cluster.masterTime, record)
  }

  private func makeCluster(for site: SiteWorkload) throws -> VirtualCluster {
    var nodes = site.nodes
    var policy = PolicySetting.ofNewCluster
    for block in 0..<site.blocks {
      let name = try DataName(set: "blocks", path: "\(block)")
      nodes[block % site.nodes.count].files.append(DataItem(name: name, size: 64 << 20, checksum: .zero))
    }
    policy.preempts = true
    let cluster = VirtualCluster(nodes, policy: policy, linkDelay: .milliseconds(1))
    // On 1,000 nodes, about 8,000 tasks end per second. The ends of a millisecond share a turn.
    // In a tiny cluster, those of a second do, because each end would otherwise have its own turn.
    let tick: Int64 = nodes.count < 100 ? 1_000_000 : 1_000
    var chance = SeededRandom(2)
    cluster.runTime = { [unowned cluster] _ in
      let span = RunTimes.uniform(.seconds(1) ... .seconds(6)).draw(&chance).microseconds
      return .microseconds(span - (cluster.now.microseconds + span) % tick)
    }
    for (name, weight, cpus) in site.roles {
      let limit = try RoleChange.Quota(parsing: "cpus=\(cpus)", field: "limit")
      cluster.execute(.role(RoleChange(name: name, weight: Double(weight), limit: limit)))
    }
    for (name, role, cpus) in site.users {
      var user = UserChange(name: name)
      user.limits.resources = try RoleChange.Quota(parsing: "cpus=\(cpus)", field: "limit").change
      user.limits.roles = [role]
      user.limits.priority = SiteWorkload.urgentPriority
      cluster.execute(.user(user))
    }
    cluster.run(for: .zero)
    return cluster
  }
}
