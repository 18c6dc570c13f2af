import Glibc

/// The CPU time that this thread needs for some work. Tests use it to find quadratic work.
///
/// Unlike the time of a clock, it doesn't grow while other tests occupy the CPUs.
package func cpuTime(of work: () throws -> Void) rethrows -> Duration {
  func total() -> Duration {
    var time = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
  }
  let start = total()
  try work()
  return total() - start
}
