import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: unhealthy nodes") struct RackHealthTests {
  var story = RackStory.rack([1, 2])
  private let ill = NodeHealth(problem: "disk full")
  private let whole = TaskTemplate.needing(.cores(8)).numbered(5)

  @Test mutating func `an unhealthy node gets no tasks and isn't offered until it is healthy`() {
    story.at(1, .masterOrdered(1, .ask([.cores(8)])))
    story.at(20, .nodeReported(1, 1, NodeReport(health: ill)))
    #expect(story.availability == [1: .outOfService])
    #expect(story.report.nodes.map(\.health) == [ill] && story.report.nodes.map(\.state) == [.up])
    story.at(21, .masterOrdered(1, .launch(1, .of([11, 12], as: 5, carrying: [whole]))))
    #expect(story.launched == [2: [11]])
    story.at(22, .nodeReported(1, 1, NodeReport(health: .healthy)))
    #expect(story.launched == [1: [12]])
    #expect(story.report.nodes.map(\.health) == [.healthy])
  }

  @Test mutating func `launches refused by an unhealthy node move, and its running tasks continue`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([11, 12], as: 1, carrying: [oneCore]))))
    #expect(story.launched == [1: [11, 12]])
    story.at(2, .nodeReported(1, 1, NodeReport(starts: [AttemptID(11).start(on: 1)])))
    story.at(
      3,
      .nodeReported(1, 1, NodeReport(refused: [TaskAttempt(attempt: 12, task: 12)], health: ill))
    )
    #expect(story.launched == [2: [12]])
    #expect(story.commands[1]?.kills ?? [] == [])
    story.at(4, .nodeReported(1, 1, NodeReport(ends: [AttemptID(11).end(on: 1)])))
    #expect(story.report.ends.map(\.attempt) == [11])
  }

  @Test mutating func `reservations on an unhealthy node end`() {
    story.at(1, .masterOrdered(1, .ask([.cores(8)])))
    var order = RackCommands()
    order.reservations = [ReservationRequest(id: 1, shape: 0)]
    story.at(2, .masterOrdered(1, order))
    let node = story.report.grantedReservations.first?.node ?? 0
    let session = SessionNumber(UInt64(node.rawValue))
    story.at(20, .nodeReported(session, node, NodeReport(health: ill)))
    #expect(story.report.lostReservations == [1])
  }

  @Test mutating func `launches that fit on no healthy node are returned`() {
    story.at(1, .nodeReported(2, 2, NodeReport(health: ill)))
    story.at(2, .masterOrdered(1, .launch(1, .of([11, 12], as: 5, carrying: [whole]))))
    #expect(story.launched == [1: [11]])
    story.at(3, .nodeReported(1, 1, NodeReport(health: ill)))
    #expect(story.report.returned.map(\.attempt) == [12])
  }

  @Test mutating func `a registration can report a node as unhealthy, and the next one as healthy`() {
    var registration = NodeRegistration.node(1, .cores(8), serial: 1)
    registration.health = ill
    story.at(1, .nodeConnected(3, registration))
    #expect(story.report.nodes.map(\.health) == [ill])
    story.at(2, .masterOrdered(1, .launch(1, .of([11], as: 5, carrying: [whole]))))
    #expect(story.launched == [2: [11]])
    story.at(3, .nodeConnected(4, .node(1, .cores(8), serial: 2)))
    story.at(4, .masterOrdered(1, .launch(2, .of([12], as: 5))))
    #expect(story.launched == [1: [12]])
  }
}
