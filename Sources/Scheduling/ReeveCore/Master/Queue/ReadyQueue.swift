package import ReeveModel

/// Ready tasks in the order of the queue policy.
///
/// The queue takes part in allocation like a framework: demand is declared, and offers are accepted. There is
/// no other way to place its tasks.
package struct ReadyQueue: Sendable {
  package private(set) var policy: any QueuePolicy = FirstComeFirstServed()
  private var backfills = false
  /// Rank penalty for a user with 100 % share. 0: the policy doesn't distinguish users.
  private var fallback = 0.0
  private var shares = FairShares()
  /// Number of ready tasks for each shape.
  private var counts: [Int] = []
  /// Queue of each user, or a single queue if the policy doesn't distinguish users.
  private var queues: [UserQueue] = []
  private var queueOf: [UserNumber: Int] = [:]
  /// First position in each queue.
  private var fronts = WinnerTree()
  /// Lanes that were passed over since `beginRound`.
  private var aside: [LanePlace] = []

  package struct LanePlace: Hashable, Sendable {
    var queue: Int
    var lane: Int
  }

  /// First ready tasks of a lane, and the point where another lane comes first.
  package struct LaneRun: Comparable, Sendable {
    package var shape: ShapeNumber
    /// Resources of each task.
    package var resources: Resources
    /// Time limit of each task. `nil`: no limit, or the queue doesn't use backfilling.
    package var limit: TimeSpan?
    package var front: ReadyTaskRange
    /// First position in the user's other lanes. Only tasks before it belong to the run.
    var before: QueuePosition?
    /// Number of tasks after which another user comes first.
    var most = Int.max
    package var place: LanePlace
    /// Position among all users.
    var standing: QueuePosition

    package static func < (a: LaneRun, b: LaneRun) -> Bool { a.standing < b.standing }
    package static func == (a: LaneRun, b: LaneRun) -> Bool { a.standing == b.standing }
  }

  package init() {}

  /// Empties the queue and sets its policy. The caller must add all tasks again.
  package mutating func begin(_ setting: PolicySetting) {
    policy = setting.policy
    fallback = policy.fallback
    backfills = setting.backfills
    queues = []
    queueOf = [:]
    fronts = WinnerTree()
    aside = []
    counts = Array(repeating: 0, count: counts.count)
  }

  /// Adds ready tasks.
  /// - Parameters:
  ///   - run: tasks with their rank.
  ///   - shape: shape of each task.
  ///   - resources: resources of the shape.
  ///   - user: owner of the tasks.
  ///   - limit: time limit of each task.
  package mutating func add(
    _ run: ReadyTaskRange,
    shape: ShapeNumber,
    _ resources: Resources,
    of user: UserNumber,
    limit: TimeSpan?
  ) {
    let queue = queue(of: distinguishesUsers ? user : UserNumber(0))
    let kind = UserQueue.LaneKey(shape: shape, limit: backfills ? limit : nil)
    queues[queue].add(run, of: kind, resources)
    while counts.count <= shape.index { counts.append(0) }
    counts[shape.index] += Int(run.count)
    refresh(queue)
  }

  private mutating func queue(of user: UserNumber) -> Int {
    if let known = queueOf[user] { return known }
    queueOf[user] = queues.count
    queues.append(UserQueue(of: user, offset: fallback * shares[user]))
    return queues.count - 1
  }

  private mutating func refresh(_ queue: Int) { fronts[queue] = queues[queue].front }

  var distinguishesUsers: Bool { fallback != 0 }

  /// Updates the shares of all users. They depend on current use and on the size of the cluster.
  package mutating func weigh(in total: ResourceSet, _ account: (UserNumber) -> UserAccount) {
    guard distinguishesUsers else { return }
    shares.total = total
    for queue in queues.indices {
      shares.set(account(queues[queue].user), of: queues[queue].user)
      moveBack(queue)
    }
  }

  /// Share of a user, relative to the user's weight. 0: the policy doesn't distinguish users.
  func share(of user: UserNumber) -> Double { shares[user] }

  /// Moves a user's tasks back in proportion to the user's share.
  private mutating func moveBack(_ queue: Int) {
    queues[queue].offset = fallback * shares[queues[queue].user]
    refresh(queue)
  }

  /// Shapes of the next ready tasks, in policy order.
  ///
  /// Some of the tasks may have moved in the queue meanwhile. `accept` skips their old entries.
  package mutating func demand(_ most: Int) -> [ShapeNumber] {
    beginRound()
    var shapes: [ShapeNumber] = []
    var isListed = Array(repeating: false, count: counts.count)
    var lanes = LaneCursor(fronts: fronts, queues: queues)
    while shapes.count < most, let place = lanes.next() {
      let shape = queues[place.queue].lanes[place.lane].kind.shape
      if !isListed[shape.index] { shapes.append(shape) }
      isListed[shape.index] = true
    }
    return shapes
  }

  /// Next ready tasks in policy order.
  package var first: LaneRun? { fronts.winner.flatMap(firstRun) }

  /// Next ready tasks with one of these shapes. Lanes with other shapes are passed over until the next
  /// `demand`.
  package mutating func nextRun(among shapes: [ShapeNumber]) -> LaneRun? {
    guard !shapes.isEmpty else { return nil }
    while let run = first {
      if shapes.contains(run.shape) { return run }
      passOver(run)
    }
    return nil
  }

  private func firstRun(of queue: Int) -> LaneRun? {
    guard let lane = queues[queue].fronts.winner,
      var run = run(at: LanePlace(queue: queue, lane: lane))
    else { return nil }
    run.before = queues[queue].fronts.runnerUp
    if let next = fronts.runnerUp { run.most = turn(of: run, until: next) }
    // A task whose shape has changed can be the first of two lanes.
    if run.before == run.front.place { run.before = run.front.place.next }
    return run
  }

  /// Includes all lanes again that were passed over.
  mutating func beginRound() {
    for place in aside {
      queues[place.queue].refresh(place.lane)
      refresh(place.queue)
    }
    aside = []
  }

  /// Excludes a lane whose tasks can't be placed now, until the next `beginRound`.
  package mutating func passOver(_ run: LaneRun) {
    queues[run.place.queue].setAside(run.place.lane)
    aside.append(run.place)
    refresh(run.place.queue)
  }

  /// Removes the first tasks of a run, because they are no longer ready.
  mutating func dropFirst(_ count: Int, of run: LaneRun) {
    guard let taken = queues[run.place.queue].pop(run.place.lane, count, before: nil) else { return }
    counts[run.shape.index] -= Int(taken.count)
    refresh(run.place.queue)
  }

  /// Removes tasks that are no longer ready, or that will be added again with another rank.
  /// - Parameter gone: The tasks, in ascending order.
  package mutating func remove(_ gone: [TaskRange]) {
    for queue in queues.indices {
      for (shape, count) in queues[queue].remove(gone) { counts[shape.index] -= count }
      refresh(queue)
    }
  }

  /// Number of tasks in a run before another user comes first.
  private func turn(of run: LaneRun, until next: QueuePosition) -> Int {
    let growth = shares.growth(ResourceSet(run.resources), of: queues[run.place.queue].user)
    let step = fallback * growth
    guard step > 0 else { return .max }
    return 1 + Int(min(1e9, (next.rank - run.standing.rank) / step))
  }

  /// First ready tasks of a lane, even if other lanes come first.
  package func run(at place: LanePlace) -> LaneRun? {
    let queue = queues[place.queue]
    let lane = queue.lanes[place.lane]
    return lane.ready.front.map {
      LaneRun(
        shape: lane.kind.shape,
        resources: lane.resources,
        limit: lane.kind.limit,
        front: $0,
        place: place,
        standing: $0.place.moved(by: queue.offset)
      )
    }
  }

  /// All tasks of a lane.
  func tasks(at place: LanePlace) -> ReadyTasks { queues[place.queue].lanes[place.lane].ready }

  /// First ready tasks of each lane.
  package var runs: [LaneRun] {
    queues.indices.flatMap { queue in
      queues[queue].lanes.indices.compactMap { run(at: LanePlace(queue: queue, lane: $0)) }
    }
  }

  package func readyCount(_ shape: ShapeNumber) -> Int {
    shape.index < counts.count ? counts[shape.index] : 0
  }

  /// Shapes with ready tasks.
  var readyShapes: [ShapeNumber] {
    counts.indices.lazy.filter { counts[$0] > 0 }.map { ShapeNumber(UInt32($0)) }
  }

  /// Accepts an offer: takes up to `count` tasks of a run out of the queue.
  ///
  /// Tasks that are no longer ready, or have moved in the queue, are dropped.
  package mutating func accept(
    _ run: LaneRun,
    count: Int,
    isReady: (TaskNumber, ReadyTaskRange) -> Bool
  ) -> [TaskNumber] {
    var tasks: [TaskNumber] = []
    let count = min(count, run.most)
    // A task that was released or changed its priority twice can be in two runs. Take it only once.
    var next = QueuePosition(rank: -.infinity, task: TaskNumber(0))
    while tasks.count < count,
      let taken = queues[run.place.queue].pop(run.place.lane, count - tasks.count, before: run.before)
    {
      counts[run.shape.index] -= Int(taken.count)
      for number in taken.first.rawValue..<taken.first.rawValue + UInt64(taken.count) {
        let place = QueuePosition(rank: taken.rank, task: TaskNumber(number))
        guard place >= next, isReady(place.task, taken) else { continue }
        tasks.append(place.task)
        next = QueuePosition(rank: taken.rank, task: TaskNumber(number + 1))
      }
    }
    if distinguishesUsers {
      shares.add(ResourceSet(run.resources * tasks.count), to: queues[run.place.queue].user)
      moveBack(run.place.queue)
    } else {
      refresh(run.place.queue)
    }
    return tasks
  }

  /// Runs with the first `most` tasks of the queue, in policy order.
  func first(_ most: Int) -> [(run: ReadyTaskRange, shape: ShapeNumber)] { first(most) { _ in true } }

  /// First tasks of a shape in policy order, with their runs.
  func first(_ most: Int, of shape: ShapeNumber) -> [(task: TaskNumber, run: ReadyTaskRange)] {
    let tasks = first(most) { $0 == shape }.lazy.flatMap { run, _ in
      (0..<UInt64(run.count)).lazy.map { (TaskNumber(run.first.rawValue + $0), run) }
    }
    return Array(tasks.prefix(most))
  }

  private func first(
    _ most: Int,
    where isWanted: (ShapeNumber) -> Bool
  ) -> [(run: ReadyTaskRange, shape: ShapeNumber)] {
    var found: [(place: QueuePosition, run: ReadyTaskRange, shape: ShapeNumber)] = []
    for queue in queues {
      for lane in queue.lanes where isWanted(lane.kind.shape) {
        for run in lane.ready.first(most) {
          found.append((run.place.moved(by: queue.offset), run, lane.kind.shape))
        }
      }
    }
    return found.sorted { $0.place < $1.place }.map { ($0.run, $0.shape) }
  }

  /// Number of tasks before a position of a user's task.
  func count(before place: QueuePosition, of user: UserNumber) -> Int {
    let own = queueOf[distinguishesUsers ? user : UserNumber(0)]
    let offset = own.map { queues[$0].offset } ?? 0
    return queues.indices.reduce(0) { count, queue in
      // Ranks of the same user are compared directly. Adding and subtracting the offset wouldn't be exact.
      let limit = queue == own ? place : place.moved(by: offset - queues[queue].offset)
      return queues[queue].lanes.reduce(count) { $0 + $1.ready.count(before: limit) }
    }
  }
}
