import ReeveModel
import ReeveOutput
import ReeveRuntime
import Synchronization

/// Records the cluster's usage of the last hour, or since this master became the leader.
final class ClusterUsageHistory: Sendable {
  private struct Sample {
    var used: Resources
    var total: Resources
    var tasks: TaskCounts
    /// Tasks that have ended or failed since the previous sample.
    var ended = 0
    var failed = 0
  }

  private struct ClusterUsageHistoryState {
    /// Samples in order, oldest first, with one per step. `nil`: no sample was taken.
    var samples: [Sample?] = []
    /// Number of steps from 1970 to the last sample.
    var last: Int64 = 0
    var tally = Tally()
  }

  private let state = Mutex(ClusterUsageHistoryState())

  /// Seconds.
  static let step = 10
  private static let count = 360

  func note(_ overview: ClusterOverview) {
    let now = overview.at.microseconds / 1_000_000 / Int64(Self.step)
    state.withLock { state in
      guard now > state.last else { return }
      let missed = state.samples.isEmpty ? 0 : Int(min(Int64(Self.count), now - state.last - 1))
      state.samples += Array(repeating: nil, count: missed)
      state.samples.append(
        Sample(
          used: overview.total - overview.free,
          total: overview.total,
          tasks: overview.tasks,
          ended: overview.tally.ended.total - state.tally.ended.total,
          failed: overview.tally.ended.failed - state.tally.ended.failed
        )
      )
      state.samples.removeFirst(max(0, state.samples.count - Self.count))
      (state.last, state.tally) = (now, overview.tally)
    }
  }

  var fields: [Field] {
    let (samples, last) = state.withLock { ($0.samples, $0.last) }
    func column(_ name: String, _ value: (Sample) -> Value) -> Field {
      Field(name, .list(samples.map { $0.map(value) ?? .null }))
    }
    return [
      Field("step", .integer(Self.step)),
      Field("end", .time(WallTime(microseconds: last * Int64(Self.step) * 1_000_000))),
      column("cpus") { .thousandths($0.total.cpuMillis) },
      column("cpusUsed") { .thousandths($0.used.cpuMillis) },
      column("memory") { .integer($0.total.memory) },
      column("memoryUsed") { .integer($0.used.memory) },
      column("pending") { .integer($0.tasks.pending) },
      column("running") { .integer($0.tasks.running) },
      column("ended") { .integer($0.ended) },
      column("failed") { .integer($0.failed) },
    ]
  }
}

extension ReasonCounts {
  fileprivate var failed: Int { all.reduce(0) { $0 + ($1.reason.outcome == .failed ? $1.count : 0) } }
}
