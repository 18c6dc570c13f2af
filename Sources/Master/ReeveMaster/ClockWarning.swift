import Foundation
import ReeveModel
package import ReeveRuntime

/// Returns a warning if the journal's last entry is far ahead of this machine's clock.
///
/// Wall time never runs backwards. Until the machine's clock has caught up, all recorded times are nearly the
/// same.
/// - Returns: `nil` if the difference is at most a minute. Synchronised clocks never differ by more.
package func clockWarning(_ clock: BootClock) -> String? {
  let clockLead = clock.lead
  guard clockLead > .seconds(60) else { return nil }
  let recorded = clock.now().wall.microseconds
  return "the journal was last written at \(text(recorded)), but this machine's clock shows "
    + "\(text(recorded - clockLead.microseconds)); events get the later time for the next "
    + "\(Int(clockLead.seconds.rounded(.up))) s, unless you correct the clock"
}

private func text(_ microseconds: Int64) -> String {
  Date(timeIntervalSince1970: TimeInterval(microseconds) / 1e6).formatted(.iso8601)
}
