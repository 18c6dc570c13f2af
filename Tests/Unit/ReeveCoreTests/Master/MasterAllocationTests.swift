import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

private func cores(_ n: Int64) -> Resources { Resources(cpuMillis: n * 1_000) }

@Suite("Master core: allocation") struct MasterAllocationTests {
  var master = MasterStory()
  let first = SessionNumber(1)
  let second = SessionNumber(2)

  mutating func submit(_ spec: JobSpec) { master.turn(.submitted(master.request(), spec)) }

  @Test mutating func `without backfilling, a large task at the head doesn't block a small one`() {
    master.order(.policy(PolicySetting(.priority)))
    master.connect()
    submit(.of(1, id: "large", cores: 8))
    submit(.of(2, id: "small"))
    master.offer(cores(2), largest: cores(8))
    #expect(master.launches.map(\.task) == [2, 3])
    master.offer(cores(8))
    #expect(master.launches.map(\.task) == [2, 3, 1])
  }

  @Test mutating func `tasks of different shapes are assigned in order of submission`() {
    master.connect()
    submit(.of(1, id: "a"))
    submit(.of(1, id: "b", cores: 2))
    submit(.of(1, id: "c"))
    submit(.of(1, id: "d", cores: 2))
    master.offer(cores(100))
    #expect(master.launches.map(\.task) == [1, 2, 3, 4])
  }

  @Test mutating func `a job of one shape is assigned in few journal entries`() {
    master.connect()
    submit(.of(1))
    master.offer(cores(64))
    // The shape had no ready tasks for a moment. The queue must list it only once.
    submit(.of(48, id: "k"))
    #expect(master.launches.count == 49)
    let records = master.entries.filter { if case .assigned = $0 { true } else { false } }
    #expect(records.count <= 8)
  }

  @Test(.slow) mutating func `long command lines are sent in several messages, and charged until the last`() {
    master.connect()
    var spec = JobSpec.of(0)
    let word = String(repeating: "x", count: 100_000)
    for i in 0..<100 { spec.append(name: "t\(i)", template: 0, arguments: [word], after: []) }
    submit(spec)
    master.offer(cores(100))
    let sent = master.commands.compactMap { if case .order(_, let commands) = $0 { commands } else { nil } }
    #expect(sent.map(\.batch) == [1, 2, 3])
    #expect(sent.map(\.launches.count) == [42, 42, 16])
    #expect(sent.map(\.launches.newTemplates.count) == [1, 0, 0])
    #expect(master.launches.map(\.task) == Array(1...100))
    // The rack's offer includes only the first message.
    submit(.of(10, id: "k"))
    master.report { report in
      report.countedIn = 1
      report.offer = RackOffer(node: 1, free: cores(60), total: cores(102))
    }
    #expect(master.launches.count == 100)
    master.offer(cores(2), largest: cores(102))
    #expect(master.launches.count == 102)
  }

  @Test(.slow) mutating func `launches that don't fit beside a large template go in the next message`() {
    master.connect()
    var spec = JobSpec.of(0)
    let value = String(repeating: "x", count: 128 << 10)
    spec.templates[0].environment = (0..<40).map { TaskTemplate.Variable(name: "V\($0)", value: value) }
    for i in 0..<3 { spec.append(name: "t\(i)", template: 0, arguments: [], after: []) }
    submit(spec)
    master.offer(cores(100))
    let sent = master.commands.compactMap { if case .order(_, let commands) = $0 { commands } else { nil } }
    #expect(sent.map(\.launches.count) == [1, 2])
    #expect(sent.map(\.launches.newTemplates.count) == [1, 0])
  }

  @Test mutating func `a rack gets no more than it offered before its next offer`() {
    master.connect()
    submit(.of(10))
    master.offer(cores(4))
    #expect(master.launches.count == 4)
    submit(.of(10, id: "k"))
    #expect(master.launches.count == 4)
  }

  @Test mutating func `all tasks are assigned if two racks have resources for them`() {
    master.connect("a", on: first)
    master.connect("b", on: second)
    master.offer(cores(4), on: first)
    master.offer(cores(4), on: second)
    submit(.of(8))
    #expect(master.launches.map(\.session) == [1, 1, 1, 1, 2, 2, 2, 2])
  }

  @Test mutating func `backlog is recalled if another rack has resources, at most every 100 ms`() {
    master.connect("a", on: first)
    master.connect("b", on: second)
    submit(.of(2))
    master.offer(cores(2), on: first)
    #expect(master.launches.map(\.session) == [first, first])
    master.offer(.zero, on: first, largest: cores(2), waiting: 2)
    #expect(master.recalls == [])
    master.offer(cores(1), on: second)
    #expect(master.recalls == [Recall(shape: ShapeNumber(0), count: 1)])
    master.turn()
    #expect(master.recalls == [])
    #expect(master.core.nextDeadline == Instant(microseconds: 1_100_000))
    master.time = 1_100
    master.turn()
    #expect(master.recalls.count == 1)
  }

  @Test mutating func `backlog isn't recalled from a rack with free resources`() {
    master.connect("a", on: first)
    master.connect("b", on: second)
    submit(.of(2))
    master.offer(cores(2), on: first)
    master.offer(cores(2), on: first, waiting: 2)
    master.offer(cores(1), on: second)
    #expect(master.recalls == [])
  }

  @Test mutating func `tasks with inputs form no backlog that would delay a higher priority`() {
    master.connect()
    var readers = JobSpec.of(10, id: "readers")
    readers.templates[0].inputs = ["a"]
    submit(readers)
    master.offer(cores(4))
    master.offer(.zero, largest: cores(4))
    submit(.of(1, id: "urgent", cores: 4, priority: 10))
    master.offer(cores(4))
    #expect(master.launches.map(\.task) == [1, 2, 3, 4, 11])
  }

  @Test mutating func `a task joins a backlog although the ended tasks had less memory`() {
    master.connect("a", on: first)
    submit(.of(4, id: "lean"))
    let room = Resources(cpuMillis: 4_000, memory: 8 << 30)
    master.offer(room, on: first)
    #expect(master.launches.count == 4)
    let ends = (1...4).map { master.end($0) }
    var other = JobSpec.of(1, id: "other")
    other.templates[0].resources.memory = 1 << 20
    submit(other)
    master.report(on: first) { $0.ends = ends }
    master.offer(Resources(cpuMillis: 0, memory: 8 << 30), on: first, largest: room)
    #expect(master.launches.count == 5)
  }

  @Test(arguments: [false, true], [1, 2])
  mutating func `while users compete, only short tasks join a backlog`(areShort: Bool, rivalCores: Int) {
    master.order(.policy(PolicySetting(.fair)))
    master.connect()
    var ending = JobSpec.of(8, id: "e")
    var next = JobSpec.of(9)
    var rival = JobSpec.of(9, id: "r", cores: rivalCores)
    ending.user = "ada"
    next.user = "ada"
    rival.user = "bob"
    // Jobs of the same user and name share their run times.
    if areShort { next.name = ending.name }
    submit(ending)
    master.offer(cores(8))
    submit(next)
    submit(rival)
    var ends = (1...7).map { master.end($0) }
    for index in ends.indices { ends[index].started = WallTime(microseconds: 5) }
    // The ends arrive before the offer of their CPUs.
    master.report { $0.ends = ends }
    // The rival is next. If the freed CPUs suit it, no backlog may take them.
    #expect((master.launches.count > 8) == (areShort && rivalCores == 2))
  }

  @Test(.slow) func `long tasks get half of a cluster that is full of short ones`() throws {
    var cluster = LivingCluster(racks: 2, nodes: 2, .cores(4))
    cluster.submit(JobSpec.of(2_000, id: "short"), for: [.milliseconds(100)])
    cluster.run(for: .seconds(2))
    var long = JobSpec.of(50, id: "long")
    long.user = "other"
    cluster.submit(long, for: [.seconds(100)])
    cluster.run(for: .seconds(3))
    let job = try #require(cluster.master.state.jobs[long.id])
    #expect((7...9).contains(cluster.master.state.jobs[job].counts[.running]))
  }

  @Test mutating func `a recall that is no longer possible isn't scheduled again`() {
    master.connect("a", on: first)
    master.connect("b", on: second)
    submit(.of(2))
    master.offer(cores(2), on: first)
    master.offer(.zero, on: first, largest: cores(2), waiting: 2)
    master.offer(cores(1), on: second)
    master.offer(.zero, on: second, largest: cores(2))
    master.time = 1_100
    master.turn()
    #expect(master.core.nextDeadline == nil)
  }

  @Test mutating func `a node without a rack goes to the rack with the fewest nodes, and stays there`() {
    master.connect("a", on: first)
    master.connect("b", on: second)
    let nodes = (1...4).map { master.place("n\($0)") }
    #expect(nodes == (1...4).map { NodeNumber($0) })
    #expect(nodes.map { master.core.state.registry[$0].rack.rawValue } == [1, 2, 1, 2])
    #expect(master.place("n1") == NodeNumber(1))
    #expect(master.newEntries == [])
  }

  @Test mutating func `a node must try again while its rack has no scheduler`() {
    master.connect("a", on: first)
    master.turn(.nodeLocated(master.request(), node: "n1", rack: "b"))
    guard case .located(_, .failure(let refusal))? = master.sent.first else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(refusal.code == .unavailable)
    master.turn(.rackDisconnected(first))
    master.turn(.nodeLocated(master.request(), node: "n1", rack: nil))
    #expect(master.newEntries == [])
  }

  @Test mutating func `a lost node is journaled once, and again when it returns`() {
    master.connect()
    let node = master.place("n1")
    let lost = NodeStatus(number: node, name: "n1", state: .lost)
    let up = NodeStatus(number: node, name: "n1", state: .up)
    master.report { $0.nodes = [lost] }
    #expect(master.newEntries == [.nodeMarked(node, lost: true)])
    master.report { $0.nodes = [lost] }
    #expect(master.newEntries == [])
    #expect(master.core.state.registry.expected(in: RackNumber(1)) == [])
    master.report { $0.nodes = [up] }
    #expect(master.newEntries == [.nodeMarked(node, lost: false)])
  }
}
