import ReeveModel

/// Finds the one producer of each input of a task. The nearest writers of the path decide.
///
/// Only the journaled state counts. A search on the nodes would miss the files of a node that is down.
struct ProducerSearch {
  enum Distance: Comparable, CaseIterable {
    /// The reader's counterpart in an array that it depends on with `each`.
    case samePosition
    case dependency
    /// Any other task of the file's job.
    case distant
  }

  enum Outcome {
    case file(TaskNumber, WrittenFile)
    case ambiguous(TaskNumber, TaskNumber)
    /// This dependency declares the path, and hasn't completed. The file of another task must not replace it.
    case failed(TaskNumber)
    case unwritten
  }

  let reader: TaskNumber
  private var counterparts: [TaskRange] = []
  private var dependencies: [TaskRange] = []
  private var wholeJobs: Set<JobNumber> = []
  /// The dependencies that needn't succeed.
  private var optionalTargets: [ExternalTarget] = []

  init(for taskIndex: Int, in job: JobNumber, _ state: ClusterState, _ budget: inout WorkBudget) {
    reader = state.jobs[job].task(taskIndex)
    for (target, condition, isEach) in state.targets(of: taskIndex, in: job) {
      budget.spend(steps: 16)
      if condition != .succeeded { optionalTargets.append(target) }
      if target.isWhole {
        wholeJobs.insert(target.job)
      } else if isEach {
        counterparts.append(state.jobs[target.job].run(target.indices))
      } else {
        dependencies.append(state.jobs[target.job].run(target.indices))
      }
    }
    (counterparts, dependencies) = (counterparts.distinct, dependencies.distinct)
  }

  func distance(to task: TaskNumber, of head: JobNumber) -> Distance {
    if counterparts.hasTask(task) { return .samePosition }
    return wholeJobs.contains(head) || dependencies.hasTask(task) ? .dependency : .distant
  }

  /// The result is invalid if the budget runs out.
  func producer(of path: String, in head: JobNumber, _ state: ClusterState, _ budget: inout WorkBudget) -> (
    outcome: Outcome, distance: Distance
  ) {
    let writers = state.writers[path, in: head]
    for distance in Distance.allCases where budget.spend(items: 1) {
      var found: [(task: TaskNumber, file: WrittenFile)] = []
      for task in select(writers, at: distance, in: head, &budget).joined() where task != reader {
        guard found.count < 2, budget.spend(items: 1) else { break }
        guard let file = state.outputs[task]?.file(at: path) else { continue }
        let isVoid = distance != .distant && file.isOutdated && state.state(of: task)?.isTerminal == true
        if !isVoid { found.append((task, file)) }
      }
      if found.count == 2 { return (.ambiguous(found[0].task, found[1].task), distance) }
      if found.count == 1 { return (.file(found[0].task, found[0].file), distance) }
      if distance != .distant, let task = failedDeclarer(of: path, at: distance, in: head, state, &budget) {
        return (.failed(task), distance)
      }
    }
    return (.unwritten, .distant)
  }

  /// The writers within a distance. It visits the writers or the dependencies, whichever are fewer.
  private func select(
    _ writers: [TaskNumber],
    at distance: Distance,
    in head: JobNumber,
    _ budget: inout WorkBudget
  ) -> [ArraySlice<TaskNumber>] {
    if distance == .distant || distance == .dependency && wholeJobs.contains(head) { return [writers[...]] }
    let ranges = distance == .samePosition ? counterparts : dependencies
    budget.spend(steps: 16 * min(writers.count, ranges.count))
    if writers.count < ranges.count { return [writers.filter(ranges.hasTask)[...]] }
    return ranges.map { range in
      writers[writers.partitioningIndex { $0 >= range.first }..<writers.partitioningIndex { $0 >= range.end }]
    }
  }

  private func failedDeclarer(
    of path: String,
    at distance: Distance,
    in head: JobNumber,
    _ state: ClusterState,
    _ budget: inout WorkBudget
  ) -> TaskNumber? {
    for target in optionalTargets where budget.spend(items: 1) && state.jobs[target.job].head == head {
      let ranges =
        target.isWhole ? state.jobs.tasks(of: [head]) : [state.jobs[target.job].run(target.indices)]
      for range in ranges where self.distance(to: range.first, of: head) <= distance {
        let job = state.jobs[state.jobs.job(of: range.first)]
        guard budget.spend(items: 2, steps: Int(range.count) / 8) else { return nil }
        for task in job.runs(in: job.taskIndices(range), where: { state, _ in state != .succeeded }).tasks {
          let declared = state.templates[job.template(at: job.taskIndex(task)).index].outputs.compactMap(
            PathPattern.ownPath
          )
          let paths = job.spec.placeholders(at: job.taskIndex(task), job.layout).expand(all: declared)
          guard budget.spend(items: 2), budget.spend(on: declared + paths) else { return nil }
          if self.distance(to: task, of: head) == distance,
            paths.contains(where: { PathPattern($0).matches(path, &budget) })
          {
            return task
          }
        }
      }
    }
    return nil
  }
}
