import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: blame for faults on nodes") struct BlameTests {
  var master = MasterStory()
  private let nodes = (1...4).map { NodeNumber($0) }

  init() {
    master.connect()
    for node in nodes { _ = master.place("n\(node.rawValue)") }
    for user in ["eve", "bob"] {
      var spec = JobSpec.of(2, id: user)
      spec.user = user
      master.submit(spec)
    }
  }

  private mutating func fail(_ hook: TaskHook, of task: UInt64, user: String, on node: NodeNumber) {
    var status = NodeStatus(
      number: node,
      name: "n\(node.rawValue)",
      state: .up,
      health: NodeHealth(problem: "no")
    )
    status.health.hookFailure = HookFailure(hook, task: TaskNumber(task), user: user)
    master.report { $0.nodes = [status] }
  }

  private var drainedNodes: [NodeNumber] { master.core.state.registry.drains.keys.sorted() }

  @Test(arguments: [TaskHook.prolog, .epilog])
  mutating func `the failures of one user drain two nodes, also after a fail-over`(hook: TaskHook) {
    for node in nodes.prefix(2) { fail(hook, of: 1, user: "eve", on: node) }
    master = MasterStory(after: master.entries)
    master.connect()
    for node in nodes.dropFirst(2) { fail(hook, of: 2, user: "eve", on: node) }
    #expect(drainedNodes == Array(nodes.prefix(2)))
    #expect(nodes.allSatisfy(master.core.state.hasBars))
    fail(hook, of: 3, user: "bob", on: nodes[2])
    #expect(drainedNodes == Array(nodes.prefix(3)))
  }

  @Test mutating func `a job is held after its prolog has failed on two nodes`() throws {
    for _ in 1...2 { fail(.prolog, of: 1, user: "eve", on: nodes[0]) }
    #expect(master.core.state.jobsHeldForProlog.isEmpty)
    fail(.prolog, of: 2, user: "eve", on: nodes[1])
    #expect(master.core.state.jobsHeldForProlog.count == 1)
    var restoration = Restoration()
    try master.core.state.forEachPart(at: .none) { try restoration.restore($0) }
    #expect(try restoration.finish().state == master.core.state)
    master.order(.release, "eve@eve")
    #expect(master.core.state.jobsHeldForProlog.isEmpty)
  }

  @Test mutating func `a streak of failures bars the user with most of them`() {
    var status = NodeStatus(number: nodes[0], name: "n1", state: .up, trialReason: "exit-code 1")
    for last: UInt64 in [3, 4] {
      status.failedTasks = [1, 2, last].map { TaskNumber($0) }
      master.report { $0.nodes = [status] }
    }
    var barredUsers: [String] = []
    for case .limitChanged(.bar(let bar)) in master.entries { barredUsers.append(bar.user) }
    #expect(barredUsers == ["eve"])
  }

  @Test mutating func `a refused task waits without using an attempt, and tries again`() {
    master.offer(.cores(1))
    var end = master.end(1, .couldNotStart)
    end.detail = TaskEnd.Detail(message: "no account")
    end.detail?.isRefusal = true
    master.report { $0.ends = [end] }
    master.offer(.cores(1))
    #expect(master.core.state.hasBars(on: nodes[0]))
    #expect(master.core.state.retryStates.isEmpty && drainedNodes.isEmpty)
    master.time += 1_000
    master.turn()
    #expect(!master.core.state.hasBars(on: nodes[0]))
    #expect(master.core.violations().isEmpty)
  }
}
