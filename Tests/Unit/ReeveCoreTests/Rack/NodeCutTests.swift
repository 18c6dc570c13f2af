import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: repeated registrations of a node") struct NodeCutTests {
  /// Two nodes with two cores. Attempt 1 runs on node 1, 2 is under way to it, 3 and 4 to node 2, and 5
  /// waits.
  var story = RackStory.rack([1, 2], .cores(2))

  init() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1, 2, 3, 4, 5], as: 1, carrying: [oneCore]))))
    story.at(2, .nodeReported(1, 1, NodeReport(starts: [AttemptID(1).start(on: 1)])))
  }

  @Test mutating func `launches that the registration lacks are sent again first`() {
    story.at(3, .nodeConnected(3, .node(1, .cores(2), running: [AttemptID(1).held(on: 1, .cores(1))])))
    #expect(story.launched == [1: [2]])
    #expect(story.commands[1]?.launches.newTemplates.count == 1)
    #expect(story.report.started == [])
  }

  @Test mutating func `a running attempt that the registration lacks is lost`() {
    story.at(3, .nodeConnected(3, .node(1, .cores(2))))
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named])
    #expect(story.launched == [1: [2, 5]])
  }

  @Test mutating func `a launch that is in the registration has started`() {
    let running = [1, 2].map { AttemptID($0).held(on: 1, .cores(1)) }
    story.at(3, .nodeConnected(3, .node(1, .cores(2), running: running)))
    #expect(story.report.started.map(\.asSaid) == [AttemptID(2).start(on: 1)])
    #expect(story.launched == [:])
  }

  @Test mutating func `ends in a registration are reported, also when they are repeated`() {
    let ends = [AttemptID(1).end(on: 1), AttemptID(2).end(on: 1)]
    story.at(3, .nodeConnected(3, .node(1, .cores(2), ends: ends)))
    #expect(story.report.ends.map(\.asSaid) == ends)
    #expect(story.launched == [1: [5]])
    story.at(
      4,
      .nodeConnected(4, .node(1, .cores(2), running: [AttemptID(5).held(on: 1, .cores(1))], ends: ends))
    )
    #expect(story.report.ends.map(\.asSaid) == ends)
    #expect(story.report.started.map(\.asSaid) == [AttemptID(5).start(on: 1)])
  }

  @Test mutating func `unknown attempts hold their resources until the master decides about them`() {
    let stranger = AttemptID(77).held(on: 1, .cores(2))
    story.at(2, .nodeDisconnected(1, 1))
    story.at(3, .nodeConnected(3, .node(1, .cores(2), running: [stranger], incarnation: 2)))
    #expect(story.report.started == [stranger.start])
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named, AttemptID(2).named])
    #expect(story.launched == [:])
    story.at(4, .masterOrdered(1, .kill(77)))
    #expect(story.commands == [1: .kill(77)])
    story.at(5, .nodeReported(3, 1, NodeReport(ends: [AttemptID(77).end(on: 1, .cancelled)])))
    #expect(story.report.ends == [AttemptID(77).end(on: 1, .cancelled)])
    #expect(story.launched == [1: [5]])
  }

  @Test mutating func `an older registration that arrives late is ignored`() {
    let held = [AttemptID(1).held(on: 1, .cores(1)), AttemptID(2).held(on: 1, .cores(1))]
    story.at(3, .nodeConnected(3, .node(1, .cores(2), running: held, serial: 5)))
    story.at(4, .nodeConnected(4, .node(1, .cores(2), serial: 4)))
    #expect(story.report.lost.isEmpty && story.report.returned.isEmpty && story.launched == [:])
    story.at(5, .nodeReported(3, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(story.report.ends == [AttemptID(1).end(on: 1)])
  }

  @Test mutating func `launches to an older incarnation of the agent may have run, and are lost`() {
    story.at(2, .nodeDisconnected(1, 1))
    story.at(3, .nodeConnected(3, .node(1, .cores(2), incarnation: 2)))
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named, AttemptID(2).named])
    #expect(story.launched == [1: [5]])
  }

  @Test
  mutating func `launches before another rack scheduler's generation may have run, and are lost`() {
    var registration = NodeRegistration.node(1, .cores(2))
    registration.obeyed = Generation(term: 1, number: 2)
    story.at(3, .nodeConnected(3, registration))
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named, AttemptID(2).named])
  }

  @Test mutating func `the old stream is closed, because the node may still listen to it`() {
    story.at(3, .nodeConnected(3, .node(1, .cores(2))))
    #expect(story.effects.contains(.refuse(1, 1, "the node has opened a newer session")))
  }

  @Test mutating func `the end of an unknown attempt is reported and kept`() {
    story.at(
      3,
      .nodeReported(1, 1, NodeReport(ends: [AttemptID(88).end(on: 1)])),
      .masterDisconnected(1),
      .masterConnected(2, .rack(1, nodes: [1, 2]))
    )
    #expect(story.registration?.ends == [AttemptID(88).end(on: 1)])
  }

  @Test mutating func `a waiting launch that a node already runs leaves the backlog`() {
    story.at(3, .nodeConnected(3, .node(3, .cores(2), running: [AttemptID(5).held(on: 3, .cores(1))])))
    #expect(story.report.started.map(\.asSaid) == [AttemptID(5).start(on: 3)])
    story.at(4, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(story.launched == [:])
  }

  @Test mutating func `a waiting launch that has already ended leaves the backlog`() {
    story.at(3, .nodeConnected(3, .node(3, .zero, ends: [AttemptID(5).end(on: 3)])))
    #expect(story.report.ends == [AttemptID(5).end(on: 3)])
    story.at(4, .masterOrdered(1, .acknowledge(5)))
    #expect(story.commands == [3: .acknowledge(5)])
  }

  @Test
  mutating func `a second copy of an attempt is killed, and its end isn't reported`() {
    story.at(3, .nodeConnected(3, .node(3, .cores(2), running: [AttemptID(1).held(on: 3, .cores(1))])))
    #expect(story.report.started == [])
    #expect(story.commands[3]?.kills == [KillCommand(attempt: 1, reason: .cancelled)])
    #expect(story.launched == [3: [5]])
    story.at(4, .nodeReported(3, 3, NodeReport(ends: [AttemptID(1).end(on: 3, .cancelled)])))
    #expect(story.report.ends == [])
    #expect(story.commands == [3: .acknowledge(1)])
    story.at(5, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(story.report.ends == [AttemptID(1).end(on: 1)])
  }

  @Test mutating func `the end of a second copy is acknowledged and not reported`() {
    story.at(3, .nodeConnected(3, .node(3, .cores(2), ends: [AttemptID(1).end(on: 3)])))
    #expect(story.report.ends == [])
    #expect(story.commands[3]?.acknowledged == [1])
  }

  @Test mutating func `a node that returns with more resources gets more tasks`() {
    let running = [1, 2].map { AttemptID($0).held(on: 1, .cores(1)) }
    story.at(3, .nodeConnected(3, .node(1, .cores(3), running: running)))
    #expect(story.launched == [1: [5]])
    #expect(story.report.nodes == [.node(1, .up, .cores(3), free: .zero, running: 3, incarnation: 1)])
  }

  @Test mutating func `only the newest session of a node counts`() {
    story.at(3, .nodeConnected(3, .node(1, .cores(2), running: [AttemptID(1).held(on: 1, .cores(1))])))
    story.at(
      4,
      .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])),
      .nodeDisconnected(1, 1),
      .nodeConnected(1, .node(1, .cores(2)))
    )
    #expect(story.effects == [.refuse(1, 1, "the registration is outdated")])
    story.at(5, .nodeReported(3, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(story.report.ends == [AttemptID(1).end(on: 1)])
  }
}
