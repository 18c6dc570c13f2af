import ReeveModel

/// Finds the tasks that never ran because of some failed tasks of their job, directly or indirectly.
///
/// Other jobs are left out, because they may belong to other users.
struct UnrunDependents {
  private var collectedTasks: [TaskRange] = []
  private var visited = VisitedTasks()
  /// Tasks whose dependents haven't been visited yet.
  private var unvisitedTasks: [(job: JobNumber, indices: Range<Int>)] = []
  /// The first tasks of entries whose edges to all their tasks were followed.
  private var followedEntries: Set<TaskNumber> = []

  /// - Complexity: O(ranges + edges) of the visited part of the graph.
  init(of failed: [TaskRange], in state: ClusterState) {
    for (job, ranges) in state.jobs.taskIndices(of: failed)
    where state.jobs[job].hasDependents || state.externalDependents[job] != nil {
      for range in ranges { state.jobs[job].layout.forEachEntry(in: range) { visit($1, of: job, in: state) } }
    }
    while let next = unvisitedTasks.popLast() { visit(next.indices, of: next.job, in: state) }
  }

  /// The tasks in ascending order. Each range belongs to one job.
  func ranges(in state: ClusterState) -> [TaskRange] { state.jobs.joined(collectedTasks) }

  private mutating func visit(_ indices: Range<Int>, of job: JobNumber, in state: ClusterState) {
    let layout = state.jobs[job].layout
    let entry = layout.entry(at: indices.lowerBound)
    let entryTarget = ExternalTarget(layout.indices(ofEntry: entry), of: job)
    let isFirst = followedEntries.insert(state.jobs[job].task(entryTarget.indices.lowerBound)).inserted
    let row = state.jobs[job].dependents(ofEntry: entry)
    var edges = (isFirst ? row.eachEdges + row.wholeEdges : row.eachEdges).map {
      ExternalEdge(of: $0, to: entryTarget)
    }
    state.externalDependents[job]?.forEachTask(in: indices) { edges += $0 }
    state.externalDependents[job]?.forEachArray(of: indices, layout) {
      edges += isFirst ? $1.eachEdges + $1.wholeEdges : $1.eachEdges
    }
    for edge in edges where state.jobs[edge.job].head == state.jobs[job].head {
      let waiting = state.jobs[edge.job].layout.indices(ofEntry: edge.entry)
      add(
        edge.kind.isEach ? state.jobs.dependents(of: indices, along: edge) : waiting,
        of: edge.job,
        in: state
      )
    }
  }

  private mutating func add(_ indices: Range<Int>, of job: JobNumber, in state: ClusterState) {
    for added in visited.insert(indices, of: job, in: state.jobs) {
      let unrun = state.jobs[job].unstartedEnds.ranges(in: added) { end in
        guard let reason = end?.reason else { return false }
        return reason == .dependencyFailed || reason == .notNeeded || reason == .dataMissing
      }
      collectedTasks += unrun.map { state.jobs[job].run($0) }
      unvisitedTasks += unrun.map { (job, $0) }
    }
  }
}
