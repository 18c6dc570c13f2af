import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: reservations") struct RackReservationTests {
  var story = RackStory.rack([1, 2])

  /// Runs attempts 1 and 2 with four cores on nodes 1 and 2. Shape 0 is one core, shape 1 is six.
  private mutating func fillHalf() {
    story.at(1, .masterOrdered(1, .ask([.cores(1), .cores(6), .cores(8)])))
    for i in 1...2 as ClosedRange<UInt64> {
      let template = TaskTemplate.needing(.cores(4))
      let number = TemplateNumber(UInt32(10 + i))
      var commands = RackCommands.launch(
        i,
        .of([AttemptID(i)], as: number, carrying: [template.numbered(number)])
      )
      if i == 2 {
        story.at(2, .masterOrdered(1, .reservation(99, of: 2)))
        commands.reservationUses = [ReservationUse(attempt: 2, reservation: 99)]
        commands.releases = [99]
      }
      story.at(2, .masterOrdered(1, commands))
      let node = NodeNumber(UInt32(i))
      #expect(story.launched == [node: [AttemptID(i)]])
      story.report(NodeReport(starts: [AttemptID(i).start(on: node)]), from: node, at: 3)
    }
  }

  @Test mutating func `a reservation that fits is granted at once, and its resources aren't offered`() {
    story.at(1, .masterOrdered(1, .ask([.cores(6)])))
    story.at(2, .masterOrdered(1, .reservation(1, of: 0)))
    #expect(story.report.grantedReservations == [GrantedReservation(id: 1, node: 1)])
    #expect(story.offered == [1: .cores(2)])
    story.at(20, .masterOrdered(1, .release([1])))
    #expect(story.offered == [1: .cores(8)])
  }

  @Test mutating func `a reservation that fits nowhere is refused`() {
    fillHalf()
    story.at(10, .masterOrdered(1, .reservation(1, of: 1)))
    #expect(story.report.lostReservations == [1])
  }

  @Test mutating func `a launch uses its reservation, and the rest becomes free`() {
    story.at(1, .masterOrdered(1, .ask([.cores(6)])))
    story.at(2, .masterOrdered(1, .reservation(1, of: 0)))
    story.at(3, .masterOrdered(1, .reservation(2, of: 0)))
    #expect(story.report.grantedReservations == [GrantedReservation(id: 2, node: 2)])
    var commands = RackCommands.launch(1, .of([1], as: 1, carrying: [oneCore]))
    commands.reservationUses = [ReservationUse(attempt: 1, reservation: 2)]
    commands.releases = [2]
    story.at(4, .masterOrdered(1, commands))
    #expect(story.launched == [2: [1]])
    story.at(20)
    #expect(story.offered == [2: .cores(7)])
  }

  @Test mutating func `a lost node ends its reservations`() {
    fillHalf()
    story.at(10, .masterOrdered(1, .reservation(1, of: 0)))
    #expect(story.report.grantedReservations == [GrantedReservation(id: 1, node: 1)])
    story.at(12, .nodeDisconnected(1, 1))
    for second in 1...10 as ClosedRange<Int64> { story.at(20 + 1_000 * second, .nodeBeat(2, 2)) }
    #expect(story.report.lostReservations == [1])
  }

  @Test mutating func `reservations end with the master's session`() {
    story.at(1, .masterOrdered(1, .ask([.cores(8)])))
    story.at(2, .masterOrdered(1, .reservation(1, of: 0)))
    story.at(3, .masterDisconnected(1))
    story.at(4, .masterConnected(2, .rack(1, nodes: [1, 2])))
    #expect(story.registration?.offer?.nodes.map(\.free) == [.cores(8), .cores(8)])
  }

  @Test mutating func `the latest attempts are preempted, within the given roles and amounts`() {
    story = .rack([1])
    story.at(1, .masterOrdered(1, .ask([.cores(4)])))
    for i in 1...8 as ClosedRange<UInt64> {
      var template = oneCore
      template.number = TemplateNumber(UInt32(i))
      template.role = RoleNumber(i <= 5 ? 1 : 2)
      story.at(
        1,
        .masterOrdered(1, .launch(i, .of([AttemptID(i)], as: template.number, carrying: [template])))
      )
    }
    story.at(2, .nodeReported(1, 1, NodeReport(starts: (1...8).map { AttemptID($0).start(on: 1) })))
    story.at(3, .masterOrdered(1, .reservation(1, of: 0)))
    #expect(story.commands[1]?.kills == nil)
    // Three cores aren't enough, so no attempt is preempted.
    story.at(4, .masterOrdered(1, .reservation(1, of: 0, takes: [.init(role: 1, limit: .cores(3))])))
    #expect(story.commands[1]?.kills == nil)
    story.at(5, .masterOrdered(1, .reservation(1, of: 0, takes: [.init(role: 1, limit: .cores(4))])))
    #expect(
      story.commands[1]?.kills
        == [2, 3, 4, 5].map { KillCommand(attempt: AttemptID($0), reason: .preempted) }.reversed()
    )
    // Repeating the command changes nothing.
    story.at(6, .masterOrdered(1, .reservation(1, of: 0, takes: [.init(role: 1, limit: .cores(4))])))
    #expect(story.commands[1]?.kills == nil)
    story.at(7, .nodeReported(1, 1, NodeReport(ends: (2...5).map { AttemptID($0).end(on: 1, .preempted) })))
    #expect(story.report.grantedReservations == [GrantedReservation(id: 1, node: 1)])
  }

  @Test mutating func `the master can add roles to attempts that a node has registered`() {
    let held = AttemptID(7).held(on: 1, .cores(8))
    story = RackStory(RackCore(.prompt))
    story.at(
      0,
      .masterConnected(1, .rack(1, nodes: [1])),
      .nodeConnected(1, .node(1, .cores(8), running: [held]))
    )
    story.at(1, .masterOrdered(1, .ask([.cores(8)])))
    var commands = RackCommands.reservation(1, of: 0, takes: [.init(role: 3, limit: .cores(8))])
    story.at(2, .masterOrdered(1, commands))
    #expect(story.commands[1]?.kills == nil)
    commands.attemptFacts = [AttemptFacts(attempt: 7, role: 3)]
    story.at(3, .masterOrdered(1, commands))
    #expect(story.commands[1]?.kills == [KillCommand(attempt: 7, reason: .preempted)])
  }
}

extension RackStory {
  /// Reports for `node`, whose session has the same number.
  fileprivate mutating func report(_ report: NodeReport, from node: NodeNumber, at ms: Int64) {
    at(ms, .nodeReported(SessionNumber(UInt64(node.rawValue)), node, report))
  }
}

extension RackCommands {
  /// Requests `count` reservations with the IDs from `id` on.
  fileprivate static func reservation(
    _ id: UInt64,
    of shape: ShapeNumber,
    count: UInt64 = 1,
    takes: [ReservationRequest.ReclaimLimit] = []
  ) -> RackCommands {
    var commands = RackCommands()
    commands.reservations = (id..<id + count).map {
      ReservationRequest(id: ReservationID($0), shape: shape, reclaimLimits: takes)
    }
    return commands
  }

  fileprivate static func release(_ ids: [UInt64]) -> RackCommands {
    var commands = RackCommands()
    commands.releases = ids.map { ReservationID($0) }
    return commands
  }
}
