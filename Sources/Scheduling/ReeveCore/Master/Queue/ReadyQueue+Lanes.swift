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
      hasAffinity: kind.hasAffinity,
      limit: kind.limit,
      memoryMax: kind.memoryMax,
      front: frontRange,
      laneIndex: laneIndex,
      globalPosition: globalPosition(rank: rank, in: laneIndex.queue),
      cappedRank: rank
    )
  }

  private func globalPosition(rank: Double, in queue: Int) -> QueuePosition {
    let account = queues[queue].account
    return QueuePosition(
      rank: rank + shares.rankOffset(of: account),
      tieBreaker: abs(shares.accounts[account].standing.share).bitPattern,
      task: TaskNumber(0)
    )
  }

  /// The queue of a user's tasks in a role.
  @inline(never) func queue(of user: UserNumber, in role: String) -> Int? {
    shares.existingAccount(of: distinguishesUsers ? user : UserNumber(0), in: role).flatMap { queueOf[$0] }
  }

  /// The lane that tasks join. `kind` has their time limit.
  func lane(of kind: UserQueue.LaneKey, in queue: Int) -> LaneIndex? {
    var kind = kind
    if !backfills { kind.limit = nil }
    return queues[queue].laneIndexByKey[kind].map { LaneIndex(queue: queue, lane: $0) }
  }

  /// `nil`: the cluster has no maintenance windows, or the lane no longer exists.
  func timeNeed(at laneIndex: LaneIndex) -> TimeNeed? {
    count(at: laneIndex) > 0 ? queues[laneIndex.queue].lanes[laneIndex.lane].kind.timeNeed : nil
  }

  func head(at laneIndex: LaneIndex) -> LaneHead { queues[laneIndex.queue].heads[laneIndex.lane] }

  /// Why the first task of a lane waits, and since when. `nil`: no round has reached it.
  func wait(at laneIndex: LaneIndex) -> (reason: WaitReason, since: Instant?)? {
    count(at: laneIndex) > 0 ? queues[laneIndex.queue].lanes[laneIndex.lane].wait : nil
  }

  /// Whether the planning pass is done with a lane.
  func isPassedOver(_ laneIndex: LaneIndex) -> Bool {
    count(at: laneIndex) > 0 && queues[laneIndex.queue].lanes[laneIndex.lane].isSetAside
  }

  /// All tasks of a lane.
  func tasks(at laneIndex: LaneIndex) -> ReadyTasks { queues[laneIndex.queue].lanes[laneIndex.lane].ready }

  /// First ready tasks of some lanes. The queues take turns, so that one user's lanes don't hide those of others.
  func interleavedRuns(atMost countMax: Int) -> [LaneRun] {
    var runs: [LaneRun] = []
    var remaining = queues.indices.filter { !queues[$0].isEmpty }
    var lane = 0
    while !remaining.isEmpty, runs.count < countMax {
      runs += remaining.compactMap { run(at: LaneIndex(queue: $0, lane: lane)) }
      lane += 1
      remaining.removeAll { queues[$0].lanes.count <= lane }
    }
    return Array(runs.prefix(countMax))
  }

  /// First ready tasks of each lane.
  package var runs: [LaneRun] {
    queues.indices.flatMap { queue in
      queues[queue].lanes.indices.compactMap { run(at: LaneIndex(queue: queue, lane: $0)) }
    }
  }
}
