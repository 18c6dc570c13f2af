/// Saves a directory of a running task. The next attempt can then continue on any node.
package struct CheckpointRule: Hashable, Sendable {
  /// Path within the sandbox.
  package var directory: String
  /// Time from the start of one checkpoint to the start of the next.
  package var interval: TimeSpan
  /// A signal before each checkpoint, for programs that save their state on request. `nil`: no signal.
  package var warning: TimeWarning?

  package static let defaultInterval = TimeSpan.seconds(600)

  package init(
    directory: String,
    interval: TimeSpan = defaultInterval,
    warning: TimeWarning? = nil
  ) {
    self.directory = directory
    self.interval = interval
    self.warning = warning
  }

  func validate(field: String) throws(Refusal) {
    try DataName.validate(path: directory, field: field)
    if interval < .seconds(1) || interval > Limits.timeLimit {
      throw Refusal(
        .invalid,
        field: field,
        "checkpoint interval \(Quantity.text(interval)) is out of range",
        hint: "use 1s to ten years"
      )
    }
    guard let warning else { return }
    try warning.validateSignal(field: field)
    if warning.before <= .zero || warning.before >= interval || warning.before > Limits.grace {
      throw Refusal(
        .invalid,
        field: field,
        "warning time \(Quantity.text(warning.before)) before each checkpoint is out of range",
        hint: "use more than 0, at most 1h, and less than the interval of \(Quantity.text(interval))"
      )
    }
  }
}
