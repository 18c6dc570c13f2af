import ReeveModel
package import ReeveRuntime
import Synchronization

/// The metrics that only the leader has.
package struct ClusterMetrics: Sendable {
  let cluster: any ClusterAPI
  let feed: EventHub

  package func text() async -> MetricsText {
    var text = MetricsText()
    if case .overview(let overview) = await cluster.answer(.overview) { Self.write(overview, to: &text) }
    if case .usage(let ledger) = await cluster.answer(.usage(includesRunning: false)) {
      Self.write(ledger, to: &text)
    }
    let masters = await cluster.masters()
    for master in masters {
      for part in MasterFaults.all.names {
        text.add(
          .impaired,
          master.faults.names.contains(part) ? 1 : 0,
          labels: ["master": master.address, "part": part]
        )
      }
    }
    text.add(
      .behind,
      by: "master",
      masters.dropFirst().map { ($0.address, $0.behind.map(Double.init) ?? .infinity) }
    )
    text.add(.listeners, Double(feed.listenerCount))
    return text
  }

  private static func write(_ overview: ClusterOverview, to text: inout MetricsText) {
    text.add(.tasks, by: "phase", TaskState.allCases.map { ($0.phase, Double(overview.tasks[$0])) })
    let openJobs = Double(overview.openJobs)
    text.add(.jobs, by: "state", [("open", openJobs), ("ended", Double(overview.jobs) - openJobs)])
    let nodesUp = Double(overview.nodesUp)
    text.add(.nodes, by: "state", [("up", nodesUp), ("out", Double(overview.nodes) - nodesUp)])
    let connected = Double(overview.racksConnected)
    text.add(.racks, by: "state", [("connected", connected), ("away", Double(overview.racks) - connected)])
    let occupancy = overview.occupancy
    let gpu = CustomResourceAmount.gpuName
    let total = occupancy.total.standard
    let free = occupancy.free.standard
    for (metric, total, free) in [
      (Metric.cpus, Double(total.cpuMillis) / 1_000, Double(free.cpuMillis) / 1_000),
      (.gpus, Double(occupancy.total[gpu]) / 1_000, Double(occupancy.free[gpu]) / 1_000),
      (.memory, Double(total.memory), Double(free.memory)), (.disk, Double(total.disk), Double(free.disk)),
    ] {
      text.add(metric, by: "state", [("used", total - free), ("free", free)])
    }
    let tally = overview.tally
    text.add(.assigned, Double(tally.assigned))
    text.add(.started, Double(tally.started))
    text.add(.waits, tally.waits)
    text.add(.ended, by: "reason", failureCountsByReason(tally.ended))
    text.add(.retried, by: "reason", failureCountsByReason(tally.retried).filter { $0.0 != "completed" })
    let counts = tally.locality
    let starts = [
      ("node-local", counts.nodeLocal), ("rack-local", counts.rackLocal), ("remote", counts.remote),
    ]
    text.add(.inputStarts, by: "locality", starts.map { ($0.0, Double($0.1)) })
    text.add(.remoteBytes, Double(counts.remoteBytes))
  }

  /// A sum falls when a lost attempt returns. Prometheus would take that for a restart from 0.
  private static let highestSums = Mutex<[[String]: Double]>([:])

  private static func write(_ ledger: UsageLedger, to text: inout MetricsText) {
    let rows = UsageReport(of: ledger, days: 0..<Int.max, by: .userAndRole).rows
    let counters: [(Metric, String, KeyPath<UsageSum, Double>)] = [
      (.cpuUsage, "requested", \.requested.cpu), (.cpuUsage, "used", \.usedCPU),
      (.cpuUsage, "wasted", \.wasted.cpu),
      (.memoryUsage, "requested", \.requested.memory), (.memoryUsage, "used", \.usedMemory),
      (.memoryUsage, "wasted", \.wasted.memory), (.gpuUsage, "requested", \.requested.gpu),
      (.gpuUsage, "wasted", \.wasted.gpu),
    ]
    for (metric, kind, path) in counters {
      for (group, sum) in rows {
        let key = [metric.rawValue, kind, group.user, group.role]
        let amount = sum[keyPath: path]
        let highest: Double = highestSums.withLock { sums in
          sums[key] = max(sums[key] ?? 0, amount)
          return sums[key] ?? 0
        }
        text.add(metric, highest, labels: ["user": group.user, "role": group.role, "kind": kind])
      }
    }
  }

  /// Includes reasons without failures, so that rates begin at zero.
  private static func failureCountsByReason(_ counts: ReasonCounts) -> [(String, Double)] {
    FailureReason.allCases.map { ($0 == .none ? "completed" : $0.code, Double(counts[$0])) }
  }
}
