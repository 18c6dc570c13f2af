import ReeveModel

/// Finds the tasks that declare some files as their outputs, among the direct and indirect dependencies of a reader.
struct ProducerFinder {
  struct Producer {
    var task: TaskNumber
    var path: String
    /// `false`: only a pattern matches, and the master doesn't know the task's files.
    var isCertain: Bool
  }

  /// All searches of a finder share it.
  private(set) var budget = WorkBudget()
  private var referredValues = ReferredValues()
  /// Tasks of an array often miss the same files.
  private var lastSearch: (paths: [String], targets: [ExternalTarget], producers: [Producer]?)?

  /// Searches the reader's job breadth-first, so that the last writer of a file is found first.
  /// - Returns: `nil` if a file has no producer, or if the budget runs out.
  mutating func producers(of paths: [String], for reader: TaskNumber, in state: ClusterState) -> [Producer]? {
    guard !budget.isExhausted else { return nil }
    let job = state.jobs.job(of: reader)
    func dependencies(of taskIndex: Int, in part: JobNumber) -> [ExternalTarget] {
      let targets = state.targets(of: taskIndex, in: part).map(\.target)
      budget.spend(items: 1 + targets.count)
      return targets.filter { state.jobs[$0.job].head == state.jobs[job].head }
    }
    let direct = dependencies(of: state.jobs[job].taskIndex(reader), in: job)
    if let lastSearch, lastSearch.paths == paths, lastSearch.targets == direct { return lastSearch.producers }
    var (unvisited, seenTargets, sought) = (direct[...], Set(direct), Set(paths))
    var matches: [Producer] = []
    while !sought.isEmpty, let target = unvisited.popFirst() {
      for taskIndex in target.indices where !sought.isEmpty {
        guard !budget.isExhausted else { return nil }
        let task = state.jobs[target.job].task(taskIndex)
        let outputs = outputs(of: taskIndex, in: target.job, state)
        for path in outputs.paths where sought.remove(path) != nil {
          matches.append(Producer(task: task, path: path, isCertain: true))
        }
        for pattern in outputs.patterns.map({ PathPattern($0) }) where !budget.isExhausted {
          matches += paths.filter { pattern.matches($0, &budget) && budget.spend(items: 2) }.map {
            Producer(task: task, path: $0, isCertain: false)
          }
        }
        unvisited += dependencies(of: taskIndex, in: target.job).filter { seenTargets.insert($0).inserted }
      }
    }
    matches.removeAll { !$0.isCertain && !sought.contains($0.path) }
    let producers = sought.isSubset(of: matches.map(\.path)) ? matches : nil
    lastSearch = (paths, direct, producers)
    return producers
  }

  /// The declared outputs of a task, without placeholders. Patterns remain only if their matches aren't known.
  mutating func outputs(of taskIndex: Int, in job: JobNumber, _ state: ClusterState) -> (
    paths: [String], patterns: [String]
  ) {
    if let paths = state.outputPaths(of: taskIndex, in: job, &budget) { return (paths, []) }
    let declared = state.templates[state.jobs.template(at: taskIndex, of: job).index].outputs
    let values = referredValues.values(of: taskIndex, in: job, state)
    let paths = state.placeholders(of: taskIndex, in: job, values: values).expand(
      all: declared.compactMap(PathPattern.ownPath)
    )
    budget.spend(items: paths.count, steps: paths.byteCount + referredValues.takeSteps())
    return (paths.filter { !PathPattern.hasWildcard($0) }, paths.filter { PathPattern.hasWildcard($0) })
  }
}
