/// A command for a running attempt that doesn't end it.
package struct AttemptControl: Hashable, Sendable {
  package enum Action: Hashable, Sendable {
    /// Arrives at most once.
    case signal(TaskSignal)
    /// Is repeated in each new session, so that the node follows the journal.
    case setSuspended(Bool)

    package var isSignal: Bool { if case .signal = self { true } else { false } }
  }

  package var attempt: AttemptID
  package var action: Action

  package init(_ action: Action, for attempt: AttemptID) { (self.attempt, self.action) = (attempt, action) }
}
