import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: effects that don't wait for the turn's entries") struct EarlyEffectTests {
  private let record = MasterEffect.record(.frameworkRemoved(FrameworkNumber(1), FrameworkEnd()))
  private let offer = MasterEffect.offered(SessionNumber(2), [])
  private let update = MasterEffect.updated(SessionNumber(2), [])

  private let answer = MasterEffect.answered(RequestNumber(3), .refused(Refusal(.notFound, "nothing")))

  @Test func `offers leave before the turn's entries are durable`() {
    var effects = [update, record, offer, update]
    #expect(effects.takeEarlyEffects() == [offer])
    #expect(effects == [update, record, update])
    #expect(effects.takeEarlyEffects().isEmpty)
  }

  @Test func `answers leave early if they precede all changes of the turn`() {
    var effects = [answer, answer, record, answer]
    #expect(effects.takeEarlyEffects() == [answer, answer])
    #expect(effects == [record, answer])
  }

  @Test func `offers wait if their stream begins in the same turn`() {
    let welcome = FrameworkWelcome(framework: "fw", job: "fw", term: Term(1), isResumed: false)
    var effects = [record, .welcomed(SessionNumber(2), welcome), offer]
    let all = effects
    #expect(effects.takeEarlyEffects().isEmpty)
    #expect(effects == all)
  }
}
