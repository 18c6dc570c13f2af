import ReeveModel

/// Whether this master leads, and when it had its last turn.
struct Leadership: Sendable {
  private(set) var isLeading = false
  private(set) var since = WallTime.none
  /// The disk is nearly full. New jobs are rejected and no tasks are assigned, so that results can still be
  /// journaled.
  var isDiskLow = false
  private(set) var clock = SuspensionDetector()
  /// The time of the last turn. Deadlines up to then don't cause another turn.
  private(set) var decidedAt = Instant(microseconds: 0)
  /// The time that the machine's clock showed then.
  private(set) var machineWall = WallTime.none

  mutating func begin(at wall: WallTime) {
    isLeading = true
    since = wall
  }

  /// Ends a turn.
  /// - Parameters:
  ///   - now: the time of the turn.
  ///   - interval: the longest pause after which a suspension of this process must be detected.
  mutating func endTurn(at now: Now, every interval: TimeSpan) {
    decidedAt = now.boot
    machineWall = now.machineWall
    clock.tick(at: now.boot, every: interval)
  }

  /// Sets the deadline of the next turn. Call this after `endTurn`.
  mutating func expectTurn(at deadline: Instant?) { clock.expectTurn(deadline) }
}
