import ReeveModel

/// Finds the tasks of one kind that depend on some tasks of their job, directly or through each other.
///
/// Other jobs are left out, because they may belong to other users.
struct DependentSearch {
  private var collectedTasks: [TaskRange] = []

  /// `select` returns the wanted tasks among some of one entry.
  /// - Complexity: O(ranges + edges) of the visited part of the graph.
  init(after tasks: [TaskRange], in state: ClusterState, select: (Range<Int>, JobNumber) -> [Range<Int>]) {
    var unvisited: [(job: JobNumber, indices: Range<Int>)] = []
    for (job, ranges) in state.jobs.taskIndices(of: tasks)
    where state.jobs[job].hasDependents || state.externalDependents[job] != nil {
      for range in ranges { state.jobs[job].layout.forEachEntry(in: range) { unvisited.append((job, $1)) } }
    }
    var visited = VisitedTasks()
    // The first tasks of entries whose edges to all their tasks were followed.
    var followedEntries: Set<TaskNumber> = []
    while let (job, indices) = unvisited.popLast() {
      let layout = state.jobs[job].layout
      let first = state.jobs[job].task(
        layout.indices(ofEntry: layout.entry(at: indices.lowerBound)).lowerBound
      )
      for edge in state.edges(to: indices, of: job, withWholeEntry: followedEntries.insert(first).inserted)
      where state.jobs[edge.job].head == state.jobs[job].head {
        let waiting = state.jobs.tasks(waitingFor: indices, along: edge)
        let added = waiting.flatMap { visited.insert($0, of: edge.job, in: state.jobs) }
        for selected in added.flatMap({ select($0, edge.job) }) {
          collectedTasks.append(state.jobs[edge.job].run(selected))
          unvisited.append((edge.job, selected))
        }
      }
    }
  }

  /// Finds the tasks that never ran because of some failed tasks.
  init(unrunAfter failed: [TaskRange], in state: ClusterState) {
    self.init(after: failed, in: state) { indices, job in
      state.jobs[job].unstartedEnds.ranges(in: indices) { end in
        guard let reason = end?.reason else { return false }
        return reason == .dependencyFailed || reason == .notNeeded || reason == .dataMissing
      }
    }
  }

  /// The tasks in ascending order. Each range belongs to one job.
  func ranges(in state: ClusterState) -> [TaskRange] { state.jobs.joined(collectedTasks) }
}

extension ClusterState {
  /// The dependencies on some tasks of one entry. Those on the entry as a whole are optional.
  func edges(to indices: Range<Int>, of job: JobNumber, withWholeEntry: Bool) -> [ExternalEdge] {
    let layout = jobs[job].layout
    let entry = layout.entry(at: indices.lowerBound)
    let row = jobs[job].dependents(ofEntry: entry)
    let target = ExternalTarget(layout.indices(ofEntry: entry), of: job)
    var edges = (withWholeEntry ? row.eachEdges + row.wholeEdges : row.eachEdges).map {
      ExternalEdge(of: $0, to: target)
    }
    externalDependents[job]?.forEachTask(in: indices) { edges += $0 }
    externalDependents[job]?.forEachArray(of: indices, layout) {
      edges += withWholeEntry ? $1.eachEdges + $1.wholeEdges : $1.eachEdges
    }
    return edges
  }
}

extension JobTable {
  /// The indices of the tasks that an edge makes wait for some of its targets.
  func tasks(waitingFor indices: Range<Int>, along edge: ExternalEdge) -> [Range<Int>] {
    edge.kind.isEach ? dependents(of: indices, along: edge) : [source(of: edge).indices]
  }
}
