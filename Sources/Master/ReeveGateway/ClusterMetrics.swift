import Hummingbird
import ReeveRuntime
import ReeveModel

/// Serves the leader's metrics to Prometheus: its own counters and the state of the cluster.
struct ClusterMetrics: Sendable {
  let gate: WebGate

  func add(to router: RouterGroup<WebContext>) {
    router.get { request, context in
      let cluster = try gate.admit(request, context, for: .view).cluster
      var text = MetricsText()
      if case .overview(let overview) = await cluster.answer(.overview) { Self.write(overview, to: &text) }
      let masters = await cluster.masters().dropFirst()
      text.add(.behind, by: "master", masters.map { ($0.address, Double($0.behind)) })
      text.add(.listeners, Double(cluster.listenerCount))
      MetricsRegistry.shared.write(to: &text)
      return text.response
    }
  }

  private static func write(_ overview: ClusterOverview, to text: inout MetricsText) {
    text.add(.tasks, by: "phase", TaskState.allCases.map { ($0.phase, Double(overview.tasks[$0])) })
    let openJobs = Double(overview.openJobs)
    text.add(.jobs, by: "state", [("open", openJobs), ("ended", Double(overview.jobs) - openJobs)])
    let nodesUp = Double(overview.nodesUp)
    text.add(.nodes, by: "state", [("up", nodesUp), ("out", Double(overview.nodes) - nodesUp)])
    let connected = Double(overview.racksConnected)
    text.add(.racks, by: "state", [("connected", connected), ("away", Double(overview.racks) - connected)])
    let (total, free) = (overview.total, overview.free)
    for (metric, total, free) in [
      (Metric.cpus, Double(total.cpuMillis) / 1_000, Double(free.cpuMillis) / 1_000),
      (.gpus, Double(overview.gpuMillis) / 1_000, Double(overview.freeGPUMillis) / 1_000),
      (.memory, Double(total.memory), Double(free.memory)), (.disk, Double(total.disk), Double(free.disk)),
    ] {
      text.add(metric, by: "state", [("used", total - free), ("free", free)])
    }
    let tally = overview.tally
    text.add(.assigned, Double(tally.assigned))
    text.add(.started, Double(tally.started))
    text.add(.ended, by: "reason", failureCountsByReason(tally.ended))
    text.add(.retried, by: "reason", failureCountsByReason(tally.retried).filter { $0.0 != "completed" })
    let counts = tally.locality
    let starts = [
      ("node-local", counts.nodeLocal), ("rack-local", counts.rackLocal), ("remote", counts.remote),
    ]
    text.add(.inputStarts, by: "locality", starts.map { ($0.0, Double($0.1)) })
    text.add(.remoteBytes, Double(counts.remoteBytes))
  }

  /// Includes reasons without failures, so that rates begin at zero.
  private static func failureCountsByReason(_ counts: ReasonCounts) -> [(String, Double)] {
    FailureReason.allCases.map { ($0 == .none ? "completed" : $0.code, Double(counts[$0])) }
  }
}
