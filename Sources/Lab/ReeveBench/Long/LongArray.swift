import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel

/// Runs an array with one output for each task. A task of its own job and one of another job wait for it.
struct LongArrayScenario: Scenario {
  let name = "long-array"
  let summary = "Leader's memory for a user's array of --tasks with outputs"

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    let run = LongRun(name, setting)
    try await run.perform(report) { cluster, userVariables in
      let client = try cluster.connect(with: userVariables)
      defer { client.close() }
      let array = Self.array(setting.tasks)
      var dependant = JobSpec.trues(1)
      dependant.externalDependencies = [ExternalDependency(entry: 0, job: array.id)]
      for job in [array, dependant] { cluster.observations.recordAnswer(try await client.submit(job)) }
      _ = try await client.watch([array.id], onProgress: { run.record(ended: Int($0.taskCounts.completed)) })
      _ = try await client.watch([dependant.id])
    }
  }

  private static func array(_ count: Int) -> JobSpec {
    var job = JobSpec.bench(["/bin/true"], ["/bin/true"]).ofOne(array: count)
    job.templates[0].outputs = ["%{task}.out"]
    job.append(name: "last", template: 1, arguments: [], after: [0])
    return job
  }
}
