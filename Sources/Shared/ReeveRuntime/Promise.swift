import Synchronization

/// A value that another thread provides once, and for which one task waits.
package final class Promise<Value: Sendable>: Sendable {
  private enum State {
    case open
    case awaited(CheckedContinuation<Value, Never>)
    case given(Value)
  }

  private let state = Mutex<State>(.open)

  package init() {}

  /// Provides the value. Further calls have no effect.
  package func fulfill(_ value: Value) {
    let waiter = state.withLock { state -> CheckedContinuation<Value, Never>? in
      switch state {
      case .open:
        state = .given(value)
        return nil
      case .awaited(let continuation):
        state = .given(value)
        return continuation
      case .given: return nil
      }
    }
    waiter?.resume(returning: value)
  }

  /// Waits for the value. Only one task may wait at a time.
  package var value: Value {
    get async {
      await withCheckedContinuation { continuation in
        let fulfilledValue = state.withLock { state -> Value? in
          if case .given(let value) = state { return value }
          state = .awaited(continuation)
          return nil
        }
        if let fulfilledValue { continuation.resume(returning: fulfilledValue) }
      }
    }
  }
}
