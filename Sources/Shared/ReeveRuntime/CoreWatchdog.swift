package import ReeveModel

/// The work that a core has done so far.
package struct CoreProgress: Sendable {
  let turns: Int
  package var cpuTime: Duration

  package init(turns: Int, cpuTime: Duration) {
    self.turns = turns
    self.cpuTime = cpuTime
  }
}

/// Tells a busy core from one that hangs.
///
/// The first turn with a million tasks can take longer than a lease. If that counted as a hang, each successor
/// would fail in the same turn.
package struct CoreWatchdog: Sendable {
  /// A turn that takes longer counts as an endless loop.
  private static let turnMax = TimeSpan.seconds(30)

  private var last: CoreProgress?
  private var turnStart = Instant(microseconds: 0)

  package init() {}

  /// Whether the core has worked since the last check. A `progress` of `nil` means that it waits for the disk.
  package mutating func checkProgress(_ progress: CoreProgress?, at now: Instant) -> Bool {
    defer { last = progress }
    guard let progress, let last, progress.turns == last.turns else {
      turnStart = now
      return true
    }
    return progress.cpuTime > last.cpuTime && now - turnStart < Self.turnMax
  }
}
