import ReeveModel

/// The longest chain of dependent tasks that each entry of a workflow begins (its bottom level).
///
/// Tasks of a job start in this order, the longest chain first. See Adam, Chandy and Dickson, "A Comparison of
/// List Schedules for Parallel Processing Systems", CACM 17(12), 1974.
struct RemainingChains: Sendable {
  /// Seconds by entry. They are computed once per job, so that a task keeps its position.
  private var lengths: [JobNumber: [Float]] = [:]
  private var pruneAt = 64

  /// Computes the chains of a job, unless they are known or it has no dependencies.
  mutating func add(_ job: JobNumber, in state: ClusterState) {
    guard state.jobs[job].hasDependents, lengths[job] == nil else { return }
    if lengths.count >= pruneAt {
      lengths = lengths.filter { state.jobs.has($0.key) && state.jobs[$0.key].counts.unfinished > 0 }
      pruneAt = 2 * lengths.count + 64
    }
    lengths[job] = Self.lengths(
      of: state.jobs[job].spec,
      Self.expectedSeconds(of: state.jobs[job], in: state)
    )
  }

  /// The chain of the first of some tasks, and the end of the adjacent tasks with the same one.
  func run(in taskIndices: Range<Int>, of job: JobNumber, in state: ClusterState) -> (
    seconds: Float, end: Int
  ) {
    guard !lengths.isEmpty, let lengths = lengths[job] else { return (0, taskIndices.upperBound) }
    let layout = state.jobs[job].layout
    var entry = layout.entry(at: taskIndices.lowerBound)
    let last = layout.entry(at: taskIndices.upperBound - 1)
    while entry < last, lengths[entry + 1] == lengths[entry] { entry += 1 }
    return (lengths[entry], min(taskIndices.upperBound, layout.indices(ofEntry: entry).upperBound))
  }

  /// The time limit or the learnt run time of each template. Unknown ones count as the mean of the others.
  private static func expectedSeconds(of job: Job, in state: ClusterState) -> [Float] {
    let times = job.spec.templates.indices.map { index in
      state.duration(of: TemplateNumber(job.firstTemplate.rawValue + UInt32(index))).estimate
    }
    let knownSeconds = times.compactMap { $0?.seconds }
    let mean = knownSeconds.isEmpty ? 1 : knownSeconds.reduce(0, +) / Double(knownSeconds.count)
    return times.map { Float(max($0?.seconds ?? mean, 0.001)) }
  }

  /// Visits each entry after all that wait for it (Kahn's algorithm).
  private static func lengths(of spec: JobSpec, _ seconds: [Float]) -> [Float] {
    var lengths = [Float](repeating: 0, count: spec.entryCount)
    var dependents = [UInt32](repeating: 0, count: spec.entryCount)
    for target in spec.dependencies { dependents[Int(target)] += 1 }
    var unvisited = dependents.indices.filter { dependents[$0] == 0 }
    while let entry = unvisited.popLast() {
      lengths[entry] += seconds[Int(spec.taskTemplates[entry])]
      for edge in spec.dependencyRange(entry) {
        let target = Int(spec.dependencies[edge])
        lengths[target] = max(lengths[target], lengths[entry])
        dependents[target] -= 1
        if dependents[target] == 0 { unvisited.append(target) }
      }
    }
    return lengths
  }
}
