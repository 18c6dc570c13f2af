import HeapModule
import ReeveModel

// The order of the whole queue, as users see it: the order of the starts if all tasks fitted and none ended.
extension ReadyQueue {
  private typealias ShapedRange = (run: ReadyTaskRange, shape: ShapeNumber, step: Double, rank: Double)

  /// The sorted tasks of a role or a user, with the share that the earlier ones give it.
  private struct Cursor: Comparable {
    var position: (rank: Double, share: Double, service: Double, index: Int)
    var next = (range: 0, offset: UInt64(0))

    static func < (a: Cursor, b: Cursor) -> Bool { a.position < b.position }
    static func == (a: Cursor, b: Cursor) -> Bool { a.position == b.position }
  }

  /// Runs with the first `countMax` tasks of the queue.
  func first(_ countMax: Int) -> [(run: ReadyTaskRange, shape: ShapeNumber)] {
    let byRole = Dictionary(grouping: queues.filter { !$0.isEmpty }) { $0.member.role }.sorted {
      $0.key < $1.key
    }
    let roles = byRole.map { role, queues in
      let users = queues.map { (shares.accounts[$0.account].standing, firstRanges(countMax, of: $0)) }
      let needsGPUs = queues.allSatisfy { !$0.gpuLanes.isEmpty }
      return (shares.roles[role].standing[forGPUs: needsGPUs], interleave(users, byRank: true, countMax))
    }
    return interleave(roles, byRank: false, countMax).map { ($0.run, $0.shape) }
  }

  private func firstRanges(_ countMax: Int, of queue: UserQueue) -> [ShapedRange] {
    let ranges: [ShapedRange] = queue.lanes.flatMap { lane in
      lane.ready.first(countMax).map { ($0, lane.kind.shape, step(of: lane), queue.cappedRank(of: $0)) }
    }
    return ranges.sorted { $0.run < $1.run }
  }

  private func step(of lane: UserQueue.Lane) -> Double { lane.resources.dominantShare(of: shares.total) }

  /// Lets competitors take turns for `countMax` tasks. Their other tasks follow, because some may be stale.
  private func interleave(
    _ lists: [(standing: Standing, ranges: [ShapedRange])],
    byRank: Bool,
    _ countMax: Int
  ) -> [ShapedRange] {
    var (cursors, merged) = (Heap<Cursor>(), [ShapedRange]())
    func insert(_ index: Int, share: Double, at next: (range: Int, offset: UInt64)) {
      guard next.range < lists[index].ranges.count else { return }
      let rank = byRank ? lists[index].ranges[next.range].rank + shares.fullSharePenalty * share : 0
      cursors.insert(Cursor(position: (rank, share, lists[index].standing.service, index), next: next))
    }
    for index in lists.indices { insert(index, share: lists[index].standing.share, at: (0, 0)) }
    while let cursor = cursors.popMin() {
      let index = cursor.position.index
      var range = lists[index].ranges[cursor.next.range]
      let restCount = range.run.count - UInt32(cursor.next.offset)
      range.run.first = TaskNumber(range.run.first.rawValue + cursor.next.offset)
      range.run.count = cursors.isEmpty || merged.count >= countMax ? restCount : 1
      merged.append(range)
      insert(
        index,
        share: cursor.position.share + range.step / lists[index].standing.weight,
        at: range.run.count == restCount
          ? (cursor.next.range + 1, 0) : (cursor.next.range, cursor.next.offset + 1)
      )
    }
    return merged
  }

  /// A number of tasks, with the sum of their dominant shares.
  private struct TaskSum {
    var count = 0
    var share = 0.0

    static func += (a: inout TaskSum, b: TaskSum) {
      (a.count, a.share) = (a.count + b.count, a.share + b.share)
    }

    /// The tasks that start until their owner has a share, if all are of the mean size.
    func part(raising standing: Standing, to level: Double, winsTie: Bool) -> TaskSum {
      let distance = level - standing.share
      guard count > 0, distance > 0 || distance == 0 && winsTie else { return TaskSum() }
      let step = share / Double(count) / standing.weight
      let partCount = min(count, 1 + Int(steps: step, in: winsTie ? distance : distance - step / 1_000))
      return TaskSum(count: partCount, share: share * Double(partCount) / Double(count))
    }
  }

  /// Number of tasks that start before a task of a queue.
  func count(before task: ReadyTaskRange, needsGPUs: Bool, in own: Int) -> Int {
    let (role, standing) = (queues[own].member.role, shares.accounts[queues[own].account].standing)
    var ahead = sum(of: own) { $0.count(before: task.position) }
    let level = standing.share + ahead.share / standing.weight
    let rank = queues[own].cappedRank(of: task) + shares.fullSharePenalty * level
    var otherRoles: [Int: TaskSum] = [:]
    for queue in queues.indices where queue != own && !queues[queue].isEmpty {
      guard queues[queue].member.role == role else {
        otherRoles[queues[queue].member.role, default: TaskSum()] += sum(of: queue) { $0.count }
        continue
      }
      let other = shares.accounts[queues[queue].account].standing
      let winsTie = (other.service, queue) < (standing.service, own)
      let limit = QueuePosition(
        rank: rank - shares.rankOffset(of: queues[queue].account),
        task: TaskNumber(0)
      )
      var reach = level
      if shares.fullSharePenalty > 0, let best = queues[queue].lanes.compactMap({ $0.ready.front }).min() {
        reach = (rank - queues[queue].cappedRank(of: best)) / shares.fullSharePenalty
      }
      let urgent = shares.fullSharePenalty > 0 ? TaskSum() : sum(of: queue, before: limit)
      let inTurn = sum(of: queue, before: limit.endOfRank).part(raising: other, to: reach, winsTie: winsTie)
      ahead += urgent.count > inTurn.count ? urgent : inTurn
    }
    let ownRole = shares.roles[role].standing[forGPUs: needsGPUs]
    return otherRoles.reduce(ahead.count) { count, entry in
      let other = shares.roles[entry.key].standing[forGPUs: needsGPUs]
      let winsTie = (other.service, entry.key) < (ownRole.service, role)
      return count
        + entry.value.part(raising: other, to: ownRole.share + ahead.share / ownRole.weight, winsTie: winsTie)
        .count
    }
  }

  /// The tasks of a queue that come before another user's position.
  private func sum(of queue: Int, before limit: QueuePosition) -> TaskSum {
    sum(of: queue) { tasks in
      guard var front = tasks.front else { return 0 }
      front.rank = queues[queue].cappedRank(of: front)
      return front.position < limit ? tasks.count(before: limit) : 0
    }
  }

  private func sum(of queue: Int, counting count: (ReadyTasks) -> Int) -> TaskSum {
    queues[queue].lanes.reduce(into: TaskSum()) { sum, lane in
      let count = count(lane.ready)
      sum += TaskSum(count: count, share: Double(count) * step(of: lane))
    }
  }
}
