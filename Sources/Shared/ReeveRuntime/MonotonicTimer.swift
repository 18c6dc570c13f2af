import Foundation
package import ReeveModel
import Synchronization

/// Wakes tasks after relative times of the monotonic clock, with one thread for all of them.
///
/// `Task.sleep` sets absolute timers. Libraries that change a program's wall clock, such as libfaketime, shift these by mistake,
/// and then no heartbeat is sent. Streams therefore sleep here.
package final class MonotonicTimer: Sendable {
  private struct Sleeper {
    var due: Instant
    var continuation: CheckedContinuation<Void, Never>
  }

  private struct State {
    /// Sorted by time, the next one last.
    var sleepers: [(id: UInt64, sleeper: Sleeper)] = []
    var lastID: UInt64 = 0
    var hasThread = false
  }

  package static let shared = MonotonicTimer()

  private let state = Mutex(State())
  private let isSooner = MonotonicSemaphore()

  /// Sleeps for a time, or until the task is cancelled.
  package func sleep(for span: TimeSpan) async {
    let id = state.withLock { state in
      state.lastID += 1
      return state.lastID
    }
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let (isCancelled, isNext) = state.withLock { state in
          guard !Task.isCancelled else { return (true, false) }
          let sleeper = Sleeper(due: BootClock.boot() + span, continuation: continuation)
          return (false, insert(sleeper, id, into: &state))
        }
        if isCancelled { continuation.resume() }
        if isNext { isSooner.signal() }
      }
    } onCancel: {
      let sleeper = state.withLock { state in
        state.sleepers.firstIndex { $0.id == id }.map { state.sleepers.remove(at: $0).sleeper }
      }
      sleeper?.continuation.resume()
    }
  }

  package func sleep(for duration: Duration) async {
    let (seconds, attoseconds) = duration.components
    await sleep(for: TimeSpan(microseconds: seconds * 1_000_000 + attoseconds / 1_000_000_000_000))
  }

  /// - Returns: Whether this sleeper is the next to wake.
  private func insert(_ sleeper: Sleeper, _ id: UInt64, into state: inout State) -> Bool {
    let index = state.sleepers.partitioningIndex { $0.sleeper.due <= sleeper.due }
    state.sleepers.insert((id, sleeper), at: index)
    let isNext = index == state.sleepers.count - 1
    guard !state.hasThread else { return isNext }
    state.hasThread = true
    let thread = Thread { [self] in while true { wakeNext() } }
    thread.name = "timer"
    thread.stackSize = 1 << 18
    thread.start()
    return isNext
  }

  private func wakeNext() {
    if let next = state.withLock({ $0.sleepers.last?.sleeper.due }) {
      let wait = next - BootClock.boot()
      if wait > .zero { _ = isSooner.wait(for: wait) }
    } else {
      isSooner.wait()
    }
    let now = BootClock.boot()
    let dueSleepers = state.withLock { state in
      let first = state.sleepers.partitioningIndex { $0.sleeper.due <= now }
      defer { state.sleepers.removeSubrange(first...) }
      return Array(state.sleepers[first...])
    }
    for dueEntry in dueSleepers.reversed() { dueEntry.sleeper.continuation.resume() }
  }
}
