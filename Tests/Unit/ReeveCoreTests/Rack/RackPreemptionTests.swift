import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: preemption by priority") struct RackPreemptionTests {
  /// Two nodes with four cores.
  var story = RackStory.rack([1, 2], .cores(4), .patient, nodeTimeout: .seconds(60))

  /// Runs one attempt of one core for each priority. They start one second apart.
  ///
  /// The clock of node 1 is an hour ahead, which must not make its attempts look new.
  private mutating func run(_ priorities: [Int32], from first: Int = 1, role: RoleNumber = 1) {
    let launchedAt = Int64(first) * 1_000
    story.at(launchedAt, .masterOrdered(1, .ask([.cores(1), .cores(4), .cores(2)])))
    var template = oneCore
    template.number = TemplateNumber(role.rawValue)
    template.role = role
    var batch = LaunchBatch()
    batch.carry(template)
    for (i, priority) in priorities.enumerated() {
      batch.add(AttemptID(UInt64(first + i)), as: template.number)
      batch.launches[i].priority = priority
    }
    story.at(launchedAt, .masterOrdered(1, .launch(UInt64(first), batch)))
    for (node, attempts) in story.launched.sorted(by: { $0.key < $1.key }) {
      for attempt in attempts.sorted() {
        let ms = Int64(attempt.rawValue) * 1_000
        let start = attempt.start(on: node, at: .ms(node == 1 ? ms + 3_600_000 : ms))
        story.at(ms, .nodeReported(SessionNumber(UInt64(node.rawValue)), node, NodeReport(starts: [start])))
      }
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

  /// Asks in one batch for a reservation of each shape, with its suggested node.
  private mutating func suggest(
    _ requests: [(shape: ShapeNumber, node: NodeNumber)],
    from firstID: Int = 1,
    reserved: [NodeNumber] = [],
    stopping: [AttemptID] = []
  ) {
    var commands = RackCommands()
    commands.closedNodes = reserved
    commands.reservations = requests.enumerated().map { i, request in
      ReservationRequest(
        id: ReservationID(UInt64(firstID + i)),
        shape: request.shape,
        suggestedNode: request.node,
        preemption: .init(role: 1, below: 9),
        stoppingMembers: stopping
      )
    }
    story.at(20_000, .masterOrdered(1, commands))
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

  @Test mutating func `a node keeps the memory of a preemptor from the kill until the release`() {
    story = RackStory.rack([1], .cores(1, memory: 4), .patient, nodeTimeout: .seconds(60))
    run([0])
    story.at(19_000, .masterOrdered(1, .ask([.cores(1), .cores(4), .cores(2), .cores(1, memory: 3)])))
    hold(1, of: 3, below: 1, at: 20_000)
    #expect(story.commands[1]?.promisedMemory == [PromisedMemory(node: 1, bytes: 3 << 30, ending: [])])
    story.at(20_001, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1, .preempted)])))
    #expect(story.commands[1]?.promisedMemory == nil)
    var commands = RackCommands()
    commands.releases = [1]
    story.at(20_002, .masterOrdered(1, commands))
    #expect(story.commands[1]?.promisedMemory == [])
  }

  @Test mutating func `only lower priorities are preempted, and none if that isn't enough`() {
    run([5, 5, 5, 0, 5, 5, 5, 5])
    hold(1, of: 0, below: 5, at: 20_000)
    #expect(killed == [4])
    hold(2, of: 2, below: 5, at: 20_001)
    #expect(killed == [])
    #expect(story.report.lostReservations == [2])
    hold(3, of: 0, below: 0, at: 20_002)
    #expect(story.report.lostReservations == [3])
  }

  @Test mutating func `a request leaves a later one its suggested node, even if that loses more work`() {
    run([0, 5, 5, 5])
    run([5, 5, 0, 0], from: 5)
    suggest([(0, 1), (2, 2)])
    #expect(killed == [1, 7, 8])
  }

  @Test mutating func `a request can use the reserved node that an equal one has declined`() {
    run([0, 5, 5, 5])
    run([5, 5, 5, 0], from: 5)
    suggest([(0, 1)], reserved: [1])
    #expect(killed == [8])
    suggest([(0, 2)], from: 2, reserved: [1])
    #expect(killed == [1])
  }

  @Test mutating func `a request waits for the member of a gang that is being stopped`() {
    run([0, 5, 5, 5])
    run([3, 3, 3, 3], from: 5)
    suggest([(2, 1)], stopping: [2])
    #expect(killed == [1])
    story.at(20_001, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1, .preempted)])))
    #expect(killed == [] && story.report.grantedReservations == [])
    story.at(20_002, .nodeReported(1, 1, NodeReport(ends: [AttemptID(2).end(on: 1, .gangStopped)])))
    #expect(story.report.grantedReservations == [GrantedReservation(id: 1, node: 1)])
  }

  @Test mutating func `other roles are not preempted`() {
    run([0, 0, 0, 0, 0, 0, 0, 0])
    hold(1, of: 0, below: 9, role: 2, at: 20_000)
    #expect(killed == [])
    #expect(story.report.lostReservations == [1])
  }

  @Test mutating func `each attempt is preempted for one request only`() {
    run([0, 0, 0, 0, 0, 0, 0, 0])
    hold(1, of: 1, below: 1, at: 20_000)
    #expect(killed == [5, 6, 7, 8])
    hold(2, of: 1, below: 1, at: 20_001)
    #expect(killed == [1, 2, 3, 4])
    hold(3, of: 0, below: 1, at: 20_002)
    #expect(killed == [])
    #expect(story.report.lostReservations == [3])
  }

  @Test mutating func `a changed priority of a running attempt counts`() {
    run([0, 0, 0, 0, 0, 0, 0, 0])
    var commands = RackCommands()
    commands.attemptFacts = [
      AttemptFacts(attempt: 8, role: 1, priority: 7), AttemptFacts(attempt: 7, role: 1, priority: 7),
    ]
    story.at(10_000, .masterOrdered(1, commands))
    hold(1, of: 0, below: 7, at: 20_000)
    #expect(killed == [6])
  }

  @Test mutating func `a member weighs the work of its whole gang`() {
    run([0, 0, 0, 0, 0, 0, 0, 0])
    var commands = RackCommands()
    commands.attemptFacts = [AttemptFacts(attempt: 8, role: 1, nodes: 2)]
    story.at(10_000, .masterOrdered(1, commands))
    hold(1, of: 0, below: 7, at: 20_000)
    #expect(killed == [7])
  }

  @Test mutating func `an offer lists the lowest priority of each role`() {
    run([5, 2, 5])
    run([7], from: 4, role: 2)
    story.at(9_000, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(
      story.report.offer?.lowestPriorities == [.init(role: 1, priority: 2), .init(role: 2, priority: 7)]
    )
    story.at(10_000, .nodeReported(1, 1, NodeReport(ends: [AttemptID(2).end(on: 1)])))
    #expect(story.report.offer?.lowestPriorities.map(\.priority) == [5, 7])
  }

  @Test mutating func `the node with the lowest priority is chosen, even if it loses more work`() {
    run([0, 3, 3, 3])
    run([1, 1, 1, 1], from: 5)
    hold(1, of: 0, below: 9, at: 20_000)
    #expect(killed == [1])
  }
}
