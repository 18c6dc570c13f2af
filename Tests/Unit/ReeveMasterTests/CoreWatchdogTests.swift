import ReeveModel
import ReeveRuntime
import Testing

@Suite struct CoreWatchdogTests {
  /// Checks a core once a second, and returns the first second in which it counts as hung.
  private func firstHang(_ progress: (_ second: Int) -> CoreProgress?) -> Int? {
    var watchdog = CoreWatchdog()
    return (0..<200).first {
      !watchdog.checkProgress(progress($0), at: Instant(microseconds: Int64($0) * 1_000_000))
    }
  }

  @Test func `a core with turns that outlast a lease doesn't hang`() {
    #expect(firstHang { CoreProgress(turns: $0 / 20, cpuTime: .milliseconds($0)) } == nil)
  }

  @Test func `a blocked core hangs at once`() {
    #expect(firstHang { CoreProgress(turns: 0, cpuTime: .seconds(min($0, 5))) } == 6)
  }

  @Test func `a core in an endless loop hangs after 30 seconds`() {
    #expect(firstHang { CoreProgress(turns: min($0, 5), cpuTime: .seconds($0)) } == 35)
  }

  @Test func `the wait for the disk doesn't count`() {
    #expect(firstHang { (1..<100).contains($0) ? nil : CoreProgress(turns: 0, cpuTime: .seconds($0)) } == 130)
  }
}
