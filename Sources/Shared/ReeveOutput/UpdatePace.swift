package import ReeveModel

/// Limits how often a display is updated. The last change is always shown, even if no other one follows.
package struct UpdatePace: Sendable {
  private let pause: TimeSpan
  private var shownAt: Instant?
  private var isPlanned = false

  /// - Parameters:
  ///   - pause: the shortest time between two updates.
  ///   - start: the time at which the first pause begins. `nil`: the first change is shown at once.
  package init(pause: TimeSpan, from start: Instant? = nil) {
    self.pause = pause
    shownAt = start
  }

  /// Plans an update for a change.
  /// - Returns: the time until the update. `nil`: one is planned already.
  package mutating func delay(ofChangeAt now: Instant) -> TimeSpan? {
    guard !isPlanned else { return nil }
    isPlanned = true
    guard let shownAt else { return .zero }
    return max(.zero, shownAt + pause - now)
  }

  /// Notes an update.
  package mutating func update(at now: Instant) {
    shownAt = now
    isPlanned = false
  }
}
