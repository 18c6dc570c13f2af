import ReeveModel

/// Finds the tasks that never ran because of some failed tasks of their job, directly or indirectly.
///
/// Other jobs are left out, because they may belong to other users.
struct UnrunDependents {
  private var collectedTasks: Set<TaskNumber> = []
  /// Tasks whose dependents haven't been visited yet.
  private var unvisitedTasks: [(job: JobNumber, index: Int)] = []
  /// The first tasks of entries whose edges to all their tasks were followed.
  private var followedEntries: Set<TaskNumber> = []
  /// The first tasks of entries that were added as a whole.
  private var addedEntries: Set<TaskNumber> = []

  /// - Complexity: O(tasks + edges) of the visited part of the graph.
  init(of failed: [TaskRange], in state: ClusterState) {
    for (job, ranges) in state.jobs.taskIndices(of: failed)
    where state.jobs[job].hasDependents || state.externalDependents[job] != nil {
      for index in ranges.joined() { visit(index, of: job, in: state) }
    }
    while let next = unvisitedTasks.popLast() { visit(next.index, of: next.job, in: state) }
  }

  /// The tasks in ascending order. Each range belongs to one job.
  func ranges(in state: ClusterState) -> [TaskRange] { state.jobs.ranges(ofSorted: collectedTasks.sorted()) }

  private mutating func visit(_ index: Int, of job: JobNumber, in state: ClusterState) {
    let layout = state.jobs[job].layout
    let entry = layout.entry(at: index)
    let entryTarget = ExternalTarget(layout.indices(ofEntry: entry), of: job)
    let isFirst = followedEntries.insert(state.jobs[job].task(entryTarget.indices.lowerBound)).inserted
    let row = state.jobs[job].dependents(ofEntry: entry)
    var edges = (isFirst ? row.eachEdges + row.wholeEdges : row.eachEdges).map {
      ExternalEdge(of: $0, to: entryTarget)
    }
    state.externalDependents[job]?.forEachTask(in: index..<index + 1) { edges += $0 }
    state.externalDependents[job]?.forEachArray(of: index..<index + 1, layout) {
      edges += isFirst ? $1.eachEdges + $1.wholeEdges : $1.eachEdges
    }
    for edge in edges where state.jobs[edge.job].head == state.jobs[job].head {
      let waiting = state.jobs[edge.job].layout.indices(ofEntry: edge.entry)
      if edge.kind.isEach {
        add(waiting.lowerBound + index - edge.target.indices.lowerBound, of: edge.job, in: state)
      } else if addedEntries.insert(state.jobs[edge.job].task(waiting.lowerBound)).inserted {
        for index in waiting { add(index, of: edge.job, in: state) }
      }
    }
  }

  private mutating func add(_ index: Int, of job: JobNumber, in state: ClusterState) {
    let reason = state.jobs[job].unstartedEnds[index]?.reason
    guard reason == .dependencyFailed || reason == .notNeeded || reason == .dataMissing else { return }
    if collectedTasks.insert(state.jobs[job].task(index)).inserted { unvisitedTasks.append((job, index)) }
  }
}
