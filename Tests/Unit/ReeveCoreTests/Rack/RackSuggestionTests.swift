import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: reserved nodes and suggestions") struct RackSuggestionTests {
  var story = RackStory.rack([1, 2], .cores(4))

  private func close(nodes: [NodeNumber]) -> RackEvent {
    var commands = RackCommands()
    commands.closedNodes = nodes
    return .masterOrdered(1, commands)
  }

  /// Launches an attempt that fills a node.
  private func launch(_ attempt: AttemptID, suggesting node: NodeNumber? = nil) -> RackEvent {
    var commands = RackCommands.launch(attempt.rawValue, .of([attempt], as: 4, carrying: [fourCores]))
    if let node { commands.suggestions = [NodeSuggestion(attempt: attempt, node: node, cause: .beside)] }
    return .masterOrdered(1, commands)
  }

  @Test mutating func `a reserved node takes only suggested launches`() {
    story.at(1, close(nodes: [1]), launch(1), launch(2))
    #expect(story.launched == [2: [1]])
    story.at(2, launch(3, suggesting: 1))
    #expect(story.launched == [1: [3]])
    story.at(3, .nodeReported(1, 1, NodeReport(starts: [AttemptID(3).start(on: 1)])))
    #expect(story.report.started.map(\.placement.cause) == [.beside])
  }

  @Test mutating func `launches that came before the reservation can still use the node`() {
    story.at(1, launch(1), close(nodes: [1, 2]), launch(2))
    #expect(story.launched == [1: [1]])
  }

  @Test mutating func `a node is reserved until the next list, or until the session ends`() {
    story.at(1, close(nodes: [1, 2]), launch(1), launch(2))
    story.at(2, close(nodes: [1]))
    #expect(story.launched == [2: [1]])
    story.at(3, .masterDisconnected(1))
    #expect(story.launched == [1: [2]])
  }

  @Test(arguments: [2, 9] as [NodeNumber])
  mutating func `the rack chooses the node if the suggested one is full or unknown`(node: NodeNumber) {
    story.at(1, launch(1, suggesting: 2), launch(2, suggesting: node))
    #expect(story.launched == [2: [1], 1: [2]])
  }

  @Test mutating func `a request gets a reserved node only with a suggestion`() {
    var commands = RackCommands.ask([.cores(1)])
    commands.reservations = [
      ReservationRequest(id: 1, shape: 0), ReservationRequest(id: 2, shape: 0, suggestedNode: 2),
    ]
    story.at(1, close(nodes: [1, 2]), .masterOrdered(1, commands))
    #expect(story.report.lostReservations == [1])
    #expect(story.report.grantedReservations == [GrantedReservation(id: 2, node: 2)])
  }
}
