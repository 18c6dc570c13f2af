import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: two agents with the same name") struct ClashingNamesTests {
  var story = RackStory.rack([1], .cores(4))

  /// The registration of another agent with the same name.
  private func other() -> NodeRegistration {
    var registration = NodeRegistration.node(1, .cores(8))
    registration.incarnation += 100
    return registration
  }

  @Test mutating func `the first agent stays, and the second is refused with the reason`() {
    story.at(1, .nodeConnected(2, other()))
    #expect(
      story.effects.contains {
        if case .refuse(2, 1, let reason) = $0 {
          reason.contains("already") && reason.contains("--name")
        } else {
          false
        }
      }
    )
    story.at(2, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    #expect(story.launched == [1: [1]])
    #expect(!story.effects.contains { if case .order(2, _, _) = $0 { true } else { false } })
  }

  @Test
  mutating func `a second agent is accepted if the first has disconnected or is silent`() {
    story.at(1, .nodeDisconnected(1, 1))
    story.at(2, .nodeConnected(2, other()))
    #expect(story.effects.contains { if case .welcome(2, 1, _) = $0 { true } else { false } })
    story = .rack([1], .cores(4))
    story.at(3_000)
    story.at(3_001, .nodeConnected(2, other()))
    #expect(story.effects.contains { if case .welcome(2, 1, _) = $0 { true } else { false } })
  }
}
