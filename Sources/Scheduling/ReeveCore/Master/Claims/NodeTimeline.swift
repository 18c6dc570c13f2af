package import ReeveModel

/// The future of one node: its free room, and the attempts and claims that are going to free more.
package struct NodeTimeline: Sendable {
  private(set) var room: NodeCapacity
  /// In the order of their latest ends. Those without a time limit come last.
  private(set) var occupants: [NodeOccupant]
  var now: Instant
  /// The room that is free although an occupant lists it, because a rack offers it before it reports the end.
  private let freedEarly: Resources

  /// The expected wait for open offers, and for launches that a rack has placed from its backlog.
  private static let unknownWait = TimeSpan.seconds(1)

  package init(of room: NodeCapacity, with occupants: [NodeOccupant], at now: Instant) {
    self.room = room
    self.occupants = occupants
    self.now = now
    freedEarly = (occupants.reduce(room.free) { $0 + $1.needs.resources } - room.total).orZero
    sortOccupants()
  }

  /// The room to which the ends of the occupants add.
  private var baseRoom: NodeCapacity {
    var base = room
    base.free -= freedEarly
    return base
  }

  private mutating func sortOccupants() {
    let ends = occupants.indices.map { occupants[$0].latestEnd ?? .distantFuture }
    guard zip(ends, ends.dropFirst()).contains(where: >) else { return }
    occupants = ends.indices.sorted { ends[$0] < ends[$1] }.map { occupants[$0] }
  }

  /// Lets some occupants end now, because they are being stopped.
  mutating func endOccupants(at indices: [Int]) {
    guard !indices.isEmpty else { return }
    for index in indices {
      occupants[index].expectedEnd = now
      occupants[index].latestEnd = now
      occupants[index].endlessFrom = nil
    }
    sortOccupants()
  }

  /// Gives the room of a claim away. `start` is its latest start. `nil`: unknown.
  mutating func add(_ claim: Claim, startingAt start: Instant?) {
    guard case .after(let limit) = claim.end else {
      // Tasks end before a later start, or else it bars them from the node.
      guard claim.start ?? now <= now else { return }
      room.free -= claim.amounts
      return withhold(claim.inherited)
    }
    var end: Instant?
    if let start, let limit, start < .distantFuture { end = max(start, now) + limit }
    let occupant = NodeOccupant(needs: claim.needs, since: now, latestEnd: end)
    room.add(claim.needs, count: claim.count)
    let index = occupants.partitioningIndex { $0.latestEnd ?? .distantFuture > end ?? .distantFuture }
    occupants.insert(contentsOf: repeatElement(occupant, count: claim.count), at: index)
  }

  /// Whether a task that starts as soon as it fits is certain to end before a claim's planned start.
  func hasGap(before claim: Claim, for needs: TaskNeeds, lasting limit: TimeSpan?) -> Bool {
    guard let limit, let end = claim.gapEnd, now + limit <= end else { return false }
    return room(fitting: needs, notBefore: nil).start.map { $0 + limit <= end } ?? false
  }

  /// Lets the attempts with GPUs free less.
  private mutating func withhold(_ amounts: Resources) {
    var rest = amounts
    for index in occupants.indices where occupants[index].needs.gpuMillis > 0 && rest != .zero {
      let part = rest.minimum(occupants[index].needs.resources)
      occupants[index].needs.resources -= part
      rest -= part
    }
  }

  // MARK: Starts

  /// When a task has room at the latest.
  ///
  /// It waits for an attempt without a limit for at least as long as it had waited when that started. Its
  /// patience therefore doubles until it outlasts the attempts, but never for the same one.
  package func start(of needs: TaskNeeds, waitingSince: Instant) -> StartBound {
    var bound = StartBound(time: now)
    guard !room.fits(needs) else { return bound }
    var futureRoom = baseRoom
    for index in occupants.indices where !futureRoom.fits(needs) {
      guard let end = occupants[index].latestEnd else { break }
      futureRoom.remove(occupants[index].needs)
      bound.time = max(end, now)
      bound.blocker = occupants[index].task
    }
    guard !futureRoom.fits(needs) else { return bound }
    bound = StartBound(shortage: futureRoom.shortage(of: needs))
    var unlimited: [(end: Instant, index: Int)] = []
    for index in occupants.indices where occupants[index].latestEnd == nil {
      let since = occupants[index].since
      let endless = occupants[index].endlessFrom.map { max($0, since + (since - waitingSince)) }
      unlimited.append((endless ?? .distantFuture, index))
    }
    for (end, index) in unlimited.sorted(by: { $0.end > $1.end })
    where futureRoom.lacks(partOf: occupants[index].needs, for: needs) {
      futureRoom.remove(occupants[index].needs)
      bound.endlessFrom = end < .distantFuture ? end : nil
      bound.blocker = occupants[index].task
    }
    return bound
  }

  /// The likely wait of a task for this node.
  package func expectedWait(of needs: TaskNeeds) -> TimeSpan {
    var futureRoom = room
    var start = now
    let ends = occupants.indices.map { occupants[$0].expectedEnd }
    for index in ends.indices.sorted(by: { ends[$0] < ends[$1] })
    where futureRoom.lacks(partOf: occupants[index].needs, for: needs) {
      futureRoom.remove(occupants[index].needs)
      start = max(start, ends[index])
    }
    return futureRoom.fits(needs) ? start - now : start - now + Self.unknownWait
  }

  /// Whether the end of a single attempt of some jobs frees enough for a task.
  func hasSlot(for needs: TaskNeeds, ofJobs isIncluded: (JobNumber) -> Bool) -> Bool {
    occupants.indices.contains {
      needs.resources.fits(in: occupants[$0].needs.resources)
        && needs.gpuMillis <= occupants[$0].needs.gpuMillis
        && (!needs.hasOtherExtras || needs == occupants[$0].needs) && isIncluded(occupants[$0].job)
    }
  }

  // MARK: Backfilling

  /// The limits for other tasks on the node, so that they don't delay a claim.
  func window(for claim: Claim) -> BackfillWindow {
    var timeline = self
    timeline.withhold(claim.inherited)
    var (start, spare) = timeline.room(
      fitting: claim.needs,
      notBefore: claim.start == .distantFuture ? nil : claim.start
    )
    // A claim that has begun can't count on attempts that are about to end.
    if claim.start == .distantPast { spare = room }
    spare.addClaimedTasks(
      claim.needs,
      count: claim.count,
      keepingFractions: isFractionFreedByAnyEnd(claim.needs)
    )
    return BackfillWindow(start: claim.start ?? start, spare: spare)
  }

  /// The latest time at which a task fits, and the room that is certain to be free then.
  private func room(fitting needs: TaskNeeds, notBefore: Instant?) -> (start: Instant?, room: NodeCapacity) {
    let fitsNow = room.fits(needs)
    var futureRoom = baseRoom
    var start = max(now, notBefore ?? now)
    for index in occupants.indices {
      // Attempts that end at the same time count together.
      guard let end = occupants[index].latestEnd, !(fitsNow || futureRoom.fits(needs)) || end <= start else {
        break
      }
      futureRoom.remove(occupants[index].needs)
      start = max(start, end)
    }
    futureRoom.free = futureRoom.free.maximum(room.free)
    guard futureRoom.fits(needs) else { return (nil, leastRoom(fitting: needs)) }
    // An attempt without a limit may end long before the others, and the master doesn't know the GPUs of fractions.
    let isOrderKnown = occupants.last?.latestEnd != nil && room.extras.sharedGPUs.isEmpty
    return (start, isOrderKnown ? futureRoom : leastRoom(fitting: needs))
  }

  /// Whether each attempt on a GPU frees enough for a task's fraction. The free fractions are then spare.
  private func isFractionFreedByAnyEnd(_ needs: TaskNeeds) -> Bool {
    needs.sharesGPU && occupants.count >= room.occupants
      && occupants.allSatisfy { $0.needs.gpuMillis == 0 || $0.needs.gpuMillis >= needs.gpuMillis }
  }

  /// The resources that are certain to be free when a task fits, in whichever order the attempts end.
  private func leastRoom(fitting needs: TaskNeeds) -> NodeCapacity {
    var futureRoom = room
    // At least one of the attempts in the way ends, and frees its other resources, too.
    var smallestRelease: Resources?
    for index in occupants.indices where room.lacks(partOf: occupants[index].needs, for: needs) {
      smallestRelease = occupants[index].needs.resources.minimum(
        smallestRelease ?? occupants[index].needs.resources
      )
    }
    futureRoom.free += (needs.resources - room.free).maximum(smallestRelease ?? .zero)
    if room.extras.sharedGPUs.isEmpty {
      futureRoom.extras.wholeGPUs -= max(0, needs.gpuMillis / 1_000 - room.idleGPUs)
    }
    for unit in needs.units {
      futureRoom.addUse(-max(0, unit.count - room.idleUnits(of: unit.name)), of: unit.name)
    }
    return futureRoom
  }
}

/// The latest start of a task on one node.
package struct StartBound: Sendable {
  /// `nil`: unknown.
  package var time: Instant?
  /// The share of the node that the task still lacks when all time limits are over.
  var shortage = 0.0
  /// The last task in the way. If `time` is unknown, it has no time limit. `nil`: none, or a claim.
  package var blocker: TaskNumber?
  /// The time from which the task no longer waits for the node. `nil`: never.
  package var endlessFrom: Instant?

  package init(time: Instant? = nil, shortage: Double = 0) {
    self.time = time
    self.shortage = shortage
  }
}

/// The limits for tasks beside a claim.
///
/// Source: A. Mu'alem and D. Feitelson, "Utilization, Predictability, Workloads, and User Runtime Estimates
/// in Scheduling the IBM SP2 with Backfilling", IEEE TPDS 12(6), 2001. This version handles all resources, and
/// attempts without time limits.
struct BackfillWindow: Sendable {
  /// The latest start of the claim (shadow time). `nil`: unknown.
  let start: Instant?
  /// The node at that start, with the claim on it.
  let spare: NodeCapacity

  /// Number of tasks that don't delay the claim. `end` is their latest end. `nil`: they have no limit.
  @inline(__always) func admittedCount(of needs: TaskNeeds, until end: Instant?) -> Int {
    if let start, let end, end <= start { return .max }
    // The inlined test spares most refusals a copy of the node.
    return spare.fits(needs) ? spare.count(of: needs) : 0
  }
}

extension NodeCapacity {
  /// The largest share of one of the node's resources that a task lacks.
  @inline(__always) func shortage(of needs: TaskNeeds) -> Double {
    let missingShare = ((needs.isExclusive ? total : needs.resources) - free).orZero.dominantShare(of: total)
    return gpuCount > 0
      ? max(missingShare, Double(needs.gpuMillis - largestGPURequest) / Double(gpuCount * 1_000))
      : missingShare
  }

  /// Adds tasks even if their GPUs are still busy. They may then get any of them, so no fraction is left.
  fileprivate mutating func addClaimedTasks(_ needs: TaskNeeds, count: Int, keepingFractions: Bool) {
    let lacksGPUs = needs.gpuMillis > largestGPURequest
    let sharedGPUs = extras.sharedGPUs
    add(needs, count: count)
    free = free.orZero
    guard lacksGPUs else { return }
    extras.sharedGPUs = keepingFractions ? sharedGPUs : []
    if !keepingFractions { extras.wholeGPUs = gpuCount }
  }
}
