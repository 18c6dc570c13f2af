package import ReeveModel

/// Ready tasks in the order of the queue policy.
///
/// The queue takes part in allocation like a framework: demand is declared, and offers are accepted. There is
/// no other way to place its tasks.
package struct ReadyQueue: Sendable {
  package private(set) var policy: any QueuePolicy = FirstComeFirstServed()
  private var backfills = false
  /// Rank penalty for a user with 100 % share. 0: shares only decide between equal ranks.
  private var fullSharePenalty = 0.0
  private var priorityTerm = (weight: 0.0, per: 1.0)
  private(set) var distinguishesUsers = false
  /// The resources of the cluster.
  private var total = ResourceSet.zero
  /// Grows with each turn of a user.
  private var turnCount: UInt64 = 0
  /// The value of `turnCount` at `beginRound`.
  private var earlierTurnCount: UInt64 = 0
  /// Queues that have yielded their turn since `beginRound`.
  private var yieldedQueues: [Int] = []
  /// The time up to which the leads of users are counted.
  private var leadsCountedAt: Instant?
  /// Number of ready tasks for each shape.
  private var readyCountsByShape: [Int] = []
  /// Queue of each user, or a single queue if the policy doesn't distinguish users.
  private(set) var queues: [UserQueue] = []
  private(set) var queueOf: [UserNumber: Int] = [:]
  /// First position in each queue.
  private var queueFronts = WinnerTree()
  /// Lanes that were passed over since `beginRound`.
  private var skippedLanes: [LaneIndex] = []

  package struct LaneIndex: Hashable, Sendable {
    var queue: Int
    var lane: Int
  }

  /// First ready tasks of a lane, and the point where another lane comes first.
  package struct LaneRun: Comparable, Sendable {
    package var shape: ShapeNumber
    /// Whether the tasks prefer nodes with their inputs or their image.
    var readsData: Bool
    /// Time limit of each task. `nil`: no limit, or the queue doesn't use backfilling.
    package var limit: TimeSpan?
    package var front: ReadyTaskRange
    /// First position in the user's other lanes. Only tasks before it belong to the run.
    var endPosition: QueuePosition?
    /// Number of tasks after which another user comes first.
    var tasksMax = Int.max
    /// The rank of the next lane of any user. `nil`: there is none.
    var nextRank: Double?
    package var laneIndex: LaneIndex
    /// Position among all users.
    var globalPosition: QueuePosition
    /// The rank of `front` against other users.
    var cappedRank: Double

    package static func < (a: LaneRun, b: LaneRun) -> Bool {
      (a.globalPosition, a.front) < (b.globalPosition, b.front)
    }
    package static func == (a: LaneRun, b: LaneRun) -> Bool {
      (a.globalPosition, a.front) == (b.globalPosition, b.front)
    }
  }

  package init() {}

  /// Empties the queue and sets its policy. The caller must add all tasks again.
  package mutating func begin(_ setting: PolicySetting) {
    policy = setting.policy
    fullSharePenalty = policy.fallback
    distinguishesUsers = setting.order == .priority || setting.order == .fair
    backfills = setting.backfills
    let term = setting.order == .priority ? setting.criteria.terms.first { $0.factor == .priority } : nil
    priorityTerm = (term?.weight ?? 0, term?.per ?? 1)
    removeLanes()
  }

  /// Removes all tasks. Indices of lanes become invalid.
  mutating func removeLanes() {
    (queues, queueOf, queueFronts) = ([], [:], WinnerTree())
    (skippedLanes, yieldedQueues, readyCountsByShape) = ([], [], [])
  }

  /// Adds ready tasks.
  /// - Parameters:
  ///   - run: tasks with their rank.
  ///   - shape: shape of each task.
  ///   - resources: resources of the shape.
  ///   - user: owner of the tasks.
  ///   - limit: time limit of each task.
  ///   - readsData: whether the tasks prefer nodes with their inputs or their image.
  ///   - isLimited: whether the tasks can wait for their user's limit or pace, so that they need their own lane.
  package mutating func add(
    _ run: ReadyTaskRange,
    shape: ShapeNumber,
    _ resources: ResourceSet,
    of user: UserNumber,
    limit: TimeSpan?,
    readsData: Bool = false,
    isLimited: Bool = false
  ) {
    let queue = queue(of: distinguishesUsers ? user : UserNumber(0))
    var kind = UserQueue.LaneKey(shape: shape, limit: backfills ? limit : nil, readsData: readsData)
    if isLimited { kind.limitedUser = user }
    queues[queue].add(run, of: kind, resources)
    while readyCountsByShape.count <= shape.index { readyCountsByShape.append(0) }
    readyCountsByShape[shape.index] += Int(run.count)
    refresh(queue)
  }

  private mutating func queue(of user: UserNumber) -> Int {
    if let existingQueue = queueOf[user] { return existingQueue }
    queueOf[user] = queues.count
    queues.append(UserQueue(of: user, priorityTerm: priorityTerm))
    return queues.count - 1
  }

  private mutating func refresh(_ queue: Int) { queueFronts[queue] = queues[queue].front }

  /// Whether no lane is left in this round.
  var isEmpty: Bool { queueFronts.winner == nil }

  /// Updates the shares of all users. They depend on current use and on the size of the cluster.
  package mutating func weigh(in total: ResourceSet, _ account: (UserNumber) -> UserAccount) {
    guard distinguishesUsers else { return }
    self.total = total
    // Users without ready tasks can still gain a lead.
    for queue in queues.indices where !queues[queue].isEmpty || queues[queue].account.used != .zero {
      queues[queue].account = account(queues[queue].user)
      moveBack(queue)
    }
  }

  mutating func setAccount(_ account: UserAccount, of user: UserNumber) {
    guard distinguishesUsers, let queue = queueOf[user] else { return }
    queues[queue].account = account
    moveBack(queue)
  }

  /// Share of a user with ready tasks, relative to the user's weight. 0: the policy doesn't distinguish users.
  func share(of user: UserNumber) -> Double { queueOf[user].map { queues[$0].heldShare } ?? 0 }
  func hasOwnQueue(_ user: UserNumber) -> Bool { queueOf[user].map { !queues[$0].isEmpty } ?? false }

  /// Moves a user's tasks back in proportion to the user's share.
  private mutating func moveBack(_ queue: Int) {
    queues[queue].heldShare = abs(queues[queue].account.share(of: total))
    queues[queue].offset = fullSharePenalty * queues[queue].share
    refresh(queue)
  }

  /// Next ready tasks in policy order.
  package var first: LaneRun? { queueFronts.winner.flatMap(firstRun) }

  private func firstRun(of queue: Int) -> LaneRun? {
    guard let lane = queues[queue].fronts.winner,
      var run = run(at: LaneIndex(queue: queue, lane: lane))
    else { return nil }
    run.endPosition = queues[queue].fronts.runnerUp
    run.nextRank = run.endPosition?.rank
    if let next = queueFronts.runnerUp {
      run.tasksMax = max(turn(of: run, until: next), shortestTurn(of: run))
      run.endPosition = min(run.endPosition ?? .last, run.front.position.endOfRank)
      let isAhead = fullSharePenalty == 0 && next.rank > run.cappedRank
      run.nextRank = min(run.nextRank ?? .infinity, isAhead ? next.rank : run.front.rank)
    }
    // A task whose shape has changed can be the first of two lanes.
    if run.endPosition == run.front.position { run.endPosition = run.front.position.next }
    return run
  }

  /// Includes all lanes again that were passed over.
  package mutating func beginRound() {
    for laneIndex in skippedLanes {
      queues[laneIndex.queue].refresh(laneIndex.lane)
      refresh(laneIndex.queue)
    }
    endYields()
    (skippedLanes, yieldedQueues, earlierTurnCount) = ([], [], turnCount)
  }

  /// Adds the last turn to the leads of users, and ends their penalties. Call it before `add` and `weigh`.
  mutating func countLeads(until now: Instant) {
    if queues.count > 1 { UserLead.count(in: &queues, from: leadsCountedAt ?? now, to: now) }
    leadsCountedAt = now
  }

  /// Lets a user with a lead compete as if more tasks of a run were running, once in a turn.
  ///
  /// Otherwise long and large tasks would reserve the nodes of short ones whenever the shares are level.
  /// - Returns: whether the order may have changed.
  mutating func yieldLead(of run: LaneRun) -> Bool {
    let queue = run.laneIndex.queue
    guard queues[queue].lead.shareSeconds > 0, queues[queue].lead.penalty == nil else { return false }
    queues[queue].lead.penalty = UserLead.penaltyTaskCount * shareStep(of: run)
    moveBack(queue)
    return true
  }

  /// Moves a blocked gang back as if it ran, once in a round in which other users have begun their turn.
  ///
  /// Otherwise its plan would end their turn after one task, while the gang gets many nodes in each turn.
  /// - Returns: whether the gang comes up again in this round.
  mutating func yieldTurn(of run: LaneRun) -> Bool {
    let queue = run.laneIndex.queue
    guard turnCount > earlierTurnCount, queues[queue].lastServed <= earlierTurnCount,
      !yieldedQueues.contains(queue)
    else { return endYields() }
    yieldedQueues.append(queue)
    queues[queue].yieldedShare = shareStep(of: run)
    moveBack(queue)
    return true
  }

  /// Restores the true order, so that the first blocked gang gets the plan.
  /// - Returns: whether a gang has moved.
  @discardableResult private mutating func endYields() -> Bool {
    let movedQueues = yieldedQueues.filter { queues[$0].yieldedShare > 0 }
    for queue in movedQueues {
      queues[queue].yieldedShare = 0
      moveBack(queue)
    }
    return !movedQueues.isEmpty
  }

  /// Makes a user the first among equal shares, because the user's last turn has started no task.
  mutating func restoreTurn(of user: UserNumber) {
    guard let queue = queueOf[user], queues[queue].lastServed > 0 else { return }
    queues[queue].lastServed = 0
    refresh(queue)
  }

  /// Excludes a lane whose tasks can't be placed now, until the next `beginRound`.
  package mutating func passOver(_ run: LaneRun) {
    queues[run.laneIndex.queue].setAside(run.laneIndex.lane)
    skippedLanes.append(run.laneIndex)
    refresh(run.laneIndex.queue)
  }

  /// Removes the first tasks of a run, because they are no longer ready.
  mutating func dropFirst(_ count: Int, of run: LaneRun) {
    guard let poppedRange = queues[run.laneIndex.queue].pop(run.laneIndex.lane, count, before: nil) else {
      return
    }
    readyCountsByShape[run.shape.index] -= Int(poppedRange.count)
    refresh(run.laneIndex.queue)
  }

  /// Removes tasks that are no longer ready, or that will be added again with another rank.
  /// - Parameter removedRanges: The tasks, in ascending order.
  package mutating func remove(_ removedRanges: [TaskRange]) {
    for queue in queues.indices {
      for (shape, count) in queues[queue].remove(removedRanges) { readyCountsByShape[shape.index] -= count }
      refresh(queue)
    }
  }

  /// Number of tasks in a run before another user comes first.
  private func turn(of run: LaneRun, until next: QueuePosition) -> Int {
    let step = shareStep(of: run)
    guard step > 0, fullSharePenalty > 0 || next.rank == run.globalPosition.rank else { return .max }
    let lead =
      fullSharePenalty > 0
      ? (next.rank - run.globalPosition.rank) / fullSharePenalty
      : Double(bitPattern: next.tieBreaker) - queues[run.laneIndex.queue].share
    return 1 + Int(max(0, min(1e9, lead / step)))
  }

  /// The shortest turn. Otherwise users with level shares would alternate after each task.
  ///
  /// It raises the user's share by at most 1/32, or by 0.2 % of the cluster.
  private func shortestTurn(of run: LaneRun) -> Int {
    let step = shareStep(of: run)
    let tolerance = max(
      queues[run.laneIndex.queue].share / 32,
      0.002 / queues[run.laneIndex.queue].account.entitledShare
    )
    return step > 0 ? Int(min(1e9, tolerance / step)) : 1
  }

  /// The most that one task of a run adds to its user's share.
  private func shareStep(of run: LaneRun) -> Double {
    queues[run.laneIndex.queue].lanes[run.laneIndex.lane].resources.dominantShare(of: total)
      / queues[run.laneIndex.queue].account.entitledShare
  }

  /// Number of tasks in the lane of a run that come before a later run, from 1 to `countMax`.
  func count(of run: LaneRun, before laterRun: LaneRun, atMost countMax: Int) -> Int {
    let isSameUser = run.laneIndex.queue == laterRun.laneIndex.queue
    // The other user's share falls as this one's rises, so the two meet halfway.
    let limit = isSameUser ? countMax : min(countMax, turn(of: run, until: laterRun.globalPosition) / 2)
    let end = isSameUser ? laterRun.front.position : run.front.position.endOfRank
    return min(
      countMax,
      max(1, queues[run.laneIndex.queue].lanes[run.laneIndex.lane].ready.count(before: end, atMost: limit))
    )
  }

  package func readyCount(_ shape: ShapeNumber) -> Int {
    shape.index < readyCountsByShape.count ? readyCountsByShape[shape.index] : 0
  }

  /// Shapes with ready tasks.
  var readyShapes: [ShapeNumber] {
    readyCountsByShape.indices.lazy.filter { readyCountsByShape[$0] > 0 }.map { ShapeNumber(UInt32($0)) }
  }

  /// Accepts an offer: takes up to `count` tasks of a run out of the queue.
  ///
  /// Tasks that are no longer ready, or have moved in the queue, are dropped. A task of a paced job is the last one.
  package mutating func accept(
    _ run: LaneRun,
    count: Int,
    isReady: (TaskNumber, ReadyTaskRange) -> Bool,
    isPaced: (JobNumber) -> Bool = { _ in false }
  ) -> [TaskNumber] {
    var tasks: [TaskNumber] = []
    let count = min(count, run.tasksMax)
    // A task that was released or changed its priority twice can be in two runs. Take it only once.
    while tasks.count < count,
      let isLast = queues[run.laneIndex.queue].lanes[run.laneIndex.lane].ready.front.map({ isPaced($0.job) }),
      let poppedRange = queues[run.laneIndex.queue].pop(
        run.laneIndex.lane,
        isLast ? 1 : count - tasks.count,
        before: run.endPosition
      )
    {
      readyCountsByShape[run.shape.index] -= Int(poppedRange.count)
      for number in poppedRange.first.rawValue..<poppedRange.first.rawValue + UInt64(poppedRange.count) {
        if tasks.last != TaskNumber(number), isReady(TaskNumber(number), poppedRange) {
          tasks.append(TaskNumber(number))
        }
      }
      if isLast, tasks.last == poppedRange.first { break }
    }
    noteServed(tasks.count, at: run.laneIndex)
    return tasks
  }

  private mutating func noteServed(_ count: Int, at laneIndex: LaneIndex) {
    guard distinguishesUsers, count > 0 else { return refresh(laneIndex.queue) }
    turnCount += 1
    queues[laneIndex.queue].lastServed = turnCount
    queues[laneIndex.queue].account.used += queues[laneIndex.queue].lanes[laneIndex.lane].resources * count
    moveBack(laneIndex.queue)
  }
}

// The window of a lane: its first tasks, which may pass each other to start near their inputs.
extension ReadyQueue {
  func windowCount(at laneIndex: LaneIndex) -> Int {
    queues[laneIndex.queue].lanes[laneIndex.lane].ready.windowCount
  }

  func isFrontInWindow(at laneIndex: LaneIndex) -> Bool {
    queues[laneIndex.queue].lanes[laneIndex.lane].ready.isFrontInWindow
  }

  /// Moves the next task of a lane into its window. `nil`: the window has `size` tasks, or all of them.
  mutating func extendWindow(at laneIndex: LaneIndex, to size: Int) -> ReadyTaskRange? {
    changeWindow(at: laneIndex) { $0.extendWindow(to: size) }
  }

  mutating func closeWindow(at laneIndex: LaneIndex) { changeWindow(at: laneIndex) { $0.closeWindow() } }

  /// Takes a task out of the window of a run's lane.
  /// - Returns: whether the task was still there, and ready.
  mutating func accept(_ task: ReadyTaskRange, of run: LaneRun, isReady: (TaskNumber, ReadyTaskRange) -> Bool)
    -> Bool
  {
    let isAccepted =
      changeWindow(at: run.laneIndex) { $0.removeFromWindow(task) } && isReady(task.first, task)
    noteServed(isAccepted ? 1 : 0, at: run.laneIndex)
    return isAccepted
  }

  private mutating func changeWindow<T>(at laneIndex: LaneIndex, _ body: (inout ReadyTasks) -> T) -> T {
    let (countBefore, shape) = (
      count(at: laneIndex), queues[laneIndex.queue].lanes[laneIndex.lane].kind.shape
    )
    defer { readyCountsByShape[shape.index] += count(at: laneIndex) - countBefore }
    return queues[laneIndex.queue].changeWindow(of: laneIndex.lane, body)
  }
}
