package import ReeveModel

/// The most space that was free in the last five to ten minutes. It shows how much other programs have taken.
package struct FreeSpacePeak: Sendable {
  private var previous = DiskUse()
  private var current = DiskUse()
  private var periodEnd: Instant?

  /// After two periods, users must share the space that other programs have left.
  private static let period = TimeSpan.seconds(300)

  package init() {}

  /// - Returns: the peak, including this measurement.
  package mutating func add(_ free: DiskUse, at now: Instant) -> DiskUse {
    if periodEnd ?? now <= now {
      previous = current
      current = free
      periodEnd = now + Self.period
    }
    current = current.union(free)
    return previous.union(current)
  }
}
