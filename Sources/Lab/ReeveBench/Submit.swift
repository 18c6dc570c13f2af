import Glibc
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveRuntime

/// Measures the submission of many different tasks, none of which starts.
struct SubmitScenario: Scenario {
  let name = "submit"
  let summary = "Time to accept 100,000 and 1,000,000 different tasks"
  private static let tasks = 100_000

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    try await BenchCluster.with(setting) { cluster in
      _ = try await cluster.run(.trues(8))
      let accounts = ProcessCosts(cluster)
      var times: [Double] = []
      for _ in 0..<setting.repeats {
        let job = Self.job
        times.append(try await accounts.during { try await submit(job, cluster) }.seconds)
        try await cancel(job.id, cluster)
      }
      reportFigures(times, "submit.api", report)
      accounts.reportFigures("submit.api", tasks: Self.tasks * setting.repeats, report)
      times = []
      let file = "\(cluster.directory)/job.json"
      try write(Self.text, to: file)
      for _ in 0..<setting.repeats {
        let id = JobID.random()
        times.append(try cluster.command(["submit", "-q", "--id", id.text, "-f", file]).seconds)
        try await cancel(id, cluster)
      }
      reportFigures(times, "submit.file", report)
    }
    try await BenchCluster.withQueue(setting) { try await measureMillion($0, report) }
  }

  private func submit(_ job: JobSpec, _ cluster: BenchCluster) async throws -> Duration {
    let start = ContinuousClock.now
    _ = try await cluster.client.submit(job)
    return ContinuousClock.now - start
  }

  private func measureMillion(_ cluster: BenchCluster, _ report: @Sendable (Figure) -> Void) async throws {
    let job = JobSpec.distinct(1_000_000)
    let smallJob = JobSpec.distinct(10)
    _ = try await cluster.client.submit(smallJob)
    let memoryBefore = cluster.masterMemory
    let queryTask = Task { try await cluster.counts(of: smallJob.id, times: .max) }
    let accounts = ProcessCosts(cluster)
    let time = try await accounts.during { try await submit(job, cluster) }
    queryTask.cancel()
    report(Figure("submit.million", time.seconds, "s"))
    accounts.reportFigures("submit.million", tasks: job.count, report)
    report(Figure("submit.million_counts_meanwhile_p99", try await queryTask.value.percentile(99), "ms"))
    let bytes = Double(cluster.masterMemory - memoryBefore) * 1_024 / Double(job.count)
    report(Figure("submit.million_memory", bytes, "B/task"))
    let counts = try await cluster.counts(of: job.id)
    report(Figure("submit.million_counts_p50", counts.median, "ms"))
    report(Figure("submit.million_counts_p99", counts.percentile(99), "ms"))
  }

  private func reportFigures(_ times: [Double], _ name: String, _ report: @Sendable (Figure) -> Void) {
    let samples = Samples(times)
    report(Figure(name, samples.median, "s"))
    report(Figure("\(name)_min", samples.minimum, "s"))
  }

  private func cancel(_ id: JobID, _ cluster: BenchCluster) async throws {
    _ = try await cluster.client.apply(.cancel, to: [TaskSelector(job: id)])
    _ = try await cluster.client.watch([id])
  }

  /// A job whose tasks all depend on the first one, which doesn't end by itself.
  private static var job: JobSpec {
    var job = JobSpec.bench(["/bin/sleep", "1000"], ["/bin/true"])
    job.append(name: "hold", template: 0, arguments: [], after: [])
    for i in 0..<tasks { job.append(name: "t-\(i)", template: 1, arguments: ["\(i)"], after: [0]) }
    return job
  }

  /// The same job as a job file.
  private static var text: String {
    var text = "{\"name\": \"bench\", \"tasks\": [\n"
    text += "  {\"id\": \"hold\", \"command\": [\"/bin/sleep\", \"1000\"]}"
    for i in 0..<tasks {
      text += ",\n  {\"id\": \"t-\(i)\", \"command\": [\"/bin/true\", \"\(i)\"], \"after\": [\"hold\"]}"
    }
    return text + "\n]}\n"
  }

  private func write(_ text: String, to path: String) throws {
    guard let file = fopen(path, "we") else { throw unwritable(path) }
    let count = fwrite(text, 1, text.utf8.count, file)
    guard fclose(file) == 0, count == text.utf8.count else { throw unwritable(path) }
  }

  private func unwritable(_ path: String) -> Refusal {
    Refusal(.unavailable, "can't write \"\(path)\": \(String(cString: strerror(errno)))")
  }
}
