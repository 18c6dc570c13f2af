import GRPCCore
import Synchronization

/// A semaphore for tasks. Waiting tasks are admitted in their order.
package final class AsyncSemaphore: Sendable {
  private struct State {
    var free: Int
    /// Each promise says whether its task was admitted.
    var waiting: [Promise<Bool>] = []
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
    _ = await enqueue().value
    return Pass(of: self)
  }

  /// Waits for a permission, until the task or the call that it serves is cancelled.
  package func passUnlessCancelled() async throws -> Pass {
    try Task.checkCancellation()
    let turn = enqueue()
    let isAdmitted = await withTaskCancellationHandler {
      await withRPCCancellationHandler(operation: { await turn.value }, onCancelRPC: { self.remove(turn) })
    } onCancel: {
      remove(turn)
    }
    guard isAdmitted else { throw CancellationError() }
    return Pass(of: self)
  }

  private func enqueue() -> Promise<Bool> {
    let turn = Promise<Bool>()
    state.withLock { state in
      guard state.free > 0 else { return state.waiting.append(turn) }
      state.free -= 1
      turn.fulfill(true)
    }
    return turn
  }

  private func remove(_ turn: Promise<Bool>) {
    let removed = state.withLock { state -> Promise<Bool>? in
      guard let index = state.waiting.firstIndex(where: { $0 === turn }) else { return nil }
      return state.waiting.remove(at: index)
    }
    removed?.fulfill(false)
  }

  private func signal() {
    let next = state.withLock { state -> Promise<Bool>? in
      guard state.waiting.isEmpty else { return state.waiting.removeFirst() }
      state.free += 1
      return nil
    }
    next?.fulfill(true)
  }
}
