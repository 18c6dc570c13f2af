import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: registration with the master") struct RackCoreRegistrationTests {
  var story = RackStory(RackCore(.prompt))

  @Test mutating func `the registration waits until each expected node has connected`() {
    story.at(0, .masterConnected(1, .rack(1, nodes: [1, 2])))
    #expect(story.effects == [])
    story.at(1, .nodeConnected(1, .node(1, .cores(8))))
    #expect(story.registration == nil)
    story.at(2, .nodeConnected(2, .node(2, .cores(4))))
    var report = RackReport()
    report.nodes = [.node(1, .up, .cores(8), incarnation: 1), .node(2, .up, .cores(4), incarnation: 1)]
    report.offer = RackOffer(
      nodes: report.nodes.map {
        NodeOffer(node: $0.number, free: $0.total, profile: NodeProfile(name: $0.name, total: $0.total))
      },
      localityWait: .seconds(3)
    )
    #expect(story.effects == [.welcome(2, 2, 1), .state(1, report)])
  }

  @Test mutating func `an expected node that never connects is lost after the time-out`() {
    story.at(500, .masterConnected(1, .rack(1, nodes: [1])))
    story.wait(until: 10_499)
    story.at(10_499)
    #expect(story.registration == nil)
    #expect(story.core.nextDeadline == Now.ms(10_500).boot)
    story.at(10_500)
    let reason = "not connected within 10s after its rack scheduler started"
    #expect(
      story.registration?.nodes == [NodeStatus(number: 1, name: "n-1", state: .lost, trialReason: reason)]
    )
  }

  @Test mutating func `after 10 s, the registration is sent without silent nodes`() {
    story.at(0, .masterConnected(1, .rack(1, nodes: [1, 2], nodeTimeout: .seconds(30))))
    story.at(1, .nodeConnected(1, .node(1, .cores(8))))
    story.wait(until: 9_999)
    story.at(9_999, .nodeBeat(1, 1))
    #expect(story.registration == nil)
    story.at(10_000)
    #expect(story.registration?.nodes.map(\.state) == [.up, .unknown])
    for time in stride(from: 12_000, through: 28_000, by: 2_000) as StrideThrough<Int64> {
      story.wait(until: time)
      story.at(time, .nodeBeat(1, 1))
    }
    story.wait(until: 30_000)
    story.at(30_000, .nodeBeat(1, 1))
    #expect(story.report.nodes.map(\.state) == [.lost])
    #expect(story.report.nodes.first?.trialReason.contains("30s") == true)
  }

  /// The node has asked a master for its rack again. The registration must contain launches that the node
  /// gets meanwhile.
  @Test mutating func `a lost node that is expected again delays the next registration`() {
    story = .rack([1], .cores(2))
    story.wait(until: 10_001)
    story.at(10_001)
    story.at(20_000, .masterDisconnected(1))
    story.at(20_001, .masterConnected(2, .rack(1, nodes: [1])))
    #expect(story.registration == nil)
    story.at(20_002, .nodeConnected(2, .node(1, .cores(2))))
    #expect(story.registration?.nodes == [.node(1, .up, .cores(2), incarnation: 1)])
  }

  @Test mutating func `without expected nodes, the registration is sent at once`() {
    story.at(0, .masterConnected(1, .rack(1, nodes: [])))
    #expect(story.registration != nil)
  }

  @Test mutating func `the registration has waiting, sent, running and ended attempts`() {
    story = .rack([1, 2], .cores(2))
    story.at(1, .masterOrdered(1, .launch(1, .of([1, 2, 3, 4, 5, 6], as: 1, carrying: [oneCore]))))
    story.at(
      2,
      .nodeReported(1, 1, NodeReport(starts: [AttemptID(1).start(on: 1), AttemptID(2).start(on: 1)])),
      .nodeReported(1, 1, NodeReport(ends: [AttemptID(2).end(on: 1)]))
    )
    #expect(story.launched == [1: [5]])
    story.at(3, .masterDisconnected(1))
    story.at(4, .masterConnected(2, .rack(1, nodes: [1, 2])))
    #expect(story.registration?.waiting == [3, 4, 5, 6].map { AttemptID($0).named })
    #expect(story.registration?.started.map(\.asSaid) == [AttemptID(1).start(on: 1)])
    #expect(story.registration?.ends == [AttemptID(2).end(on: 1)])
    #expect(story.registration?.countedIn == 0)
    #expect(
      story.registration?.nodes == [
        .node(1, .up, .cores(2), free: .zero, running: 2, incarnation: 1),
        .node(2, .up, .cores(2), free: .zero, running: 2, incarnation: 1),
      ]
    )
  }

  @Test mutating func `events without a master are in the registration, and in no report`() {
    story = .rack([1])
    story.at(1, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))), .masterDisconnected(1))
    #expect(story.launched == [1: [1]])
    story.at(2, .nodeReported(1, 1, NodeReport(starts: [AttemptID(1).start(on: 1)])))
    #expect(story.effects == [])
    story.at(3, .masterConnected(2, .rack(1, nodes: [1])))
    #expect(story.registration?.started.map(\.asSaid) == [AttemptID(1).start(on: 1)])
    #expect(story.effects.count == 1)
  }

  @Test mutating func `a new expected node delays the next registration`() {
    story = .rack([1])
    story.at(5, .masterConnected(2, .rack(1, nodes: [1, 2])))
    #expect(story.registration == nil)
    story.at(6, .nodeConnected(2, .node(2, .cores(8))))
    #expect(story.registration?.nodes.count == 2)
  }

  @Test mutating func `a node that is no longer expected is left out of the registration`() {
    story = .rack([1, 2])
    story.at(1, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    story.at(2, .nodeDisconnected(1, 1), .masterDisconnected(1))
    story.at(3, .masterConnected(2, .rack(1, nodes: [2])))
    #expect(story.registration?.nodes == [.node(2, .up, .cores(8), incarnation: 1)])
    #expect(story.registration?.waiting == [])
    story.at(4, .nodeConnected(3, .node(1, .cores(8))))
    #expect(story.report.nodes == [.node(1, .up, .cores(8), incarnation: 1)])
  }

  @Test mutating func `a node that is removed and expected again delays the registration`() {
    story = .rack([1, 2])
    story.at(2, .nodeDisconnected(1, 1))
    story.at(3, .masterConnected(2, .rack(1, nodes: [2])))
    story.at(4, .masterConnected(3, .rack(1, nodes: [1, 2])))
    #expect(story.registration == nil)
    story.at(5, .nodeConnected(3, .node(1, .cores(8))))
    #expect(
      story.registration?.nodes == [
        .node(1, .up, .cores(8), incarnation: 1), .node(2, .up, .cores(8), incarnation: 1),
      ]
    )
  }

  @Test mutating func `nodes are welcomed as soon as the generation is known`() {
    story.at(0, .nodeConnected(1, .node(7, .cores(8))))
    #expect(story.effects == [])
    story.at(1, .masterConnected(1, .rack(3, nodes: [7])))
    #expect(story.effects.first == .welcome(1, 7, 3))
    story.at(2, .masterConnected(2, .rack(3, nodes: [7])))
    #expect(story.effects.count == 1)
  }

  /// Another rack scheduler had the rack meanwhile, so the state of each node may be outdated.
  @Test mutating func `with a new generation, each node must register again, also a lost one`() {
    story = .rack([1, 2])
    story.at(1, .nodeDisconnected(1, 1), .masterDisconnected(1))
    story.at(11_000, .nodeBeat(2, 2))
    #expect(story.core.nextDeadline != nil)
    story.at(12_000, .masterConnected(2, .rack(2, nodes: [1, 2])))
    #expect(story.registration == nil)
    #expect(
      story.effects == [
        .refuse(2, 2, "another rack scheduler served the rack meanwhile, so the node must register again")
      ]
    )
    story.at(12_001, .nodeConnected(3, .node(1, .cores(8))))
    #expect(story.registration == nil)
    story.at(12_002, .nodeConnected(4, .node(2, .cores(8))))
    #expect(
      story.registration?.nodes == [
        .node(1, .up, .cores(8), incarnation: 1), .node(2, .up, .cores(8), incarnation: 1),
      ]
    )
  }

  @Test mutating func `launches of an older generation are not started`() {
    var story = RackStory.rack([1], .cores(1))
    story.at(1, .masterOrdered(1, .launch(1, .of([1, 2], as: 1, carrying: [oneCore]))))
    #expect(story.launched == [1: [1]])
    story.at(2, .masterDisconnected(1), .masterConnected(2, .rack(3, nodes: [1])))
    story.at(3, .nodeConnected(5, .node(1, .cores(1))))
    #expect(story.launched == [:])
    #expect(story.registration?.waiting == [])
    story.at(4, .masterOrdered(2, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    #expect(story.launched == [1: [1]])
  }

  @Test mutating func `only the newest session of the master counts`() {
    story = .rack([1])
    story.at(1, .masterConnected(2, .rack(1, nodes: [1])))
    story.at(2, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    #expect(story.effects == [])
    story.at(3, .masterDisconnected(1), .masterConnected(1, .rack(1, nodes: [1])))
    #expect(story.effects == [])
    story.at(4, .masterOrdered(2, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    #expect(story.launched == [1: [1]])
  }

  @Test mutating func `a new leader can restart its session numbers, and the old one is ignored`() {
    story = .rack([1])
    story.at(1, .masterConnected(9, .rack(1, nodes: [1])))
    let second = Generation(term: 2, number: 1)
    story.at(2, .masterConnected(1, .rack(second, nodes: [1])))
    story.at(2, .nodeConnected(2, .node(1, .cores(8))))
    #expect(story.effects.first == .welcome(2, 1, second))
    #expect(story.registration != nil)
    story.at(3, .masterConnected(10, .rack(2, nodes: [1])))
    #expect(story.effects == [])
  }
}
