public import ReeveModel
public import Synchronization

/// The queue of events for a core. Any thread posts events, and the core's loop takes them in batches.
///
/// The functions are inlinable, so that callers get a specialised version. The generic one looks up metadata
/// for each event.
@usableFromInline package final class Mailbox<Event: Sendable>: Sendable {
  @usableFromInline let waiting = Mutex<[Event]>([])
  @usableFromInline let arrived = MonotonicSemaphore()
  /// Limits `arrived` to one unit. Otherwise each post to a busy loop would cause an empty turn later.
  @usableFromInline let isSignalled = Atomic(false)

  @inlinable package init() {}

  @inlinable package func post(_ event: Event) {
    let wasEmpty = waiting.withLock { waiting in
      waiting.append(event)
      return waiting.count == 1
    }
    if wasEmpty { wake() }
  }

  /// Posts several events. They stay together.
  @inlinable package func post(_ events: [Event]) {
    guard !events.isEmpty else { return }
    let wasEmpty = waiting.withLock { waiting in
      guard waiting.isEmpty else {
        waiting += events
        return false
      }
      waiting = events
      return true
    }
    if wasEmpty { wake() }
  }

  /// Moves all events into `batch`, in reverse order. If there are none, it waits for one until the deadline.
  ///
  /// The order is reversed so that the loop can pop each event without copying it. `batch` must be empty. It
  /// keeps its capacity between turns.
  /// - Parameters:
  ///   - batch: Receives the events.
  ///   - deadline: The time at which the wait ends. `nil`: no limit.
  @inlinable package func drain(into batch: inout [Event], until deadline: Instant?) {
    // `Array.reverse` would copy each event, so this reverses the buffer.
    defer { batch.withUnsafeMutableBufferPointer { $0.reverse() } }
    waiting.withLock { swap(&$0, &batch) }
    guard batch.isEmpty else { return }
    if let deadline {
      // A core with more work returns the earliest instant, from which nothing can be subtracted.
      let now = BootClock.boot()
      guard deadline > now, arrived.wait(for: deadline - now) else { return }
    } else {
      arrived.wait()
    }
    isSignalled.store(false, ordering: .sequentiallyConsistent)
    waiting.withLock { swap(&$0, &batch) }
  }

  /// Wakes the loop without an event.
  @inlinable package func wake() {
    if !isSignalled.exchange(true, ordering: .sequentiallyConsistent) { arrived.signal() }
  }
}
