import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: draining nodes") struct DrainTests {
  var master = MasterStory()

  /// Starts one task on node 1 of the only rack.
  init() {
    master.connect()
    _ = master.place("n1")
    master.submit(.of(1))
    say(.up)
    master.offer(.cores(1))
    master.report { [start = master.start(1)] in $0.started = [start] }
  }

  private mutating func say(_ state: NodeStatus.Liveness, _ health: NodeHealth = .healthy) {
    master.report {
      var status = NodeStatus(number: NodeNumber(1), name: "n1", state: state, total: .cores(4, memory: 64))
      status.health = health
      $0.nodes = [status]
    }
  }

  private var services: [ServiceChange] {
    master.commands.flatMap { effect -> [ServiceChange] in
      if case .order(_, let commands) = effect { commands.services } else { [] }
    }
  }

  private var obeyed: Result<Int, Refusal>? {
    master.sent.lazy.compactMap { if case .obeyed(_, let result) = $0 { result } else { nil } }.first
  }

  /// Plans a window of one minute, and returns its period.
  @discardableResult private mutating func planWindow(inMinutes minutes: Int64) -> Range<WallTime> {
    let start = WallTime(microseconds: master.now.machineWall.microseconds + minutes * 60_000_000)
    master.order(.windows(["n1"], .plan(start: start, duration: .seconds(60), reason: "")))
    return start..<WallTime(microseconds: start.microseconds + 60_000_000)
  }

  /// A new leader's story starts at the first time again.
  @Test mutating func `a window that a wrong clock has passed returns with the right time`() {
    let period = planWindow(inMinutes: 10)
    master.time += 3_600_000
    master.turn()
    #expect(services == [ServiceChange(node: 1, isDrained: false)])
    #expect(master.core.state.registry.windows.isEmpty)
    master = MasterStory(after: master.entries)
    #expect(master.core.state.registry.windows[1]?.map { $0.period } == [period])
    master.time += 600_000
    master.turn()
    #expect(master.core.state.registry.drains[1]?.isMaintenance == true)
  }

  @Test mutating func `past windows make room for new ones, and stay away once they are cancelled`() {
    for _ in 0...MaintenanceWindow.countMax {
      planWindow(inMinutes: 1)
      #expect((try? obeyed?.get()) != nil)
      master.time += 120_000
      master.turn()
    }
    master.order(.windows(["n1"], .cancel(at: nil)))
    #expect(obeyed == .success(0))
    #expect(MasterStory(after: master.entries).core.state.registry.windows.isEmpty)
  }

  @Test mutating func `draining a node is journaled, and its rack is informed`() {
    master.order(.drain(["n1"], within: nil))
    #expect(master.newEntries == [.nodeDrained(1, master.core.state.registry.drains[1] ?? Drain())])
    #expect(services == [ServiceChange(node: 1, isDrained: true)])
    #expect(obeyed == .success(1))
    master.time += 1_000_000
    master.turn([])
    #expect(master.kills == [])
    // Draining a drained node changes nothing.
    master.order(.drain(["n1", "n1"], within: nil))
    #expect(master.newEntries == [] && services == [] && obeyed == .success(1))
    master.order(.resume(["n1"]))
    #expect(master.newEntries == [.nodeResumed(1)])
    #expect(services == [ServiceChange(node: 1, isDrained: false)])
    #expect(obeyed == .success(1))
    master.order(.resume(["n1"]))
    #expect(master.newEntries == [] && obeyed == .success(0))
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `tasks with checkpoints are preempted at once, all others continue`() {
    var spec = JobSpec.of(1, id: "saved")
    spec.templates[0].checkpoint = CheckpointRule(directory: "state")
    master.submit(spec)
    master.offer(.cores(1))
    master.report { [start = master.start(2)] in $0.started = [start] }
    // No other node could run the task.
    master.order(.drain(["n1"], within: nil))
    #expect(master.kills == [] && obeyed == .success(2))
    master.order(.resume(["n1"]))
    let other = master.place("n2")
    master.report {
      $0.nodes = [NodeStatus(number: other, name: "n2", state: .up, total: .cores(1, memory: 64))]
    }
    master.order(.drain(["n1"], within: nil))
    let order = KillCommand(attempt: master.attempt(2), reason: .preempted)
    #expect(master.kills == [order] && obeyed == .success(2))
    // A new rack scheduler and the next leader may not know of the kill, so it is repeated.
    var registration = RackReport()
    registration.started = [master.start(1), master.start(2)]
    master.connect(on: 2, registering: registration)
    #expect(master.kills == [order])
    var next = MasterStory(after: master.entries)
    next.connect(registering: registration)
    #expect(next.kills == [order])
    next.report { [end = next.end(2, .preempted)] in $0.ends = [end] }
    next.offer(.cores(1))
    #expect(next.state(2) == .assigned && next.core.state.retryStates[2]?.retries == 0)
    next.report { [start = next.start(2, on: 1)] in $0.started = [start] }
    #expect(next.kills == [KillCommand(attempt: next.attempt(2), reason: .preempted)])
  }

  @Test mutating func `if one node is unknown, none is drained`() {
    master.order(.drain(["n1", "n9"], within: nil))
    guard case .failure(let refusal)? = obeyed else { return #expect(Bool(false), "\(master.sent)") }
    #expect(refusal.code == .notFound && refusal.field == "nodes[1]")
    #expect(master.newEntries == [])
  }

  @Test
  mutating func `after the deadline, running tasks are preempted and queued again`() {
    master.order(.drain(["n1"], within: .seconds(60)))
    #expect(master.core.nextDeadline.map { $0.microseconds / 1_000 - master.time == 60_000 } == true)
    master.time += 59_999
    master.turn([])
    #expect(master.kills == [])
    master.time += 1
    master.turn([])
    #expect(master.kills == [KillCommand(attempt: master.attempt(1), reason: .preempted)])
    master.turn([])
    #expect(master.kills == [])
    master.report { [end = master.end(1, .preempted)] in $0.ends = [end] }
    #expect(master.state(1) == .assigned || master.state(1) == .queued)
    #expect(master.core.violations() == [])
  }

  @Test mutating func `with a deadline of 0 s, running and later tasks are preempted at once`() {
    master.order(.drain(["n1"], within: .zero))
    let first = KillCommand(attempt: master.attempt(1), reason: .preempted)
    #expect(master.kills == [first])
    var registration = RackReport()
    registration.started = [master.start(1)]
    master.connect(on: 2, registering: registration)
    #expect(master.kills == [first])
    master.submit(.of(1, id: "k"))
    master.offer(.cores(1), on: 2)
    master.report(on: 2) { [start = master.start(2)] in $0.started = [start] }
    #expect(master.kills == [KillCommand(attempt: master.attempt(2), reason: .preempted)])
  }

  @Test mutating func `a new rack scheduler learns of drained nodes, also from the next leader`() {
    func drained(_ sent: [MasterEffect]) -> [[NodeNumber]] {
      sent.compactMap {
        if case .assign(_, let assignment) = $0 { assignment.services.map(\.node) } else { nil }
      }
    }
    master.order(.drain(["n1"], within: .zero))
    master.turn(.rackConnected(2, RackHello(rack: "r", address: "r", incarnation: 8)))
    #expect(drained(master.sent) == [[1]])
    var next = MasterStory(after: master.entries)
    next.turn(.rackConnected(1, RackHello(rack: "r", address: "r", incarnation: 9)))
    #expect(drained(next.sent) == [[1]])
    var registration = RackReport()
    registration.started = [next.start(1)]
    next.turn(.rackRegistered(1, registration))
    #expect(next.kills == [KillCommand(attempt: next.attempt(1), reason: .preempted)])
  }

  @Test mutating func `a drained node stays drained in its new rack`() {
    master.connect("other", on: 2)
    master.order(.drain(["n1"], within: nil))
    // The agent stops and starts again in another rack.
    master.report { $0.nodes = [NodeStatus(number: 1, name: "n1", state: .suspect)] }
    _ = master.place("n1", rack: "other")
    #expect(services == [ServiceChange(node: 1, isDrained: true)])
    #expect(master.commands.contains { if case .order(2, _) = $0 { true } else { false } })
  }

  @Test mutating func `explain names a drained node as the reason`() {
    master.order(.drain(["n1"], within: nil))
    master.submit(.of(1, id: "k"))
    master.offer(.zero, largest: .cores(4, memory: 64))
    master.turn(.asked(master.request(), .explain(TaskSelector(job: "k", task: "t0"))))
    guard case .answered(_, .explained(let why))? = master.sent.first else { return #expect(Bool(false)) }
    #expect(why.code == .drained)
    #expect(why.sentence.contains("the only suitable node is out of service. Node \"n1\" is drained."))
    #expect(why.sentence.hasSuffix("`reeve nodes resume n1`."))
    master.turn(.asked(master.request(), .nodes))
    guard case .answered(_, .nodes(let nodes))? = master.sent.first else { return #expect(Bool(false)) }
    #expect(nodes.map { $0.drain != nil } == [true])
  }
  @Test mutating func `explain names an unhealthy node as the reason, unless it is drained`() {
    say(.up, NodeHealth(problem: "disk full"))
    master.submit(.of(1, id: "k"))
    master.offer(.zero, largest: .cores(4, memory: 64))
    func why() -> Explanation? {
      master.turn(.asked(master.request(), .explain(TaskSelector(job: "k", task: "t0"))))
      guard case .answered(_, .explained(let why))? = master.sent.first else { return nil }
      return why
    }
    #expect(why()?.code == .unhealthy)
    #expect(why()?.sentence.contains("Node \"n1\" is unhealthy.") == true)
    #expect(why()?.racks.map(\.unhealthy) == [1] && why()?.racks.map(\.nodes) == [0])
    master.turn(.asked(master.request(), .nodes))
    guard case .answered(_, .nodes(let nodes))? = master.sent.first else { return #expect(Bool(false)) }
    #expect(nodes.map(\.status.health.problem) == ["disk full"])
    master.order(.drain(["n1"], within: nil))
    #expect(why()?.code == .drained && why()?.racks.map(\.unhealthy) == [0])
    master.order(.resume(["n1"]))
    say(.up)
    #expect(why()?.code != .unhealthy)
  }
}
