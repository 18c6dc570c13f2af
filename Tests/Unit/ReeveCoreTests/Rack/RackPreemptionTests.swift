import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: preemption by priority") struct RackPreemptionTests {
  /// Two nodes with four cores.
  var story = RackStory.rack([1, 2], .cores(4))

  /// Runs one attempt of one core for each priority. They start one second apart.
  private mutating func run(_ priorities: [Int32], from first: Int = 1, role: RoleNumber = 1) {
    story.at(1, .masterOrdered(1, .ask([.cores(1), .cores(4), .cores(2)])))
    var template = oneCore
    template.number = TemplateNumber(role.rawValue)
    template.role = role
    var batch = LaunchBatch()
    batch.carry(template)
    for (i, priority) in priorities.enumerated() {
      batch.add(AttemptID(UInt64(first + i)), as: template.number)
      batch.launches[i].priority = priority
    }
    story.at(2, .masterOrdered(1, .launch(UInt64(first), batch)))
    for (node, attempts) in story.launched.sorted(by: { $0.key < $1.key }) {
      let starts = attempts.map { $0.start(on: node, at: .ms(Int64($0.rawValue) * 1_000)) }
      story.at(3, .nodeReported(SessionNumber(UInt64(node.rawValue)), node, NodeReport(starts: starts)))
    }
  }

  private mutating func hold(
    _ id: UInt64,
    of shape: ShapeNumber,
    below: Int32,
    role: RoleNumber = 1,
    at ms: Int64
  ) {
    var commands = RackCommands()
    commands.reservations = [
      ReservationRequest(
        id: ReservationID(id),
        shape: shape,
        preemption: .init(role: role, below: below)
      )
    ]
    story.at(ms, .masterOrdered(1, commands))
  }

  private var killed: [AttemptID] { story.commands.values.flatMap { $0.kills.map(\.attempt) }.sorted() }

  @Test mutating func `the attempt that loses the least work is preempted and reported`() {
    run([0, 0, 0, 0, 0, 0, 0, 0])
    hold(1, of: 0, below: 1, at: 20_000)
    #expect(killed == [8])
    #expect(story.report.preempted == [PreemptedAttempt(attempt: 8, for: 1)])
    story.at(20_001, .nodeReported(2, 2, NodeReport(ends: [AttemptID(8).end(on: 2, .preempted)])))
    #expect(story.report.grantedReservations == [GrantedReservation(id: 1, node: 2)])
  }

  @Test mutating func `resources freed by preemption go to the preemptor`() {
    run([0, 0, 0, 0, 0, 0, 0, 0])
    hold(1, of: 2, below: 1, at: 20_000)
    #expect(killed == [7, 8])
    story.at(20_001, .masterOrdered(1, .launch(9, .of([9], as: 1))))
    story.at(20_002, .nodeReported(2, 2, NodeReport(ends: [AttemptID(8).end(on: 2, .preempted)])))
    #expect(story.launched == [:], "half of the room is there, and kept")
    story.at(20_003, .nodeReported(2, 2, NodeReport(ends: [AttemptID(7).end(on: 2, .preempted)])))
    #expect(story.report.grantedReservations == [GrantedReservation(id: 1, node: 2)])
    #expect(story.launched == [:])
    var commands = RackCommands()
    commands.releases = [1]
    story.at(20_004, .masterOrdered(1, commands))
    #expect(story.launched == [2: [9]], "let go, it is for those who wait")
  }

  @Test mutating func `only lower priorities are preempted, and none if that isn't enough`() {
    run([5, 5, 5, 0, 5, 5, 5, 5])
    hold(1, of: 0, below: 5, at: 20_000)
    #expect(killed == [4])
    hold(2, of: 2, below: 5, at: 20_001)
    #expect(killed == [])
    #expect(story.report.unheld == [2])
    hold(3, of: 0, below: 0, at: 20_002)
    #expect(story.report.unheld == [3])
  }

  @Test mutating func `other roles are not preempted`() {
    run([0, 0, 0, 0, 0, 0, 0, 0])
    hold(1, of: 0, below: 9, role: 2, at: 20_000)
    #expect(killed == [])
    #expect(story.report.unheld == [1])
  }

  @Test mutating func `each attempt is preempted for one request only`() {
    run([0, 0, 0, 0, 0, 0, 0, 0])
    hold(1, of: 1, below: 1, at: 20_000)
    #expect(killed == [5, 6, 7, 8])
    hold(2, of: 1, below: 1, at: 20_001)
    #expect(killed == [1, 2, 3, 4])
    hold(3, of: 0, below: 1, at: 20_002)
    #expect(killed == [])
    #expect(story.report.unheld == [3])
  }

  @Test mutating func `a changed priority of a running attempt counts`() {
    run([0, 0, 0, 0, 0, 0, 0, 0])
    var commands = RackCommands()
    commands.attemptFacts = [
      AttemptFacts(attempt: 8, role: 1, priority: 7), AttemptFacts(attempt: 7, role: 1, priority: 7),
    ]
    story.at(10, .masterOrdered(1, commands))
    hold(1, of: 0, below: 7, at: 20_000)
    #expect(killed == [6])
  }

  @Test mutating func `a member weighs the work of its whole gang`() {
    run([0, 0, 0, 0, 0, 0, 0, 0])
    var commands = RackCommands()
    commands.attemptFacts = [AttemptFacts(attempt: 8, role: 1, nodes: 2)]
    story.at(10, .masterOrdered(1, commands))
    hold(1, of: 0, below: 7, at: 20_000)
    #expect(killed == [7])
  }

  @Test mutating func `an offer lists the lowest priority of each role`() {
    run([5, 2, 5])
    run([7], from: 4, role: 2)
    #expect(
      story.report.offer?.lowestPriorities == [.init(role: 1, priority: 2), .init(role: 2, priority: 7)]
    )
    story.at(100, .nodeReported(1, 1, NodeReport(ends: [AttemptID(2).end(on: 1)])))
    #expect(story.report.offer?.lowestPriorities.map(\.priority) == [5, 7])
  }

  @Test mutating func `the node with the lowest priority is chosen, even if it loses more work`() {
    run([0, 3, 3, 3])
    run([1, 1, 1, 1], from: 5)
    hold(1, of: 0, below: 9, at: 20_000)
    #expect(killed == [1])
  }
}
