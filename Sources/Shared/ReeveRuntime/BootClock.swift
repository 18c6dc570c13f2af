import Glibc
public import ReeveModel
import Synchronization

/// Reads the boot clock and the wall clock for the cores.
@usableFromInline package final class BootClock: Sendable {
  private let lastWall = Atomic<Int64>(0)

  package init() {}

  /// The current time of both clocks. Boot time includes suspension, and wall time never runs backwards.
  @usableFromInline package func now() -> Now {
    let wall = Self.read(CLOCK_REALTIME)
    let last = lastWall.max(wall, ordering: .relaxed).newValue
    return Now(
      boot: Self.boot(),
      wall: WallTime(microseconds: last),
      machineWall: WallTime(microseconds: wall)
    )
  }

  /// The lead of `now().wall` over the machine's clock. It is above zero if the journal contains later times.
  package var lead: TimeSpan {
    TimeSpan(microseconds: max(0, lastWall.load(ordering: .relaxed) - Self.read(CLOCK_REALTIME)))
  }

  /// Makes sure that `now().wall` is never before `wall`, the last time in the journal.
  package func advance(after wall: WallTime) { lastWall.max(wall.microseconds, ordering: .relaxed) }

  @usableFromInline package static func boot() -> Instant { Instant(microseconds: read(CLOCK_BOOTTIME)) }

  /// CPU time that the calling thread has used.
  package static func threadTime() -> Duration { threadTime(on: CLOCK_THREAD_CPUTIME_ID) }

  fileprivate static func threadTime(on clock: clockid_t) -> Duration {
    let time = seconds(clock)
    return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
  }

  private static func read(_ clock: clockid_t) -> Int64 {
    let time = seconds(clock)
    return Int64(time.tv_sec) * 1_000_000 + Int64(time.tv_nsec) / 1_000
  }

  private static func seconds(_ clock: clockid_t) -> timespec {
    var time = timespec()
    clock_gettime(clock, &time)
    return time
  }
}

/// Lets other threads read the CPU time of one thread.
@usableFromInline package final class ThreadClock: Sendable {
  private let clock = LatestValue<clockid_t>()

  package init() {}

  @usableFromInline package func followCallingThread() {
    var id = clockid_t()
    if pthread_getcpuclockid(pthread_self(), &id) == 0 { clock.value = id }
  }

  /// Zero: the thread hasn't started, or has ended.
  package var cpuTime: Duration { clock.value.map { BootClock.threadTime(on: $0) } ?? .zero }
}
