package import ReeveModel

/// Detects that this process was suspended. Peers' deadlines are extended by the gap.
package struct SuspensionDetector: Sendable {
  /// The deadline that the last turn set for the next turn.
  private var expectedTurn: Instant?
  /// The latest time for the next turn. A core with only a distant deadline couldn't detect a suspension
  /// otherwise.
  private var nextTick: Instant?

  package init() {}

  /// The delay of this turn. Zero: at most `tolerance`.
  package func gap(at now: Instant, tolerance: TimeSpan) -> TimeSpan {
    guard let expectedTurn, now - expectedTurn > tolerance else { return .zero }
    return now - expectedTurn
  }

  package mutating func expectTurn(_ next: Instant?) { expectedTurn = next }

  package mutating func tick(at now: Instant, every interval: TimeSpan) { nextTick = now + interval }

  /// The next turn needed for a peer's deadline: at the deadline, or at the next tick if that is earlier.
  package func step(towards deadline: Instant) -> Instant { nextTick.map { min($0, deadline) } ?? deadline }
}
