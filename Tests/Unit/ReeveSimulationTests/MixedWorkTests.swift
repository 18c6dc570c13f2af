import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

@Suite("Users, teams, GPUs and gangs together") struct MixedWorkTests {
  private static let preempting = PolicySetting(.priority, backfills: true, preempts: true)

  private func cluster(_ nodes: [NodeBlueprint], racks: Int = 2, policy: PolicySetting? = nil) throws
    -> VirtualCluster
  {
    let cluster = VirtualCluster(try nodes.inRacks(racks), policy: policy, linkDelay: .milliseconds(1))
    var chance = SeededRandom(1)
    cluster.runTime = { [mean = cluster.runTime] spawn in
      mean(spawn).map { .microseconds(Int64(Double($0.microseconds) * (0.5 + chance.fraction()))) }
    }
    return cluster
  }

  private func cpus(_ count: Int64) -> Resources {
    Resources(cpuMillis: count * 1_000, memory: .max, disk: .max)
  }

  @Test(.slow, arguments: [1, 2]) func `idle GPUs keep CPUs only while a task could use them`(racks: Int)
    throws
  {
    let cluster = try cluster(NodeBlueprint(cpus: 8, gpus: 4) * 2, racks: racks)
    for user in ["a", "b", "c"] { cluster.start(user, count: 999) }
    cluster.start("train", count: 999, gpuMillis: 1_000)
    cluster.run(for: .seconds(60))
    #expect(cluster.count("train") == 8 && cluster.running.count == 16)
    cluster.limit("train", to: cpus(2))
    cluster.start("wide", gpuMillis: 1_000, nodes: 3)
    cluster.run(for: .seconds(30))
    #expect(cluster.count("train") == 2 && cluster.running.count == 16)
  }

  @Test(.slow) func `a busy master spaces out its passes, and still plans gangs`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 2) * 104, racks: 4)
    let small = TaskTemplate.sleeping(.milliseconds(200), cpus: 1)
    for user in 0..<120 { cluster.submit(JobSpec("u\(user)", user: "u\(user)", count: 15, of: small)) }
    var wide = TaskTemplate.sleeping(.milliseconds(200), cpus: 2)
    wide.nodes = 4
    cluster.submit(JobSpec("wide", user: "wide", of: wide), at: .milliseconds(700))
    try cluster.finish()
    let members = cluster.attempts.filter { $0.amounts.standard.cpuMillis > 1_000 }
    let start = try #require(members.first).start
    #expect(start < .milliseconds(1_500))
    #expect(cluster.master.roundCounts.shortRounds > 0)
    #expect(cluster.now < .milliseconds(2_500))
  }

  @Test(.slow) func `a large cluster fills up in several turns, and no lane is left behind`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 8) * 104, racks: 4)
    for index in 0..<1_200 {
      var template = TaskTemplate.sleeping(.milliseconds(200), cpus: 1)
      template.timeLimit = .seconds(Int64(10 + index / 200))
      cluster.submit(JobSpec("j\(index)", user: "u\(index % 200)", count: 2, of: template))
    }
    let earlierRounds = cluster.master.roundCounts
    cluster.run(for: .zero)
    #expect(cluster.master.roundCounts.slices > earlierRounds.slices + 1)
    #expect(cluster.master.roundCounts.passes == earlierRounds.passes + 1)
    try cluster.finish()
    #expect(cluster.attempts.count == 2_400)
    #expect(cluster.now < .seconds(2))
  }

  @Test(.slow) func `many blocked lanes give a framework no lead over jobs`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 8) * 2)
    let task = TaskTemplate.sleeping(.seconds(99))
    for index in 1...200 {
      var job = JobSpec("blocked\(index)", user: "blocked", of: task)
      job.templates[0].constraints = [AttributeConstraint("node", in: ["absent"])]
      job.templates[0].timeLimit = .seconds(Int64(index))
      job.mayWaitForNodes = true
      cluster.submit(job)
    }
    cluster.start("earlier", count: 2, cpus: 8, seconds: 6)
    cluster.submit(JobSpec("a", user: "a", count: 99, of: task))
    cluster.start("b", count: 99, seconds: 99, role: Role.batchName, asFramework: true)
    cluster.run(for: .seconds(10))
    #expect(cluster.refusals.isEmpty)
    #expect(["a", "b"].map(cluster.count) == [8, 8])
  }

  @Test(.slow) func `a tiny fraction of a GPU keeps no whole node`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 8, gpus: 4) * 4)
    cluster.start("greedy", count: 999, cpus: 8, gpuMillis: 10)
    cluster.start("other", count: 999)
    cluster.run(for: .seconds(200))
    #expect(cluster.meanCPUs("other") > 12)
  }

  @Test func `a held node and the room of its GPUs never block each other`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 8, gpus: 2) * 1, racks: 1)
    cluster.start("train", cpus: 4, seconds: 9_999)
    cluster.start("short", cpus: 4)
    cluster.start("first", cpus: 4, seconds: 99, hasLimit: false)
    var job = JobSpec("second", user: "train", count: 1, of: .sleeping(.seconds(99), cpus: 4, gpuMillis: 500))
    job.templates[0].timeLimit = nil
    cluster.submit(job)
    cluster.run(for: .seconds(30))
    #expect(cluster.running.count == 2)
  }

  @Test func `a more urgent task may take the CPUs of idle GPUs`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4, gpus: 2) * 2)
    cluster.start("train", count: 99, gpuMillis: 1_000)
    cluster.start("urgent", count: 99, priority: 1)
    cluster.run(for: .seconds(20))
    #expect(cluster.count("urgent") == 8)
  }

  @Test func `lost work counts GPUs`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 96, gpus: 8) * 2, policy: Self.preempting)
    cluster.start("train", gpuMillis: 8_000, seconds: 999)
    cluster.start("small", count: 8, cpus: 8, gpuMillis: 1_000, seconds: 999)
    cluster.start("urgent", gpuMillis: 1_000, priority: 9)
    #expect(["train", "small", "urgent"].map(cluster.count) == [1, 7, 1])
  }

  @Test(.slow, arguments: [false, true]) func `a gang that waits for GPUs leaves others their plans`(
    preempts: Bool
  )
    throws
  {
    let nodes = NodeBlueprint(cpus: 4) * 4 + NodeBlueprint(cpus: 1, gpus: 1) * 2
    let cluster = try cluster(nodes, policy: preempts ? Self.preempting : nil)
    cluster.start("train", count: 2, gpuMillis: 1_000, nodes: 2, seconds: 9_999, priority: 9)
    cluster.start("small", count: 999)
    cluster.start("solve", cpus: 4, nodes: 2, seconds: 99, priority: 5)
    cluster.run(for: .seconds(preempts ? 0 : 16))
    #expect(cluster.count("solve") == 2)
  }

  @Test(.slow, arguments: [false, true]) func `later tasks with GPUs delay no planned start`(
    isExclusive: Bool
  )
    throws
  {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 2 + NodeBlueprint(cpus: 4, gpus: 2) * 1)
    cluster.start("long", cpus: 4, seconds: 9_999)
    cluster.start("short", cpus: 4)
    cluster.start("solve", cpus: 4, nodes: 2, seconds: 99, isExclusive: isExclusive)
    cluster.start("train", count: 9, cpus: 2, gpuMillis: 1_000, seconds: 999)
    cluster.run(for: .seconds(17))
    #expect(cluster.count("solve") == 2)
    cluster.run(for: .seconds(150))
    #expect(cluster.count("train") == 2)
  }

  @Test func `a gang preempts enough to leave the room of idle GPUs`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 8, gpus: 4) * 2, policy: Self.preempting)
    cluster.start("long", nodes: 2, seconds: 9_999, hasLimit: false, priority: 5)
    cluster.start("low", count: 14, seconds: 9_999, hasLimit: false)
    cluster.run(for: .seconds(600))
    cluster.start("train", cpus: 8, gpuMillis: 1_000, priority: 5)
    cluster.start("gang", cpus: 2, nodes: 2, seconds: 99, priority: 5)
    cluster.run(for: .seconds(5))
    #expect(cluster.count("gang") == 2)
  }

  @Test func `preemption within a role leaves another role's gang its plan`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 8) * 2, policy: Self.preempting)
    cluster.execute(.role(RoleChange(name: "lab", weight: 1)))
    cluster.start("long", count: 2, cpus: 6, seconds: 999, role: "lab")
    cluster.start("low", count: 2, cpus: 2)
    cluster.start("gang", cpus: 2, nodes: 2, seconds: 99, role: "lab")
    cluster.start("urgent", cpus: 2, seconds: 999, priority: 1)
    cluster.run(for: .seconds(20))
    #expect(cluster.count("gang") == 2)
  }

  @Test func `the victims of a gang are in one rack`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 6, policy: Self.preempting)
    for index in 0..<6 { cluster.start("low\(index)", cpus: 4, seconds: 999) }
    cluster.execute(.cancel, [TaskSelector(job: "low0")])
    cluster.start("young", cpus: 4, seconds: 999)
    cluster.run(for: .seconds(60))
    cluster.start("gang", cpus: 4, nodes: 3, priority: 1)
    #expect(cluster.racks(of: "gang").count == 1)
  }

  @Test(arguments: 0..<3) func `a gang starts in the rack of its input`(rack: Int) throws {
    var nodes = NodeBlueprint(cpus: 4) * 6
    nodes[2 * rack].files = [
      DataItem(name: try DataName(set: "data", path: "x"), size: 1 << 30, checksum: .zero)
    ]
    let cluster = try cluster(nodes, racks: 3)
    cluster.start("gang", nodes: 2, inputs: ["data:x"])
    #expect(cluster.racks(of: "gang") == [rack])
  }

  @Test(.slow) func `teams share by their weights, whatever their sizes`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 4)
    cluster.execute(.role(RoleChange(name: "lab", weight: 3)))
    for user in ["a", "b"] { cluster.start(user, count: 999) }
    for user in ["c", "d", "e"] { cluster.start(user, count: 999, role: "lab") }
    cluster.run(for: .seconds(200))
    #expect(["a", "b", "c", "d", "e"].map { cluster.meanCPUs($0).rounded() } == [2, 2, 4, 4, 4])
    let users: [UserView] = if case .users(let users)? = cluster.ask(.users) { users } else { [] }
    #expect(users.map { ($0.now.fairShare * 16).rounded() } == [2, 2, 4, 4, 4])
  }

  @Test func `a team reclaims its guarantee, and stays within its limit`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 4)
    cluster.execute(.role(RoleChange(name: "lab", guarantee: .amounts(cpus(4)), limit: .amounts(cpus(6)))))
    cluster.start("a", count: 16, seconds: 999)
    for user in ["b", "c"] { cluster.start(user, count: 99, seconds: 999, role: "lab") }
    cluster.run(for: .seconds(20))
    #expect(cluster.count("b") + cluster.count("c") == 4)
    cluster.execute(.cancel, [TaskSelector(job: "a")])
    cluster.run(for: .seconds(20))
    #expect(cluster.running.count == 6 && cluster.explanation(of: "b", 98)?.code == .limit)
  }

  @Test func `an exclusive task counts as a node for its role`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 4)
    cluster.execute(.role(RoleChange(name: "lab", limit: .amounts(cpus(8)))))
    cluster.limit("a", to: cpus(99))
    cluster.start("a", count: 4, seconds: 999, role: "lab", isExclusive: true)
    #expect(cluster.count("a") == 2 && cluster.explanation(of: "a", 3)?.code == .limit)
  }

  @Test func `a guarantee is reclaimed from exclusive tasks`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 4)
    cluster.execute(.role(RoleChange(name: "lab", guarantee: .amounts(cpus(4)))))
    cluster.start("a", count: 4, seconds: 999, isExclusive: true)
    cluster.start("b", count: 4, seconds: 999, role: "lab")
    cluster.run(for: .seconds(20))
    #expect(["a", "b"].map(cluster.count) == [3, 4])
  }

  @Test(arguments: [1, 2]) func `a guarantee is met if the surplus is on the wrong nodes`(nodes: Int) throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 4 + NodeBlueprint(cpus: 2, gpus: 1) * 2)
    cluster.execute(.role(RoleChange(name: "lab", guarantee: .amounts(cpus(4)))))
    cluster.execute(.role(RoleChange(name: "small", weight: 1)))
    cluster.start("large", count: 4, cpus: 4, seconds: 999)
    cluster.start("small", count: 4, seconds: 999, role: "small")
    cluster.start(
      "train",
      count: 2 / nodes,
      cpus: 2,
      gpuMillis: 1_000,
      nodes: nodes,
      seconds: 999,
      role: "lab"
    )
    cluster.run(for: .seconds(20))
    #expect(cluster.count("train") == 2)
  }

  @Test func `a task with GPUs keeps only its held node, and not against a guarantee`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4, gpus: 2) * 2)
    cluster.execute(.role(RoleChange(name: "lab", guarantee: .amounts(cpus(1)))))
    cluster.start("long", cpus: 2, seconds: 9_999)
    cluster.start("short", cpus: 3, seconds: 999)
    cluster.start("train", cpus: 4, gpuMillis: 2_000)
    cluster.start("other", count: 9, seconds: 9_999)
    cluster.run(for: .seconds(10))
    #expect(cluster.count("other") == 2)
    cluster.start("team", seconds: 9_999, role: "lab")
    cluster.run(for: .seconds(10))
    #expect(cluster.count("team") == 1)
  }

  @Test(.slow) func `a team's GPUs don't cost its other users their CPUs`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 4 + NodeBlueprint(cpus: 2, gpus: 2) * 2)
    cluster.execute(.role(RoleChange(name: "lab", weight: 1)))
    for user in ["train", "late"] {
      cluster.start(user, count: 9, gpuMillis: 1_000, seconds: 999, role: "lab")
    }
    cluster.start("a", count: 999)
    cluster.start("b", count: 999, role: "lab")
    cluster.run(for: .seconds(60))
    #expect(["train", "a", "b"].map(cluster.count) == [4, 8, 8])
  }

  @Test func `the position of a task counts only the turns before it`() throws {
    let cluster = try cluster(NodeBlueprint(cpus: 4) * 4)
    cluster.start("few", count: 17, seconds: 99)
    cluster.start("many", count: 50_000)
    #expect((15...17).contains(cluster.explanation(of: "few", 16)?.ahead ?? 0))
    #expect(cluster.explanation(of: "many", 0)?.ahead == 0)
  }

  @Test(.slow, arguments: [1, 3]) func `reports of starts don't move a claim behind the next equal task`(
    nodes: Int
  ) throws {
    let cluster = try cluster(NodeBlueprint(cpus: 256) * 4)
    cluster.start("small", count: 20_000, seconds: 2)
    cluster.run(for: .seconds(5))
    cluster.start("large", cpus: 256, nodes: nodes)
    cluster.run(for: .seconds(5))
    #expect(cluster.count("large") == nodes)
  }

  /// Each user gets tasks of a random kind. The longest take 15 seconds. The single seeds have starved a user.
  @Test(.slow, arguments: Array(1...UInt64(12)) + [28, 30, 62, 70, 164, 170, 265, 294])
  func `no user is passed for ever, with gangs, frameworks and limits`(
    seed: UInt64
  ) throws {
    var chance = SeededRandom(seed)
    func pick<T>(_ choices: T...) -> T { choices[Int.random(in: choices.indices, using: &chance)] }
    let cluster = try cluster(
      NodeBlueprint(cpus: 4, gpus: pick(0, 2)) * 2 + NodeBlueprint(cpus: 4, gpus: 2) * 2,
      racks: pick(1, 2)
    )
    cluster.execute(.role(RoleChange(name: "lab", limit: .amounts(cpus(12)))))
    let users = (0..<pick(2, 3, 4)).map { "user\($0)" }
    for user in users {
      if pick(true, false) { cluster.limit(user, to: cpus(12)) }
      let gpuMillis: Int64 = pick(0, 0, 0, 1_000)
      cluster.start(
        user,
        count: 9_999,
        cpus: pick(1, 2, 4),
        gpuMillis: gpuMillis,
        nodes: pick(1, 1, gpuMillis > 0 ? 2 : 3),
        seconds: pick(4, 10),
        hasLimit: pick(true, false),
        role: pick("lab", Role.batchName),
        asFramework: pick(true, false)
      )
    }
    cluster.run(for: .seconds(400))
    for user in users {
      let starts =
        [0] + cluster.attempts.filter { $0.spawn.shared.user == user }.map(\.start.seconds) + [
          cluster.now.seconds
        ]
      #expect(zip(starts.dropFirst(), starts).map(-).max() ?? 0 < 200, "\(user)")
    }
  }
}
