import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

@Suite("Short rounds and planning passes") struct LongQueueTests {
  /// Creates a cluster in which each step of planning costs a pause, as if the queue were long.
  private func cluster(
    _ nodes: [NodeBlueprint],
    racks: Int,
    pausePerStep: TimeSpan = .seconds(3_600),
    stepsPerRound: Int = 1_000
  ) throws -> VirtualCluster {
    var budgets = AllocationBudgets()
    budgets.freeSteps = 0
    budgets.planningBurst = .zero
    budgets.pausePerStep = pausePerStep
    budgets.stepsPerRound = stepsPerRound
    return VirtualCluster(try nodes.inRacks(racks), linkDelay: .milliseconds(1), budgets: budgets)
  }

  /// Submits tasks that fit on no free node, each in a lane of its own.
  private func submitBlockedLanes(_ count: Int, cpus: Int, to cluster: VirtualCluster) {
    for index in 0..<count {
      var template = TaskTemplate.sleeping(.seconds(5), cpus: cpus)
      template.timeLimit = .seconds(Int64(100 + index))
      cluster.submit(JobSpec("blocked\(index)", user: "blocked", of: template))
    }
  }

  @Test func `no round runs while nothing changes, whatever users ask`() {
    let cluster = VirtualCluster(NodeBlueprint(cpus: 2) * 2)
    cluster.start("a", count: 9, seconds: 9_999)
    let rounds = cluster.master.roundCounts
    for _ in 0..<10 {
      #expect(cluster.explanation(of: "a", 8) != nil && cluster.ask(.roles) != nil)
      cluster.run(for: .seconds(60))
    }
    #expect(cluster.master.roundCounts == rounds)
  }

  @Test func `tasks that wait on a node don't count as the use of their role`() throws {
    let cluster = VirtualCluster(NodeBlueprint(cpus: 4) * 1, linkDelay: .milliseconds(1))
    cluster.execute(.role(RoleChange(name: "other", weight: 1)))
    for role in [Role.batchName, "other"] {
      var job = JobSpec("of-\(role)", count: 9_999, of: .sleeping(.milliseconds(10)))
      job.role = role
      cluster.submit(job)
    }
    cluster.run(for: .seconds(30))
    guard case .roles(let roles)? = cluster.ask(.roles) else { throw Refusal(.conflict, "no answer") }
    #expect(abs(roles[0].share + roles[1].share - 1) < 0.01)
    let recordedShare = roles.compactMap(\.history.minutes.last?.share).reduce(0, +)
    #expect(recordedShare > 0.5 && recordedShare < 1.01)
  }

  @Test func `a small cluster plans after each change`() throws {
    let cluster = VirtualCluster(NodeBlueprint(cpus: 2) * 2, linkDelay: .milliseconds(1))
    cluster.start("a", count: 20, seconds: 1)
    cluster.start("b", count: 5, cpus: 2, seconds: 1)
    try cluster.finish()
    let rounds = cluster.master.roundCounts
    #expect(rounds.shortRounds == 0 && rounds.slices == rounds.passes)
  }

  @Test(arguments: [1, 2]) func `short rounds give freed room to the smallest share`(racks: Int) throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 2, racks: racks)
    cluster.start("a", count: 99)
    let slices = cluster.master.roundCounts.slices
    cluster.start("b", count: 99)
    cluster.run(for: .seconds(9))
    #expect(cluster.count("a") == 4 && cluster.count("b") == 4)
    #expect(cluster.master.roundCounts.slices == slices)
  }

  @Test func `under load, one short round serves many ends`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 50) * 2, racks: 2)
    cluster.drawRunTimes(from: .recorded((600...900).map { .milliseconds($0) }))
    cluster.submit(JobSpec("a", user: "a", count: 100, of: .sleeping(nil)))
    cluster.run(for: .milliseconds(600))
    let rounds = cluster.master.roundCounts.shortRounds
    try cluster.finish()
    #expect(cluster.master.roundCounts.shortRounds - rounds <= 14)
  }

  @Test func `a short round finds the one lane that fits behind many others`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 1, racks: 1)
    cluster.start("long", count: 3, seconds: 999)
    cluster.start("short")
    submitBlockedLanes(50, cpus: 2, to: cluster)
    cluster.submit(JobSpec("last", user: "blocked", of: .sleeping(.seconds(99))))
    cluster.run(for: .seconds(10))
    #expect(cluster.running.last?.spawn.job == "last")
  }

  @Test func `a short round gives up on a queue with many shapes`() throws {
    var budgets = AllocationBudgets()
    budgets.freeSteps = 0
    budgets.planningBurst = .zero
    budgets.pausePerStep = .seconds(3_600)
    budgets.vainStepsMax = 1
    let cluster = VirtualCluster(NodeBlueprint(cpus: 1) * 1, linkDelay: .milliseconds(1), budgets: budgets)
    cluster.start("first", seconds: 100)
    for index in 1...20 {
      var job = JobSpec("absent\(index)", user: "many", of: .sleeping(.seconds(5)))
      job.templates[0].constraints = [AttributeConstraint("node", in: ["absent\(index)"])]
      job.mayWaitForNodes = true
      cluster.submit(job)
      cluster.run(for: .seconds(1))
    }
    cluster.submit(JobSpec("last", user: "many", of: .sleeping(.seconds(99))))
    cluster.run(for: .seconds(1))
    cluster.start("other", seconds: 99)
    cluster.run(for: .seconds(90))
    #expect(cluster.running.map(\.spawn.job) == ["other"])
  }

  @Test func `a short round starts a task on an idle node when its limit allows it`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 1) * 1 + NodeBlueprint(cpus: 4) * 1, racks: 1)
    cluster.start("other", cpus: 4, seconds: 2)
    cluster.limit("a", to: Resources(cpuMillis: 2_000, memory: .max, disk: .max))
    cluster.start("a")
    cluster.submit(JobSpec("large", user: "a", of: .sleeping(.seconds(99), cpus: 2)))
    cluster.run(for: .seconds(10))
    #expect(cluster.running.map(\.spawn.job) == ["large"])
  }

  @Test(arguments: [1, 2]) func `a task that short rounds pass gets a node from the next pass`(racks: Int)
    throws
  {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 2, racks: racks, pausePerStep: .milliseconds(200))
    cluster.drawRunTimes(from: .recorded((3...9).map { .seconds($0) }))
    cluster.start("small", count: 999)
    cluster.start("large", cpus: 4)
    cluster.run(for: .seconds(60))
    #expect(cluster.attempts.contains { $0.spawn.job == "large" })
    #expect(cluster.master.roundCounts.shortRounds > cluster.master.roundCounts.passes)
  }

  @Test func `a pass continues at its cursor, and claims for the last lane`() throws {
    let nodes = NodeBlueprint(cpus: 8) * 1 + NodeBlueprint(cpus: 4) * 1
    let cluster = try cluster(nodes, racks: 1, pausePerStep: .milliseconds(10), stepsPerRound: 5)
    cluster.start("service", cpus: 8, seconds: 999)
    cluster.drawRunTimes(from: .recorded((3...9).map { .seconds($0) }))
    cluster.start("small", count: 999)
    submitBlockedLanes(40, cpus: 8, to: cluster)
    cluster.submit(JobSpec("last", user: "blocked", of: .sleeping(.seconds(5), cpus: 4)))
    cluster.run(for: .seconds(60))
    #expect(cluster.attempts.contains { $0.spawn.job == "last" })
    #expect(cluster.master.roundCounts.slices > 4 * cluster.master.roundCounts.passes)
  }

  @Test func `a user's many new lanes don't delay the start of another user`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 1, racks: 1, stepsPerRound: 200)
    cluster.start("b", count: 3, seconds: 999)
    submitBlockedLanes(600, cpus: 2, to: cluster)
    cluster.submit(JobSpec("late", user: "b", of: .sleeping(.seconds(99))))
    cluster.run(for: .milliseconds(50))
    #expect(cluster.count("b") == 4)
  }

  @Test func `the CPUs beside a freed GPU wait for its next task in a short round`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4, gpus: 2) * 1, racks: 1, pausePerStep: .milliseconds(500))
    cluster.start("train", count: 99, gpuMillis: 1_000, seconds: 7)
    cluster.start("a", count: 99, seconds: 5)
    cluster.run(for: .seconds(60))
    let start = cluster.attempts.count
    cluster.run(for: .seconds(28))
    #expect(cluster.attempts[start...].count { $0.spawn.job == "train" } == 8)
  }

  @Test func `a cancelled task keeps no part of its user's limit`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 8) * 1, racks: 1, pausePerStep: .seconds(2))
    cluster.limit("a", to: Resources(cpuMillis: 4_000, memory: .max, disk: .max))
    cluster.start("a", seconds: 999)
    cluster.submit(JobSpec("large", user: "a", of: .sleeping(.seconds(99), cpus: 4)))
    cluster.run(for: .seconds(60))
    cluster.submit(JobSpec("small", user: "a", of: .sleeping(.seconds(99))))
    cluster.run(for: .seconds(1))
    #expect(cluster.count("a") == 1)
    let slices = cluster.master.roundCounts.slices
    cluster.execute(.cancel, [TaskSelector(job: "large")])
    cluster.run(for: .seconds(1))
    #expect(cluster.count("a") == 2 && cluster.master.roundCounts.slices == slices)
  }

  @Test(.slow) func `a task for one node keeps it, although others have waited longer for any node`() throws {
    let cluster = VirtualCluster(try (NodeBlueprint(cpus: 8) * 8).inRacks(2), linkDelay: .milliseconds(1))
    cluster.drawRunTimes(from: .recorded((5...30).map { .seconds($0) }))
    let limit = Resources(cpuMillis: 16_000, memory: .max, disk: .max)
    cluster.execute(.role(RoleChange(name: "lab", limit: .amounts(limit))))
    for user in 0..<6 {
      for cpus in user < 2 ? [1, 2, 4] : [1, 2, 4, 8] {
        var job = JobSpec("\(user)-\(cpus)", user: "u\(user)", count: 3_000, of: .sleeping(nil, cpus: cpus))
        job.templates[0].timeLimit = .seconds(31)
        job.role = user < 2 ? "lab" : ""
        cluster.submit(job)
      }
    }
    cluster.run(for: .seconds(60))
    for node in 0..<4 {
      var job = JobSpec("pinned\(node)", user: "pinned\(node)", of: .sleeping(nil, cpus: 8))
      job.templates[0].constraints = [AttributeConstraint("node", in: ["node-\(node)"])]
      cluster.submit(job)
      let deadline = cluster.now + .seconds(32)
      while !cluster.running.contains(where: { $0.spawn.job == job.id }) {
        try #require(cluster.now < deadline)
        cluster.run(for: .seconds(1))
      }
    }
  }

  @Test func `lanes that search in vain leave their steps to later ones`() throws {
    var budgets = AllocationBudgets()
    budgets.searchStepsMax = 4
    let nodes = try (NodeBlueprint(cpus: 8) * 1 + NodeBlueprint(cpus: 4) * 1).inRacks(1)
    let cluster = VirtualCluster(nodes, linkDelay: .milliseconds(1), budgets: budgets)
    cluster.start("service", cpus: 7, seconds: 99_999, hasLimit: false)
    cluster.run(for: .seconds(9_999))
    cluster.drawRunTimes(from: .recorded((3...9).map { .seconds($0) }))
    cluster.start("small", count: 9_999)
    submitBlockedLanes(10, cpus: 8, to: cluster)
    cluster.submit(JobSpec("last", user: "blocked", of: .sleeping(.seconds(5), cpus: 4)))
    cluster.run(for: .seconds(60))
    #expect(cluster.attempts.contains { $0.spawn.job == "last" })
  }

  @Test(arguments: [1, 2]) func `a large task claims the gap before a distant plan, if it ends in time`(
    racks: Int
  )
    throws
  {
    let cluster = VirtualCluster(try (NodeBlueprint(cpus: 4) * 2).inRacks(racks), linkDelay: .milliseconds(1))
    cluster.start("long", cpus: 4, seconds: 999)
    cluster.start("gang", cpus: 4, nodes: 2)
    cluster.drawRunTimes(from: .recorded((3...9).map { .seconds($0) }))
    var small = TaskTemplate.sleeping(nil)
    small.timeLimit = .seconds(10)
    cluster.submit(JobSpec("small", user: "small", count: 9_999, of: small))
    cluster.run(for: .seconds(20))
    for (id, seconds) in [("large", 10), ("lengthy", 5_000)] {
      var large = TaskTemplate.sleeping(nil, cpus: 4)
      large.timeLimit = .seconds(Int64(seconds))
      cluster.submit(JobSpec(id, user: id, of: large))
      cluster.run(for: .seconds(20))
    }
    #expect(cluster.attempts.contains { $0.spawn.job == "large" })
    let sentence = try #require(cluster.explanation(of: "lengthy", 0)).sentence
    #expect(sentence.contains("is reserved for gang") && sentence.hasSuffix("and then for this task."))
  }

  @Test func `a refusal holds for longer tasks, and an admission for shorter ones until room is taken`() {
    var openings = Openings(on: [0])
    let shape = ShapeNumber(1)
    openings.record(shape, for: .seconds(10), isAdmitted: true)
    openings.record(shape, for: .seconds(30), isAdmitted: false)
    #expect([5, 20, 40].map { openings.admits(shape, for: .seconds($0)) } == [true, nil, false])
    #expect(openings.admits(ShapeNumber(0), for: .zero) == nil)
    openings.forgetAdmissions()
    #expect([5, 20, 40].map { openings.admits(shape, for: .seconds($0)) } == [nil, nil, false])
  }
}
