import ReeveModel

/// Finds the files that the patterns among the inputs of tasks select.
///
/// Only the journaled state counts. A search on the nodes would miss the files of a node that is down.
struct MatchedInputs {
  private struct Producers: Equatable {
    var tasks: ExternalTarget
    var mayFail: Bool
  }

  // The tasks of an array mostly have the same producers, and often the same patterns.
  private var producers: [Producers] = []
  private var outputs: (paths: [String], problem: String) = ([], "")
  private var last: (patterns: [String], list: ReferredOutput)?
  /// The work so far.
  var steps = 0

  /// The search through more outputs would stall the master.
  private static let outputsMax = 100_000
  private static let tooCostly =
    "The master would need too long to match the task's patterns. Use fewer or simpler ones, or name each input."

  /// - Returns: the paths, or the reason why the task can't start. `nil`: it has no patterns.
  mutating func list(of taskIndex: Int, in job: JobNumber, values: [ReferredOutput], _ state: ClusterState)
    -> ReferredOutput?
  {
    let entry = state.jobs[job].layout.entry(at: taskIndex)
    guard let sources = state.jobs[job].references.producers[entry] else { return nil }
    let element = taskIndex - state.jobs[job].layout.indices(ofEntry: entry).lowerBound
    let current = sources.compactMap { producer in
      state.target(of: producer.source, in: job, element).map {
        Producers(tasks: $0, mayFail: producer.mayFail)
      }
    }
    steps += WorkBudget.itemSteps * sources.count
    // Each search has its own budget, so that the result doesn't depend on earlier tasks.
    var (listing, matching) = (WorkBudget(), WorkBudget())
    defer { steps += listing.spent + matching.spent }
    if current != producers {
      (producers, outputs, last) = (current, Self.outputs(of: current, state, &listing), nil)
    }
    let placeholders = state.placeholders(of: taskIndex, in: job, values: values)
    let inputs = state.templates[state.jobs[job].template(at: taskIndex).index].inputs
    let patterns = placeholders.expand(all: inputs.compactMap(PathPattern.text(ofInput:)))
    if last?.patterns != patterns { last = (patterns, match(patterns, &matching)) }
    return last?.list
  }

  private static func outputs(of producers: [Producers], _ state: ClusterState, _ budget: inout WorkBudget)
    -> (
      paths: [String], problem: String
    )
  {
    var paths: [String] = []
    for producer in producers {
      let job = producer.tasks.job
      for taskIndex in producer.tasks.indices {
        guard budget.spend(steps: 8) else { return ([], tooCostly) }
        let taskState = state.jobs[job].states[taskIndex]
        if producer.mayFail, [.failed, .cancelled, .skipped].contains(taskState) { continue }
        guard let own = state.outputPaths(of: taskIndex, in: job, &budget) else {
          let task = state.jobs[job].name(at: taskIndex).quoted
          return (
            [],
            "No pattern can select the outputs of \(task), because their names are unknown or too many. Name each input."
          )
        }
        paths += own
        guard paths.count <= outputsMax else {
          return ([], "The task's dependencies have more than \(outputsMax) outputs, too many for a pattern.")
        }
      }
    }
    return (paths, "")
  }

  private func match(_ patterns: [String], _ budget: inout WorkBudget) -> ReferredOutput {
    func unmatched(_ problem: String) -> ReferredOutput {
      ReferredOutput(name: TaskOutputs.filesKey, problem: problem)
    }
    guard outputs.problem.isEmpty else { return unmatched(outputs.problem) }
    var paths: Set<String> = []
    for text in patterns {
      let pattern = PathPattern(text)
      let matches = outputs.paths.filter { pattern.matches($0, &budget) }
      guard budget.spend(on: matches) else { return unmatched(Self.tooCostly) }
      if matches.isEmpty, !producers.contains(where: \.mayFail) {
        return unmatched("The input \(text.quoted) matches no output of the tasks that this task depends on.")
      }
      paths.formUnion(matches)
    }
    guard paths.count <= Limits.dataNames, Array(paths).byteCount + paths.count <= Limits.referredBytes else {
      return unmatched(
        "The inputs match \(paths.count) files, too many for one task. Gather them in several steps."
      )
    }
    return ReferredOutput(name: TaskOutputs.filesKey, value: paths.sorted().joined(separator: "\n"))
  }
}

extension ClusterState {
  /// The paths of a task's declared outputs. `nil`: they depend on its run, and aren't kept.
  func outputPaths(of taskIndex: Int, in job: JobNumber, _ budget: inout WorkBudget) -> [String]? {
    let declared = templates[jobs[job].template(at: taskIndex).index].outputs
    guard !declared.isEmpty else { return [] }
    if let files = outputs[jobs[job].task(taskIndex)]?.files, !files.isEmpty {
      budget.spend(on: files)
      return files
    }
    let paths = placeholders(of: taskIndex, in: job, values: []).expand(
      all: declared.compactMap(PathPattern.ownPath)
    )
    budget.spend(items: 2 + 2 * paths.count, steps: 2 * (declared.byteCount + paths.byteCount))
    let isUnknown = paths.contains {
      PathPattern.hasWildcard($0) || !Placeholders.find(in: ArraySlice($0.utf8)).isEmpty
    }
    return isUnknown ? nil : paths
  }

  /// The placeholders that all attempts of a task share.
  func placeholders(of taskIndex: Int, in job: JobNumber, values: [ReferredOutput]) -> Placeholders {
    let (spec, layout) = (jobs[job].spec, jobs[job].layout)
    return Placeholders(
      job: spec.id,
      task: spec.taskName(at: taskIndex, layout),
      attempt: .none,
      index: spec.arrayIndex(at: taskIndex, layout),
      value: spec.arrayValue(at: taskIndex, layout),
      outputs: values
    )
  }
}
