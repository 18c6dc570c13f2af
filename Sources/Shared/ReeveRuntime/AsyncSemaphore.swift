import Synchronization

/// A semaphore for tasks. Waiting tasks are admitted in their order.
package final class AsyncSemaphore: Sendable {
  private struct State {
    var free: Int
    var waiting: [CheckedContinuation<Void, Never>] = []
  }

  private let state: Mutex<State>

  package init(_ count: Int) { state = Mutex(State(free: count)) }

  /// The permission of one task. It ends with `release`, or with the last reference.
  package final class Pass: Sendable {
    private let semaphore: AsyncSemaphore
    private let isHeld = Atomic<Bool>(true)

    fileprivate init(of semaphore: AsyncSemaphore) { self.semaphore = semaphore }
    deinit { release() }

    /// Returns the permission. Further calls have no effect.
    package func release() { if isHeld.exchange(false, ordering: .relaxed) { semaphore.signal() } }
  }

  /// Waits for a permission. A cancelled task also gets one, and should return it soon.
  package func pass() async -> Pass {
    await withCheckedContinuation { continuation in
      let isFree = state.withLock { state in
        guard state.free == 0 else {
          state.free -= 1
          return true
        }
        state.waiting.append(continuation)
        return false
      }
      if isFree { continuation.resume() }
    }
    return Pass(of: self)
  }

  private func signal() {
    let next = state.withLock { state -> CheckedContinuation<Void, Never>? in
      guard state.waiting.isEmpty else { return state.waiting.removeFirst() }
      state.free += 1
      return nil
    }
    next?.resume()
  }
}
