import ReeveModel

// Reads single lanes, regardless of their order.
extension ReadyQueue {
  /// Number of tasks in a lane. 0: it no longer exists.
  func count(at laneIndex: LaneIndex) -> Int {
    guard laneIndex.queue < queues.count, laneIndex.lane < queues[laneIndex.queue].lanes.count else {
      return 0
    }
    return queues[laneIndex.queue].lanes[laneIndex.lane].ready.count
  }

  /// First ready tasks of a lane, even if other lanes come first.
  package func run(at laneIndex: LaneIndex) -> LaneRun? {
    guard count(at: laneIndex) > 0, let frontRange = queues[laneIndex.queue].lanes[laneIndex.lane].ready.front
    else {
      return nil
    }
    let kind = queues[laneIndex.queue].lanes[laneIndex.lane].kind
    let rank = queues[laneIndex.queue].cappedRank(of: frontRange)
    return LaneRun(
      shape: kind.shape,
      readsData: kind.readsData,
      limit: kind.limit,
      front: frontRange,
      laneIndex: laneIndex,
      globalPosition: queues[laneIndex.queue].globalPosition(rank: rank),
      cappedRank: rank
    )
  }

  /// All tasks of a lane.
  func tasks(at laneIndex: LaneIndex) -> ReadyTasks { queues[laneIndex.queue].lanes[laneIndex.lane].ready }

  /// First ready tasks of each lane.
  package var runs: [LaneRun] {
    queues.indices.flatMap { queue in
      queues[queue].lanes.indices.compactMap { run(at: LaneIndex(queue: queue, lane: $0)) }
    }
  }
}
