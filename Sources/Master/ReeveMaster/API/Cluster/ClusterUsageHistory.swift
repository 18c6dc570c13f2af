package import ReeveAPI
package import ReeveModel
import SwiftProtobuf
import Synchronization

/// Records the cluster's usage of the last hour, or since this master became the leader.
package final class ClusterUsageHistory: Sendable {
  private static let intervalSeconds: Int64 = 10
  private static let keptSeconds: Int64 = 3_600

  /// The samples, oldest first, and the counters at the last one.
  private let state = Mutex((samples: [Reeve_Api_V1_UsageSample](), tally: Tally()))

  package init() {}

  package var message: Reeve_Api_V1_UsageHistory {
    var message = Reeve_Api_V1_UsageHistory()
    message.interval.seconds = Self.intervalSeconds
    message.samples = state.withLock { $0.samples }
    return message
  }

  /// Takes samples until the task is cancelled.
  @concurrent func run(_ runtime: MasterRuntime) async {
    repeat {
      if case .overview(let overview) = await runtime.answer(.overview) { record(overview) }
    } while (try? await Task.sleep(for: .seconds(Self.intervalSeconds))) != nil
  }

  /// Adds a sample, unless its interval has one.
  package func record(_ overview: ClusterOverview) {
    let seconds = overview.at.microseconds / 1_000_000 / Self.intervalSeconds * Self.intervalSeconds
    state.withLock { state in
      guard seconds > state.samples.last?.sampleTime.seconds ?? 0 else { return }
      var sample = Reeve_Api_V1_UsageSample()
      sample.sampleTime.seconds = seconds
      sample.total = Reeve_Api_V1_Resources(overview.total)
      sample.used = Reeve_Api_V1_Resources(overview.total - overview.free)
      (sample.pendingCount, sample.runningCount) = (
        Int64(overview.tasks.pending), Int64(overview.tasks.running)
      )
      sample.endedCount = Int64(overview.tally.ended.total - state.tally.ended.total)
      sample.failedCount = Int64(overview.tally.ended.failed - state.tally.ended.failed)
      state.samples.removeAll { $0.sampleTime.seconds <= seconds - Self.keptSeconds }
      state.samples.append(sample)
      state.tally = overview.tally
    }
  }
}

extension ReasonCounts {
  fileprivate var failed: Int { all.reduce(0) { $0 + ($1.reason.outcome == .failed ? $1.count : 0) } }
}
