import ReeveModel

/// A set of tasks, each with the node on which it ended. A range of tasks takes as much memory as one task.
struct NodesOfTasks: Equatable, Sendable {
  /// Neighbouring tasks of one job and one node.
  struct EndedRun {
    var job: JobNumber
    var taskIndices: Range<Int>
    var node: NodeNumber
  }

  private var nodes: [JobNumber: RunLengthMap<NodeNumber>] = [:]

  var isEmpty: Bool { nodes.isEmpty }

  /// The jobs with tasks in the set, sorted.
  var jobs: [JobNumber] { nodes.keys.sorted() }

  func has(_ taskIndex: Int, of job: JobNumber) -> Bool { !isEmpty && nodes[job]?[taskIndex] != nil }

  /// Adds tasks, or removes them if `node` is `nil`.
  mutating func set(_ node: NodeNumber?, of tasks: [TaskRange], in jobs: JobTable) {
    for (job, indexRanges) in jobs.taskIndices(of: tasks.distinct) {
      nodes[job, default: RunLengthMap()].set(indexRanges, to: node)
      if nodes[job]?.isEmpty == true { nodes[job] = nil }
    }
  }

  /// The tasks of the set in a range of one job.
  func runs(in taskIndices: Range<Int>, of job: JobNumber) -> [EndedRun] {
    guard let map = nodes[job] else { return [] }
    var endedRanges: [EndedRun] = []
    var remainingIndices: Range<Int> = taskIndices
    while !remainingIndices.isEmpty {
      let run = map.run(in: remainingIndices)
      if let node = run.value { endedRanges.append(EndedRun(job: job, taskIndices: run.indices, node: node)) }
      remainingIndices = run.indices.upperBound..<remainingIndices.upperBound
    }
    return endedRanges
  }

  /// The tasks of the set that belong to the target of a dependency.
  func runs(in target: ExternalTarget, _ jobs: JobTable) -> [EndedRun] {
    guard !isEmpty else { return [] }
    guard target.isWhole else { return runs(in: target.indices, of: target.job) }
    return jobs.parts(of: target.job).flatMap { runs(in: 0..<jobs[$0].count, of: $0) }
  }
}
