import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: custom resources and exclusive nodes") struct RackExtrasTests {
  /// Three nodes with 8 cores. Node 1 has two GPUs, node 2 has one.
  var story = RackStory(RackCore(.prompt))

  init() {
    story.turn(
      .ms(0),
      [.masterConnected(1, .rack(1, nodes: [1, 2, 3])), connected(1, 2), connected(2, 1), connected(3, 0)]
    )
  }

  private func connected(_ node: NodeNumber, _ gpus: Int64, session: UInt64 = 0) -> RackEvent {
    var said = NodeRegistration.node(node, .cores(8))
    said.serial = session
    if gpus > 0 { said.units = [CustomResourceAmount("gpu", gpus)] }
    return .nodeConnected(SessionNumber(UInt64(node.rawValue) + session), said)
  }

  private mutating func launch(_ attempts: [AttemptID], asking request: PlacementRequest, batch: UInt64) {
    var template = TaskTemplate.needing(.cores(1)).numbered(TemplateNumber(UInt32(batch)))
    template.template.placement = request
    story.at(
      Int64(batch),
      .masterOrdered(1, .launch(batch, .of(attempts, as: template.number, carrying: [template])))
    )
  }

  @Test mutating func `a launch goes to a node with free units, or waits for them`() {
    launch([1, 2, 3, 4], asking: PlacementRequest(units: [CustomResourceAmount("gpu", 1)]), batch: 1)
    #expect(story.launched == [2: [1], 1: [2, 3]])
    launch([5], asking: .none, batch: 2)
    #expect(story.launched.count == 1)
    story.at(3, .nodeReported(1, 1, NodeReport(ends: [AttemptID(2).end(on: 1)])))
    #expect(story.launched == [1: [4]])
  }

  @Test mutating func `a launch that needs more units than any node has is returned`() {
    launch([1], asking: PlacementRequest(units: [CustomResourceAmount("gpu", 3)]), batch: 1)
    #expect(story.report.returned == [AttemptID(1).named])
    launch([2], asking: PlacementRequest(units: [CustomResourceAmount("fpga", 1)]), batch: 2)
    #expect(story.report.returned == [AttemptID(2).named])
  }

  @Test mutating func `an exclusive launch gets an idle node, and no other task joins it`() {
    launch([1], asking: .none, batch: 1)
    #expect(story.launched == [3: [1]])
    launch([2], asking: PlacementRequest(isExclusive: true), batch: 2)
    #expect(story.launched == [2: [2]])
    launch((3...20).map { AttemptID($0) }, asking: .none, batch: 3)
    #expect(story.launched[2] == nil && story.launched[1]?.count == 8 && story.launched[3]?.count == 7)
    story.at(4, .nodeReported(2, 2, NodeReport(ends: [AttemptID(2).end(on: 2)])))
    #expect(story.launched == [2: [18, 19, 20]])
  }

  @Test mutating func `launches with anti-affinity go to different nodes, and wait if all have one`() {
    launch([1, 2, 3, 4], asking: PlacementRequest(antiAffinity: "web"), batch: 1)
    #expect(story.launched == [3: [1], 2: [2], 1: [3]])
    launch([5], asking: PlacementRequest(antiAffinity: "db"), batch: 2)
    #expect(story.launched == [3: [5]])
    story.at(3, .nodeReported(2, 2, NodeReport(ends: [AttemptID(2).end(on: 2)])))
    #expect(story.launched == [2: [4]])
  }

  @Test mutating func `units that a registration reports as used are not free`() {
    var said = NodeRegistration.node(1, .cores(8))
    said.serial = 9
    said.units = [CustomResourceAmount("gpu", 2)]
    said.running = [
      NodeRegistration.HeldAttempt(
        start: AttemptID(50).start(on: 1),
        resources: .cores(1),
        placement: PlacementRequest(units: [CustomResourceAmount("gpu", 2)])
      )
    ]
    story.at(1, .nodeConnected(100, said))
    launch([1, 2], asking: PlacementRequest(units: [CustomResourceAmount("gpu", 1)]), batch: 2)
    #expect(story.launched == [2: [1]])
    story.at(3, .nodeReported(100, 1, NodeReport(ends: [AttemptID(50).end(on: 1)])))
    #expect(story.launched == [1: [2]])
  }

  @Test mutating func `an offer lists the custom resources of nodes and their claims`() {
    #expect(story.registration?.offer?.nodes.first?.profile?.units == [CustomResourceAmount("gpu", 2)])
    let request = PlacementRequest(
      units: [CustomResourceAmount("gpu", 2)],
      isExclusive: true,
      antiAffinity: "web"
    )
    launch([1], asking: request, batch: 10)
    var extras = UsedExtras()
    extras.wholeGPUs = 2
    extras.exclusiveCount = 1
    extras.groups = ["web"]
    #expect(story.report.offer?.nodes.map(\.extras) == [extras])
    story.at(20, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(story.report.offer?.nodes == [NodeOffer(node: 1, free: .cores(8))])
  }

  @Test mutating func `a fraction counts on the GPU that the agent has chosen`() {
    let half = CustomResourceAmount(gpuMillis: 500)
    let whole = CustomResourceAmount("gpu", 1)
    launch([1, 2, 3, 4], asking: PlacementRequest(units: [half]), batch: 1)
    #expect(story.launched == [2: [1, 2], 1: [3, 4]])
    var report = NodeReport()
    report.sharedGPUs = [SharedGPUGrant(attempt: 3, device: 0), SharedGPUGrant(attempt: 4, device: 1)]
    story.at(2, .nodeReported(1, 1, report))
    launch([5], asking: PlacementRequest(units: [whole]), batch: 3)
    #expect(story.launched == [:])
    story.at(4, .nodeReported(1, 1, NodeReport(ends: [AttemptID(4).end(on: 1)])))
    #expect(story.launched == [1: [5]])
  }
}
