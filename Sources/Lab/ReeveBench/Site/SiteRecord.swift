import ReeveModel
import ReeveSimulation

/// The starts and ends on each node, read from a journal. They have the times of the nodes.
///
/// An attempt that was lost with its node has no end, so its resources count as idle.
/// The end of a retried attempt has the later time of the master, so it can't show that a node was overcommitted.
struct SiteRecord: Sendable {
  private struct RecordedJob: Sendable {
    let firstTask: TaskNumber
    let submitted: Int64
    /// The needs of a task on one node. All tasks of a job are equal.
    let amounts: ResourceSet
    let isGang: Bool
  }

  private let capacities: [String: ResourceSet]
  private var names: [NodeNumber: String] = [:]
  private var jobs: [RecordedJob] = []
  /// Times are in microseconds. `step` is 1 for a start, and -1 for an end.
  private var changes: [NodeNumber: [(time: Int64, step: Int, job: Int, isRetried: Bool)]] = [:]
  private var results: [FailureReason: Int] = [:]
  private var preempted = 0
  private var lost = 0

  private static let gpu = CustomResourceAmount.gpuName

  init(_ nodes: [NodeBlueprint], names: [String]) {
    capacities = Dictionary(uniqueKeysWithValues: zip(names, nodes.map { [$0].total }))
  }

  /// Reads a journal, and checks its results as `checkResults` does.
  init(_ nodes: [NodeBlueprint], names: [String], checking journal: JournalArchive, tasks: Int?) throws {
    self.init(nodes, names: names)
    try journal.read { for entry in $0 { add(entry) } }
    try checkResults(tasks: tasks)
  }

  var completed: Int { results[FailureReason.none] ?? 0 }

  mutating func add(_ entry: JournalEntry) {
    switch entry {
    case .nodePlaced(let node, _): names[node.number] = node.name
    case .jobSubmitted(let job):
      guard let task = job.spec.templates.first else { return }
      let time = job.submitted.microseconds
      let amounts = ResourceSet(task.resources, task.placement.units)
      jobs.append(.init(firstTask: job.firstTask, submitted: time, amounts: amounts, isGang: task.nodes > 1))
    case .ended(let ends):
      for end in ends { results[end.reason, default: 0] += 1 }
      add(ends)
    case .retried(let ends):
      preempted += ends.count { $0.reason == .preempted }
      add(ends, areRetried: true)
    case .membersEnded(let ends): add(ends, areMembers: true)
    case .lost(let attempts, _): lost += attempts.count
    default: break
    }
  }

  private mutating func add(_ ends: [TaskEnd], areMembers: Bool = false, areRetried: Bool = false) {
    for end in ends where end.started != .none && end.runTime > .zero && end.reason != .nodeLost {
      let job = jobs.partitioningIndex { $0.firstTask > end.task } - 1
      guard jobs[job].isGang == areMembers else { continue }
      changes[end.node, default: []] += [
        (end.started.microseconds, 1, job, areRetried), (end.ended.microseconds, -1, job, areRetried),
      ]
    }
  }

  /// Checks that all `tasks` have completed. `nil`: tasks may also be cancelled.
  func checkResults(tasks: Int?) throws(Refusal) {
    let hasFailures = results.keys.contains { $0 != .none && $0 != .cancelled }
    if hasFailures || completed != tasks ?? completed {
      throw Refusal(
        .conflict,
        "only \(completed) tasks completed, and the reasons of all ends are \(results)"
      )
    }
  }

  /// The figures of the run. Use and delays are those of a `period` after the first submission.
  /// - Throws: a refusal if the attempts on a node have ever exceeded its resources.
  func figures(_ scenario: String, period: Range<TimeSpan>?) throws(Refusal) -> [Figure] {
    let origin = jobs.first?.submitted ?? 0
    let begin = origin + (period?.lowerBound.microseconds ?? 0)
    let end = origin + (period?.upperBound.microseconds ?? 0)
    var cpuTime = 0.0
    var gpuTime = 0.0
    var delays = [Double]()
    for (node, changes) in changes {
      let name = names[node] ?? "\(node)"
      var free = capacities[name] ?? .zero
      var freed = FreedCPUs()
      for (time, step, index, isRetried) in changes.sorted(by: { ($0.time, $0.step) < ($1.time, $1.step) }) {
        let job = jobs[index]
        let cpuMillis = jobs[index].amounts.standard.cpuMillis
        if !isRetried { free.add(job.amounts, times: -step) }
        guard free.standard.isNonNegative, free[Self.gpu] >= 0 else {
          throw Refusal(.conflict, "node \(name) is overcommitted after \(time - origin) microseconds")
        }
        let remainder = Double(step) * Double(max(0, end - max(time, begin)))
        cpuTime += remainder * Double(cpuMillis)
        gpuTime += remainder * Double(job.amounts[Self.gpu])
        if step < 0 {
          freed.stack.append((time, cpuMillis))
        } else if let since = freed.takeCPUs(millis: cpuMillis), !job.isGang, (begin..<end).contains(time) {
          delays.append(Double(time - max(since, job.submitted)) / 1_000)
        }
      }
    }
    var figures = [
      Figure("\(scenario).completed", Double(completed), "tasks"),
      Figure("\(scenario).preempted", Double(preempted), "attempts"),
      Figure("\(scenario).lost", Double(lost), "attempts"),
    ]
    guard period != nil else { return figures }
    let total = capacities.values.reduce(ResourceSet.zero, +)
    let percent = 100 / Double(end - begin)
    figures.append(Figure("\(scenario).cpus_busy", percent * cpuTime / Double(total.standard.cpuMillis), "%"))
    figures.append(Figure("\(scenario).gpus_busy", percent * gpuTime / Double(total[Self.gpu]), "%"))
    return figures + Figure.percentiles("\(scenario).start_delay", ofMillis: delays)
  }
}

/// The CPUs of a node that attempts have freed, and that no later attempt has taken.
///
/// A start takes the newest ones, because older ones may be too few, or be kept for a waiting task.
private struct FreedCPUs {
  var stack: [(time: Int64, millis: Int64)] = []

  /// - Returns: the time since which all taken CPUs were free. `nil`: they were never used.
  mutating func takeCPUs(millis: Int64) -> Int64? {
    let since = stack.last?.time
    var missing = millis
    while missing > 0, let newest = stack.popLast() {
      missing -= newest.millis
      if missing < 0 { stack.append((newest.time, -missing)) }
    }
    return since
  }
}
