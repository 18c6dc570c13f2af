import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: pools") struct PoolTests {
  private var master = MasterStory()
  private let machine = ListedMachine(id: "m", key: "1-1", node: "n1")

  init() {
    master.connect()
    master.order(.pools(.set([.named("a")])))
    master.turn(.providerReplied(.listed(pool: "a", .success([]))))
  }

  private var operations: [ProviderCall.Operation] {
    master.sent.compactMap {
      if case .provider(let call) = $0, call.operation != .list { call.operation } else { nil }
    }
  }

  private var phases: [PoolMachine.Phase] { master.core.state.pools.table.allMachines.map(\.phase) }

  private mutating func wait(_ seconds: Int = 1) {
    for _ in 0..<seconds {
      master.time += 1_000
      master.turn([])
    }
  }

  private mutating func ask(_ query: Query) -> Answer? {
    master.turn(.asked(master.request(), query))
    return master.sent.lazy.compactMap { if case .answered(_, let answer) = $0 { answer } else { nil } }.first
  }

  private mutating func keptBecause() -> String? {
    guard case .pools(let view)? = ask(.pools) else { return nil }
    return view.pools.first?.machines.first?.keptBecause
  }

  private mutating func refusal(of spec: JobSpec) -> Refusal? {
    master.submit(spec)
    for case .submitted(_, .failure(let refusal)) in master.sent { return refusal }
    return nil
  }

  private mutating func say(_ state: NodeStatus.Liveness) {
    master.report {
      $0.nodes = [NodeStatus(number: 1, name: "n1", state: state, total: .cores(4, memory: 16))]
    }
  }

  /// Submits a job of one task, which is assigned when the ordered machine has joined.
  private mutating func assign(_ spec: JobSpec = .of(1)) {
    master.submit(spec)
    wait()
    master.turn(.providerReplied(.started(pool: "a", key: "1-1", .success(1))))
    _ = master.place("n1")
    say(.up)
    master.turn(.providerReplied(.listed(pool: "a", .success([machine]))))
    master.offer(.cores(4, memory: 16))
  }

  private mutating func finish(_ reason: FailureReason = .none) {
    var end = master.end(1, reason)
    end.ended = .none
    master.report { [start = master.start(1), end] in
      $0.started = [start]
      $0.ends = [end]
    }
  }

  @Test func `a cluster without pools calls no provider and needs no turn for them`() {
    let plain = MasterStory()
    #expect(plain.sent == [] && plain.core.nextDeadline == nil)
  }

  @Test mutating func `waiting tasks order machines, and the explanation says so`() {
    master.submit(.of(8))
    wait()
    #expect(operations == [.start(count: 2, key: "1-1")])
    wait(40)
    guard case .explained(let why)? = ask(.explain(TaskSelector(job: "j", task: "t0"))) else {
      Issue.record("no explanation")
      return
    }
    #expect(why.code == .awaitsMachine)
    #expect(why.sentence == "Waiting for a new machine. 2 machines of pool \"a\" were ordered 40s ago.")
  }

  /// Lets the first machine refuse the only task, until the machine is gone.
  private mutating func refuseUser() {
    var spec = JobSpec.of(1)
    spec.user = "eve"
    assign(spec)
    var status = NodeStatus(number: 1, name: "n1", state: .up, total: .cores(4, memory: 16))
    status.attributes = .named([MachinePool.attribute: "a"])
    var end = master.end(1, .couldNotStart)
    end.detail = TaskEnd.Detail(message: "no account")
    end.detail?.isRefusal = true
    master.report {
      $0.nodes = [status]
      $0.ends = [end]
    }
    // The task gets another try, and waits in the rack.
    wait(70)
    #expect(phases != [.running])
    master.report { [name = master.named(1)] in
      $0.returned = [name]
      $0.offer = RackOffer(node: 1, free: .zero, total: .zero)
    }
    wait(2)
    master.turn(.providerReplied(.listed(pool: "a", .success([]))))
    #expect(phases == [])
  }

  private var isOrdering: Bool { !master.core.state.pools.table.orders(of: "a").isEmpty }

  @Test mutating func `the tasks of a refused user neither keep nor order machines for a while`() {
    refuseUser()
    wait(500)
    #expect(!isOrdering)
    guard case .explained(let why)? = ask(.explain(TaskSelector(job: "j", task: "t0"))) else {
      Issue.record("no explanation")
      return
    }
    #expect(why.sentence.contains("Pool \"a\" has refused the tasks of eve (no account)"))
    wait(30)
    #expect(isOrdering)
  }

  @Test(arguments: [true, false])
  mutating func `after a refusal, other users and new settings order machines`(isOtherUser: Bool) {
    refuseUser()
    if isOtherUser {
      master.submit(.of(1, id: "other"))
    } else {
      var pool = MachinePool.named("a")
      pool.options = "repaired"
      master.order(.pools(.set([pool])))
    }
    wait()
    #expect(isOrdering)
  }

  @Test(arguments: [false, true])
  mutating func `a script and its options can't change while it lists machines`(changesOptions: Bool) {
    assign()
    var pool = MachinePool.named("a")
    if changesOptions { pool.options = #"{"zone":"b"}"# } else { pool.provider = "/other.sh" }
    master.order(.pools(.set([pool])))
    master.turn(.providerReplied(.listed(pool: "a", .failure(ProviderFailure(.busy, "later")))))
    master.order(.pools(.set([pool])))
    #expect(master.core.state.pools.table["a"]?.pool == .named("a"))
    master.turn(.providerReplied(.listed(pool: "a", .failure(ProviderFailure(.denied, "expired")))))
    master.order(.pools(.set([pool])))
    #expect(master.core.state.pools.table["a"]?.pool == pool)
  }

  @Test mutating func `a lookup that waits doesn't register the node of a machine that has gone`() {
    master.submit(.of(1))
    wait()
    master.turn(.providerReplied(.started(pool: "a", key: "1-1", .success(1))))
    master.turn(.providerReplied(.listed(pool: "a", .success([machine]))))
    wait()
    #expect(phases == [.starting])
    master.turn(.rackDisconnected(SessionNumber(1)))
    master.turn(.nodeLocated(master.request(), node: "n1", rack: nil))
    master.turn(.providerReplied(.listed(pool: "a", .success([]))))
    wait()
    #expect(phases == [])
    master.connect()
    wait(4)
    #expect(master.core.state.registry.node(named: "n1") == nil)
  }

  @Test mutating func `held and blocked tasks, and those beyond the role's limit, order nothing`() {
    var change = RoleChange(name: Role.batchName)
    change.limit = .amounts(Resources(cpuMillis: 8_000, memory: .max, disk: .max))
    master.order(.role(change))
    master.submit(.of(20, id: "held", edges: [[]] + Array(repeating: [0], count: 19)))
    master.order(.hold, "held/t0")
    wait()
    #expect(operations == [])
    master.submit(.of(100))
    wait()
    #expect(operations == [.start(count: 2, key: "1-1")])
  }

  @Test mutating func `the demand of a framework orders machines, within the limit of its role`() {
    var change = RoleChange(name: "r")
    change.limit = .amounts(Resources(cpuMillis: 12_000, memory: .max, disk: .max))
    master.order(.role(change))
    master.subscribe("f", on: SessionNumber(11), role: "r")
    master.demand(100, of: .cores(1), on: SessionNumber(11))
    wait()
    #expect(operations == [.start(count: 3, key: "1-1")])
  }

  @Test mutating func `the jobs and frameworks of a role order machines within one limit`() {
    let limit = Resources(cpuMillis: 12_000, memory: .max, disk: .max)
    master.order(.role(RoleChange(name: "r", limit: .amounts(limit))))
    var job = JobSpec.of(100)
    job.role = "r"
    master.submit(job)
    master.subscribe("f", on: SessionNumber(11), role: "r")
    master.demand(100, of: .cores(1), on: SessionNumber(11))
    wait()
    #expect(operations == [.start(count: 3, key: "1-1")])
  }

  @Test mutating func `a job is accepted if a pool could run it`() {
    #expect(refusal(of: .of(1, id: "large", cores: 5))?.code == .exceedsLargestNode)
    _ = master.place("n1")
    say(.up)
    master.offer(.cores(1))
    #expect(refusal(of: .of(1, id: "fits", cores: 4)) == nil)
    #expect(
      refusal(of: .of(1, id: "large", cores: 5))?.message.contains("such machines (pool \"a\" has ")
        == true
    )
  }

  @Test mutating func `a container is rejected with the attribute that its pool lacks`() {
    var spec = JobSpec.of(1)
    spec.templates[0].container = ContainerSpec(image: "python:3.13")
    #expect(refusal(of: spec)?.message.hasSuffix("pool \"a\" lacks the attribute images=registry") == true)
  }

  @Test mutating func `a time limit must fit the time of a pool, unless the task names its own need`() throws
  {
    var pool = MachinePool.named("a")
    var spec = JobSpec.of(1)
    pool.lifetime = .seconds(3_600)
    master.order(.pools(.set([pool])))
    spec.templates[0].timeLimit = .seconds(3_600)
    let message = "the task needs 1h, but no node has that much time left, and new machines have 55m"
    #expect(refusal(of: spec)?.message == message)
    spec.templates[0].constraints = [AttributeConstraint("time-left", in: ["10m"])]
    #expect(refusal(of: spec) == nil)
    spec = .of(1, id: "short")
    spec.templates[0].timeLimit = .seconds(3_300)
    #expect(refusal(of: spec) == nil)
    #expect(
      master.core.state.templates.values.map(\.constraints.words) == [
        "\"time-left=10m\"", "\"time-left=55m\"",
      ]
    )
    var restoration = Restoration()
    for part in master.core.state.parts() { try restoration.restore(part) }
    #expect(try restoration.finish().state == master.core.state)
  }

  @Test mutating func `an idle machine is stopped, and its node leaves and can't return`() {
    assign()
    finish()
    wait(61)
    #expect(phases == [.draining])
    wait()
    #expect(operations == [.stop(["m"])] && ask(.nodes) == .nodes([]))
    #expect(master.place("n1") == NodeNumber(0))
    #expect(master.core.violations() == [] && master.replayed == master.core.state)
  }

  @Test mutating func `a machine isn't stopped while an earlier launch may still start there`() {
    var spec = JobSpec.of(1)
    spec.templates[0].checkpoint = CheckpointRule(directory: "state")
    assign(spec)
    wait(120)
    #expect(phases == [.running])
    // This launch leaves before the master has noticed that its rack knows of the drain.
    let closed = RackOffer(nodes: [NodeOffer(node: 1, availability: .outOfService, free: .zero)])
    master.report { [attempt = master.named(1)] in
      $0.returned = [attempt]
      $0.offer = closed
    }
    for _ in 0..<120 where phases == [.running] { wait() }
    master.offer(.cores(4, memory: 16))
    wait(120)
    #expect(phases == [.draining])
    master.report { [start = master.start(1)] in $0.started = [start] }
    #expect(master.kills == [])
    wait()
    #expect(phases == [.running] && master.core.state.registry.drains.isEmpty)
  }

  @Test mutating func `outputs keep a machine until they are deleted, also after a snapshot`() throws {
    var spec = JobSpec.of(1)
    spec.templates[0].outputs = ["result"]
    assign(spec)
    finish()
    wait(120)
    #expect(phases == [.running] && keptBecause() == "has outputs of job \"j\"")
    var restoration = Restoration()
    for part in master.core.state.parts() { try restoration.restore(part) }
    #expect(try restoration.finish().state == master.core.state)
    master.order(.deleteFiles, "j")
    wait(2)
    #expect(phases == [.stopping])
  }

  @Test mutating func `outputs keep a machine beyond keepOutputs only while tasks need them`() {
    var pool = MachinePool.named("a")
    pool.keepOutputs = .seconds(10)
    master.order(.pools(.set([pool])))
    var writer = JobSpec.of(1)
    var reader = JobSpec.of(1, id: "reader")
    writer.templates[0].outputs = ["result"]
    reader.templates[0].inputs = ["j:result"]
    reader.isHeld = true
    assign(writer)
    finish()
    master.submit(reader)
    wait(120)
    #expect(phases == [.running])
    master.order(.cancel, "reader")
    wait(2)
    #expect(phases == [.stopping])
  }

  @Test(arguments: [FailureReason.preempted, .timedOut])
  mutating func `checkpoints of waiting and of failed tasks keep a machine`(reason: FailureReason) {
    var spec = JobSpec.of(1)
    spec.templates[0].checkpoint = CheckpointRule(directory: "state")
    assign(spec)
    finish(reason)
    wait(120)
    #expect(phases == [.running] && keptBecause()?.contains("checkpoints") == true)
  }

  @Test mutating func `the node of a machine that has disappeared leaves, and its task is requeued`() {
    var spec = JobSpec.of(1)
    spec.templates[0].onNodeLoss = .wait
    assign(spec)
    master.report { [start = master.start(1)] in $0.started = [start] }
    master.offer(.zero)
    say(.lost)
    master.report { [lost = master.lost(1)] in $0.lost = [lost] }
    #expect(master.state(1) == .running)
    master.turn(.providerReplied(.listed(pool: "a", .success([]))))
    #expect(master.state(1) == .queued && phases == [] && ask(.nodes) == .nodes([]))
  }

  @Test mutating func `a pool with machines keeps its provider`() {
    assign()
    var pool = MachinePool.named("a")
    pool.provider = "/other.sh"
    master.order(.pools(.set([.named("b"), pool])))
    #expect(master.newEntries == [])
    #expect(
      master.sent.contains {
        if case .obeyed(_, .failure(let why)) = $0 { why.code == .conflict } else { false }
      }
    )
  }
}
