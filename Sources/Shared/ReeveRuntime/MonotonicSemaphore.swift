import Glibc
public import ReeveModel

/// A counting semaphore that measures its timeouts with the monotonic clock.
///
/// `DispatchSemaphore` measures them with the wall clock on Linux. If that clock is set back by an hour, a timeout of ten
/// milliseconds takes an hour.
@usableFromInline package final class MonotonicSemaphore: Sendable {
  // POSIX allows every thread to use both at any time. They live as long as this object, at a fixed address.
  private nonisolated(unsafe) let lock = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  private nonisolated(unsafe) let hasUnits = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
  // Read and written under `lock` only.
  private nonisolated(unsafe) let units = UnsafeMutablePointer<Int>.allocate(capacity: 1)

  @usableFromInline package init(_ count: Int = 0) {
    let attributes = UnsafeMutablePointer<pthread_condattr_t>.allocate(capacity: 1)
    defer { attributes.deallocate() }
    pthread_condattr_init(attributes)
    let status = pthread_condattr_setclock(attributes, CLOCK_MONOTONIC)
    precondition(status == 0, "no condition variables with a monotonic clock: error \(status)")
    units.initialize(to: count)
    pthread_mutex_init(lock, nil)
    pthread_cond_init(hasUnits, attributes)
    pthread_condattr_destroy(attributes)
  }

  deinit {
    pthread_cond_destroy(hasUnits)
    pthread_mutex_destroy(lock)
    hasUnits.deallocate()
    lock.deallocate()
    units.deallocate()
  }

  /// Adds one unit, and wakes a thread that waits for it.
  @usableFromInline package func signal() {
    pthread_mutex_lock(lock)
    units.pointee += 1
    pthread_mutex_unlock(lock)
    pthread_cond_signal(hasUnits)
  }

  /// Takes one unit, and waits for it without a limit.
  @usableFromInline package func wait() {
    pthread_mutex_lock(lock)
    while units.pointee == 0 { pthread_cond_wait(hasUnits, lock) }
    units.pointee -= 1
    pthread_mutex_unlock(lock)
  }

  /// Takes one unit if there is one before the timeout.
  /// - Returns: Whether it took one.
  @usableFromInline package func wait(for span: TimeSpan) -> Bool {
    let end = Self.deadline(after: span)
    pthread_mutex_lock(lock)
    defer { pthread_mutex_unlock(lock) }
    while units.pointee == 0 {
      var end = end
      if pthread_cond_timedwait(hasUnits, lock, &end) == ETIMEDOUT, units.pointee == 0 { return false }
    }
    units.pointee -= 1
    return true
  }

  private static func deadline(after span: TimeSpan) -> timespec {
    var now = timespec()
    clock_gettime(CLOCK_MONOTONIC, &now)
    // At most a century, so that the sum can't overflow.
    let micros = min(max(0, span.microseconds), 3_155_760_000_000_000) + Int64(now.tv_nsec) / 1_000
    return timespec(tv_sec: now.tv_sec + Int(micros / 1_000_000), tv_nsec: Int(micros % 1_000_000) * 1_000)
  }
}
