package import ReeveModel

/// Finds the smallest changes of a request that at least halve the wait of a pending task.
///
/// It first tries the largest change of each setting. For those that help, a bisection finds the smallest one that is as good.
/// If no single setting helps, it combines each one with a shorter time limit, which allows backfilling.
package struct AdviceSearch {
  package struct Advice: Sendable {
    package let change: ResourceChange
    /// The options of `reeve resize`, with their values.
    package let option: String
    package var start = WallTime.none

    fileprivate func adding(_ limit: Advice) -> Advice {
      var both = change
      both.time = limit.change.time
      return Advice(change: both, option: "\(option) \(limit.option)")
    }
  }

  package let task: TaskNumber
  /// The array or task to change. `nil`: the whole job. It has no running tasks, because a change could end them.
  package let scope: String?
  /// For each setting, its changes from the largest to the smallest.
  private let candidates: [[Advice]]

  /// A smaller gain is gone before a user has typed the command.
  private static let gainMin = TimeSpan.seconds(10)
  /// Round time limits in seconds, up to a week.
  private static let timeLimits: [Int64] = [
    10, 30, 60, 120, 300, 600, 900, 1_800, 2_700, 3_600, 7_200, 10_800, 14_400, 21_600, 28_800, 43_200,
    86_400,
    172_800, 345_600, 604_800,
  ]
  /// Bounds the candidates for a request that no node can meet.
  private static let countMax: Int64 = 4_096

  /// Prepares the search for the first pending task of a selector. `nil`: there is none.
  package init?(for selector: TaskSelector, in state: ClusterState) {
    func tasks(_ name: String?, _ example: TaskState) -> [TaskRange] {
      (try? state.select(TaskSelector(job: selector.job, task: name, state: example.shown)).get()) ?? []
    }
    guard let first = tasks(selector.task, .queued).first?.first else { return nil }
    let job = state.jobs[state.jobs.job(of: first)]
    let template = state.template(of: first)
    let groups: [String?] = [nil, job.spec.taskNames[job.layout.entry(at: job.taskIndex(first))]]
    let widest = groups.firstIndex { name in
      tasks(name, .running).isEmpty && tasks(name, .queued).first?.first == first
        && state.pieces(of: tasks(name, .queued)).allSatisfy { $0.template == template }
    }
    scope = if let widest { groups[widest] } else { job.name(at: job.taskIndex(first)) }
    task = first
    candidates = Self.candidates(for: state.templates[template.index])
  }

  /// - Parameters:
  ///   - start: the start without a change.
  ///   - now: the time of the state.
  ///   - forecast: the start with a change, within a horizon. `nil`: the budget is used up.
  /// - Returns: the advice with the best first, and the number of settings without a result.
  package func run(
    improving start: Forecast.Estimate,
    at now: WallTime,
    forecast: (ResourceChange, TimeSpan) -> Forecast.Estimate?
  ) -> (advice: [Advice], untriedCount: Int) {
    func wait(until time: WallTime) -> Int64 { time.microseconds - now.microseconds }
    let waitMax: Int64 =
      switch start {
      case .at(let time), .notBefore(let time):
        min(wait(until: time) / 2, wait(until: time) - Self.gainMin.microseconds)
      case .unknown, .never: TimeSpan.seconds(30 * 86_400).microseconds
      }
    if waitMax <= 0, case .at = start { return ([], 0) }
    guard waitMax > 0 else { return ([], candidates.count) }
    var untriedCount = 0
    func helpfulSettings(_ settings: [[Advice]]) -> [(index: Int, start: WallTime)] {
      settings.indices.compactMap { index in
        let start = forecast(settings[index][0].change, .microseconds(waitMax))
        if start == nil { untriedCount += 1 }
        return if case .at(let time) = start { (index, time) } else { nil }
      }
    }
    func smallest(of changes: [Advice], startingAt best: WallTime) -> (index: Int, advice: Advice) {
      let horizon = TimeSpan.microseconds(min(waitMax, wait(until: best) * 11 / 10 + 1_000_000))
      var helpful = 0
      var useless = changes.count
      var time = best
      while useless - helpful > 1 {
        let middle = (helpful + useless) / 2
        if case .at(let found) = forecast(changes[middle].change, horizon) {
          helpful = middle
          time = found
        } else {
          useless = middle
        }
      }
      return (helpful, Advice(change: changes[helpful].change, option: changes[helpful].option, start: time))
    }
    var advice = helpfulSettings(candidates).map {
      smallest(of: candidates[$0.index], startingAt: $0.start).advice
    }
    if advice.isEmpty, untriedCount == 0, let limits = candidates.first, limits[0].change.time != nil {
      let combined = candidates.dropFirst().map { changes in changes.map { $0.adding(limits[0]) } }
      for (setting, start) in helpfulSettings(combined) {
        let (index, found) = smallest(of: combined[setting], startingAt: start)
        advice.append(
          smallest(of: limits.map(candidates[setting + 1][index].adding), startingAt: found.start).advice
        )
      }
    }
    return (advice.sorted { $0.start < $1.start }, untriedCount)
  }

  private static func candidates(for template: TaskTemplate) -> [[Advice]] {
    func advice<Value>(_ option: String, _ field: WritableKeyPath<ResourceChange, Value?>, _ value: Value)
      -> Advice
    {
      var change = ResourceChange()
      change[keyPath: field] = value
      return Advice(change: change, option: option)
    }
    func counts(from least: Int64 = 1, below count: Int64) -> StrideTo<Int64> {
      stride(from: max(1, least), to: min(count, countMax), by: 1)
    }
    let shortest = template.warning?.before ?? .zero
    let longest = template.timeLimit ?? Limits.timeLimit
    let times = timeLimits.map(TimeSpan.seconds).filter { shortest < $0 && $0 < longest }
    let cpus = counts(
      from: template.slurmCount("SLURM_TASKS_PER_NODE"),
      below: (template.resources.cpuMillis + 999) / 1_000
    )
    let gpus = counts(below: template.placement.units[CustomResourceAmount.gpuName]?.count ?? 0)
    var settings: [[Advice]] = [
      times.map { advice("--time \(Quantity.text($0))", \.time, .to($0.microseconds)) }
    ]
    settings.append(cpus.map { advice("--cpus \($0)", \.cpuMillis, .to($0 * 1_000)) })
    settings.append(gpus.map { advice("--gpus \($0)", \.gpuMillis, $0 * 1_000) })
    settings.append(counts(below: Int64(template.nodes)).map { advice("--nodes \($0)", \.nodes, Int($0)) })
    for name in Set(template.constraints.map(\.attribute)).sorted() {
      settings.append([advice("--drop-constraint=\(name.shellWord)", \.droppedConstraint, name)])
    }
    return settings.map { changes in
      Array(changes.drop { (try? $0.change.validate(for: template)) == nil })
    }.filter { !$0.isEmpty }
  }
}
