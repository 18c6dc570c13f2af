import Glibc

/// The scheduling policy `SCHED_BATCH` for processes, as set by `chrt --batch 0`.
///
/// A thread that wakes up under this policy doesn't preempt the running one.
package enum BatchPolicy {
  /// The value of `SCHED_BATCH` in Linux. The module Glibc lacks it.
  private static let batch: Int32 = 3

  /// Whether this process runs under the policy.
  package static var isOwn: Bool { sched_getscheduler(0) == batch }

  /// Applies the policy to the process that `start` creates, if `applies`.
  ///
  /// The process inherits the policy from this thread, because the attributes of `posix_spawn` can't set it
  /// on Linux.
  package static func apply<R, E: Error>(if applies: Bool, toWhat start: () throws(E) -> R) throws(E) -> R {
    guard applies, !isOwn else { return try start() }
    set(batch)
    defer { set(SCHED_OTHER) }
    return try start()
  }

  private static func set(_ policy: Int32) {
    var parameters = sched_param()
    sched_setscheduler(0, policy, &parameters)
  }
}
