import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: offers") struct RackOfferTests {
  var story = RackStory.rack([1, 2], .cores(4, memory: 8))

  @Test mutating func `an offer lists the changed nodes without their profiles, and the whole backlog`() {
    let three = TaskTemplate.needing(.cores(3)).numbered(3)
    story.at(50, .masterOrdered(1, .ask([.cores(1), .cores(3)])))
    story.at(100, .masterOrdered(1, .launch(1, .of([1], as: 3, carrying: [three]))))
    #expect(story.report.offer?.nodes == [NodeOffer(node: 1, free: .cores(1, memory: 8), occupants: 1)])
    story.at(200, .masterOrdered(1, .launch(2, .of([2, 3], as: 3))))
    #expect(story.offered == [2: .cores(1, memory: 8)])
    story.at(300, .masterOrdered(1, .launch(3, .of([4], as: 3))))
    #expect(story.offered == [:])
    #expect(story.report.offer?.backlog == [RackOffer.ShapeBacklog(shape: 1, count: 2)])
  }

  @Test mutating func `offers without other news are sent at most every 5 ms`() {
    story.at(100, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    #expect(story.report.offer != nil)
    story.at(102, .masterOrdered(1, .launch(2, .of([2], as: 1))))
    #expect(story.report == RackReport())
    #expect(story.core.nextDeadline == Now.ms(105).boot)
    story.at(105)
    #expect(story.offered == [1: .cores(2, memory: 8)])
  }

  @Test mutating func `a changed offer is sent with the next report`() {
    story.at(300, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    story.at(301, .nodeReported(1, 1, NodeReport(starts: [AttemptID(1).start(on: 1)])))
    #expect(story.report.started.count == 1)
    #expect(story.report.offer == nil)
    story.at(302, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(story.report.ends.count == 1)
    #expect(story.offered == [1: .cores(4, memory: 8)])
  }

  @Test mutating func `an unchanged offer isn't repeated`() {
    story.at(100, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    story.at(300)
    story.at(400, .masterOrdered(1, .ask([.cores(1)])))
    #expect(story.effects == [])
    story.at(500, .nodeBeat(1, 1), .nodeBeat(2, 2))
    #expect(story.effects == [])
  }

  @Test mutating func `a new node is offered with its profile, and a new session gets all profiles`() {
    story.at(100, .nodeConnected(3, .node(3, .cores(2))))
    #expect(story.report.offer?.nodes.map(\.profile) == [NodeProfile(name: "n-3", total: .cores(2))])
    story.at(200, .masterConnected(2, .rack(1, nodes: [1, 2, 3])))
    #expect(story.registration?.offer?.nodes.map(\.profile?.name) == ["n-1", "n-2", "n-3"])
  }

  @Test mutating func `figures of many nodes are reported at most every 200 ms`() {
    story = .rack([1, 2, 3, 4, 5], .cores(4))
    let four = TaskTemplate.needing(.cores(4)).numbered(4)
    story.at(200, .masterOrdered(1, .launch(1, .of([1, 2, 3, 4, 5], as: 4, carrying: [four]))))
    #expect(story.report.nodes.map(\.running) == [1, 1, 1, 1, 1])
    let ends = (1...5).map { i in
      RackEvent.nodeReported(
        SessionNumber(UInt64(i)),
        NodeNumber(UInt32(i)),
        NodeReport(ends: [AttemptID(UInt64(i)).end(on: NodeNumber(UInt32(i)))])
      )
    }
    story.turn(.ms(250), ends)
    #expect(story.report.ends.count == 5 && story.report.nodes == [])
    #expect(story.core.nextDeadline == Now.ms(400).boot)
    story.at(400)
    #expect(story.report.nodes.map(\.running) == [0, 0, 0, 0, 0])
  }

  @Test mutating func `figures of a few nodes are reported together with an end`() {
    story.at(200, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    story.at(250, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(story.report.ends.count == 1)
    #expect(story.report.nodes == [.node(1, .up, .cores(4, memory: 8), incarnation: 1)])
  }

  @Test mutating func `a changed state of a node is reported at once, without other nodes`() {
    story.at(200, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    story.at(201, .masterOrdered(1, .launch(2, .of([2], as: 1))))
    story.at(202, .nodeDisconnected(2, 2))
    #expect(story.report.nodes == [.node(2, .suspect, .cores(4, memory: 8), incarnation: 1)])
    #expect(story.availability[2] == .outOfService)
  }
}
