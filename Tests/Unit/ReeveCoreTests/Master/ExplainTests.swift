import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: explanations") struct ExplainTests {
  private var master = MasterStory()

  private mutating func code(_ task: String, of job: String = "j") -> Explanation? {
    master.turn(.asked(master.request(), .explain(TaskSelector(job: job, task: task))))
    guard case .answered(_, .explained(let explanation)) = master.sent.first else { return nil }
    return explanation
  }

  private mutating func up(_ free: Resources, total: Resources) {
    let node = master.place("n")
    master.report { report in
      report.nodes = [NodeStatus(number: node, name: "n", state: .up, total: total, free: free)]
    }
  }

  @Test mutating func `each state and each reason to wait has its code`() {
    master.submit(.of(1))
    #expect(code("t0")?.code == .noRack)
    master.connect()
    up(.cores(0), total: .cores(4, memory: 64))
    master.offer(.cores(0), largest: .cores(4, memory: 64))
    #expect(code("t0")?.code == .resources)
    master.submit(.of(2, id: "k", edges: [[], [0]]))
    #expect(code("t0", of: "k")?.code == .behindOthers)
    #expect(code("t0", of: "k")?.ahead == 1)
    let waits = code("t1", of: "k")
    #expect(waits?.code == .dependency && waits?.waitsFor.map(\.task) == ["t0"] && waits?.waitsForCount == 1)
    master.order(.hold, "k")
    #expect(code("t1", of: "k")?.code == .held)
    master.offer(.cores(1, memory: 64), largest: .cores(4, memory: 64))
    #expect(code("t0")?.code == .starting)
    master.report { [start = master.start(1)] in $0.started = [start] }
    #expect(code("t0")?.code == .running)
    master.report { [end = master.end(1)] in $0.ends = [end] }
    #expect(code("t0")?.code == .ended)
  }

  @Test mutating func `explain names the busy and the drained nodes`() {
    master.connect()
    let nodes = ["e", "d", "c", "b", "a", "small"].map { name in
      let total = Resources.cores(name == "small" ? 1 : 4, memory: 64)
      return NodeStatus(number: master.place(name), name: name, state: .up, total: total, free: .zero)
    }
    master.report { $0.nodes = nodes }
    master.order(.drain(["b"], within: nil))
    master.submit(.of(2, cores: 2))
    master.offer(.cores(0), largest: .cores(4, memory: 64))
    for task in ["t0", "t1"] {
      let sentence = code(task)?.sentence ?? ""
      #expect(sentence.hasSuffix(#". Nodes "a", "c", "d" and 1 more are busy. Node "b" is drained."#))
    }
  }

  @Test mutating func `explain tells nodes that lack GPUs from other busy ones`() {
    master.connect()
    let nodes = zip(["a", "b", "c"], [[400, 300], [0, 0], [100, 500]] as [[Int64]]).map { name, remainders in
      var node = NodeStatus(number: master.place(name), name: name, state: .up, total: .cores(4, memory: 64))
      node.units = [CustomResourceAmount("gpu", 2)]
      node.gpuRemainders = remainders
      return node
    }
    master.report { $0.nodes = nodes }
    var spec = JobSpec.of(1)
    spec.mayWaitForNodes = true
    spec.templates[0].placement.units = [CustomResourceAmount(gpuMillis: 500)]
    master.submit(spec)
    master.offer(.cores(0), largest: .cores(4, memory: 64))
    let sentence = code("t0")?.sentence ?? ""
    #expect(sentence.contains(#" Nodes "a" and "b" are short of free GPUs. "#))
    #expect(sentence.hasSuffix(#"fits there is gpu=0.4. Node "c" is busy."#))
  }

  @Test mutating func `explain counts the nodes that are large enough`() {
    master.connect()
    up(.cores(2, memory: 64), total: .cores(4, memory: 64))
    var spec = JobSpec.of(1, cores: 16)
    spec.mayWaitForNodes = true
    master.submit(spec)
    master.offer(.cores(2, memory: 64), largest: .cores(4, memory: 64))
    let tooLarge = code("t0")
    #expect(tooLarge?.code == .tooLarge)
    #expect(tooLarge?.racks.map(\.nodes) == [1] && tooLarge?.racks.map(\.largeEnough) == [0])
    spec.id = "refused"
    spec.mayWaitForNodes = false
    master.submit(spec)
    guard case .submitted(_, .failure(let refusal)) = master.sent.first else { return }
    #expect(refusal.code == .exceedsLargestNode && refusal.hint.contains("--allow-pending"))
  }

  @Test mutating func `all dependencies are counted, and the first 20 are named`() {
    var spec = JobSpec.of(2, edges: [[], [0]])
    spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: 100)])]
    master.submit(spec)
    master.connect()
    _ = master.place("n")
    master.offer(.cores(2, memory: 128))
    master.report { [ends = [master.end(1), master.end(2)]] in $0.ends = ends }
    #expect(code("t1")?.waitsFor.map(\.task) == ["t0.2"])
    master.submit(.of(41, id: "k", edges: Array(repeating: [], count: 40) + [Array(0..<40)]))
    let waits = code("t40", of: "k")
    #expect(waits?.waitsForCount == 40)
    #expect(waits?.waitsFor.map(\.task) == (0..<20).map { "t\($0)" })
  }

  @Test mutating func `array limits and back-off have their own codes`() {
    master.connect()
    _ = master.place("n")
    var spec = JobSpec.of(1)
    spec.templates[0].retry = RetryRule(limit: 1, delay: .seconds(9))
    spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: 3)], parallel: 1)]
    master.submit(spec)
    master.offer(.cores(8, memory: 64))
    #expect(code("t0.1")?.code == .arrayLimit)
    master.report { [end = master.end(1, .exitCode)] in $0.ends = [end] }
    #expect(code("t0.0")?.code == .backOff)
  }
}
