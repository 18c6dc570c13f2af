import ReeveModel

extension AllocatorView {
  // The limits of a search for stuck jobs. Each keeps its part of the search at some milliseconds.
  private static let examinedLanesMax = 5_000
  private static let examinedNodesMax = 50_000
  private static let examinedRangesMax = 5_000

  /// One queued task of each job that can't start even in an idle cluster.
  func stuckTasks(_ feasibility: StartFeasibility) -> [JobNumber: TaskNumber] {
    let lanes = stuckLanes(feasibility)
    var tasks: [JobNumber: TaskNumber] = [:]
    for lane in lanes {
      let readiness = queue.readiness(as: lane.shape, in: cluster)
      for range in queue.ready.tasks(at: lane.laneIndex).someRanges(Self.examinedRangesMax / lanes.count) {
        let head = cluster.state.jobs[range.job].head
        if tasks[head] == nil, readiness.isReady(range.first, range) { tasks[head] = range.first }
      }
    }
    return tasks
  }

  private func stuckLanes(_ feasibility: StartFeasibility) -> [ReadyQueue.LaneRun] {
    var feasibility = feasibility
    var fittingShapes: [ShapeNumber: Bool] = [:]
    let mayHaveLimits = cluster.state.limits.hasQuotas || !cluster.state.frameworks.roles.isEmpty
    return queue.ready.interleavedRuns(atMost: Self.examinedLanesMax).filter { lane in
      if fittingShapes[lane.shape] == nil, feasibility.examinedNodeCount < Self.examinedNodesMax {
        fittingShapes[lane.shape] = feasibility.canStart(cluster.shapes[lane.shape])
      }
      return fittingShapes[lane.shape] == false
        || mayHaveLimits && cluster.exceedsLimit(lane.front.first, in: lane.front.job)
    }
  }
}
