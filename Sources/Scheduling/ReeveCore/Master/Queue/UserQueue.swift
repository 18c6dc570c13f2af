import ReeveModel

/// Ready tasks of one user, or of all users if the policy doesn't distinguish them.
///
/// Each lane holds tasks with the same shape and time limit. If the first task of a lane doesn't fit, none
/// does.
struct UserQueue: Sendable {
  /// Properties that all tasks of a lane share.
  struct LaneKey: Hashable, Sendable {
    var shape: ShapeNumber
    /// Time limit of each task. Always `nil` without backfilling, because only backfilling looks at it.
    var limit: TimeSpan?
    /// Whether the tasks prefer nodes with their inputs or their image.
    var readsData: Bool
    /// The owner, if that has a limit. Otherwise its tasks could block those of others in a common queue.
    var limitedUser: UserNumber?
  }

  struct Lane: Sendable {
    var kind: LaneKey
    /// Resources of each task.
    var resources: ResourceSet
    var ready = ReadyTasks()
  }

  /// Lanes by index. Empty lanes are reused.
  private(set) var lanes: [Lane] = []
  private var laneIndexByKey: [LaneKey: Int] = [:]
  private var vacantLanes: [Int] = []
  private(set) var fronts = WinnerTree()
  let user: UserNumber
  /// Offset of all ranks in this queue, in proportion to the user's share.
  var offset = 0.0
  /// The resources of the user's tasks, and the user's weight.
  var account = UserAccount()
  /// The dominant share of the cluster, divided by the user's weight.
  var heldShare = 0.0
  var lead = UserLead()
  /// The part of `share` that belongs to a gang which has yielded its turn.
  var yieldedShare = 0.0
  /// A counter of the queue at the user's last start.
  var lastServed: UInt64 = 0

  /// The weight of priorities in ranks, and the priority that counts as 1.
  private let priorityTerm: (weight: Double, per: Double)
  private var hasExcessPriorities = false

  init(of user: UserNumber, priorityTerm: (weight: Double, per: Double)) {
    (self.user, self.priorityTerm) = (user, priorityTerm)
  }

  var isEmpty: Bool { laneIndexByKey.isEmpty }

  /// The share with which the user competes.
  var share: Double { heldShare + yieldedShare + (lead.penalty ?? 0) }

  /// First position of this queue among all users, without lanes that are set aside.
  var front: QueuePosition? {
    guard let lane = fronts.winner else { return nil }
    if hasExcessPriorities { return lanes[lane].ready.front.map { globalPosition(rank: cappedRank(of: $0)) } }
    return fronts[lane].map { globalPosition(rank: $0.rank) }
  }

  /// The rank with which tasks compete against other users.
  func cappedRank(of run: ReadyTaskRange) -> Double {
    run.rank + priorityTerm.weight * (Double(run.excessPriority) / priorityTerm.per)
  }

  /// The position of a task among all users: by rank, then by share, and then the least recently served.
  func globalPosition(rank: Double) -> QueuePosition {
    QueuePosition(rank: rank + offset, tieBreaker: share.bitPattern, task: TaskNumber(lastServed))
  }

  /// Changes the window of a lane.
  mutating func changeWindow<T>(of lane: Int, _ body: (inout ReadyTasks) -> T) -> T {
    guard !lanes[lane].ready.isEmpty else { return body(&lanes[lane].ready) }
    defer { noteShrunk(lane) }
    return body(&lanes[lane].ready)
  }

  mutating func add(_ run: ReadyTaskRange, of kind: LaneKey, _ resources: ResourceSet) {
    let lane = number(of: kind, resources)
    lanes[lane].ready.push(run)
    if run.excessPriority > 0 { hasExcessPriorities = true }
    refresh(lane)
  }

  private mutating func number(of kind: LaneKey, _ resources: ResourceSet) -> Int {
    if let existingNumber = laneIndexByKey[kind] { return existingNumber }
    let lane = vacantLanes.popLast() ?? lanes.count
    if lane == lanes.count { lanes.append(Lane(kind: kind, resources: resources)) }
    lanes[lane].kind = kind
    lanes[lane].resources = resources
    laneIndexByKey[kind] = lane
    return lane
  }

  /// Takes tasks off the front of a lane.
  mutating func pop(_ lane: Int, _ countMax: Int, before limit: QueuePosition?) -> ReadyTaskRange? {
    guard let run = lanes[lane].ready.pop(countMax, before: limit) else { return nil }
    noteShrunk(lane)
    return run
  }

  /// Removes tasks from all lanes.
  /// - Parameter removedRanges: The tasks, in ascending order.
  /// - Returns: The number of removed tasks by shape. Several lanes can have the same shape.
  mutating func remove(_ removedRanges: [TaskRange]) -> [(shape: ShapeNumber, count: Int)] {
    var removed: [(shape: ShapeNumber, count: Int)] = []
    for lane in lanes.indices where !lanes[lane].ready.isEmpty {
      let count = lanes[lane].ready.remove(removedRanges)
      guard count > 0 else { continue }
      removed.append((shape: lanes[lane].kind.shape, count: count))
      noteShrunk(lane)
    }
    return removed
  }

  /// Updates the front of a lane that has lost tasks. An empty lane can be reused.
  private mutating func noteShrunk(_ lane: Int) {
    refresh(lane)
    guard lanes[lane].ready.isEmpty else { return }
    laneIndexByKey[lanes[lane].kind] = nil
    vacantLanes.append(lane)
  }

  /// Excludes a lane until the next `refresh`.
  mutating func setAside(_ lane: Int) { fronts[lane] = nil }

  mutating func refresh(_ lane: Int) { fronts[lane] = lanes[lane].ready.front?.position }
}
