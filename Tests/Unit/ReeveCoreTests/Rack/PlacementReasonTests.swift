import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: placement reasons") struct PlacementReasonTests {
  var story = RackStory.rack([1, 2, 3])

  private func reasons(_ starts: [TaskStart]) -> [PlacementReason] { starts.map(\.placement) }

  @Test mutating func `a start reports the best fit, the number of choices and the time since the launch`() {
    story.at(10, .masterOrdered(1, .launch(1, .of([11], as: 1, carrying: [oneCore]))))
    #expect(story.launched == [1: [11]])
    story.at(40, .nodeReported(1, 1, NodeReport(starts: [AttemptID(11).start(on: 1, at: .ms(35))])))
    #expect(reasons(story.report.started) == [PlacementReason(.bestFit, choices: 3, lead: 25)])
    #expect(story.report.started[0].placement.sent(before: .ms(35)) == .ms(10))
    // The reason is reported once, so the end doesn't repeat it.
    story.at(50, .nodeReported(1, 1, NodeReport(ends: [AttemptID(11).end(on: 1)])))
    #expect(story.report.ends.map(\.placement) == [.unknown])
  }

  @Test mutating func `an attempt that couldn't start has its placement reason in its end`() {
    story.at(10, .masterOrdered(1, .launch(1, .of([11], as: 1, carrying: [oneCore]))))
    var end = AttemptID(11).end(on: 1, .couldNotStart)
    end.started = .ms(3)
    story.at(20, .nodeReported(1, 1, NodeReport(ends: [end])))
    #expect(story.report.ends.map(\.placement) == [PlacementReason(.bestFit, choices: 3, lead: 0)])
  }

  @Test mutating func `a launch into a reservation has its own placement reason`() {
    story.at(1, .masterOrdered(1, .ask([.cores(8)])))
    for (id, preempts) in [(ReservationID(1), true), (ReservationID(2), false)] {
      var order = RackCommands()
      order.reservations = [
        ReservationRequest(id: id, shape: 0, preemption: preempts ? .init(role: 1, below: 1) : nil)
      ]
      story.at(Int64(10 * id.rawValue), .masterOrdered(1, order))
      let node = story.report.grantedReservations.first?.node ?? 0
      let template = TaskTemplate.needing(.cores(8)).numbered(8)
      let attempt = AttemptID(20 + id.rawValue)
      var use = RackCommands.launch(id.rawValue, .of([attempt], as: 8, carrying: [template]))
      use.reservationUses = [ReservationUse(attempt: attempt, reservation: id)]
      use.releases = [id]
      story.at(Int64(10 * id.rawValue + 5), .masterOrdered(1, use))
      #expect(story.launched == [node: [attempt]])
      let start = attempt.start(on: node, at: .ms(Int64(10 * id.rawValue + 5)))
      story.at(
        Int64(10 * id.rawValue + 6),
        .nodeReported(SessionNumber(UInt64(node.rawValue)), node, NodeReport(starts: [start]))
      )
      #expect(reasons(story.report.started) == [PlacementReason(preempts ? .gathered : .pinned)])
    }
  }

  @Test mutating func `a new rack scheduler doesn't know the reasons, the old one repeats them`() {
    story.at(10, .masterOrdered(1, .launch(1, .of([11], as: 1, carrying: [oneCore]))))
    story.at(11, .nodeReported(1, 1, NodeReport(starts: [AttemptID(11).start(on: 1, at: .ms(11))])))
    story.at(12, .masterConnected(2, .rack(1, nodes: [1, 2, 3])))
    #expect(reasons(story.registration?.started ?? []) == [PlacementReason(.bestFit, choices: 3, lead: 1)])
    var other = RackStory(RackCore(.prompt))
    let running = AttemptID(11).held(on: 1, .cores(1), since: .ms(11))
    other.at(
      0,
      .masterConnected(1, .rack(2, nodes: [1])),
      .nodeConnected(1, .node(1, .cores(8), running: [running]))
    )
    #expect(reasons(other.registration?.started ?? []) == [.unknown])
  }
}
