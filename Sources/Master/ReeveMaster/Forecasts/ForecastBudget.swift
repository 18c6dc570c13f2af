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

  /// A forecast may add a quarter to the master's memory. A small master still needs room for many virtual nodes.
  private static let addedBytesMin = 64 << 20
  /// Longer work gets a low priority. Short answers stay fast while tasks keep the machine busy.
  private static let foregroundTime = Duration.milliseconds(100)

  init(time: Duration) {
    let bytes = Self.residentBytes
    (deadline, residentBytesMax) = (ContinuousClock.now + time, bytes + max(Self.addedBytesMin, bytes / 4))
  }

  var isExhausted: Bool { !allowsWork(until: deadline) }

  /// Makes steps for a `share` of the remaining time.
  /// - Returns: `false` if the budget has stopped the run.
  @discardableResult func run(_ forecaster: Forecaster, share: Double, until isDone: () -> Bool = { false })
    -> Bool
  {
    let end = ContinuousClock.now + ContinuousClock.now.duration(to: deadline) * share
    while allowsWork(until: end) { if !forecaster.step() || isDone() { return true } }
    hasInterrupted = true
    return false
  }

  private func allowsWork(until end: ContinuousClock.Instant) -> Bool {
    let now = ContinuousClock.now
    if now >= nextCheck {
      (hasMemory, nextCheck) = (Self.residentBytes <= residentBytesMax, now + .milliseconds(10))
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
