import ReeveModel

/// Finds the one producer of each input of a task: among its direct dependencies, or else in the file's whole job.
///
/// Only the journaled state counts. A search on the nodes would miss the files of a node that is down.
struct ProducerSearch {
  enum Outcome {
    case file(TaskNumber, WrittenFile)
    case ambiguous(TaskNumber, TaskNumber)
    /// This dependency declares the path, and hasn't completed. The file of another task must not replace it.
    case failed(TaskNumber)
    case unwritten
  }

  let reader: TaskNumber
  private var dependencies: [TaskRange] = []
  private var wholeJobs: Set<JobNumber> = []
  /// The dependencies with `each` that come with other dependencies on their arrays.
  private var counterparts: [(task: TaskNumber, array: TaskRange)] = []
  /// The dependencies that needn't succeed.
  private var optionalTargets: [ExternalTarget] = []

  init(for taskIndex: Int, in job: JobNumber, _ state: ClusterState, _ budget: inout WorkBudget) {
    reader = state.jobs[job].task(taskIndex)
    let targets = state.targets(of: taskIndex, in: job)
    budget.spend(steps: 32 * targets.count)
    optionalTargets = targets.filter { $0.condition != .succeeded }.map { $0.target }
    wholeJobs = Set(targets.filter { $0.target.isWhole }.map { $0.target.job })
    dependencies =
      targets.filter { !$0.target.isWhole }.map { state.jobs[$0.target.job].run($0.target.indices) }.distinct
    for (target, _, isEach) in targets where isEach {
      let layout = state.jobs[target.job].layout
      let index = target.indices.lowerBound
      let array = state.jobs[target.job].run(layout.indices(ofEntry: layout.entry(at: index)))
      guard !wholeJobs.isEmpty || [array].subtracting(dependencies).taskCount < Int(array.count) - 1 else {
        continue
      }
      counterparts.append((state.jobs[target.job].task(index), array))
    }
  }

  /// The result is invalid if the budget runs out.
  /// - Returns: also whether no direct dependency has decided the outcome.
  func producer(of path: String, in head: JobNumber, _ state: ClusterState, _ budget: inout WorkBudget) -> (
    outcome: Outcome, isDistant: Bool
  ) {
    guard !budget.isExhausted else { return (.unwritten, true) }
    let near = dependencies(for: path, in: head, state, &budget)
    var found = state.outputs.writers(of: path, in: head, among: near, limit: 2, &budget) { task in
      let hasFailedRepeat =
        state.outputs[task]?.file(at: path)?.isOutdated == true && state.state(of: task)?.isTerminal == true
      return !hasFailedRepeat
    }
    let isDistant = found.isEmpty
    if isDistant {
      if let task = failedDeclarer(of: path, among: near, in: head, state, &budget) {
        return (.failed(task), false)
      }
      found = state.outputs.writers(of: path, in: head, limit: 2, &budget) { $0 != reader }
    }
    if found.count > 1 { return (.ambiguous(found[0], found[1]), isDistant) }
    guard let task = found.first, let file = state.outputs[task]?.file(at: path) else {
      return (.unwritten, true)
    }
    return (.file(task, file), isDistant)
  }

  /// The direct dependencies that count for a path. A counterpart with that path stands for its whole array.
  func dependencies(for path: String, in head: JobNumber, _ state: ClusterState, _ budget: inout WorkBudget)
    -> [TaskRange]
  {
    // Tasks of other jobs between the parts do no harm, because they aren't among the writers.
    let first = state.jobs[head].firstTask
    var ranges = wholeJobs.contains(head) ? [TaskRange(first: first, count: .max)] : dependencies
    for (task, array) in counterparts where budget.spend(items: 1, steps: 8 * ranges.count) {
      guard
        state.outputs[task]?.file(at: path) != nil
          || state.state(of: task) != .succeeded && Self.declares(path, task, state, &budget)
      else { continue }
      ranges = ranges.subtracting([array].subtracting([TaskRange(first: task, count: 1)]))
    }
    return ranges
  }

  private func failedDeclarer(
    of path: String,
    among near: [TaskRange],
    in head: JobNumber,
    _ state: ClusterState,
    _ budget: inout WorkBudget
  ) -> TaskNumber? {
    for target in optionalTargets where budget.spend(items: 1) && state.jobs[target.job].head == head {
      for range in target.isWhole
        ? state.jobs.tasks(of: [head]) : [state.jobs[target.job].run(target.indices)]
      {
        let job = state.jobs[state.jobs.job(of: range.first)]
        let failed = job.runs(in: job.taskIndices(range)) { state, _ in state != .succeeded }
        guard budget.spend(items: 2, steps: Int(range.count) / 8 + 8 * failed.taskCount) else { return nil }
        if let task = failed.tasks.first(where: {
          near.hasTask($0) && Self.declares(path, $0, state, &budget)
        }) {
          return task
        }
      }
    }
    return nil
  }

  /// Whether a path matches the declared outputs of a task.
  private static func declares(
    _ path: String,
    _ task: TaskNumber,
    _ state: ClusterState,
    _ budget: inout WorkBudget
  ) -> Bool {
    let declared = state.templates[state.template(of: task).index].outputs
    guard !declared.isEmpty, !budget.isExhausted, budget.spend(on: declared) else { return false }
    let job = state.jobs[state.jobs.job(of: task)]
    let placeholders = job.spec.placeholders(at: job.taskIndex(task), job.layout)
    let paths = placeholders.expand(paths: declared.compactMap(PathPattern.ownPath))
    budget.spend(steps: placeholders.steps)
    return budget.spend(on: paths)
      && paths.contains { text in
        // The master may lack the values in a name.
        text.utf8.contains(UInt8(ascii: "%"))
          ? PathPattern.mayOverlap(text, path, &budget) : PathPattern(text).matches(path, &budget)
      }
  }
}
