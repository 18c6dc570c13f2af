import Foundation
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime

/// Measures the node's disk regularly, and reports to the agent's core.
struct DiskUsageMonitor: Sendable {
  let processes: ProcessExecutor
  let cleaner: FileCleaner
  let post: @Sendable (AgentEvent) -> Void

  private static let interval = TimeSpan.milliseconds(500)
  /// The pause after a measurement, as a multiple of its duration. Measuring therefore takes at most a
  /// twentieth of a CPU.
  private static let pauseFactor = 20
  /// The interval at which the short path of the slots is renewed.
  private static let shortPathRenewalInterval = Duration.seconds(60)

  /// Reports the free space before the node registers.
  func start() { if let sample = processes.disk.sample() { post(.diskMeasured(sample)) } }

  /// Measures until cancelled.
  @concurrent func runUntilCancelled() async {
    // One thread waits and measures. A sleeping task would wake three threads each time.
    let cancellation = MonotonicSemaphore()
    await withTaskCancellationHandler {
      await withTaskExecutorPreference(FileThreads.shared) { await watch(until: cancellation) }
    } onCancel: {
      cancellation.signal()
    }
  }

  @concurrent private func watch(until cancellation: MonotonicSemaphore) async {
    let (clock, shortPath) = (ContinuousClock(), processes.environment.shortPath)
    // The slots of another node may be on a file system that doesn't answer.
    Thread.detachNewThread { shortPath.removeStaleLinks() }
    var (attemptsDue, renewalDue) = (clock.now, clock.now)
    var wasLow = false
    repeat {
      if renewalDue <= clock.now, !processes.live.running.isEmpty {
        shortPath.renew()
        renewalDue = clock.now + Self.shortPathRenewalInterval
      }
      // No task is stopped for space that old files can free.
      if processes.disk.sample()?.isLow == true { cleaner.removeOldFiles() }
      let (start, isLow) = (clock.now, processes.disk.sample()?.isLow ?? false)
      var usages: [AttemptID: DiskUse] = [:]
      if attemptsDue <= start || isLow && !wasLow {
        usages = processes.disk.measure(processes.started.filter { isLow || $0.value.resources.disk > 0 })
        attemptsDue = clock.now + (clock.now - start) * Self.pauseFactor
      }
      wasLow = isLow
      if var sample = processes.disk.sample() {
        sample.usageByAttempt = usages
        // Without all attempts, the largest consumer is unknown.
        if isLow || !sample.isLow { post(.diskMeasured(sample)) }
        processes.disk.noteLargestConsumer(in: sample)
      }
    } while !cancellation.wait(for: Self.interval)
  }
}
