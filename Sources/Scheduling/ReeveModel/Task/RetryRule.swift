/// Decides when a failed task is retried automatically.
package struct RetryRule: Hashable, Sendable {
  /// Maximum number of retries. 0: none.
  package var limit: UInt16
  /// Delay before the first retry. It doubles for each further one, up to `Limits.retryDelay`.
  package var delay: TimeSpan
  /// Exit codes that are retried. Empty: all.
  package var exitCodes: [UInt8]
  /// Reasons that are retried. Empty: all that a retry may fix. `nodeLost` includes `exitUnknown` and
  /// `interrupted`.
  package var reasons: [FailureReason]

  package static let defaultDelay = TimeSpan.seconds(1)

  package init(
    limit: UInt16 = 0,
    delay: TimeSpan = defaultDelay,
    exitCodes: [UInt8] = [],
    reasons: [FailureReason] = []
  ) {
    self.limit = limit
    self.delay = delay
    self.exitCodes = exitCodes
    self.reasons = reasons
  }

  /// Whether to retry a task that has been retried `retries` times.
  package func allows(_ reason: FailureReason, status: Int32, after retries: UInt16) -> Bool {
    guard retries < limit, reason.mayBeRetried else { return false }
    if exitCodes.isEmpty && reasons.isEmpty { return true }
    if reasons.contains(reason) { return true }
    if reason.isNodeLoss || reason == .interrupted { return reasons.contains(.nodeLost) }
    // Users know a signal by the exit code of a shell, such as 137.
    if reason == .signal { return exitCodes.contains { Int($0) == 128 - Int(status) } }
    return reason == .exitCode && UInt8(exactly: status).map(exitCodes.contains) ?? false
  }

  /// The delay before the next retry, after `retries` earlier ones.
  package func wait(after retries: UInt16) -> TimeSpan {
    var wait = delay.microseconds
    for _ in 0..<min(retries, 40) where wait < Limits.retryDelay.microseconds { wait *= 2 }
    return TimeSpan(microseconds: min(wait, max(Limits.retryDelay.microseconds, delay.microseconds)))
  }
}

/// A signal that a task gets before its time limit.
package struct TimeWarning: Hashable, Sendable {
  package var signal: Int32
  /// Whether only the command gets the signal. Otherwise all processes with a handler get it.
  package var isForCommand: Bool
  /// Time between the signal and the time limit.
  package var before: TimeSpan

  package init(signal: Int32, before: TimeSpan, isForCommand: Bool = false) {
    self.signal = signal
    self.isForCommand = isForCommand
    self.before = before
  }

  /// Allowed signals with their numbers on Linux.
  package static let signals: [(name: String, number: Int32)] = [
    ("HUP", 1), ("INT", 2), ("QUIT", 3), ("USR1", 10), ("USR2", 12), ("ALRM", 14), ("TERM", 15), ("CONT", 18),
    ("URG", 23), ("WINCH", 28),
  ]

  func validateSignal(field: String) throws(Refusal) {
    guard Self.signals.contains(where: { $0.number == signal }) else {
      throw Refusal(
        .invalid,
        field: field,
        "signal \(signal) can't be used as a warning",
        hint: "use one of: \(Self.signals.map(\.name).joined(separator: ", "))"
      )
    }
  }

  package var signalName: String {
    (isForCommand ? "B:" : "") + (Self.signals.first { $0.number == signal }?.name ?? "\(signal)")
  }

  /// Reads a signal. As in Slurm, `B:` before it selects the command. `nil`: it can't be a warning.
  package init?(signalName: String) {
    let isForCommand = signalName.hasPrefix("B:")
    guard let signal = try? TaskSignal(parsing: String(signalName.dropFirst(isForCommand ? 2 : 0)), to: .all),
      Self.signals.contains(where: { $0.number == Int32(signal.number) })
    else { return nil }
    self.init(signal: Int32(signal.number), before: .zero, isForCommand: isForCommand)
  }

  /// Parses `USR1@60s`.
  package static func parse(_ text: String, field: String) throws(Refusal) -> TimeWarning {
    let parts = text.split(separator: "@", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2, var warning = TimeWarning(signalName: String(parts[0])) else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid warning \(text.quoted)",
        hint: "use SIGNAL@TIME, such as USR1@60s for 60 seconds before the limit; signals: "
          + "\(signals.map(\.name).joined(separator: ", "))"
      )
    }
    warning.before = try Quantity.duration(String(parts[1]), field: field)
    return warning
  }
}
