import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveTestSupport
import Testing

@Suite("Messages of reeve up") struct LocalClusterNoticeTests {
  private static let share = Resources(cpuMillis: 1_000, memory: 2 << 30, disk: 5 << 30)

  private func node(_ name: String, enforces: String? = nil, problem: String = "") -> Reeve_Api_V1_Node {
    let attributes = enforces.map { [TaskTemplate.Variable(name: "enforces", value: $0)] } ?? []
    return .init(
      NodeView(
        status: NodeStatus(
          number: NodeNumber(1),
          name: name,
          state: .up,
          attributes: attributes,
          health: NodeHealth(problem: problem)
        ),
        rack: "rack-0"
      )
    )
  }

  @Test func `a ready cluster says how to use and stop it`() {
    let page = "127.0.0.1:7080"
    #expect(
      LocalClusterNotice.ready(nodes: 1, racks: 1, resources: Self.share, page: page) == [
        "reeve: the cluster is ready: 1 node with 1 CPU, 2GiB memory, 5GiB disk",
        "  Run a command:      reeve run -- echo hello",
        "  Open the web page:  reeve ui (http://127.0.0.1:7080)",
        "  Stop the cluster:   Ctrl-C (running tasks continue)",
      ]
    )
    let stops = LocalClusterNotice.ready(
      nodes: 4,
      racks: 2,
      resources: Self.share * 4,
      page: "",
      stopsTasks: true
    )
    #expect(stops[0].contains("4 nodes in 2 racks with 4 CPUs"))
    #expect(stops.last == "  Stop the cluster:   Ctrl-C (running tasks stop, too)")
  }

  @Test func `limits that nodes can't enforce are named with the reason`() {
    func lines(_ enforces: String?, _ reason: String? = nil, isRoot: Bool = true) -> [String] {
      LocalClusterNotice.missingLimits(of: [node("a", enforces: enforces)], reason: reason, isRoot: isRoot)
    }
    #expect(lines(nil, "x") == [] && lines("cpus,memory,processes") == [])
    #expect(lines("memory,processes") == ["reeve: can't limit the CPUs of tasks"])
    let all = lines("nothing", "no control groups in /a: Permission denied", isRoot: false)
    #expect(
      all == [
        "reeve: can't limit the memory, CPUs and processes of tasks: no control groups in /a: Permission denied",
        "  Memory is measured instead. Tasks that use too much are killed.",
        "hint: nodes can limit tasks if Reeve runs as root, for example as a service",
      ]
    )
  }

  @Test func `nodes that take no tasks are named`() {
    #expect(
      LocalClusterNotice.unhealthy([node("a"), node("b", problem: "the disk is full")]) == [
        "reeve: b gets no tasks: the disk is full"
      ]
    )
  }

  @Test func `the end names tasks that continue or stop`() {
    func lines(_ count: Int, stopsTasks: Bool = false) -> [String] {
      LocalClusterNotice.end(runningTasks: (0..<count).map { "j/sh.\($0)" }, stopsTasks: stopsTasks)
    }
    let long = String(repeating: "a", count: 40) + "--3/sh"
    let names = LocalClusterNotice.end(runningTasks: ["night--1/sh", "job--2/sh", long], stopsTasks: true)
    #expect(names[0].hasSuffix(": night/sh, job--2/sh, \(long)"))
    #expect(lines(0) == [] && lines(0, stopsTasks: true) == [])
    #expect(lines(1)[0] == "reeve: the cluster has stopped, and 1 task continues: j/sh.0")
    #expect(lines(7)[0].hasSuffix("7 tasks continue: j/sh.0, j/sh.1, j/sh.2, j/sh.3, j/sh.4 and 2 more"))
    #expect(
      lines(2, stopsTasks: true) == [
        "reeve: stopping 2 tasks: j/sh.0, j/sh.1",
        "hint: the next `reeve up` requeues tasks that may run again; those with `--on-node-loss fail` fail",
      ]
    )
  }
}
