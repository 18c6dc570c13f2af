import ReeveCore
import ReeveModel
import ReeveTestSupport

typealias AgentStory = Story<AgentCore>

extension Story where Subject == AgentCore {
  /// The agent of node 7, started at time 0. The attempts `running` and `ends` are recovered.
  static func agent(
    total: Resources = .cores(4),
    obeyed: Generation = .none,
    running: [RecoveredAttempt] = [],
    ends: [TaskEnd] = [],
    settings: AgentSettings = .ofStories
  ) -> AgentStory {
    AgentStory(
      AgentCore(
        name: "n-7",
        address: "n-7:1",
        incarnation: 1,
        total: total,
        obeyed: obeyed,
        running: running,
        ends: ends,
        settings: settings,
        at: .ms(0)
      )
    )
  }

  /// The same agent, connected on session 1 and welcomed with generation 1.
  static func welcomed(
    total: Resources = .cores(4),
    running: [RecoveredAttempt] = [],
    ends: [TaskEnd] = [],
    settings: AgentSettings = .ofStories
  ) -> AgentStory {
    var story = agent(total: total, running: running, ends: ends, settings: settings)
    story.at(0, .placed(7), .rackConnected(1), .rackWelcomed(1, 1))
    return story
  }

  var spawned: [AttemptID] {
    effects.reduce(into: []) { found, effect in
      if case .spawn(let spawns) = effect { found += spawns.map(\.attempt) }
    }
  }

  /// The report to the rack in the last turn. Empty: none.
  var reported: NodeReport {
    effects.lazy.compactMap { if case .report(_, let report) = $0 { report } else { nil } }.first
      ?? NodeReport()
  }
}

extension AgentSettings {
  /// Round times that don't depend on the defaults. Starts are reported at once.
  static let ofStories = AgentSettings(
    startsWait: .zero,
    startsInterval: .zero,
    batchInterval: .milliseconds(10),
    launchesWait: .milliseconds(100)
  )
}

extension AgentStory {
  /// The sources of the inputs for each spawn of the last turn.
  var localities: [LocalityCounts?] {
    effects.flatMap { effect -> [LocalityCounts?] in
      if case .spawn(let spawns) = effect { spawns.map(\.locality) } else { [] }
    }
  }
}
