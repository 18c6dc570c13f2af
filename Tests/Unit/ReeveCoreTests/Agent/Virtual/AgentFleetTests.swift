import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

extension AgentFleet: SelfChecking {}

@Suite("Agent fleet") struct AgentFleetTests {
  /// Three nodes with four cores. The first two are welcomed, each on its own session 1.
  var story = Story(
    AgentFleet(
      (0..<3).map { i in
        AgentCore(
          name: "n-\(i)",
          address: "a:1",
          incarnation: UInt64(i + 1),
          total: .cores(4),
          settings: .ofStories,
          at: .ms(0)
        )
      }
    )
  )

  init() {
    for index in [0, 1] {
      story.at(
        0,
        .init(index, .placed(NodeNumber(UInt32(index + 1)))),
        .init(index, .rackConnected(1)),
        .init(index, .rackWelcomed(1, 1))
      )
    }
  }

  private func launch(_ attempts: AttemptID...) -> AgentEvent {
    .rackOrdered(1, .launch(.of(attempts, as: 1, carrying: [oneCore])))
  }

  /// The indices of the agents that had effects in the last turn.
  private var indices: [Int] {
    story.effects.compactMap { if case .agent(let index, _) = $0 { index } else { nil } }
  }

  @Test mutating func `each agent handles only its own events and returns its own effects`() {
    story.at(1, .init(0, launch(1, 2)), .init(1, launch(3)), .init(2, launch(4)))
    let spawned = story.effects.compactMap { effect -> [Int: [AttemptID]]? in
      if case .agent(let index, .spawn(let spawns)) = effect { [index: spawns.map(\.attempt)] } else { nil }
    }
    #expect(spawned == [[0: [1, 2]], [1: [3]]])
    story.at(2, .init(1, .ended(AttemptID(3).end(on: 2))), .init(0, .ended(AttemptID(1).end(on: 1))))
    #expect(indices == [1, 0])
  }

  @Test mutating func `only agents with a due deadline take a turn`() {
    let limited = TaskTemplate.needing(.cores(1), timeLimit: .milliseconds(50)).numbered(2)
    for (index, ms) in [(0, 1), (1, 3)] as [(Int, Int64)] {
      story.at(ms, .init(index, .rackOrdered(1, .launch(.of([9], as: 2, carrying: [limited])))))
      story.at(ms, .init(index, .started(9, .ms(ms))))
    }
    #expect(story.core.nextDeadline == Now.ms(51).boot)
    story.at(51)
    #expect(indices == [0])
    story.at(53)
    #expect(indices == [1])
  }

  @Test mutating func `each agent obeys the generation of its own rack`() {
    story.at(1, .init(0, .rackConnected(2)), .init(0, .rackWelcomed(2, 5)))
    #expect(story.effects.contains(.agent(0, .obey(5))))
    story.at(2, .init(1, .rackConnected(2)), .init(1, .rackWelcomed(2, 3)))
    #expect(story.effects.contains(.agent(1, .obey(3))))
    story.at(3, .init(0, .rackConnected(3)), .init(0, .rackWelcomed(3, 4)))
    #expect(story.effects.contains { if case .agent(0, .disconnect) = $0 { true } else { false } })
  }
}
