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
    var shapes: Set<ShapeNumber> = []
    for shape in queue.ready.readyShapes.prefix(Self.examinedLanesMax)
    where feasibility.examinedNodeCount < Self.examinedNodesMax {
      if !feasibility.canStart(cluster.shapes[shape]) { shapes.insert(shape) }
    }
    let mayHaveLimits = cluster.state.limits.hasQuotas || !cluster.state.frameworks.roles.isEmpty
    guard mayHaveLimits || !shapes.isEmpty else { return [] }
    return queue.ready.runs.prefix(Self.examinedLanesMax).filter {
      shapes.contains($0.shape) || mayHaveLimits && exceedsLimit($0)
    }
  }

  private func exceedsLimit(_ lane: ReadyQueue.LaneRun) -> Bool {
    let role = cluster.state.frameworks.role(named: cluster.state.role(ofJob: lane.front.job))
    return !role.allows(.zero, and: cluster.shapes.amounts(of: lane.shape))
      || cluster.isStuckAtLimit(lane.front.first)
  }
}
