import ReeveModel
import ReeveOutput
import Testing

@Suite("Pace of updates") struct UpdatePaceTests {
  private func at(_ milliseconds: Int64) -> Instant { Instant(microseconds: milliseconds * 1_000) }

  @Test func `a change right after an update is shown after the pause`() {
    var pace = UpdatePace(pause: .milliseconds(100))
    #expect(pace.delay(ofChangeAt: at(1)) == TimeSpan.zero)
    pace.update(at: at(1))
    #expect(pace.delay(ofChangeAt: at(31)) == TimeSpan.milliseconds(70))
    #expect(pace.delay(ofChangeAt: at(41)) == nil)
    pace.update(at: at(101))
    #expect(pace.delay(ofChangeAt: at(500)) == TimeSpan.zero)
  }

  @Test func `the first change can wait, too`() {
    var pace = UpdatePace(pause: .seconds(10), from: at(0))
    #expect(pace.delay(ofChangeAt: at(4_000)) == TimeSpan.seconds(6))
  }
}
