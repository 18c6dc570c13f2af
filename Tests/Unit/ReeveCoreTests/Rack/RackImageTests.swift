import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: images") struct RackImageTests {
  /// Four nodes with two cores. Node 1 has no driver, and the others have Docker.
  var story = RackStory(RackCore(.prompt))
  private var batch: UInt32 = 0
  private static let docker = ["driver": "docker", "images": "registry"]

  init() {
    story.turn(
      .ms(0),
      [
        .masterConnected(1, .rack(1, nodes: [1, 2, 3, 4])), .nodeConnected(1, .node(1, .cores(2))),
        .nodeConnected(2, .node(2, .cores(2), attributes: Self.docker)),
        .nodeConnected(3, .node(3, .cores(2), attributes: Self.docker)),
        .nodeConnected(4, .node(4, .cores(2), attributes: Self.docker)),
      ]
    )
  }

  private static func image(_ name: String, driver: String = "docker", bytes: Int64 = 0) -> NodeImage {
    NodeImage(name: name, driver: driver, bytes: bytes, lastUsed: .none)
  }

  private mutating func hold(_ images: [NodeImage], on node: UInt32, at time: Int64 = 1) {
    var report = NodeReport()
    report.data.images = images
    story.at(time, .nodeReported(SessionNumber(UInt64(node)), NodeNumber(node), report))
  }

  private mutating func launch(
    _ attempts: [AttemptID],
    _ container: ContainerSpec,
    rule: PlacementRule? = nil
  ) {
    batch += 1
    var template = TaskTemplate.needing(.cores(1)).numbered(TemplateNumber(batch))
    template.template.container = container
    template.template.placement.rule = rule
    story.at(
      2,
      .masterOrdered(1, .launch(UInt64(batch), .of(attempts, as: template.number, carrying: [template])))
    )
  }

  @Test mutating func `a launch goes to a node with a driver`() {
    launch([1], ContainerSpec(image: "a"))
    #expect(story.launched == [2: [1]])
  }

  @Test mutating func `launches fill the nodes with their image first, and don't wait for them`() {
    hold([Self.image("a", bytes: 100)], on: 3)
    hold([Self.image("a", bytes: 300), Self.image("b")], on: 4)
    launch([1, 2, 3, 4, 5], ContainerSpec(image: "a"))
    #expect(story.launched == [3: [1, 2], 4: [3, 4], 2: [5]])
  }

  @Test mutating func `a removed image, or that of another driver, attracts no launch`() {
    hold([Self.image("a")], on: 3)
    hold([], on: 3)
    hold([Self.image("a", driver: "podman")], on: 4)
    launch([1], ContainerSpec(image: "a", driver: "docker"))
    #expect(story.launched == [2: [1]])
    launch([2], ContainerSpec(image: "a"))
    #expect(story.launched == [4: [2]])
  }

  @Test mutating func `launches that spread ignore images`() {
    hold([Self.image("a")], on: 3)
    launch([1, 2, 3], ContainerSpec(image: "a"), rule: .spread)
    #expect(Set(story.launched.keys) == [2, 3, 4])
  }

  @Test mutating func `the master gets images after a change, and again in a registration`() {
    hold([Self.image("a")], on: 2, at: 2_000)
    #expect(story.report.nodes.map(\.images) == [[Self.image("a")]])
    var report = NodeReport()
    report.data.figures = DataFigures()
    story.at(4_000, .nodeReported(2, 2, report))
    #expect(story.report.nodes.filter { $0.number == 2 }.map(\.images) == [nil])
    story.at(4_001, .masterConnected(2, .rack(1, nodes: [1, 2, 3, 4])))
    #expect(story.registration?.nodes.map(\.images) == [nil, [Self.image("a")], nil, nil])
  }
}
