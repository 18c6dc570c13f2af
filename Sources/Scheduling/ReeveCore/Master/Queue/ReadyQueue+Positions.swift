import HeapModule
import ReeveModel

// The order of the whole queue, as users see it: the order of the starts if all tasks fitted and none ended.
extension ReadyQueue {
  private typealias ShapedRange = (run: ReadyTaskRange, shape: ShapeNumber, step: Double, rank: Double)
  private typealias Competitor = (standing: Standing, ranges: AnyIterator<ShapedRange>)

  /// The next tasks of a role or a user, with the share that the earlier ones give it.
  private struct Cursor: Comparable {
    var position: (rank: Double, share: Double, service: Double, index: Int)
    var range: ShapedRange

    static func < (a: Cursor, b: Cursor) -> Bool { a.position < b.position }
    static func == (a: Cursor, b: Cursor) -> Bool { a.position == b.position }
  }

  /// The runs of the queue, computed as far as the caller reads. The first `countMax` tasks are in exact order.
  func first(_ countMax: Int) -> some Sequence<(run: ReadyTaskRange, shape: ShapeNumber)> {
    let byRole = Dictionary(grouping: queues.filter { !$0.isEmpty }) { $0.member.role }.sorted {
      $0.key < $1.key
    }
    let roles = byRole.map { role, queues -> Competitor in
      let users: [Competitor] = queues.map { (shares.accounts[$0.account].standing, sortedRanges(of: $0)) }
      let needsGPUs = queues.allSatisfy { !$0.gpuLanes.isEmpty }
      return (shares.roles[role].standing[forGPUs: needsGPUs], interleave(users, byRank: true, countMax))
    }
    return interleave(roles, byRank: false, countMax).lazy.map { (run: $0.run, shape: $0.shape) }
  }

  /// Merges the lanes of a queue.
  private func sortedRanges(of queue: UserQueue) -> AnyIterator<ShapedRange> {
    var lanes = queue.lanes
    var fronts = WinnerTree()
    for lane in lanes.indices { fronts[lane] = lanes[lane].ready.front?.position }
    return AnyIterator {
      guard let lane = fronts.winner, let run = lanes[lane].ready.pop(.max, before: nil) else { return nil }
      fronts[lane] = lanes[lane].ready.front?.position
      return (run, lanes[lane].kind.shape, step(of: lanes[lane]), queue.cappedRank(of: run))
    }
  }

  private func step(of lane: UserQueue.Lane) -> Double { lane.resources.dominantShare(of: shares.total) }

  /// Lets competitors take turns for `countMax` tasks, and then for whole ranges.
  private func interleave(_ competitors: [Competitor], byRank: Bool, _ countMax: Int)
    -> AnyIterator<ShapedRange>
  {
    var cursors = Heap<Cursor>()
    func insert(_ range: ShapedRange?, of index: Int, share: Double) {
      guard let range else { return }
      let rank = byRank ? range.rank + shares.fullSharePenalty * share : 0
      let service = competitors[index].standing.service
      cursors.insert(Cursor(position: (rank, share, service, index), range: range))
    }
    for (index, competitor) in competitors.enumerated() {
      insert(competitor.ranges.next(), of: index, share: competitor.standing.share)
    }
    var turnCount = 0
    return AnyIterator {
      guard let cursor = cursors.popMin() else { return nil }
      let index = cursor.position.index
      var range = cursor.range
      if !cursors.isEmpty, turnCount < countMax { range.run.count = 1 }
      turnCount += 1
      var rest = cursor.range
      rest.run.first = TaskNumber(rest.run.first.rawValue + UInt64(range.run.count))
      rest.run.count -= range.run.count
      let share = cursor.position.share + range.step / competitors[index].standing.weight
      insert(rest.run.count > 0 ? rest : competitors[index].ranges.next(), of: index, share: share)
      return range
    }
  }

  /// A number of tasks, with the sum of their dominant shares.
  private struct TaskSum {
    var count = 0
    var share = 0.0

    static func += (a: inout TaskSum, b: TaskSum) {
      a.count = a.count + b.count
      a.share = a.share + b.share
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
    let role = queues[own].member.role
    let standing = shares.accounts[queues[own].account].standing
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
