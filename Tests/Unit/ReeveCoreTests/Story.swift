import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

/// A core that can check its own consistency.
protocol SelfChecking: Core {
  func violations() -> [String]
}

extension RackCore: SelfChecking {}
extension AgentCore: SelfChecking {}

/// Runs a core turn by turn and checks its consistency after each event.
struct Story<Subject: SelfChecking> {
  @OnHeap var core: Subject
  var effects: [Subject.Effect] = []

  init(_ core: Subject) { self.core = core }

  /// Runs one turn with these events. `effects` then holds only the effects of this turn.
  @discardableResult
  mutating func at(_ ms: Int64, _ events: Subject.Event...) -> [Subject.Effect] {
    turn(.ms(ms), events)
  }

  /// Runs the turns that the core asks for before `ms`, without events.
  mutating func wait(until ms: Int64) {
    while let next = core.nextDeadline, next < Now.ms(ms).boot { turn(.ms(next.microseconds / 1_000), []) }
  }

  @discardableResult
  mutating func turn(_ now: Now, _ events: [Subject.Event]) -> [Subject.Effect] {
    var effects: [Subject.Effect] = []
    for event in events {
      core.handle(event, at: now, into: &effects)
      #expect(core.violations() == [], "after \(event)")
    }
    core.decide(at: now, into: &effects)
    #expect(core.violations() == [])
    checkRest(at: now)
    self.effects = effects
    return effects
  }

  /// Checks that a second turn at the same time does nothing, and that no turn is due already.
  private mutating func checkRest(at now: Now) {
    if let next = core.nextDeadline { #expect(next > now.boot, "asks for a turn that is due") }
    var again = core
    var more: [Subject.Effect] = []
    again.decide(at: now, into: &more)
    #expect(more.isEmpty, "a second turn at the same time still does something")
  }
}
