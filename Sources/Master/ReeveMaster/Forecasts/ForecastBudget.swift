import Foundation
import Glibc
import ReeveCore
import ReeveModel
import ReeveRuntime

/// The time and the memory for the runs of one request, on a thread of their own.
///
/// It counts elapsed time, which bounds the CPU time. Forecasts therefore get less of a busy machine.
final class ForecastBudget {
  let begin = ContinuousClock.now
  private let deadline: ContinuousClock.Instant
  private let residentBytesMax: Int
  private var nextCheck = ContinuousClock.now
  private var hasMemory = true
  /// Whether the budget has stopped a run.
  private(set) var hasInterrupted = false

  /// A forecast may add a third to the master's memory. A small master still needs room for many virtual nodes.
  private static let addedBytesMin = 20 << 20
  /// Longer work gets a low priority. Short answers stay fast while tasks keep the machine busy.
  private static let foregroundTime = Duration.milliseconds(100)
  /// A longer run hurries, because a rough answer for all jobs is better than none for the last ones.
  private static let thoroughTime = Duration.seconds(1)

  init(time: Duration) {
    let bytes = Self.residentBytes
    deadline = ContinuousClock.now + time
    residentBytesMax = bytes + max(Self.addedBytesMin, bytes / 3)
  }

  var isExhausted: Bool { !allowsWork(until: deadline) }

  /// The CPU time that other work may have lost: that in the foreground, and as much as this thread had to wait.
  var contendedTime: Duration {
    let used = BootClock.threadTime()
    return min(used, Self.foregroundTime + begin.duration(to: .now) - used)
  }

  /// Makes steps for a `share` of the remaining time, which may change meanwhile.
  /// - Returns: `false` if the budget has stopped the run.
  @discardableResult func run(
    _ forecaster: Forecaster,
    share: @autoclosure () -> Double,
    until isDone: () -> Bool = { false }
  )
    -> Bool
  {
    let start = ContinuousClock.now
    while allowsWork(until: start + (deadline - start) * share()) {
      if !forecaster.step() || isDone() { return true }
      if start.duration(to: .now) > Self.thoroughTime { forecaster.hurry() }
    }
    hasInterrupted = true
    return false
  }

  private func allowsWork(until end: ContinuousClock.Instant) -> Bool {
    let now = ContinuousClock.now
    if now >= nextCheck {
      hasMemory = Self.residentBytes <= residentBytesMax
      nextCheck = now + .milliseconds(10)
      if BootClock.threadTime() > Self.foregroundTime {
        setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 10)
      }
    }
    return hasMemory && now < end
  }

  private static var residentBytes: Int {
    let text = (try? String(contentsOfFile: "/proc/self/statm", encoding: .utf8)) ?? ""
    return (text.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0) * Int(getpagesize())
  }
}
