import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: checkpoint holders") struct CheckpointHolderTests {
  private var master = MasterStory()
  private var racks: [[NodeStatus]] = []

  /// Connects racks with `sizes` nodes, named `n<rack>-<i>`. All nodes are up.
  private mutating func begin(_ sizes: Int...) {
    for (rack, size) in sizes.enumerated() {
      master.connect("r\(rack)", on: session(rack), incarnation: UInt64(rack) + 1)
      racks.append([])
      for i in 0..<size { add("n\(rack)-\(i)", to: rack) }
    }
  }

  private func session(_ rack: Int) -> SessionNumber { SessionNumber(UInt64(rack) + 1) }

  private mutating func add(_ name: String, to rack: Int) {
    let number = master.place(name, rack: "r\(rack)")
    racks[rack].append(NodeStatus(number: number, name: name, state: .up, address: "\(name):1"))
    reportNodes(rack)
  }

  private mutating func reportNodes(_ rack: Int) {
    let nodes = racks[rack]
    master.report(on: session(rack)) { $0.nodes = nodes }
  }

  private mutating func lose(_ name: String) {
    for rack in racks.indices {
      for i in racks[rack].indices where racks[rack][i].name == name { racks[rack][i].state = .lost }
      reportNodes(rack)
    }
  }

  private mutating func ask(_ task: Int, for node: String) -> CheckpointHolders? {
    master.turn(.holdersSought(master.request(), TaskNumber(UInt64(task)), node: node))
    guard case .holdersFound(_, let found)? = master.sent.last else { return nil }
    return found
  }

  private mutating func names(_ task: Int, for node: String) -> [String] {
    ask(task, for: node)?.holders.map(\.node) ?? []
  }

  private mutating func addresses(_ task: Int, for node: String) -> [String] {
    ask(task, for: node)?.holders.map(\.address) ?? []
  }

  @Test mutating func `an interrupted node comes last, and isn't asked once it has handed over`() {
    begin(2, 1)
    racks[1][0].health = NodeHealth(problem: "reclaimed", interruption: .draining)
    reportNodes(1)
    #expect(names(1, for: "n0-0") == ["n0-1", "n1-0"])
    racks[1][0].health = NodeHealth(problem: "reclaimed", interruption: .handedOver)
    reportNodes(1)
    #expect(names(1, for: "n0-0") == ["n0-1"])
  }

  @Test mutating func `a copy goes to a node in another rack, and other nodes look for it there`() {
    begin(30, 2)
    var targets: Set<String> = []
    for task in 1...50 {
      let target = names(task, for: "n0-3")[0]
      #expect(target.hasPrefix("n1-"), "task \(task)")
      targets.insert(target)
      for asker in ["n0-7", "n1-0", "n1-1"] where asker != target {
        #expect(names(task, for: asker).contains(target), "task \(task), \(asker)")
      }
      #expect(names(task, for: "n1-0")[0].hasPrefix("n0-"), "task \(task)")
    }
    #expect(targets.count == 2)
  }

  @Test mutating func `without another rack, the copy goes to another node, if there is one`() {
    begin(1)
    #expect(names(1, for: "n0-0") == [])
    add("n0-1", to: 0)
    #expect(names(1, for: "n0-0") == ["n0-1"] && addresses(1, for: "n0-0") == ["n0-1:1"])
  }

  @Test(.slow) mutating func `copies are spread over nodes, and few move when a node is lost or added`() {
    begin(1, 20, 20)
    func targets() -> [String] {
      var story = self
      return (1...400).map { story.names($0, for: "n0-0")[0] }
    }
    let before = targets()
    let counts = Dictionary(grouping: before) { $0 }.mapValues(\.count)
    #expect(counts.count == 40 && counts.values.allSatisfy { $0 < 30 }, "\(counts)")
    lose("n1-4")
    let after = targets()
    for (old, new) in zip(before, after) { #expect(old == "n1-4" ? new != old : new == old) }
    add("n2-new", to: 2)
    for (task, (old, new)) in zip(after, targets()).enumerated() where new != old {
      #expect(new == "n2-new")
      #expect(names(task + 1, for: "n0-0").contains(old))
    }
  }

  @Test mutating func `a drained node is the last choice for a copy`() {
    begin(2, 1)
    master.order(.drain(["n1-0"], within: nil))
    #expect(names(1, for: "n0-0") == ["n0-1", "n1-0"])
  }

  @Test mutating func `after a fail-over, expected nodes are named without an address`() {
    begin(2, 1)
    let order = names(1, for: "n0-0")
    master = MasterStory(after: master.entries)
    #expect(names(1, for: "n0-0") == order && addresses(1, for: "n0-0") == ["", ""])
  }

  @Test mutating func `the last node is also asked, and checkpoints of ended tasks expire`() throws {
    begin(40, 40)
    master.submit(.of(2))
    #expect(ask(1, for: "n0-0")?.keptFor == nil)
    #expect(ask(1, for: "n0-0")?.mayHaveCopies == false)
    #expect(ask(3, for: "n0-0")?.keptFor == nil, "it may be of a master that has lost its data")
    master.order(.cancel, "j/t1")
    #expect(ask(2, for: "n0-0")?.keptFor == .seconds(30 * 86_400))
    let asked = names(1, for: "n1-0")
    let far = try #require((0..<40).map { "n0-\($0)" }.first { !asked.contains($0) })
    let node = try #require(master.core.state.registry.node(named: far))
    master.offer(.cores(1), on: session(0))
    master.report(on: session(0)) { [start = master.start(1, on: node)] in $0.started = [start] }
    var end = master.end(1, .preempted)
    end.node = node
    master.report(on: session(0)) { [end] in $0.ends = [end] }
    #expect(names(1, for: "n1-0") == asked + [far] && ask(1, for: "n1-0")?.mayHaveCopies == true)
    master.offer(.cores(1), on: session(0))
    master.report(on: session(0)) { [end = master.end(1)] in $0.ends = [end] }
    #expect(ask(1, for: "n0-0")?.keptFor == .zero)
    // A retried task may have checkpoints of earlier attempts.
    #expect(ask(2, for: "n0-0")?.mayHaveCopies == false)
    master.order(.retry(alsoCancelled: true), "j")
    #expect(ask(2, for: "n0-0")?.mayHaveCopies == true)
  }
}
