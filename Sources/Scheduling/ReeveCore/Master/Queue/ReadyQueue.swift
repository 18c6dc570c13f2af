package import ReeveModel

/// Ready tasks in the order of the queue policy.
package struct ReadyQueue: Sendable {
  package private(set) var policy: any QueuePolicy = FirstComeFirstServed()
  private(set) var backfills = false
  private var priorityTerm = (weight: 0.0, per: 1.0)
  private(set) var distinguishesUsers = false
  /// Whether the tasks of a lane have the same `TimeNeed`. It is set while nodes have maintenance windows.
  var distinguishesTimeNeeds = false
  /// Orders the queues, and the frameworks that compete with them.
  var shares = ShareTree()
  /// Number of ready tasks for each shape.
  private var readyCountsByShape: [Int] = []
  private(set) var queues: [UserQueue] = []
  /// By account.
  private(set) var queueOf: [Int: Int] = [:]
  /// Lanes that were passed over since `beginPass`.
  private var skippedLanes: [LaneIndex] = []
  /// Whether each queue competes with its `choice`, rather than with the next lane of the planning pass.
  private var followsChoices = false

  package struct LaneIndex: Hashable, Sendable {
    var queue: Int
    var lane: Int
  }

  /// First ready tasks of a lane, and the point where another lane comes first.
  package struct LaneRun: Comparable, Sendable {
    package var shape: ShapeNumber
    /// Whether the tasks have an `Affinity`.
    var hasAffinity: Bool
    /// Time limit of each task. `nil`: no limit, or the queue doesn't use backfilling.
    package var limit: TimeSpan?
    /// The memory with which each task counts in limits. 0: its request.
    var memoryMax: Int64
    package var front: ReadyTaskRange
    /// First position in the user's other lanes. Only tasks before it belong to the run.
    var endPosition: QueuePosition?
    /// Number of tasks after which another user comes first.
    var tasksMax = Int.max
    /// The rank of the next lane of any user. `nil`: there is none.
    var nextRank: Double?
    package var laneIndex: LaneIndex
    /// Position among all users, by rank and share.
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
    shares.fullSharePenalty = policy.fallback
    distinguishesUsers = setting.order == .priority || setting.order == .fair
    backfills = setting.backfills
    let term = setting.order == .priority ? setting.criteria.terms.first { $0.factor == .priority } : nil
    priorityTerm = (term?.weight ?? 0, term?.per ?? 1)
    removeLanes()
  }

  /// Removes all tasks. Indices of lanes become invalid.
  mutating func removeLanes() {
    queues = []
    queueOf = [:]
    skippedLanes = []
    readyCountsByShape = []
    shares.removeMembers()
  }

  /// Adds ready tasks.
  /// - Parameters:
  ///   - run: tasks with their rank.
  ///   - shape: shape of each task.
  ///   - resources: resources of the shape.
  ///   - user: owner of the tasks.
  ///   - role: role of the tasks.
  ///   - limit: time limit of each task.
  ///   - hasAffinity: whether the tasks have an `Affinity`.
  ///   - isLimited: whether the tasks can wait for their user's limit or pace, so that they need their own lane.
  ///   - timeNeed: the time that each task needs before a maintenance window.
  ///   - memoryMax: the memory to which each task can grow, in bytes. 0: it can't.
  package mutating func add(
    _ run: ReadyTaskRange,
    shape: ShapeNumber,
    _ resources: ResourceSet,
    of user: UserNumber,
    in role: String = Role.batchName,
    limit: TimeSpan?,
    hasAffinity: Bool = false,
    isLimited: Bool = false,
    timeNeed: TimeNeed? = nil,
    memoryMax: Int64 = 0
  ) {
    let queue = queue(of: shares.account(of: distinguishesUsers ? user : UserNumber(0), in: role))
    var kind = UserQueue.LaneKey(shape: shape, limit: backfills ? limit : nil, hasAffinity: hasAffinity)
    kind.timeNeed = timeNeed
    kind.memoryMax = memoryMax
    if isLimited { kind.limitedUser = user }
    queues[queue].add(run, of: kind, resources)
    while readyCountsByShape.count <= shape.index { readyCountsByShape.append(0) }
    readyCountsByShape[shape.index] += Int(run.count)
    refresh(queue)
  }

  private mutating func queue(of account: Int) -> Int {
    if let existingQueue = queueOf[account] { return existingQueue }
    queueOf[account] = queues.count
    let member = shares.add(ShareTree.Member(source: .queue(queues.count), account: account, rank: 0))
    queues.append(UserQueue(of: account, as: member, priorityTerm: priorityTerm))
    return queues.count - 1
  }

  private mutating func refresh(_ queue: Int) {
    let member = queues[queue].member
    guard let lane = nextLane(of: queue) else { return shares.withdraw(member) }
    let rank = queues[queue].rank(of: lane)
    shares.setNextTask(queues[queue].lanes[lane].resources, rank: rank, of: member)
  }

  /// The lane with which a queue competes. `nil`: it has none left in this round.
  func nextLane(of queue: Int) -> Int? {
    followsChoices ? queues[queue].choice?.lane : queues[queue].fronts.winner
  }

  /// Sets the use of all accounts to zero, in a cluster with these resources. They become stale.
  package mutating func resetShares(
    in total: ResourceSet,
    roles: (String) -> Role = { Role(name: $0) },
    weight: (UserNumber) -> Double
  ) {
    let hasChanged = shares.reset(to: total, roles: roles, weight: weight)
    for queue in queues.indices {
      shares[queues[queue].member].ownShare = 0
      shares[queues[queue].member].account = queues[queue].account
      if hasChanged { refresh(queue) }
    }
  }

  /// Sets the share with which the jobs of an account compete against its frameworks. A common queue sums them up.
  mutating func setOwnShare(_ share: Double, ofJobsIn account: Int) {
    let role = shares.roles[shares.accounts[account].role].role.name
    guard let member = queue(of: shares.accounts[account].user, in: role).map({ queues[$0].member }) else {
      return
    }
    shares[member].ownShare = distinguishesUsers ? share : shares[member].ownShare + share
  }

  func hasOwnQueue(_ user: UserNumber) -> Bool {
    shares.accounts(of: user).contains { account in queueOf[account].map { !queues[$0].isEmpty } ?? false }
  }

  /// Next ready tasks in policy order. `nil`: none are left, or a framework is next.
  package var first: LaneRun? { mutating get { shares.nextQuantum().flatMap { run(in: $0) } } }

  func run(in quantum: ShareTree.Quantum) -> LaneRun? {
    guard case .queue(let queue) = shares[quantum.index].source, let lane = nextLane(of: queue),
      var run = run(at: LaneIndex(queue: queue, lane: lane))
    else { return nil }
    run.endPosition = followsChoices ? queues[queue].choice?.end : queues[queue].fronts.runnerUp
    run.nextRank = run.endPosition?.rank
    run.tasksMax = quantum.length
    if let rivalRank = quantum.rivalRank {
      run.endPosition = min(run.endPosition ?? .last, run.front.position.endOfRank)
      let isAhead = shares.fullSharePenalty == 0 && rivalRank > run.cappedRank
      run.nextRank = min(run.nextRank ?? .infinity, isAhead ? rivalRank : run.front.rank)
    }
    // A task whose shape has changed can be the first of two lanes.
    if run.endPosition == run.front.position { run.endPosition = run.front.position.next }
    return run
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
  /// - Parameters:
  ///   - removedRanges: The tasks, in ascending order.
  ///   - users: Their owners.
  package mutating func remove(_ removedRanges: [TaskRange], of users: Set<UserNumber>) {
    for user in distinguishesUsers ? users : [UserNumber(0)] {
      for queue in shares.accounts(of: user).compactMap({ queueOf[$0] }) {
        for (shape, count) in queues[queue].remove(removedRanges) { readyCountsByShape[shape.index] -= count }
        refresh(queue)
      }
    }
  }

  package func readyCount(_ shape: ShapeNumber) -> Int {
    shape.index < readyCountsByShape.count ? readyCountsByShape[shape.index] : 0
  }

  /// Shapes with ready tasks.
  var readyShapes: [ShapeNumber] {
    readyCountsByShape.indices.lazy.filter { readyCountsByShape[$0] > 0 }.map { ShapeNumber(UInt32($0)) }
  }

  /// Takes up to `count` tasks of a run out of the queue.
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
    let member = queues[laneIndex.queue].member
    let resources = queues[laneIndex.queue].lanes[laneIndex.lane].resources
    shares.charge(resources * count, to: member)
    refresh(laneIndex.queue)
  }
}

// The lanes that take part in a round.
extension ReadyQueue {
  /// Includes all lanes again that the last planning pass has passed over.
  package mutating func beginPass() {
    for laneIndex in skippedLanes { queues[laneIndex.queue].setAside(laneIndex.lane, false) }
    skippedLanes.removeAll(keepingCapacity: true)
    shares.forgetWaits()
    continuePass()
  }

  /// Lets the lanes compete that the planning pass hasn't passed over yet.
  mutating func continuePass() {
    followsChoices = false
    for queue in queues.indices { refresh(queue) }
  }

  /// Excludes a lane whose tasks can't be placed now, until the next `beginPass`.
  package mutating func passOver(_ run: LaneRun) {
    queues[run.laneIndex.queue].setAside(run.laneIndex.lane, true)
    skippedLanes.append(run.laneIndex)
    refresh(run.laneIndex.queue)
  }

  /// Lets only chosen lanes compete, until the planning pass continues. At first there are none.
  mutating func beginChoices() {
    let wasFollowingChoices = followsChoices
    followsChoices = true
    for queue in queues.indices where !wasFollowingChoices || queues[queue].choice != nil {
      choose(nil, in: queue)
    }
  }

  mutating func choose(_ choice: UserQueue.Choice?, in queue: Int) {
    queues[queue].choice = choice
    refresh(queue)
  }

  mutating func noteWait(of laneIndex: LaneIndex, for reason: WaitReason, inRound round: Int, at now: Instant)
  {
    queues[laneIndex.queue].noteWait(of: laneIndex.lane, for: reason, inRound: round, at: now)
  }

  /// Lets the next short round serve a lane, whatever has changed.
  mutating func wake(_ laneIndex: LaneIndex) { queues[laneIndex.queue].wake(laneIndex.lane) }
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
    let countBefore = count(at: laneIndex)
    let shape = queues[laneIndex.queue].lanes[laneIndex.lane].kind.shape
    defer { readyCountsByShape[shape.index] += count(at: laneIndex) - countBefore }
    return queues[laneIndex.queue].changeWindow(of: laneIndex.lane, body)
  }
}
