import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveFramework
import ReeveModel

/// Runs all tasks in one framework, in accepts of one to ten.
struct LongOffersScenario: Scenario {
  let name = "long-offers"
  let summary = "Leader's memory while one framework of a user runs --tasks"

  private enum Answer {
    case accepted
    /// The offer was no longer valid, or the master has asked for a pause. The tasks need another offer.
    case returned([Int], isRejected: Bool)
  }

  private static let id = "long"
  private static let slice = ReeveFramework.Resources(cpus: 1)
  private static let demandsMax = 200

  @concurrent func run(_ setting: BenchSetting, report: @escaping @Sendable (Figure) -> Void) async throws {
    let run = LongRun(name, setting)
    try await run.perform(report) { cluster, userVariables in
      var options = FrameworkOptions(id: Self.id)
      options.environment = userVariables
      try await Framework.with(options) { framework in
        async let results: Void = Self.acknowledgeResults(setting.tasks, of: framework, in: run)
        try await launch(setting.tasks, in: framework, Self.demands(forNodes: run.nodes), report)
        try await results
        try await framework.tearDown()
      }
      cluster.observations.recordAnswer(
        Submitted(id: JobID(Self.id), tasks: setting.tasks, isDuplicate: false)
      )
    }
  }

  /// An accept uses up its offer, so many small accepts at once need many demands. Ten of them fit on a node.
  private static func demands(forNodes count: Int) -> [Demand] {
    (0..<min(10 * count, demandsMax)).map { Demand(key: UInt32($0), resources: slice, count: $0 % 10 + 1) }
  }

  private func launch(
    _ count: Int,
    in framework: Framework,
    _ demands: [Demand],
    _ report: @Sendable (Figure) -> Void
  )
    async throws
  {
    var unlaunched = Array((0..<count).reversed())
    var accepts = 0
    var rejections = 0
    var offerBatches = framework.offers.makeAsyncIterator()
    while !unlaunched.isEmpty {
      try await framework.demand(demands)
      guard let offers = await offerBatches.next() else { throw Self.earlyEnd }
      try await withThrowingTaskGroup(of: Answer.self) { group in
        for offer in offers {
          let tasks = Array(unlaunched.suffix(Int(offer.count)))
          unlaunched.removeLast(tasks.count)
          group.addTask { try await Self.accept(offer, tasks, in: framework) }
        }
        for try await answer in group {
          switch answer {
          case .accepted: accepts += 1
          case .returned(let tasks, let isRejected):
            unlaunched += tasks
            if isRejected { rejections += 1 }
          }
        }
      }
    }
    try await framework.demand([])
    report(Figure("\(name).accepts", Double(accepts), "accepts"))
    report(Figure("\(name).rejections", Double(rejections), "accepts"))
  }

  private static func accept(_ offer: Offer, _ tasks: [Int], in framework: Framework) async throws -> Answer {
    guard let first = tasks.first else {
      try await framework.decline([offer])
      return .returned([], isRejected: false)
    }
    do {
      try await framework.accept([offer], tasks.map { TaskSpec(id: "t\($0)", command: ["true"]) })
      return .accepted
    } catch let error as ClusterError where error.code == "conflict" {
      return .returned(tasks, isRejected: false)
    } catch let error as ClusterError where error.code == "rate-limited" {
      try await framework.decline([offer])
      return .returned(tasks, isRejected: true)
    } catch let error as ClusterError {
      throw Refusal(.unavailable, "task \(first) was rejected: \(error)")
    }
  }

  /// Reads updates until each task has a result. A new leader may repeat one.
  private static func acknowledgeResults(_ count: Int, of framework: Framework, in run: LongRun) async throws
  {
    var hasEnded = [Bool](repeating: false, count: count)
    var endedCount = 0
    for await updates in framework.updates {
      for update in updates where update.hasEnded {
        guard let task = Int(update.taskID.dropFirst()), !hasEnded[task] else { continue }
        hasEnded[task] = true
        endedCount += 1
      }
      run.record(ended: endedCount)
      if endedCount == count { return }
    }
    throw earlyEnd
  }

  private static let earlyEnd = Refusal(.unavailable, "the framework ended before its tasks")
}
