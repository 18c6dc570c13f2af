import Foundation
package import ReeveAPI
import ReeveEtcd
package import ReeveModel
import ReeveRuntime
import SwiftProtobuf
import Synchronization

/// Records the cluster's usage of the last hour, and stores it for the next leader.
///
/// The samples bypass the journal, because losing some of them does no harm.
package final class ClusterUsageHistory: Sendable {
  private static let intervalSeconds: Int64 = 10
  private static let keptSeconds: Int64 = 3_600
  /// An unchanged load is stored only once in this time, because etcd keeps each write until the next snapshot.
  private static let repeatSeconds: Int64 = 300

  /// The samples, oldest first, and the counters at the last one.
  private let state = Mutex((samples: [Reeve_Api_V1_UsageSample](), tally: Tally()))

  package init() {}

  package var message: Reeve_Api_V1_UsageHistory {
    var message = Reeve_Api_V1_UsageHistory()
    message.interval.seconds = Self.intervalSeconds
    message.samples = state.withLock { $0.samples }
    return message
  }

  /// Takes samples until the task is cancelled. Without `etcd`, they are stored in the directory `data`.
  @concurrent func run(_ runtime: MasterRuntime, etcd: EtcdLease?, data: String) async {
    let path = data + "/usage-history"
    let file = String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self)
    let lines = (try? await etcd?.samples()) ?? file.split(separator: "\n").map(String.init)
    restore(lines.compactMap { try? Reeve_Api_V1_UsageSample(jsonString: $0) }, at: BootClock().now().wall)
    // The racks haven't connected yet, so a sample would show a drop.
    if !message.samples.isEmpty { try? await Task.sleep(for: .seconds(Self.intervalSeconds)) }
    var stored = Reeve_Api_V1_UsageSample()
    repeat {
      if case .overview(let overview) = await runtime.answer(.overview) { record(overview) }
      let samples = message.samples
      guard let last = samples.last, last.total.cpus > 0 || samples.count > 1 else { continue }
      let seconds = last.sampleTime.seconds
      guard last != stored.repeated(at: seconds) || seconds - stored.sampleTime.seconds >= Self.repeatSeconds
      else { continue }
      stored = last
      if let etcd {
        try? await etcd.save(sample: last.jsonString(), inSlot: seconds % Self.keptSeconds)
      } else {
        await onThread { _ = try? writeWhole(samples.map { try $0.jsonString() + "\n" }.joined(), to: path) }
      }
    } while (try? await Task.sleep(for: .seconds(Self.intervalSeconds))) != nil
  }

  /// Starts with the samples of earlier leaders, and adds the unchanged ones that they didn't store.
  package func restore(_ stored: [Reeve_Api_V1_UsageSample], at now: WallTime) {
    let end = now.microseconds / 1_000_000 / Self.intervalSeconds * Self.intervalSeconds
    let byTime = Dictionary(stored.map { ($0.sampleTime.seconds, $0) }) { first, _ in first }
    var samples = [Reeve_Api_V1_UsageSample]()
    var last = Reeve_Api_V1_UsageSample?.none
    for seconds in stride(from: end - Self.keptSeconds, through: end, by: Int(Self.intervalSeconds))
      .dropFirst()
    {
      last = byTime[seconds] ?? last
      guard let last, seconds - last.sampleTime.seconds < Self.repeatSeconds else { continue }
      samples.append(byTime[seconds] ?? last.repeated(at: seconds))
    }
    state.withLock { $0.samples = samples }
  }

  /// Adds a sample, unless its interval has one.
  package func record(_ overview: ClusterOverview) {
    let seconds = overview.at.microseconds / 1_000_000 / Self.intervalSeconds * Self.intervalSeconds
    state.withLock { state in
      guard seconds > state.samples.last?.sampleTime.seconds ?? 0 else { return }
      var sample = Reeve_Api_V1_UsageSample()
      sample.sampleTime.seconds = seconds
      sample.total = Reeve_Api_V1_Resources(overview.occupancy.total.standard)
      sample.used = Reeve_Api_V1_Resources(overview.occupancy.reserved.standard)
      if let gpus = Reeve_Api_V1_Occupancy(overview.occupancy).gpus { sample.gpus = gpus }
      sample.pendingCount = Int64(overview.tasks.pending)
      sample.runningCount = Int64(overview.tasks.running)
      sample.endedCount = Int64(overview.tally.ended.total - state.tally.ended.total)
      sample.failedCount = Int64(overview.tally.ended.failed - state.tally.ended.failed)
      state.samples.removeAll { $0.sampleTime.seconds <= seconds - Self.keptSeconds }
      state.samples.append(sample)
      state.tally = overview.tally
    }
  }
}

extension ReasonCounts {
  /// The failed tasks, without those that were skipped because of them.
  fileprivate var failed: Int {
    all.filter { $0.reason.outcome == .failed && $0.reason != .dependencyFailed }.reduce(0) { $0 + $1.count }
  }
}

extension Reeve_Api_V1_UsageSample {
  /// The same load at another time, without ended tasks.
  fileprivate func repeated(at seconds: Int64) -> Self {
    var sample = self
    sample.sampleTime.seconds = seconds
    sample.endedCount = 0
    sample.failedCount = 0
    return sample
  }
}
