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
    /// The memory with which each task counts in limits. 0: its request.
    var memoryMax: Int64 = 0
  }

  struct Lane: Sendable {
    var kind: LaneKey
    /// Resources of each task.
    var resources: ResourceSet
    var ready = ReadyTasks()
    /// Why the lane was last passed over, and when that first happened to its first task. `nil`: it hasn't.
    var wait: (reason: WaitReason, since: Instant?)?
    /// Whether the planning pass is done with the lane.
    var isSetAside = false
  }

  /// The lane that is next, and the position at which another one comes first.
  typealias Choice = (lane: Int, end: QueuePosition?)

  /// Lanes by index. Empty lanes are reused.
  private(set) var lanes: [Lane] = []
  private(set) var heads: [LaneHead] = []
  /// The number of lanes with tasks that don't only wait for room.
  private(set) var awakeCount = 0
  private(set) var laneIndexByKey: [LaneKey: Int] = [:]
  /// The lanes with tasks that need GPUs, the oldest first.
  private(set) var gpuLanes: [Int] = []
  private var vacantLanes: [Int] = []
  /// The lanes that the planning pass has yet to serve.
  private(set) var fronts = WinnerTree()
  /// The choice of a short round. `nil`: no lane can start.
  var choice: Choice?
  /// The owner, or user 0 of the role if the policy doesn't distinguish users.
  let account: Int
  let member: ShareTree.MemberIndex

  /// The weight of priorities in ranks, and the priority that counts as 1.
  private let priorityTerm: (weight: Double, per: Double)
  private var hasExcessPriorities = false

  init(of account: Int, as member: ShareTree.MemberIndex, priorityTerm: (weight: Double, per: Double)) {
    self.account = account
    self.member = member
    self.priorityTerm = priorityTerm
  }

  var isEmpty: Bool { laneIndexByKey.isEmpty }

  /// The rank of a lane's first task against other users.
  func rank(of lane: Int) -> Double {
    guard hasExcessPriorities, let front = lanes[lane].ready.front else { return heads[lane].position.rank }
    return cappedRank(of: front)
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
    if lane == lanes.count {
      lanes.append(Lane(kind: kind, resources: resources))
      heads.append(LaneHead(of: kind))
    }
    heads[lane] = LaneHead(of: kind)
    lanes[lane].isSetAside = false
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
    if choice?.lane == lane { choice = nil }
    vacantLanes.append(lane)
  }

  /// Excludes a lane from the planning pass, or includes it again.
  mutating func setAside(_ lane: Int, _ isSetAside: Bool) {
    lanes[lane].isSetAside = isSetAside
    fronts[lane] = isSetAside ? nil : heads[lane].position
  }

  /// Notes why a round has passed over a lane.
  mutating func noteWait(of lane: Int, for reason: WaitReason, inRound round: Int, at now: Instant) {
    lanes[lane].wait = (reason, lanes[lane].wait?.since ?? now)
    changeHead(of: lane) { head in
      head.trigger = LaneHead.Trigger(reason)
      head.lastRound = round
    }
  }

  /// Lets the next short round serve a lane, whatever has changed.
  mutating func wake(_ lane: Int) { changeHead(of: lane) { $0.trigger = .always } }

  private mutating func refresh(_ lane: Int) {
    let position = lanes[lane].ready.front?.position ?? .last
    guard position != heads[lane].position else { return }
    // A later task of the lane finds no more room than the one before it.
    let keepsWaiting = heads[lane].trigger == .room && heads[lane].position < position && position != .last
    if keepsWaiting { lanes[lane].wait?.since = nil } else { lanes[lane].wait = nil }
    changeHead(of: lane) { head in
      head.position = position
      if !keepsWaiting { head.trigger = .always }
    }
    if !lanes[lane].isSetAside { fronts[lane] = position }
  }

  private mutating func changeHead(of lane: Int, _ body: (inout LaneHead) -> Void) {
    if heads[lane].isAwake { awakeCount -= 1 }
    body(&heads[lane])
    if heads[lane].isAwake { awakeCount += 1 }
  }
}
