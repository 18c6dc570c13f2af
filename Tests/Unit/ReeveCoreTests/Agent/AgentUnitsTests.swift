import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: custom resources") struct AgentUnitsTests {
  private func agent(running: [RecoveredAttempt] = []) -> AgentStory {
    var story = AgentStory(
      AgentCore(
        name: "n-7",
        address: "n-7:1",
        incarnation: 1,
        total: .cores(8),
        units: [CustomResourceAmount("gpu", ids: ["0", "1", "2"]), CustomResourceAmount("licence", 2)],
        running: running,
        settings: .ofStories,
        at: .ms(0)
      )
    )
    story.at(0, .placed(7), .rackConnected(1), .rackWelcomed(1, 1))
    return story
  }

  private func commands(_ attempts: [AttemptID], asking request: PlacementRequest) -> NodeCommands {
    var template = TaskTemplate.needing(.cores(1)).numbered(1)
    template.template.placement = request
    var commands = NodeCommands()
    commands.launches = .of(attempts, as: 1, carrying: [template])
    return commands
  }

  private func got(_ story: AgentStory) -> [[CustomResourceAmount]] {
    story.effects.flatMap { effect -> [[CustomResourceAmount]] in
      guard case .spawn(let spawns) = effect else { return [] }
      return spawns.map(\.units)
    }
  }

  @Test func `each attempt gets its own units, and released units are reused`() {
    var story = agent()
    let request = PlacementRequest(units: [
      CustomResourceAmount("gpu", 2), CustomResourceAmount("licence", 1),
    ])
    story.at(1, .rackOrdered(1, commands([1, 2], asking: request)))
    #expect(
      got(story) == [[CustomResourceAmount("gpu", ids: ["0", "1"]), CustomResourceAmount("licence", 1)]]
    )
    story.at(2, .ended(AttemptID(1).end(on: 7)))
    #expect(
      got(story) == [[CustomResourceAmount("gpu", ids: ["0", "1"]), CustomResourceAmount("licence", 1)]]
    )
  }

  @Test func `recovered attempts keep their units, and the registration reports them`() {
    let kept = RecoveredAttempt(
      start: AttemptID(50).start(on: 0),
      resources: .cores(1),
      units: [CustomResourceAmount("gpu", ids: ["1"])]
    )
    var story = agent(running: [kept])
    let registration = story.effects.compactMap { if case .state(_, let said) = $0 { said } else { nil } }
      .first
    #expect(
      registration?.running.map(\.placement) == [PlacementRequest(units: [CustomResourceAmount("gpu", 1)])]
    )
    #expect(
      registration?.units == [
        CustomResourceAmount("gpu", ids: ["0", "1", "2"]), CustomResourceAmount("licence", 2),
      ]
    )
    story.at(
      1,
      .rackOrdered(1, commands([1], asking: PlacementRequest(units: [CustomResourceAmount("gpu", 2)])))
    )
    #expect(got(story) == [[CustomResourceAmount("gpu", ids: ["0", "2"])]])
  }

  @Test func `a request for more units than the node has is refused`() {
    var story = agent()
    story.at(
      1,
      .rackOrdered(1, commands([1], asking: PlacementRequest(units: [CustomResourceAmount("gpu", 4)])))
    )
    #expect(story.reported.refused == [AttemptID(1).named])
  }

  @Test func `an exclusive attempt waits for an empty node and keeps others waiting`() {
    var story = agent()
    story.at(1, .rackOrdered(1, commands([1], asking: .none)))
    story.at(2, .rackOrdered(1, commands([2], asking: PlacementRequest(isExclusive: true))))
    #expect(got(story).isEmpty)
    story.at(3, .ended(AttemptID(1).end(on: 7)))
    #expect(story.spawned == [2])
    story.at(4, .rackOrdered(1, commands([3], asking: .none)))
    #expect(story.spawned == [])
  }
}
