import ReeveModel

// The order of the whole queue, as users see it.
extension ReadyQueue {
  /// Runs with the first `countMax` tasks of the queue, in policy order at the current shares.
  func first(_ countMax: Int) -> [(run: ReadyTaskRange, shape: ShapeNumber)] {
    var firstRanges: [(globalPosition: QueuePosition, run: ReadyTaskRange, shape: ShapeNumber)] = []
    for queue in queues {
      for lane in queue.lanes {
        for run in lane.ready.first(countMax) {
          firstRanges.append((queue.globalPosition(rank: queue.cappedRank(of: run)), run, lane.kind.shape))
        }
      }
    }
    return firstRanges.sorted { ($0.globalPosition, $0.run) < ($1.globalPosition, $1.run) }.map {
      ($0.run, $0.shape)
    }
  }

  /// Number of tasks before a user's task, at the current shares.
  func count(before task: ReadyTaskRange, of user: UserNumber) -> Int {
    let queuePosition = task.position
    let userQueue = queueOf[distinguishesUsers ? user : UserNumber(0)]
    let userPosition =
      userQueue.map { queues[$0].globalPosition(rank: queues[$0].cappedRank(of: task)) } ?? queuePosition
    return queues.indices.reduce(0) { count, queue in
      // Ranks of the same user are compared directly. Adding and subtracting the offset wouldn't be exact.
      var limit = queuePosition
      if queue != userQueue {
        let other = queues[queue].globalPosition(rank: task.rank)
        limit = QueuePosition(rank: userPosition.rank - queues[queue].offset, task: TaskNumber(0))
        if (other.tieBreaker, other.task, queue) < (
          userPosition.tieBreaker, userPosition.task, userQueue ?? .max
        ) {
          limit = limit.endOfRank
        }
      }
      return queues[queue].lanes.reduce(count) { count, lane in
        guard var front = lane.ready.front else { return count }
        if queue != userQueue { front.rank = queues[queue].cappedRank(of: front) }
        return front.position < limit ? count + lane.ready.count(before: limit) : count
      }
    }
  }
}
