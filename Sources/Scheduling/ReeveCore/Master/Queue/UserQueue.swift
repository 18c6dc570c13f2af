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
  }

  struct Lane: Sendable {
    var kind: LaneKey
    /// Resources of each task.
    var resources: Resources
    var ready = ReadyTasks()
  }

  /// Lanes by index. Empty lanes are reused.
  private(set) var lanes: [Lane] = []
  private var numbers: [LaneKey: Int] = [:]
  private var vacant: [Int] = []
  private(set) var fronts = WinnerTree()
  let user: UserNumber
  /// Offset of all ranks in this queue, in proportion to the user's share.
  var offset: Double

  init(of user: UserNumber, offset: Double) { (self.user, self.offset) = (user, offset) }

  /// First position of this queue among all users, without lanes that are set aside.
  var front: QueuePosition? { fronts.winner.flatMap { fronts[$0] }?.moved(by: offset) }

  mutating func add(_ run: ReadyTaskRange, of kind: LaneKey, _ resources: Resources) {
    let lane = number(of: kind, resources)
    lanes[lane].ready.push(run)
    refresh(lane)
  }

  private mutating func number(of kind: LaneKey, _ resources: Resources) -> Int {
    if let known = numbers[kind] { return known }
    let lane = vacant.popLast() ?? lanes.count
    if lane == lanes.count { lanes.append(Lane(kind: kind, resources: resources)) }
    lanes[lane].kind = kind
    lanes[lane].resources = resources
    numbers[kind] = lane
    return lane
  }

  /// Takes tasks off the front of a lane.
  mutating func pop(_ lane: Int, _ most: Int, before limit: QueuePosition?) -> ReadyTaskRange? {
    guard let run = lanes[lane].ready.pop(most, before: limit) else { return nil }
    noteShrunk(lane)
    return run
  }

  /// Removes tasks from all lanes.
  /// - Parameter gone: The tasks, in ascending order.
  /// - Returns: The number of removed tasks by shape. Several lanes can have the same shape.
  mutating func remove(_ gone: [TaskRange]) -> [(shape: ShapeNumber, count: Int)] {
    var removed: [(shape: ShapeNumber, count: Int)] = []
    for lane in lanes.indices where !lanes[lane].ready.isEmpty {
      let count = lanes[lane].ready.remove(gone)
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
    numbers[lanes[lane].kind] = nil
    vacant.append(lane)
  }

  /// Excludes a lane until the next `refresh`.
  mutating func setAside(_ lane: Int) { fronts[lane] = nil }

  mutating func refresh(_ lane: Int) { fronts[lane] = lanes[lane].ready.front?.place }
}
