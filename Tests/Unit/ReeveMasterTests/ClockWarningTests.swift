import Foundation
import ReeveMaster
import ReeveModel
import ReeveRuntime
import Testing

@Suite("Master: warning about a journal from the future") struct ClockWarningTests {
  private let clock = BootClock()
  private let machine = Date()

  private func goOn(after seconds: TimeInterval) -> String {
    let wall = machine.addingTimeInterval(seconds)
    clock.advance(after: WallTime(microseconds: Int64(wall.timeIntervalSince1970 * 1e6)))
    return wall.formatted(.iso8601)
  }

  @Test func `a journal of the past, or less than a minute ahead, causes no warning`() {
    #expect(clockWarning(clock) == nil)
    _ = goOn(after: -1e9)
    #expect(clockWarning(clock) == nil)
    _ = goOn(after: 59)
    #expect(clockWarning(clock) == nil)
  }

  @Test func `the warning names the time of the journal and of the clock`() throws {
    let recorded = goOn(after: 2 * 365 * 86_400)
    let warning = try #require(clockWarning(clock))
    #expect(warning.contains("last written at \(recorded)"), "\(warning)")
    // Compares only the day, because seconds may have passed.
    let day = machine.formatted(.iso8601.year().month().day())
    #expect(warning.contains("clock shows \(day)"), "\(warning)")
  }
}
