import Synchronization

/// A count that several tasks share.
final class Countdown: Sendable {
  private let left: Mutex<Int>
  init(_ count: Int) { left = Mutex(count) }

  /// - Returns: whether the count was above 0.
  func take() -> Bool {
    left.withLock { remaining in
      guard remaining > 0 else { return false }
      remaining -= 1
      return true
    }
  }

  func add(_ count: Int) { left.withLock { $0 += count } }
}
