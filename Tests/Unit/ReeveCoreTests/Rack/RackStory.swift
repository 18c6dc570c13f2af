import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

typealias RackStory = Story<RackCore>

extension Story where Subject == RackCore {
  /// A rack that has registered at 0, with a master on session 1 and generation 1.
  ///
  /// Each node has the resources `total`, and the session with its own number.
  static func rack(
    _ nodes: [NodeNumber],
    _ total: Resources = .cores(8),
    _ settings: RackSettings = .prompt,
    nodeTimeout: TimeSpan = .seconds(10)
  ) -> RackStory {
    var story = RackStory(RackCore(settings))
    let events = nodes.map { RackEvent.nodeConnected(SessionNumber(UInt64($0.rawValue)), .node($0, total)) }
    story.turn(.ms(0), [.masterConnected(1, .rack(1, nodes: nodes, nodeTimeout: nodeTimeout))] + events)
    return story
  }

  /// The launches of the last turn by node, in order.
  var launched: [NodeNumber: [AttemptID]] {
    commands.mapValues { $0.launches.launches.map(\.attempt) }.filter { !$0.value.isEmpty }
  }

  var commands: [NodeNumber: NodeCommands] {
    effects.reduce(into: [:]) { found, effect in
      guard case .order(_, let node, let commands) = effect else { return }
      #expect(found[node] == nil, "one message a node and turn")
      found[node] = commands
    }
  }

  /// The report to the master in the last turn. Empty: none.
  var report: RackReport {
    effects.lazy.compactMap { if case .report(_, let report) = $0 { report } else { nil } }.first
      ?? RackReport()
  }

  /// The registration of the last turn. `nil`: none.
  var registration: RackReport? {
    effects.lazy.compactMap { if case .state(_, let report) = $0 { report } else { nil } }.first
  }

  /// The free resources of the nodes in the offer of the last turn.
  var offered: [NodeNumber: Resources] {
    (report.offer?.nodes ?? []).reduce(into: [:]) { $0[$1.node] = $1.free }
  }

  /// The availability of the nodes in the offer of the last turn.
  var availability: [NodeNumber: NodeOffer.Availability] {
    (report.offer?.nodes ?? []).reduce(into: [:]) { $0[$1.node] = $1.availability }
  }
}

/// The template of one core that most stories launch.
let oneCore = TaskTemplate.needing(.cores(1)).numbered(1)
let fourCores = TaskTemplate.needing(.cores(4)).numbered(4)

extension RackSettings {
  /// Settings without delays, so that a story sees the effects of each event at once.
  static let prompt = RackSettings(batchInterval: .zero, acknowledgeWithin: .zero)
  /// The same for stories whose nodes send no heartbeats while time passes.
  static var patient: RackSettings {
    var settings = prompt
    settings.nodeSuspectAfter = .seconds(30)
    return settings
  }
}
