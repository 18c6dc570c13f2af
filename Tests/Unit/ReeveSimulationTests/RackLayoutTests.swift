import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

private let rackCounts = [1, 2, 4]

@Suite("Several racks decide like one") struct RackLayoutTests {
  @Test(.slow, arguments: rackCounts) func `many sizes that wait for a GPU block no other task`(racks: Int)
    throws
  {
    let cluster = try makeCluster([NodeBlueprint(cpus: 8, gpus: 1)] + NodeBlueprint(cpus: 8) * 3, racks)
    cluster.submit(gpuJob(sizes: 400))
    cluster.add("small")
    #expect(cluster.starts("train").count == 1 && cluster.starts("small").count == 1)
  }

  @Test(.slow, arguments: rackCounts) func `64 sizes start on 64 idle GPUs at once`(racks: Int) throws {
    let cluster = try makeCluster(NodeBlueprint(cpus: 96, gpus: 8) * 8, racks)
    cluster.submit(gpuJob(sizes: 64))
    cluster.run(for: .milliseconds(10))
    #expect(cluster.running.count == 64)
  }

  @Test(arguments: rackCounts) func `plain tasks avoid a GPU node that is in use`(racks: Int) throws {
    let cluster = try makeCluster([NodeBlueprint(cpus: 32, gpus: 8)] + NodeBlueprint(cpus: 64) * 3, racks)
    cluster.add("first", gpus: 1)
    cluster.add("plain", count: 40)
    cluster.add("train", count: 7, gpus: 1)
    #expect(cluster.running.count == 48)
  }

  @Test(arguments: rackCounts) func `fair gives two users half of the GPUs each`(racks: Int) throws {
    let policy = PolicySetting(.fair, backfills: true)
    let cluster = try makeCluster(NodeBlueprint(cpus: 96, gpus: 8) * 4, racks, policy)
    cluster.add("before", count: 32, gpus: 1, seconds: 5)
    cluster.add("ada", user: "ada", count: 100, gpus: 1)
    cluster.add("bob", user: "bob", count: 100, cpus: 8, gpus: 1)
    cluster.run(for: .seconds(5))
    #expect(["ada", "bob"].map { cluster.starts($0).count } == [16, 16])
  }

  @Test(arguments: rackCounts) func `the lowest priority is preempted, even with more work`(racks: Int) throws
  {
    let cluster = try makeCluster(NodeBlueprint(cpus: 4) * 4, racks, preempting)
    cluster.add("early", count: 2, cpus: 4, priority: 90)
    cluster.add("filler", cpus: 4)
    cluster.add("late", count: 4, priority: 90)
    cluster.add("urgent", priority: 100)
    #expect(cluster.victims == ["filler"] && cluster.starts("urgent").count == 1)
  }

  @Test(arguments: rackCounts) func `another pending task doesn't prevent a preemption`(racks: Int) throws {
    let cluster = try makeCluster(NodeBlueprint(cpus: 3) * racks, racks, preempting)
    cluster.add("low", count: 3 * racks)
    cluster.add("waiting")
    cluster.add("urgent", cpus: 3, priority: 10)
    #expect(cluster.victims == ["low", "low", "low"] && cluster.starts("urgent").count == 1)
  }

  @Test(.slow, arguments: rackCounts) func `a large task doesn't starve behind a GPU task`(racks: Int) throws
  {
    let cluster = try makeCluster([NodeBlueprint(cpus: 1, gpus: 1)] + NodeBlueprint(cpus: 8) * 3, racks)
    cluster.add("train", count: 2, gpus: 1, priority: 10)
    cluster.addSmallTasks()
    cluster.add("large", cpus: 8, priority: 10)
    cluster.run(for: .seconds(3))
    #expect(cluster.starts("large").count == 1)
  }

  @Test(arguments: rackCounts) func `the node that is free first is reserved`(racks: Int) throws {
    let cluster = try makeCluster(NodeBlueprint(cpus: 4) * 4, racks)
    cluster.add("week", count: 3, cpus: 3, limit: .seconds(7 * 86_400))
    for i in 0..<2 { cluster.add("short\(i)", cpus: 2, seconds: 10, limit: .seconds(15)) }
    cluster.add("large", cpus: 4)
    cluster.add("later", count: 20, limit: .seconds(86_400))
    cluster.run(until: .seconds(13))
    #expect(["large", "later"].map { cluster.starts($0).count } == [1, 3])
  }

  @Test(.slow, arguments: rackCounts) func `a large task doesn't wait for an endless one`(racks: Int) throws {
    let cluster = try makeCluster(NodeBlueprint(cpus: 8) * 4, racks)
    cluster.add("endless", count: 3, cpus: 5)
    cluster.addSmallTasks()
    cluster.add("large", cpus: 8, priority: 10)
    cluster.run(for: .seconds(20))
    #expect(cluster.starts("large").count == 1)
  }

  @Test(.slow) func `a large task outlasts long tasks without a time limit`() throws {
    let cluster = try makeCluster([NodeBlueprint(cpus: 4)], 1)
    cluster.add("service")
    cluster.add("large", cpus: 4, seconds: 1)
    cluster.add("short", seconds: 1)
    cluster.run(until: .seconds(900))
    cluster.add("long", seconds: 600)
    cluster.run(until: .seconds(1_000))
    cluster.execute(.cancel, [TaskSelector(job: "service")])
    cluster.add("later")
    cluster.run(until: .seconds(1_510))
    #expect(cluster.starts("large").count == 1)
  }

  @Test func `a short task uses the CPUs beside GPUs that nobody can use yet`() throws {
    let cluster = try makeCluster([NodeBlueprint(cpus: 8, gpus: 2)], 1)
    cluster.add("first", cpus: 5, seconds: 99, limit: .seconds(99))
    cluster.add("train", cpus: 8, gpus: 2)
    cluster.add("long", limit: .seconds(999))
    cluster.add("short", count: 3, seconds: 10, limit: .seconds(10))
    #expect(["long", "short"].map { cluster.starts($0).count } == [0, 3])
  }

  @Test(.slow, arguments: rackCounts) func `no small task passes many urgent large ones`(racks: Int) throws {
    let cluster = try makeCluster(NodeBlueprint(cpus: 8) * 20, racks)
    cluster.addSmallTasks()
    // Launches in transit still start.
    let arrival = cluster.now + .milliseconds(10)
    cluster.runTime = { _ in nil }
    cluster.add("large", count: 20, cpus: 8, priority: 100)
    cluster.run(for: .seconds(3))
    #expect(cluster.starts("large").count == 20)
    #expect(cluster.starts("small").count { $0.start > arrival } == 0)
  }

  @Test(arguments: rackCounts) func `small tasks use CPUs that reserved tasks don't need`(racks: Int) throws {
    let cluster = try makeCluster(NodeBlueprint(cpus: 10) * 4, racks)
    cluster.add("large", count: 20, cpus: 8, priority: 2, seconds: 10)
    cluster.add("small", count: 20, priority: 1)
    #expect(cluster.starts("small").count == 8)
    cluster.run(until: .seconds(11))
    #expect(cluster.starts("large").count == 8)
  }

  @Test(arguments: rackCounts) func `pack fills few nodes and spares the only large one`(racks: Int) throws {
    let cluster = try makeCluster([NodeBlueprint(cpus: 32)] + NodeBlueprint(cpus: 4) * 7, racks)
    for i in 0..<4 { cluster.add("small\(i)", count: 2) }
    #expect(Set(cluster.running.map(\.node)).count == 2)
    cluster.add("large", cpus: 32)
    #expect(cluster.running.count == 9)
  }

  @Test(arguments: rackCounts) func `one user's 100,000 tasks don't block another user`(racks: Int) throws {
    let cluster = try makeCluster(NodeBlueprint(cpus: 4) * 4, racks)
    cluster.add("sweep", user: "ada", count: 100_000, seconds: 1)
    cluster.add("one", user: "bob")
    #expect(cluster.starts("one").count == 1)
  }

  @Test(arguments: rackCounts) func `a limit on GPUs blocks no task without GPUs`(racks: Int) throws {
    let cluster = try makeCluster(NodeBlueprint(cpus: 4, gpus: 1) * 4, racks)
    cluster.limitQueue(to: ResourceQuota(custom: ["gpu": 2_000]))
    cluster.add("train", count: 3, gpus: 1)
    cluster.add("plain")
    #expect(["train", "plain"].map { cluster.starts($0).count } == [2, 1])
  }

  @Test(arguments: rackCounts) func `a limit isn't reserved behind an endless task`(racks: Int) throws {
    let cluster = try makeCluster(NodeBlueprint(cpus: 4) * 4, racks)
    cluster.limitQueue(to: ResourceQuota(Resources(cpuMillis: 4_000, memory: .max, disk: .max)))
    cluster.add("endless")
    cluster.add("large", cpus: 4)
    cluster.add("small")
    #expect(cluster.starts("small").isEmpty)
    cluster.run(for: .seconds(70))
    #expect(cluster.starts("small").count == 1)
  }

  @Test(arguments: [(600, 4), (800, 0)])
  func `small fractions use only the gaps that a waiting one doesn't need`(waiting: Int64, starts: Int) throws
  {
    let cluster = try makeCluster([NodeBlueprint(cpus: 16, gpus: 4)], 1)
    for (job, count, millis) in [("first", 4, 600), ("waiting", 1, waiting), ("small", 5, 300)] {
      cluster.submit(JobSpec(job, count: count, of: .sleeping(nil, gpuMillis: millis)))
      cluster.run(for: .seconds(1))
    }
    #expect(cluster.starts("small").count == starts)
  }

  @Test func `pack fills one rack first, in whichever order the nodes have joined`() {
    let cluster = VirtualCluster((0..<12).map { NodeBlueprint(cpus: 4, rack: $0 % 4) })
    cluster.add("small", count: 12)
    #expect(Set(cluster.running.map(\.node)) == [0, 4, 8])
  }

  private let preempting = PolicySetting(.priority, backfills: true, preempts: true)

  private func makeCluster(_ nodes: [NodeBlueprint], _ racks: Int, _ policy: PolicySetting = .ofNewCluster)
    throws -> VirtualCluster
  {
    VirtualCluster(try nodes.inRacks(racks), policy: policy, linkDelay: .milliseconds(1))
  }

  /// Endless tasks that need one GPU each, and differ in memory.
  private func gpuJob(sizes: Int64) -> JobSpec {
    var job = JobSpec(id: "train", name: "train")
    for size in 1...sizes {
      var template = TaskTemplate.sleeping(nil, gpuMillis: 1_000)
      template.resources.memory = (1_000 + size) << 20
      job.appendArray(1, of: template)
    }
    return job
  }
}

extension VirtualCluster {
  /// Submits a job and runs for a second. Without `seconds`, its tasks never end.
  fileprivate func add(
    _ job: String,
    user: String = "",
    count: Int = 1,
    cpus: Int = 1,
    gpus: Int64 = 0,
    priority: Int32 = 0,
    seconds: Int64? = nil,
    limit: TimeSpan? = nil
  ) {
    var template = TaskTemplate.sleeping(seconds.map { .seconds($0) }, cpus: cpus, gpuMillis: gpus * 1_000)
    template.priority = priority
    template.timeLimit = limit
    submit(JobSpec(job, user: user, count: count, of: template))
    run(for: .seconds(1))
  }

  /// Keeps all free CPUs busy. From now on, attempts take 1 to 3 s, so that CPUs become free one by one.
  fileprivate func addSmallTasks() {
    drawRunTimes(from: .uniform(.seconds(1) ... .seconds(3)))
    add("small", count: 10_000)
    run(for: .seconds(3))
  }

  fileprivate func limitQueue(to limit: ResourceQuota) {
    execute(.role(RoleChange(name: Role.batchName, limit: .amounts(limit.standard, custom: limit.custom))))
  }

  fileprivate func starts(_ job: String) -> [ObservedAttempt] { attempts.filter { $0.spawn.job.text == job } }

  /// The job of each preempted attempt.
  fileprivate var victims: [String] { attempts.filter { $0.reason == .preempted }.map(\.spawn.job.text) }
}
