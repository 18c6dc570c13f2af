import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

@Suite("Forecasts in the cores") struct ForecasterTests {
  private let cluster = VirtualCluster(NodeBlueprint(cpus: 1) * 2, policy: .ofNewCluster)

  /// Submits tasks that run for 50 s.
  private func submit(
    _ name: String,
    limit: Int64?,
    count: Int = 1,
    _ change: (inout JobSpec) -> Void = { _ in }
  ) {
    var job = JobSpec(name, count: count, of: .sleeping(.seconds(50)))
    job.templates[0].timeLimit = limit.map { .seconds($0) }
    change(&job)
    cluster.submit(job)
    cluster.run(for: .milliseconds(20))
  }

  private func time(in seconds: Int64) -> WallTime {
    WallTime(microseconds: cluster.snapshot.now.wall.microseconds + seconds * 1_000_000)
  }

  /// The start and the end of each unfinished job, in seconds from now.
  private func spans(_ forecaster: Forecaster? = nil) -> [String] {
    let forecaster = forecaster ?? Forecaster(cluster.snapshot, basis: .limits)
    for _ in 0..<2_000 { _ = forecaster.step() }
    let forecast = forecaster.result()
    func text(_ estimate: Forecast.Estimate) -> String {
      switch estimate {
      case .at(let time): "\(Int((Double(time.microseconds - forecast.made.microseconds) / 1e6).rounded()))"
      case .notBefore: "later"
      case .unknown(let task): "task\(task.rawValue)"
      case .never: "never"
      }
    }
    let parts = forecaster.state.jobs.jobs
    let jobs = parts.map { job in
      parts.filter { $0.head == job.number }.map { TaskRange(first: $0.firstTask, count: UInt32($0.count)) }
    }
    return jobs.compactMap { forecast[$0] }.map {
      "\(text($0.start)) \(text($0.end))"
    }
  }

  @Test func `a supposed job is backfilled, and the live state never changes`() {
    submit("first", limit: 100)
    submit("gang", limit: 200) { $0.templates[0].nodes = 2 }
    submit("long", limit: 400, count: 3)
    let before = cluster.master.state
    let forecaster = Forecaster(cluster.snapshot, basis: .limits)
    var short = TaskTemplate.sleeping(nil)
    short.timeLimit = .seconds(60)
    _ = forecaster.suppose(.submitted(RequestNumber(1), JobSpec("short", of: short)))
    #expect(spans(forecaster) == ["0 100", "100 300", "300 1100", "0 60"])
    #expect(cluster.master.state == before)
    #expect(spans() == ["0 100", "100 300", "300 1100"])
  }

  @Test func `tasks without a limit are named until their run time is learned`() {
    submit("array", limit: nil, count: 6)
    submit("held", limit: 10) { $0.isHeld = true }
    submit("chain", limit: 10) { $0.append(name: "next", template: 0, arguments: [], after: [0]) }
    #expect(spans() == ["0 task2", "never never", "task1 task1"])
    cluster.run(for: .seconds(60))
    #expect(spans(Forecaster(cluster.snapshot, basis: .likely)) == ["-10 90", "never never", "90 110"])
  }

  @Test func `a task that waits for a failure may start after its dependency`() {
    submit("work", limit: 100)
    submit("cleanup", limit: 10) {
      $0.externalDependencies = [ExternalDependency(entry: 0, job: JobID("work"), DependencyKind(.failed))]
    }
    #expect(spans() == ["0 100", "later 100"])
  }

  @Test func `distant windows and begin times take few steps`() {
    cluster.execute(
      .windows(
        ["node-0", "node-1"],
        .plan(start: time(in: 100_000), duration: .seconds(200_000), reason: "")
      )
    )
    submit("long", limit: 200_000)
    submit("evening", limit: 100) { $0.templates[0].beginTime = time(in: 50_000) }
    submit("far", limit: 100) { $0.templates[0].beginTime = time(in: 9_000_000) }
    #expect(spans() == ["300000 500000", "50000 50100", "later later"])
  }

  @Test(.slow) func `a run that stops early gives no end to a million tasks`() {
    submit("many", limit: 100, count: 1_000_000)
    #expect(spans() == ["0 later"])
  }

  @Test func `a framework keeps its nodes`() {
    cluster.subscribe(FrameworkInfo(id: JobID("workers"), user: "ann"), count: 9, of: .sleeping(.seconds(10)))
    cluster.run(for: .seconds(15))
    submit("behind", limit: 10)
    #expect(spans(Forecaster(cluster.snapshot, basis: .likely)) == ["-5 task4", "task3 task3"])
  }

  @Test(.slow) func `exact run times predict each start of gangs and GPUs in four racks`() throws {
    let accuracy = try ForecastAccuracy(of: ShareCell.matrix[31])
    #expect(accuracy.waits.count > 50 && accuracy.exactCount == accuracy.waits.count)
  }
}
