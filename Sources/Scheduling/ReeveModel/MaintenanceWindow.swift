/// A period in which a node runs no tasks. Each machine follows it by its own clock.
package struct MaintenanceWindow: Hashable, Sendable {
  package var period: Range<WallTime>
  package var record: DrainRecord
  /// Whether the leader's clock is past its end. The window is kept, because that clock may be wrong.
  package var isOver = false

  /// The most windows of a node. Each change journals all of them.
  package static let countMax = 16

  package init(period: Range<WallTime>, record: DrainRecord) {
    self.period = period
    self.record = record
  }
}

/// An operator's change of the maintenance windows of nodes.
package enum WindowChange: Hashable, Sendable {
  /// Adds a window, or replaces the one with the same start.
  case plan(start: WallTime, duration: TimeSpan, reason: String)
  /// Removes the windows that include a time. `nil`: all.
  case cancel(at: WallTime?)

  func validate() throws(Refusal) {
    guard case .plan(_, let duration, let reason) = self else { return }
    try DrainRecord.validate(reason: reason)
    if duration < .seconds(1) || duration > Limits.timeLimit {
      let message = "a window of \(Quantity.text(duration)) is out of range"
      throw Refusal(
        .invalid,
        field: "duration",
        message,
        hint: "use 1s to \(Quantity.text(Limits.timeLimit))"
      )
    }
  }
}
