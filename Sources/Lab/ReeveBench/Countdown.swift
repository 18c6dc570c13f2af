import Synchronization

/// A count that several tasks share.
final class Countdown: Sendable {
  private let remainingCount: Mutex<Int>
  init(_ count: Int) { remainingCount = Mutex(count) }

  /// - Returns: whether the count was above 0.
  func decrement() -> Bool {
    remainingCount.withLock { remaining in
      guard remaining > 0 else { return false }
      remaining -= 1
      return true
    }
  }

  func add(_ count: Int) { remainingCount.withLock { $0 += count } }
}
