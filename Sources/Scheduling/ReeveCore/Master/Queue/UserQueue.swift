import ReeveModel

/// Ready tasks of one user in a role, or of all its users if the policy doesn't distinguish them.
///
/// Each lane holds tasks with the same shape and time limit. If the first task of a lane doesn't fit, none
/// does.
struct UserQueue: Sendable {
  /// Properties that all tasks of a lane share.
  struct LaneKey: Hashable, Sendable {
    var shape: ShapeNumber
    /// Time limit of each task. Always `nil` without backfilling, because only backfilling looks at it.
    var limit: TimeSpan?
    /// Whether the tasks have an `Affinity`.
    var hasAffinity: Bool
    /// The owner, if that has a limit. Otherwise its tasks could block those of others in a common queue.
    var limitedUser: UserNumber?
    /// `nil`: the cluster has no maintenance windows.
    var timeNeed: TimeNeed?
  }

  struct Lane: Sendable {
    var kind: LaneKey
    /// Resources of each task.
    var resources: ResourceSet
    var ready = ReadyTasks()
  }

  /// Lanes by index. Empty lanes are reused.
  private(set) var lanes: [Lane] = []
  private(set) var laneIndexByKey: [LaneKey: Int] = [:]
  /// The lanes with tasks that need GPUs, the oldest first.
  private(set) var gpuLanes: [Int] = []
  private var vacantLanes: [Int] = []
  private(set) var fronts = WinnerTree()
  /// The owner, or user 0 of the role if the policy doesn't distinguish users.
  let account: Int
  let member: ShareTree.MemberIndex

  /// The weight of priorities in ranks, and the priority that counts as 1.
  private let priorityTerm: (weight: Double, per: Double)
  private var hasExcessPriorities = false

  init(of account: Int, as member: ShareTree.MemberIndex, priorityTerm: (weight: Double, per: Double)) {
    (self.account, self.member, self.priorityTerm) = (account, member, priorityTerm)
  }

  var isEmpty: Bool { laneIndexByKey.isEmpty }

  /// The first lane that isn't set aside, with its rank against other users.
  var front: (lane: Int, rank: Double)? {
    guard let lane = fronts.winner else { return nil }
    if hasExcessPriorities { return lanes[lane].ready.front.map { (lane, cappedRank(of: $0)) } }
    return fronts[lane].map { (lane, $0.rank) }
  }

  /// The rank with which tasks compete against other users.
  func cappedRank(of run: ReadyTaskRange) -> Double {
    run.rank + priorityTerm.weight * (Double(run.excessPriority) / priorityTerm.per)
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
    if resources.hasGPUs { gpuLanes.append(lane) }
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
    if !lanes[lane].resources.custom.isEmpty, let index = gpuLanes.firstIndex(of: lane) {
      gpuLanes.remove(at: index)
    }
    vacantLanes.append(lane)
  }

  /// Excludes a lane until the next `refresh`.
  mutating func setAside(_ lane: Int) { fronts[lane] = nil }

  mutating func refresh(_ lane: Int) { fronts[lane] = lanes[lane].ready.front?.position }
}
