import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: preemption for custom resources and exclusive nodes") struct RackExtrasPreemptionTests {
  /// Two nodes with four cores. Node 1 also has a GPU.
  private var story = RackStory(RackCore(.patient))
  private let gpu = PlacementRequest(units: [CustomResourceAmount("gpu", 1)])
  private let alone = PlacementRequest(isExclusive: true)

  init() {
    var first = NodeRegistration.node(1, .cores(4))
    first.units = [CustomResourceAmount("gpu", 1)]
    story.turn(
      .ms(0),
      [
        .masterConnected(1, .rack(1, nodes: [1, 2], nodeTimeout: .seconds(60))), .nodeConnected(1, first),
        .nodeConnected(2, .node(2, .cores(4))),
      ]
    )
    story.at(
      1,
      .masterOrdered(
        1,
        .ask(about: [Shape(.cores(1), [], gpu), Shape(.cores(1), [], alone), Shape(.cores(1))])
      )
    )
  }

  /// Launches attempts of one core with priority 0, and reports their starts.
  private mutating func run(_ attempts: [AttemptID], asking request: PlacementRequest = .none, batch: UInt64)
  {
    var template = TaskTemplate.needing(.cores(1)).numbered(TemplateNumber(UInt32(batch)))
    template.template.placement = request
    template.role = 1
    story.at(
      1_000 * Int64(batch),
      .masterOrdered(1, .launch(batch, .of(attempts, as: template.number, carrying: [template])))
    )
    for (node, launched) in story.launched.sorted(by: { $0.value[0] < $1.value[0] }) {
      let starts = launched.map { $0.start(on: node, at: .ms(Int64($0.rawValue) * 1_000)) }
      story.at(
        1_000 * Int64(launched[0].rawValue),
        .nodeReported(SessionNumber(UInt64(node.rawValue)), node, NodeReport(starts: starts))
      )
    }
  }

  private mutating func hold(_ id: UInt64, of shape: ShapeNumber, at ms: Int64, preempting: Bool = true) {
    var commands = RackCommands()
    commands.reservations = [
      ReservationRequest(
        id: ReservationID(id),
        shape: shape,
        preemption: preempting ? .init(role: 1, below: 1) : nil
      )
    ]
    story.at(ms, .masterOrdered(1, commands))
  }

  private var killed: [AttemptID] { story.commands.values.flatMap { $0.kills.map(\.attempt) }.sorted() }

  @Test mutating func `for a GPU, the attempt that uses it is preempted, even if cores are free`() {
    run([1], asking: gpu, batch: 1)
    run([2], batch: 2)
    hold(1, of: 0, at: 20_000)
    #expect(killed == [1])
    story.at(20_001, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1, .preempted)])))
    #expect(story.report.grantedReservations == [GrantedReservation(id: 1, node: 1)])
  }

  @Test mutating func `for an exclusive node, all attempts on one node are preempted`() {
    run([1, 2, 3, 4, 5, 6], batch: 1)
    hold(1, of: 1, at: 20_000)
    #expect(killed == [5, 6], "the node with least to lose")
  }

  @Test mutating func `freed resources go to the preemptor, and not to another request`() {
    run([1, 2, 3, 4, 5, 6, 7, 8], batch: 1)
    hold(1, of: 1, at: 20_000)
    #expect(killed == [5, 6, 7, 8])
    #expect(story.availability[1] == .preempting)
    story.at(20_001, .nodeReported(1, 1, NodeReport(ends: [AttemptID(8).end(on: 1, .preempted)])))
    hold(2, of: 2, at: 20_002, preempting: false)
    #expect(story.report.lostReservations == [2])
    story.at(
      20_003,
      .nodeReported(1, 1, NodeReport(ends: (5...7).map { AttemptID($0).end(on: 1, .preempted) }))
    )
    #expect(story.report.grantedReservations == [GrantedReservation(id: 1, node: 1)])
    #expect(killed == [])
  }
}
