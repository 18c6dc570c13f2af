import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: nodes that move between racks") struct RackNodeMoveTests {
  var story = RackStory.rack([1, 2], .cores(4))

  private mutating func depart(_ node: NodeNumber, at ms: Int64) {
    var commands = RackCommands()
    commands.departures = [node]
    story.at(ms, .masterOrdered(1, commands))
  }

  @Test mutating func `a departing node is disconnected, and only its unstarted launches are lost`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1, 2], as: 1, carrying: [oneCore]))))
    let node = story.launched.keys.first ?? 1
    story.at(
      2,
      .nodeReported(
        SessionNumber(UInt64(node.rawValue)),
        node,
        NodeReport(starts: [AttemptID(1).start(on: node)])
      )
    )
    depart(node, at: 300)
    #expect(
      story.effects.contains(
        .refuse(SessionNumber(UInt64(node.rawValue)), node, "the node was moved to another rack")
      )
    )
    #expect(story.report.lost == [LostAttempt(AttemptID(2).named, on: node)])
    #expect(story.report.nodes == [])
    #expect(story.availability[node] == .absent)
    // Later reports on that stream are ignored.
    story.at(
      301,
      .nodeReported(
        SessionNumber(UInt64(node.rawValue)),
        node,
        NodeReport(ends: [AttemptID(1).end(on: node)])
      )
    )
    #expect(story.report.ends == [])
    depart(node, at: 302)
    #expect(story.effects == [])
  }

  @Test mutating func `an arriving node is welcomed with its own higher generation`() {
    let since = Generation(term: 1, number: 9)
    var commands = RackCommands()
    commands.arrivals = [RegisteredNode(number: 3, name: "n-3", lowestGeneration: since)]
    story.at(1, .masterOrdered(1, commands))
    story.at(2, .nodeConnected(3, .node(3, .cores(4), running: [AttemptID(5).held(on: 3, .cores(1))])))
    #expect(story.effects.contains(.welcome(3, 3, since)))
    #expect(story.report.started.map(\.attempt) == [5])
    #expect(story.report.nodes.map(\.state) == [.up])
  }

  @Test mutating func `a node that arrived before the command is welcomed again`() {
    let since = Generation(term: 1, number: 9)
    story.at(1, .nodeConnected(3, .node(3, .cores(4))))
    #expect(story.effects.contains(.welcome(3, 3, Generation(term: 1, number: 1))))
    var commands = RackCommands()
    commands.arrivals = [RegisteredNode(number: 3, name: "n-3", lowestGeneration: since)]
    story.at(2, .masterOrdered(1, commands))
    #expect(story.effects.contains(.welcome(3, 3, since)))
  }

  @Test mutating func `the rack still has a deadline after an expected node never arrived`() {
    var commands = RackCommands()
    commands.arrivals = [
      RegisteredNode(number: 3, name: "n-3", lowestGeneration: Generation(term: 1, number: 9))
    ]
    story.at(1, .masterOrdered(1, commands))
    for second in 1...11 as ClosedRange<Int64> { story.at(1_000 * second, .nodeBeat(1, 1), .nodeBeat(2, 2)) }
    story.at(12_000)
    #expect(story.core.nextDeadline != nil)
  }
}
