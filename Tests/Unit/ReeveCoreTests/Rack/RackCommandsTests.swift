import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: kills, recalls and acknowledgements") struct RackCommandsTests {
  /// A node with two cores. Attempts 1 and 2 are on it, 3 to 6 wait.
  var story = RackStory.rack([1], .cores(2))

  init() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1, 2, 3, 4, 5, 6], as: 1, carrying: [oneCore]))))
  }

  @Test mutating func `a killed launch that still waits is returned`() {
    story.at(2, .masterOrdered(1, .kill(4)))
    #expect(story.report.returned == [AttemptID(4).named])
    #expect(story.commands == [:])
    story.at(3, .nodeReported(1, 1, NodeReport(ends: [1, 2].map { AttemptID($0).end(on: 1) })))
    #expect(story.launched == [1: [3, 5, 6]])
  }

  @Test mutating func `a kill of an attempt on a node is sent once`() {
    story.at(2, .masterOrdered(1, .kill(1)))
    #expect(story.commands == [1: .kill(1)])
    story.at(3, .masterOrdered(1, .kill(1)))
    #expect(story.commands == [:])
  }

  @Test mutating func `a kill of an unknown or ended attempt does nothing`() {
    story.at(2, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    story.at(3, .masterOrdered(1, .kill(1, 99)))
    #expect(story.effects == [])
  }

  @Test mutating func `a kill that may be lost is repeated in the node's next session`() {
    story.at(2, .masterOrdered(1, .kill(1)))
    story.at(3, .nodeDisconnected(1, 1))
    story.at(4, .masterOrdered(1, .kill(2)))
    #expect(story.commands == [:])
    story.at(
      5,
      .nodeConnected(2, .node(1, .cores(2), running: [1, 2].map { AttemptID($0).held(on: 1, .cores(1)) }))
    )
    #expect(story.commands == [1: .kill(1, 2)])
  }

  @Test mutating func `a killed launch that never arrived is returned`() {
    story.at(2, .masterOrdered(1, .kill(1)))
    story.at(3, .nodeConnected(2, .node(1, .cores(2))))
    #expect(story.report.returned == [AttemptID(1).named])
    #expect(story.launched == [1: [2, 3]])
  }

  @Test mutating func `a killed launch that the node refused is returned`() {
    story.at(2, .masterOrdered(1, .kill(1)))
    story.at(3, .nodeReported(1, 1, NodeReport(refused: [AttemptID(1).named])))
    #expect(story.report.returned == [AttemptID(1).named])
  }

  @Test mutating func `a recall returns the last launches first, at most as many as wait`() {
    story.at(2, .masterOrdered(1, .ask([.cores(1), .cores(2)])))
    story.at(3, .masterOrdered(1, .recall(2, of: 0)))
    #expect(story.report.returned == [AttemptID(6).named, AttemptID(5).named])
    story.at(4, .masterOrdered(1, .recall(9, of: 0)), .masterOrdered(1, .recall(9, of: 1)))
    #expect(story.report.returned == [AttemptID(4).named, AttemptID(3).named])
  }

  @Test mutating func `a recall may name a shape that was asked about earlier`() {
    story.at(2, .masterOrdered(1, .ask([.cores(1)])), .masterOrdered(1, .ask([])))
    story.at(3, .masterOrdered(1, .recall(1, of: 7)), .masterOrdered(1, .recall(1, of: 0)))
    #expect(story.report.returned == [AttemptID(6).named])
  }

  @Test mutating func `an acknowledgement goes to the node with the end, and the end is forgotten`() {
    story.at(2, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(story.report.ends.map(\.asSaid) == [AttemptID(1).end(on: 1)])
    story.at(3, .masterOrdered(1, .acknowledge(1, 42)))
    #expect(story.commands == [1: .acknowledge(1)])
    story.at(4, .masterConnected(2, .rack(1, nodes: [1])))
    #expect(story.registration?.ends == [])
  }

  @Test mutating func `a message goes only to the node of a running attempt`() {
    story.at(2, .nodeReported(1, 1, NodeReport(starts: [AttemptID(1).start(on: 1)])))
    story.at(3, .masterOrdered(1, .tell([1, 2, 3, 99])))
    #expect(story.commands.mapValues(\.messages.all) == [1: [TaskMessage(to: 1, [1])]])
    story.at(4, .nodeDisconnected(1, 1), .masterOrdered(1, .tell([1])))
    #expect(story.commands == [:])
  }

  @Test mutating func `an attempt that hasn't ended can't be acknowledged`() {
    story.at(2, .masterOrdered(1, .acknowledge(1)))
    #expect(story.effects == [])
    story.at(3, .masterConnected(2, .rack(1, nodes: [1])))
    #expect(story.registration?.waiting.contains(AttemptID(1).named) == true)
  }
}
