import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: drained nodes") struct RackDrainTests {
  var story = RackStory.rack([1, 2])

  private func services(_ node: NodeNumber, _ isDrained: Bool) -> RackCommands {
    var commands = RackCommands()
    commands.services = [ServiceChange(node: node, isDrained: isDrained)]
    return commands
  }

  @Test mutating func `a drained node gets no tasks and isn't offered until it is resumed`() {
    story.at(1, .masterOrdered(1, .ask([.cores(8)])))
    story.at(20, .masterOrdered(1, services(1, true)))
    #expect(story.availability == [1: .outOfService])
    let whole = TaskTemplate.needing(.cores(8)).numbered(5)
    story.at(21, .masterOrdered(1, .launch(1, .of([11, 12], as: 5, carrying: [whole]))))
    #expect(story.launched == [2: [11]])
    story.at(22, .masterOrdered(1, services(1, false)))
    #expect(story.launched == [1: [12]])
  }

  @Test mutating func `launches that haven't started are recalled, and running tasks continue`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([11], as: 1, carrying: [oneCore]))))
    #expect(story.launched == [1: [11]])
    story.at(2, .nodeReported(1, 1, NodeReport(starts: [AttemptID(11).start(on: 1)])))
    story.at(3, .masterOrdered(1, .launch(2, .of([12], as: 1, carrying: []))))
    #expect(story.launched == [1: [12]])
    story.at(4, .masterOrdered(1, services(1, true)))
    #expect(story.commands[1]?.recalled == [12] && story.commands[1]?.kills == [])
    // The recall arrived in time, so the node returns the launch.
    story.at(20, .nodeReported(1, 1, NodeReport(refused: [TaskAttempt(attempt: 12, task: 12)])))
    #expect(story.launched == [2: [12]])
  }

  @Test mutating func `a preempted task can still be cancelled, and each kill is sent once`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([11], as: 1, carrying: [oneCore]))))
    story.at(2, .nodeReported(1, 1, NodeReport(starts: [AttemptID(11).start(on: 1)])))
    func kills(_ time: Int64, _ reason: FailureReason) -> [FailureReason] {
      var commands = RackCommands()
      commands.kills = [KillCommand(attempt: 11, reason: reason)]
      story.at(time, .masterOrdered(1, commands))
      return (story.commands[1]?.kills ?? []).map(\.reason)
    }
    #expect(kills(20, .preempted) == [.preempted])
    #expect(kills(40, .preempted) == [])
    #expect(kills(60, .cancelled) == [.cancelled])
    #expect(kills(80, .cancelled) == [])
  }

  @Test mutating func `reservations on a drained node end, and no new ones are made there`() {
    story.at(1, .masterOrdered(1, .ask([.cores(8)])))
    var order = RackCommands()
    order.reservations = [ReservationRequest(id: 1, shape: 0)]
    story.at(2, .masterOrdered(1, order))
    let node = story.report.grantedReservations.first?.node ?? 0
    story.at(20, .masterOrdered(1, services(node, true)))
    #expect(story.report.lostReservations == [1])
    order.reservations = [ReservationRequest(id: 2, shape: 0)]
    story.at(40, .masterOrdered(1, order))
    #expect(story.report.grantedReservations.map(\.node) == [3 - node.rawValue].map { NodeNumber($0) })
  }

  @Test mutating func `drained nodes in an assignment count even before they connect`() {
    story = RackStory(RackCore(.prompt))
    story.at(
      0,
      .masterConnected(1, .rack(1, nodes: [1, 2], drained: [2])),
      .nodeConnected(1, .node(1, .cores(8))),
      .nodeConnected(2, .node(2, .cores(8)))
    )
    story.at(
      1,
      .masterOrdered(
        1,
        .launch(1, .of([11, 12], as: 5, carrying: [TaskTemplate.needing(.cores(8)).numbered(5)]))
      )
    )
    #expect(story.launched == [1: [11]])
    // The next assignment has no drained nodes.
    story.at(2, .masterConnected(2, .rack(1, nodes: [1, 2])))
    #expect(story.launched == [2: [12]])
  }

  /// The rack returns them, because otherwise they would wait until the node is resumed.
  @Test mutating func `launches that fit only on the drained node are returned`() {
    story = RackStory(RackCore(.prompt))
    story.at(
      0,
      .masterConnected(1, .rack(1, nodes: [1, 2])),
      .nodeConnected(1, .node(1, .cores(8))),
      .nodeConnected(2, .node(2, .cores(2)))
    )
    let large = TaskTemplate.needing(.cores(8)).numbered(5)
    story.at(1, .masterOrdered(1, .launch(1, .of([11, 12], as: 5, carrying: [large]))))
    #expect(story.launched == [1: [11]])
    story.at(20, .masterOrdered(1, services(1, true)))
    #expect(story.report.returned.map(\.attempt) == [12])
  }
}
