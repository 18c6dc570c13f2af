/// A user's signal for a running attempt. It arrives at most once.
package struct AttemptSignal: Hashable, Sendable {
  package var attempt: AttemptID
  package var signal: TaskSignal

  package init(_ signal: TaskSignal, for attempt: AttemptID) {
    self.attempt = attempt
    self.signal = signal
  }
}
