import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: placement rule") struct PlacementRuleTests {
  private func rack(_ rule: PlacementRule) -> RackStory {
    var story = RackStory(RackCore(.prompt))
    story.turn(
      .ms(0),
      [
        .masterConnected(1, .rack(1, nodes: [1, 2, 3], placement: rule)),
        .nodeConnected(1, .node(1, .cores(8))), .nodeConnected(2, .node(2, .cores(8))),
        .nodeConnected(3, .node(3, .cores(8))),
      ]
    )
    return story
  }

  private func commands(_ attempts: [AttemptID], asking rule: PlacementRule?, batch: UInt64 = 1)
    -> RackCommands
  {
    var template = TaskTemplate.needing(.cores(1)).numbered(TemplateNumber(UInt32(batch)))
    template.template.placement.rule = rule
    return .launch(batch, .of(attempts, as: template.number, carrying: [template]))
  }

  @Test func `pack fills one node first, and spread uses the nodes in turn`() {
    var story = rack(.pack)
    story.at(1, .masterOrdered(1, commands([1, 2, 3], asking: nil)))
    #expect(story.launched == [1: [1, 2, 3]])
    story = rack(.spread)
    story.at(1, .masterOrdered(1, commands([1, 2, 3, 4], asking: nil)))
    #expect(story.launched == [1: [1, 4], 2: [2], 3: [3]])
  }

  @Test func `a task's rule takes precedence over the cluster's`() {
    var story = rack(.spread)
    story.at(1, .masterOrdered(1, commands([1, 2], asking: .pack)))
    #expect(story.launched == [1: [1, 2]])
    story.at(2, .masterOrdered(1, commands([3, 4], asking: .spread, batch: 2)))
    #expect(story.launched == [2: [3], 3: [4]])
  }

  @Test func `a changed rule also applies to waiting tasks`() {
    var story = rack(.pack)
    story.at(1, .masterOrdered(1, commands((1...24).map { AttemptID($0) }, asking: nil)))
    story.at(2, .masterOrdered(1, commands([25, 26], asking: nil, batch: 2)))
    #expect(story.launched == [:])
    var change = RackCommands()
    change.placement = .spread
    story.at(3, .masterOrdered(1, change))
    let ends = [(1, 1), (2, 1), (9, 2), (10, 2)].map { AttemptID($0.0).end(on: NodeNumber($0.1)) }
    story.turn(
      .ms(4),
      [
        .nodeReported(1, 1, NodeReport(ends: [ends[0], ends[1]])),
        .nodeReported(2, 2, NodeReport(ends: [ends[2], ends[3]])),
      ]
    )
    #expect(story.launched == [1: [25], 2: [26]])
  }

  @Test func `shapes with different rules are counted separately`() {
    var story = rack(.pack)
    var asked = commands([], asking: nil)
    asked.shapes = [
      NumberedShape(number: 1, shape: Shape(.cores(1))),
      NumberedShape(number: 2, shape: Shape(.cores(1), [], PlacementRequest(rule: .spread))),
    ]
    story.at(1, .masterOrdered(1, asked))
    story.at(2, .masterOrdered(1, commands((1...24).map { AttemptID($0) }, asking: nil)))
    story.at(100, .masterOrdered(1, commands([25], asking: .spread, batch: 2)))
    #expect(story.report.offer?.backlog == [RackOffer.ShapeBacklog(shape: 2, count: 1)])
  }
}
