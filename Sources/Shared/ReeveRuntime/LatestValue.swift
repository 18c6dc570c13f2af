import Synchronization

/// The latest value of a variable that several threads share.
package final class LatestValue<Value: Sendable>: Sendable {
  private let state = Mutex<Value?>(nil)

  package init() {}

  package var value: Value? {
    get { state.withLock { $0 } }
    set { state.withLock { $0 = newValue } }
  }
}
