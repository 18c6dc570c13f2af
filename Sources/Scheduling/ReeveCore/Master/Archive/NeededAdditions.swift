import ReeveModel

/// Finds the ended additions that can't leave their unfinished jobs.
struct NeededAdditions {
  /// May also contain other parts.
  private(set) var parts: Set<JobNumber> = []
  private let state: ClusterState
  private let shares: Set<String>

  /// - Parameters:
  ///   - state: the state of the leader.
  ///   - sessions: the frameworks, which may still get updates of ended tasks.
  ///   - shares: the names of the shared directories.
  init(in state: ClusterState, sessions: FrameworkSessions, shares: @autoclosure () -> Set<String>) {
    let heads = state.jobs.unfinishedOpenJobs
    self.state = state
    self.shares = heads.isEmpty ? [] : shares()
    guard !heads.isEmpty else { return }
    add(Array(state.frameworks.unacknowledged.keys))
    for framework in state.frameworks.live { add(sessions[framework].reportedTasks) }
    add(Array(state.repeats.keys))
    parts.formUnion(state.writes.marked.jobs)
    let paths = readPaths(in: Set(heads.map { state.jobs[$0].spec.fileID.text }))
    for head in heads {
      addSamples(of: head)
      addRepeatable(of: head)
      if let read = paths[state.jobs[head].spec.fileID.text] { addWriters(of: read, in: head) }
    }
  }

  private mutating func add(_ tasks: [TaskNumber]) {
    parts.formUnion(tasks.compactMap(state.jobs.number(of:)))
  }

  /// Keeps one part for each state, reason and canceller, and two with tasks and with arrays.
  ///
  /// The job's summary then needs no look-up. Neither does the question whether a selector matches one task or several.
  private mutating func addSamples(of head: JobNumber) {
    enum Sample: Hashable {
      case tasks, array
      case state(TaskState)
      case reasons(FailureReasons)
      case canceller(String)
    }
    var counts: [Sample: Int] = [:]
    for number in state.jobs.parts(of: head) where state.jobs[number].counts.unfinished == 0 {
      let part = state.jobs[number]
      var samples: [Sample] = part.count == 0 ? [] : [.tasks, .reasons(part.reasons)]
      samples += TaskState.allCases.filter { part.counts[$0] > 0 }.map(Sample.state)
      samples += state.cancellations.users(of: [number]).map(Sample.canceller)
      if !part.spec.arrays.isEmpty { samples.append(.array) }
      for sample in samples where counts[sample, default: 0] < (sample == .tasks || sample == .array ? 2 : 1)
      {
        counts[sample, default: 0] += 1
        parts.insert(number)
      }
    }
  }

  /// Keeps the readers of other tasks' results, and their dependents. They run again if those results change.
  private mutating func addRepeatable(of head: JobNumber) {
    guard state.jobs[head].framework == .batch else { return }
    var repeatable: Set<JobNumber> = []
    for part in state.jobs.parts(of: head)
    where state.readsResults(part) || !state.jobs[part].inputSets.allSatisfy(shares.contains)
      || state.jobs[part].externalTargets.contains(where: { repeatable.contains($0.job) })
    {
      repeatable.insert(part)
    }
    parts.formUnion(repeatable)
  }

  /// The paths that tasks may still read, by data set. With `nil` among them, that can be any path.
  private func readPaths(in sets: Set<String>) -> [String: Set<String?>] {
    var paths: [String: Set<String?>] = [:]
    for i in state.jobs.jobs.indices where state.jobs.jobs[i].inputSets.contains(where: sets.contains) {
      let job = state.jobs.jobs[i]
      guard !state.jobs.isOver(job.framework == .batch ? job.head : job.number) else { continue }
      for input in job.spec.expandedInputs {
        guard let name = try? DataName(parsing: input, of: job.spec.fileID) else { continue }
        paths[name.set, default: []].insert(name.fixedPath)
      }
    }
    return paths
  }

  private mutating func addWriters(of paths: Set<String?>, in head: JobNumber) {
    guard !paths.contains(nil) else { return add(state.outputs.tasks(in: state.jobs.tasks(of: [head]))) }
    for case let path? in paths { add(state.outputs.writers(of: path, in: head, limit: .max / 2)) }
  }
}

extension JobSpec {
  /// The inputs of all tasks. Those of a large job keep their placeholders, and so do references to values.
  var expandedInputs: [String] {
    let inputs = templates.flatMap(\.inputs)
    guard inputs.contains(where: { $0.utf8.contains(UInt8(ascii: "%")) }) else { return inputs }
    let layout = TaskLayout(of: self)
    var budget = WorkBudget(steps: Self.expansionStepsMax)
    var expanded: [String] = []
    for taskIndex in 0..<layout.count {
      let words = templates[Int(taskTemplates[layout.entry(at: taskIndex)])].inputs
      let paths = placeholders(at: taskIndex, layout).expand(paths: words)
      guard budget.spend(items: 1), budget.spend(on: paths) else { return inputs }
      expanded += paths
    }
    return expanded
  }

  /// It allows about a thousand tasks.
  private static let expansionStepsMax = 4_000 * WorkBudget.itemSteps
}

extension DataName {
  /// `nil`: the path has placeholders, so it differs between tasks.
  var fixedPath: String? { path.utf8.contains(UInt8(ascii: "%")) ? nil : path }
}
