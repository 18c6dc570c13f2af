import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveSimulation

/// Measures the master's core with the work of `site-queue`, in virtual time and without queries.
struct SimulatedQueueScenario: Scenario {
  let name = "site-ends"
  let summary = "Master's CPU time for each end of a task with that queue, simulated"

  private static let warmUp = TimeSpan.seconds(5)
  private static let period = TimeSpan.seconds(20)

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    let workload = QueueWorkload(nodes: setting.virtualNodes, size: setting.queue)
    let cluster = VirtualCluster(workload.nodes, policy: .ofNewCluster, linkDelay: .milliseconds(1))
    cluster.drawRunTimes(from: .exponential(mean: workload.meanRunTime))
    var endCount = 0
    cluster.onMasterEffect = { effect in
      if case .record(.ended(let ends)) = effect { endCount += ends.count }
    }
    for number in 0..<workload.initialCount { cluster.submit(workload.job(number)) }
    cluster.run(for: Self.warmUp)
    endCount = 0
    cluster.startTiming(by: BootClock.threadTime)
    let start = cluster.now
    var number = workload.initialCount
    // A small cluster needs longer for its first end.
    while cluster.now < start + Self.period || endCount == 0 {
      try Task.checkCancellation()
      cluster.submit(workload.job(number))
      number += 1
      cluster.run(for: workload.interval)
      if let refusal = cluster.refusals.first { throw refusal }
    }
    let seconds = cluster.now.seconds - start.seconds
    report(Figure("\(name).ends_per_second", Double(endCount) / seconds, "tasks/s"))
    report(Figure("\(name).master_per_end", cluster.masterTime.milliseconds / Double(endCount), "ms"))
    report(Figure("\(name).cpus_busy", 100 * cluster.cpuUse(during: start..<cluster.now), "%"))
  }
}
