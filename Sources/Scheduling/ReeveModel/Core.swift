/// Makes decisions without I/O, clock, randomness or concurrency.
///
/// The same core runs in production, in unit tests and in the simulator, so that a failure can be replayed
/// from its seed.
///
/// A runtime passes all events that have arrived to `handle`, and ends the turn with `decide`. It performs
/// the effects in their order and never adds its own.
@usableFromInline package protocol Core: Sendable {
  associatedtype Event: Sendable
  associatedtype Effect: Sendable

  /// Processes one event.
  mutating func handle(_ event: Event, at now: Now, into effects: inout [Effect])

  /// Ends a turn: makes the decisions that its events allow, and expires timeouts.
  mutating func decide(at now: Now, into effects: inout [Effect])

  /// The time at which `decide` must be called even without an event. `nil`: never.
  var nextDeadline: Instant? { get }
}
