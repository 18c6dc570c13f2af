import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveCore
import ReeveModel
import ReeveOutput
import SwiftProtobuf

/// Measures the submission, storage, listing and reordering of a long queue.
struct QueueScenario: Scenario {
  let name = "queue"
  let summary = "Time to accept, list and reorder up to 1,000,000 queued tasks"

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    measurePicks(report)
    try await BenchCluster.withQueue(setting) { cluster in
      try await measureArrays(cluster, report)
      try await measureSubmissions(cluster, report)
      try await measureLists(cluster, report)
      try await measureMillion(cluster, report)
    }
  }

  private static let million = 1_000_000

  /// Measures how fast each policy takes tasks from the queue, in this process.
  ///
  /// The queue contains a million separate tasks of a thousand shapes.
  private func measurePicks(_ report: @Sendable (Figure) -> Void) {
    for queueOrder in QueueOrder.allCases {
      var queue = ReadyQueue()
      var shapes = ShapeTable()
      queue.begin(PolicySetting(queueOrder))
      var chance = SeededRandom(1)
      for number in 1...UInt64(Self.million) {
        let task = Candidate(
          priority: Int32.random(in: 0...100, using: &chance),
          estimate: .seconds(Int64.random(in: 1...3_600, using: &chance))
        )
        let resources = Resources(cpuMillis: .random(in: 1...1_000, using: &chance))
        let run = ReadyTaskRange(
          rank: queue.policy.rank(of: task),
          first: TaskNumber(number),
          job: JobNumber(1)
        )
        let shape = shapes.number(of: Shape(resources))
        queue.add(
          run,
          shape: shape,
          ResourceSet(resources),
          of: UserNumber(UInt32(number % 10) + 1),
          limit: nil
        )
      }
      queue.resetShares(in: ResourceSet(Resources(cpuMillis: 1 << 40)), weight: { _ in 1 })
      var pickedCount = 0
      let start = ContinuousClock.now
      while let run = queue.first { pickedCount += queue.accept(run, count: 1) { _, _ in true }.count }
      let time = ContinuousClock.now - start
      report(Figure("queue.pick_\(queueOrder.word)", time.milliseconds * 1_000 / Double(pickedCount), "us"))
    }
  }

  private func measureArrays(_ cluster: BenchCluster, _ report: @Sendable (Figure) -> Void) async throws {
    var times: [Double] = []
    let memoryBefore = cluster.masterMemory
    for _ in 0..<100 {
      let job = JobSpec.bench(["/bin/true"]).ofOne(array: Self.million)
      let start = ContinuousClock.now
      _ = try await cluster.client.submit(job)
      times.append((ContinuousClock.now - start).milliseconds)
    }
    report(Figure("queue.array_api_p50", Samples(times).median, "ms"))
    report(Figure("queue.array_api_p99", Samples(times).percentile(99), "ms"))
    report(Figure("queue.array_memory", Double(cluster.masterMemory - memoryBefore) / 100, "KiB"))
    times = []
    for _ in 0..<20 {
      let arguments = ["submit", "-q", "--array", "0-\(Self.million - 1)", "--", "/bin/true"]
      times.append(try cluster.command(arguments).milliseconds)
    }
    report(Figure("queue.array_command_p50", Samples(times).median, "ms"))
    try await cluster.cancelAll()
  }

  private func measureSubmissions(_ cluster: BenchCluster, _ report: @Sendable (Figure) -> Void) async throws
  {
    let clients = 16
    let perClient = 1_000
    let client = cluster.client
    var start = ContinuousClock.now
    try await withThrowingTaskGroup(of: Void.self) { group in
      for _ in 0..<clients {
        group.addTask {
          let remaining = Countdown(perClient)
          try await client.submissions {
            remaining.decrement() ? .bench(["/bin/true"]).ofOne() : nil
          } onAnswer: {
            _ = try $0.get()
          }
        }
      }
      try await group.waitForAll()
    }
    let count = Double(clients * perClient)
    report(Figure("queue.submissions_streams", count / (ContinuousClock.now - start).seconds, "jobs/s"))
    start = .now
    try await withThrowingTaskGroup(of: Void.self) { group in
      for _ in 0..<clients {
        group.addTask {
          for _ in 0..<perClient / 2 { _ = try await client.submit(.bench(["/bin/true"]).ofOne()) }
        }
      }
      try await group.waitForAll()
    }
    report(Figure("queue.submissions_unary", count / 2 / (ContinuousClock.now - start).seconds, "jobs/s"))
    try await cluster.cancelAll()
  }

  private func measureLists(_ cluster: BenchCluster, _ report: @Sendable (Figure) -> Void) async throws {
    let job = JobSpec.distinct(100_000)
    _ = try await cluster.client.submit(job)
    report(Figure("queue.counts_p50", try await cluster.counts(of: job.id).median, "ms"))
    var start = ContinuousClock.now
    let seen = Countdown(0)
    try await cluster.client.tasks(.init(TaskSelector(job: job.id), pageSize: 5_000)) {
      seen.add($0.count)
    }
    report(Figure("queue.list_api", (ContinuousClock.now - start).milliseconds, "ms"))
    start = .now
    _ = try cluster.command(["ps", "--json", job.id.text])
    report(Figure("queue.list_json", (ContinuousClock.now - start).milliseconds, "ms"))
    try await cluster.cancelAll()
  }

  private func measureMillion(_ cluster: BenchCluster, _ report: @Sendable (Figure) -> Void) async throws {
    _ = try await cluster.client.submit(.distinct(Self.million))
    for queueOrder in [Reeve_Api_V1_QueueOrder.priority, .sjf, .fair, .fcfs] {
      let start = ContinuousClock.now
      _ = try await cluster.client.updatePolicy(.with { $0.order = queueOrder })
      report(Figure("queue.million_to_\(queueOrder.shown)", (ContinuousClock.now - start).milliseconds, "ms"))
    }
    try await cluster.cancelAll()
  }

}
