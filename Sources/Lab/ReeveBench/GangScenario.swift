import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel

/// Measures one task on all virtual nodes: from its submission until all members run, and its cancel.
struct GangScenario: Scenario {
  let name = "gang"
  let summary = "Time to start and to stop one task on all --virtual nodes"

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    var virtual = setting.virtual()
    virtual.runTime = "1h"
    try await BenchCluster.audited(virtual, name, report) { cluster in
      var starts = [Double]()
      var stops = [Double]()
      for _ in 0..<setting.repeats {
        var job = JobSpec.bench(["/bin/true"]).ofOne()
        job.templates[0].nodes = setting.virtualNodes
        let submitted = ContinuousClock.now
        cluster.observations.recordAnswer(try await cluster.client.submit(job))
        while try await cluster.client.job(job.id.text).taskCounts.running == 0 {
          try await Task.sleep(for: .milliseconds(5))
        }
        let started = ContinuousClock.now
        _ = try await cluster.client.apply(.cancel, to: [TaskSelector(job: job.id)])
        try await cluster.waitForEnds(of: [job], mayFail: true)
        starts.append((started - submitted).milliseconds)
        stops.append((ContinuousClock.now - started).milliseconds)
      }
      report(Figure("gang.start", Samples(starts).median, "ms"))
      report(Figure("gang.start_max", Samples(starts).maximum, "ms"))
      report(Figure("gang.stop", Samples(stops).median, "ms"))
    }
  }
}
