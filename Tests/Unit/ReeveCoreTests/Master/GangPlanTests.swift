import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: the nodes and the planned start of gangs") struct GangPlanTests {
  private var cluster = LivingCluster(racks: 2, nodes: 2, .cores(4))

  private mutating func submit(
    _ id: String,
    count: Int = 1,
    nodes: Int = 1,
    cores: Int = 4,
    for seconds: Int64 = 10,
    hasLimit: Bool = true,
    priority: Int32 = 0,
    sameRack: Bool = false,
    user: String = ""
  ) {
    var spec = JobSpec.of(count, id: id, cores: cores, priority: priority)
    spec.templates[0].nodes = nodes
    spec.templates[0].sameRack = sameRack
    spec.user = user
    spec.templates[0].timeLimit = hasLimit ? .seconds(seconds) : nil
    cluster.start([spec], for: [.seconds(seconds)])
  }

  private func task(_ id: JobID) -> TaskNumber {
    cluster.master.state.jobs[id].map { cluster.master.state.jobs[$0].task(0) } ?? TaskNumber(0)
  }

  private func racks(_ id: JobID) -> [Int] {
    (cluster.master.state.gangs[task(id)]?.nodes ?? []).map { cluster.master.state.registry[$0].rack.index }
  }

  private func states(_ ids: JobID...) -> [TaskState?] {
    ids.map { cluster.master.state.state(of: task($0)) }
  }
  private func succeededCount(_ id: JobID) -> Int {
    cluster.master.state.jobs[id].map { cluster.master.state.jobs[$0].counts[.succeeded] } ?? 0
  }
  private func sentence(_ id: JobID) -> String { cluster.explain(task(id))?.sentence ?? "" }

  private mutating func starts(_ id: JobID, within seconds: Int64) -> Bool {
    cluster.run(for: .seconds(seconds)) { [task = task(id)] in $0.master.state.state(of: task) == .running }
    return states(id) == [.running]
  }

  private mutating func allowPreemption() {
    cluster.order(.policy(PolicySetting(.priority, backfills: true, preempts: true)))
  }

  private mutating func guarantee(cores: Int64, to role: String) {
    let amounts = Resources(cpuMillis: cores * 1_000, memory: .max, disk: .max)
    cluster.order(.role(RoleChange(name: role, guarantee: .amounts(amounts))))
  }

  @Test(arguments: [[3, 3], [2, 2, 2], [1, 1, 1, 1], [1, 1, 1, 1, 3], [1, 1, 1, 1, 2, 2, 2]])
  mutating func `a gang takes the fewest and then the smallest racks`(expected: [Int]) {
    cluster = LivingCluster(racksOf: [4, 3, 2], .cores(4))
    submit("g", nodes: expected.count, cores: 1)
    #expect(racks("g") == expected)
  }

  @Test(arguments: [1, 2])
  mutating func `a node with a growing task keeps the memory of a known start`(nodes: Int) {
    cluster = LivingCluster(racks: 1, nodes: nodes, .cores(4, memory: 8))
    submit("a", count: nodes, cores: 3)
    submit("g", nodes: nodes, cores: 3)
    #expect(cluster.promisedMemory.isEmpty)
    var growing = JobSpec.of(1, id: "growing", cores: 1)
    growing.templates[0].mayGrow(from: 1 << 30, to: 8 << 30)
    cluster.start([growing], for: [.seconds(99)])
    #expect(cluster.promisedMemory.values.joined().map(\.ending.count) == [1])
    #expect(starts("g", within: 11) == true)
    #expect(Array(cluster.promisedMemory.values) == [[]])
  }

  @Test mutating func `only tasks that end in time or fit beside the gang pass it`() {
    submit("a", nodes: 2, for: 20)
    submit("g", nodes: 4, cores: 3)
    #expect(sentence("g").hasSuffix(#"2 are free. It waits for a/t0 on node "n-2"."#))
    submit("long", cores: 2, for: 30)
    #expect(sentence("long").contains("is reserved for g/t0, which comes first and needs 4 nodes."))
    submit("short", nodes: 2, cores: 3)
    submit("small", cores: 1, for: 99)
    #expect(states("long", "short", "small") == [.queued, .running, .running])
    #expect(starts("g", within: 20) == true)
    #expect(cluster.master.plannedGangs.isEmpty)
  }

  @Test mutating func `a long task gets the spare node even after a short one has started`() {
    submit("a", nodes: 2, for: 20)
    submit("g", nodes: 3)
    submit("short")
    submit("long", count: 2, for: 99)
    #expect(states("short", "long") == [.running, .running])
    #expect(starts("g", within: 20) == true)
  }

  @Test mutating func `a gang in one rack waits for the best rack and leaves the other one`() {
    for (index, seconds) in [1, 30, 1, 20].enumerated() { submit("a\(index)", for: Int64(seconds)) }
    cluster.run(for: .seconds(2))
    submit("g", nodes: 2, sameRack: true)
    #expect(sentence("g").contains("1 is free. Without --same-rack, enough nodes would be free."))
    submit("long", count: 2, for: 99)
    #expect(states("long") == [.running])
    #expect(starts("g", within: 20) == true)
    #expect(racks("g") == [2, 2])
  }

  @Test(arguments: [true, false], ["", "other"])
  mutating func `small tasks don't starve a gang`(backfills: Bool, user: String) {
    cluster.order(.policy(PolicySetting(.priority, backfills: backfills)))
    submit("a", cores: 1, for: 2, hasLimit: false)
    submit("g", nodes: 4)
    submit("later", count: 200, cores: 1, for: 3, hasLimit: false, user: user)
    #expect(sentence("g").contains("It waits for a/t0") && sentence("g").contains("has no time limit"))
    #expect(starts("g", within: 3) == true)
  }

  @Test(.slow) mutating func `a gang gets its nodes between the short tasks of another user`() {
    var spec = JobSpec.of(5_000, id: "short")
    spec.user = "other"
    cluster.submit(spec, for: [.milliseconds(70), .milliseconds(110), .milliseconds(130)])
    cluster.run(for: .seconds(1))
    submit("g", nodes: 4)
    #expect(starts("g", within: 1) == true)
  }

  @Test(.slow, arguments: [1, 4], [false, true])
  mutating func `a gang behind its user's workflow doesn't starve another user`(nodes: Int, preempts: Bool) {
    cluster.order(.policy(PolicySetting(.priority, backfills: true, preempts: preempts)))
    let chain = JobSpec.of(30, id: "chain", edges: [[]] + (0..<29).map { [$0] })
    cluster.start([chain], for: [.seconds(2)])
    submit("g", nodes: 4)
    submit("other", nodes: nodes, hasLimit: false, user: "other")
    #expect(starts("other", within: 15) == true)
    #expect(starts("g", within: 80) == true)
  }

  @Test(arguments: [1, 4], [false, true])
  mutating func `a series of gangs doesn't starve another user`(nodes: Int, preempts: Bool) {
    cluster.order(.policy(PolicySetting(.priority, backfills: true, preempts: preempts)))
    submit("g", count: 30, nodes: 4, for: 2)
    submit("other", nodes: nodes, hasLimit: false, user: "other")
    #expect(starts("other", within: 7) == true)
  }

  @Test(
    .slow,
    arguments: [[4, 4, 4], [3, 3, 3], [2, 2, 4], [4, 4, 1], [1, 1, 4], [2, 3, 4], [4, 2, 2]],
    2...3
  )
  mutating func `users with gangs take turns`(nodes: [Int], userCount: Int) {
    for (index, count) in nodes.suffix(userCount).enumerated() {
      submit("g\(index)", count: 200, nodes: count, for: 2, hasLimit: false, user: "u\(index)")
    }
    cluster.run(for: .seconds(60))
    let state = cluster.master.state
    let counts = (0..<userCount).compactMap { state.jobs[JobID("g\($0)")] }.map { job in
      (0..<200).count { state.state(of: state.jobs[job].task($0))?.isTerminal == true }
    }
    let nodeTurns = zip(counts, nodes.suffix(userCount)).map { $0 * $1 }
    // Four nodes have 120 turns. Gangs that don't fill them leave some unused.
    #expect(nodeTurns.count { $0 >= 80 / userCount } == userCount, "\(nodeTurns)")
  }

  @Test(.slow, arguments: [[1, 4], [2, 4], [3, 4], [4, 4]], [false, true])
  mutating func `long and large tasks get no more than half beside short ones`(size: [Int], isChain: Bool) {
    cluster.submit(
      JobSpec.of(700, id: "short", cores: 2),
      for: [900, 1_000, 1_150].map { .milliseconds($0) }
    )
    var spec = JobSpec.of(
      120,
      id: "long",
      cores: size[1],
      edges: isChain ? [[]] + (0..<119).map { [$0] } : []
    )
    spec.templates[0].nodes = size[0]
    spec.user = "other"
    cluster.start([spec], for: [.seconds(6)])
    cluster.run(for: .seconds(75))
    let share = Double(succeededCount("long") * size[0] * size[1] * 6) / (16 * 75)
    let attainable = isChain ? min(0.5, Double(size[0] * size[1]) / 16) : 0.5
    // The backlog of the short tasks counts towards their share.
    #expect((0.7 * attainable...0.58).contains(share))
  }

  @Test(.slow) mutating func `a large backlog of short tasks doesn't end their turn`() {
    // Tasks that end together fill the backlogs.
    cluster.submit(JobSpec.of(700, id: "short", cores: 2), for: [.seconds(1)])
    submit("long", count: 20, nodes: 4, for: 6, hasLimit: false, user: "other")
    cluster.run(for: .seconds(75))
    #expect((5...7).contains(succeededCount("long")))
  }

  @Test mutating func `an explanation tells jobs with the same ID apart`() {
    submit("g", user: "ann")
    submit("g", nodes: 4, user: "bob")
    #expect(sentence("bob@g").contains("for ann@g/t0 on node"))
  }

  @Test mutating func `an endless task doesn't let a gang block the cluster`() {
    submit("service", for: 9_999, hasLimit: false)
    submit("g", nodes: 4)
    submit("limited", for: 99)
    submit("later", hasLimit: false)
    #expect(states("limited", "later") == [.running, .queued])
    #expect(starts("later", within: 61) == true)
    #expect(sentence("g").contains(#"service/t0 on node "n-1" has no time limit and may never end"#))
  }

  @Test(.slow) mutating func `a gang outlasts long tasks without limits`() {
    submit("a", for: 100, hasLimit: false)
    submit("g", nodes: 4)
    submit("later", count: 99, for: 150, hasLimit: false)
    #expect(starts("g", within: 600) == true)
  }

  @Test mutating func `a more urgent gang takes the plan, and a cancel ends it`() {
    submit("a")
    submit("g", nodes: 4)
    submit("equal", nodes: 4, user: "other")
    #expect(cluster.master.plannedGangs.first?.task == task("g"))
    submit("urgent", nodes: 4, cores: 3, priority: 1)
    #expect(cluster.master.plannedGangs.first?.task == task("urgent"))
    submit("long", for: 99)
    cluster.order(.cancel, "g", "equal", "urgent")
    #expect(cluster.master.plannedGangs.isEmpty && states("long") == [.running])
  }

  @Test mutating func `a gang reserves nothing while too few nodes are in service`() {
    cluster.order(.drain(["n0-0"], within: nil))
    submit("g", nodes: 4)
    #expect(cluster.master.plannedGangs.isEmpty && cluster.explain(task("g"))?.code == .drained)
  }

  private mutating func planWindow(on nodes: [String], in seconds: Int64) {
    let start = WallTime(microseconds: cluster.now.wall.microseconds + seconds * 1_000_000)
    cluster.order(.windows(nodes, .plan(start: start, duration: .seconds(10), reason: "fan")))
  }

  @Test mutating func `a gang that can't end before a window reserves nothing, and starts after it`() {
    submit("a", for: 20)
    planWindow(on: ["n1-1"], in: 30)
    submit("g", nodes: 4)
    #expect(cluster.master.plannedGangs.isEmpty)
    cluster.run(for: .seconds(25))
    #expect(cluster.explain(task("g"))?.sentence.contains("maintenance window (fan)") == true)
    cluster.run(for: .seconds(16))
    #expect(states("g") == [.running] && cluster.master.state.registry.windows.isEmpty)
  }

  @Test mutating func `a task neither starts nor preempts where a window would stop it`() {
    allowPreemption()
    planWindow(on: ["n0-1", "n1-0", "n1-1"], in: 60)
    submit("first", for: 99, hasLimit: false, priority: 9)
    submit("endless", for: 99, hasLimit: false, priority: 9)
    submit("short", count: 3, for: 50)
    submit("long", for: 99, priority: 5)
    cluster.run(for: .seconds(5))
    #expect(states("first", "endless", "long") == [.running, .queued, .queued])
    #expect(cluster.master.state.active.count == 4 && cluster.master.state.retryStates.isEmpty)
  }

  @Test mutating func `tasks without a limit avoid only the windows of the next day`() {
    planWindow(on: ["n0-0"], in: 23 * 3_600)
    planWindow(on: ["n0-1", "n1-0"], in: 25 * 3_600)
    submit("endless", count: 3, for: 99, hasLimit: false)
    submit("later", for: 99, hasLimit: false)
    #expect(cluster.master.state.active.count == 3 && states("later") == [.queued])
    #expect(sentence("later").contains(#""n0-0" has a maintenance window"#))
  }

  @Test mutating func `a gang preempts nothing unless all members then fit`() {
    allowPreemption()
    submit("high", priority: 9)
    submit("low", count: 3, for: 99)
    submit("g", nodes: 4, priority: 5)
    cluster.run(for: .seconds(5))
    #expect(cluster.master.state.retryStates.isEmpty)
    #expect(starts("g", within: 6) == true)
    #expect(cluster.master.state.retryStates.values.count { $0.preemptor == task("g") } == 3)
  }

  @Test mutating func `a victim that frees enough nodes spares the cheaper ones`() {
    allowPreemption()
    submit("wide", nodes: 3, for: 999, hasLimit: false)
    submit("single", for: 999, hasLimit: false)
    cluster.run(for: .seconds(70))
    submit("g", nodes: 2, priority: 5)
    #expect(states("g", "wide") == [.running, .queued])
    #expect(Array(cluster.master.state.retryStates.keys) == [task("wide")])
  }

  @Test mutating func `a framework's gang isn't starved by the queue`() {
    for seconds: Int64 in [2, 3] { submit("a\(seconds)", count: 100, cores: 1, for: seconds) }
    cluster.join("f", wants: 1, of: .cores(4), nodes: 3, for: [.seconds(99)])
    cluster.run(for: .seconds(6))
    #expect(cluster.used("f").cpuMillis == 12_000)
  }

  @Test mutating func `a gang reclaims the guarantee of its role`() {
    submit("a", count: 4, for: 999)
    guarantee(cores: 8, to: "gold")
    cluster.join("f", "gold", wants: 2, of: .cores(4), nodes: 2, for: [.seconds(99)])
    cluster.run(for: .seconds(15))
    #expect(cluster.used("f").cpuMillis == 8_000 && cluster.master.state.retryStates.count == 2)
  }

  @Test(.slow, arguments: [1, 2], [3, 4])
  mutating func `a reclaim spares a gang that its role needs for its guarantee`(nodes: Int, cores: Int) {
    submit("wide", nodes: 4, cores: cores, for: 999)
    guarantee(cores: 8, to: Role.batchName)
    guarantee(cores: 8, to: "gold")
    cluster.join("f", "gold", wants: 1, of: .cores(4), nodes: nodes, for: [.seconds(99)])
    cluster.run(for: .seconds(15))
    #expect(states("wide") == [.running] && cluster.master.state.retryStates.isEmpty)
  }

  @Test(arguments: [1, 2], [0, 4])
  mutating func `a reclaim takes a gang that is larger than the surplus`(nodes: Int, smallCount: Int) {
    submit("wide", nodes: 4, cores: smallCount > 0 ? 3 : 4, for: 999)
    if smallCount > 0 { submit("small", count: smallCount, cores: 1, for: 999) }
    guarantee(cores: 4 * Int64(nodes), to: "gold")
    cluster.join("f", "gold", wants: 1, of: .cores(4), nodes: nodes, for: [.seconds(99)])
    cluster.run(for: .seconds(15))
    #expect(cluster.used("f").cpuMillis == 4_000 * Int64(nodes))
  }
}
