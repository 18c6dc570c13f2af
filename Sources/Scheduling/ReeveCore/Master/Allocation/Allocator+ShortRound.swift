import OrderedCollections
import ReeveModel

// A short round serves the requests that the latest changes can affect: new first tasks, the owners of claims on
// changed nodes, and the lanes that these nodes or a limit now admit. Each queue competes with its first such lane.
//
// The choice only saves work. `serve` decides as in any round, and the next planning pass finds what was missed.
extension Allocator {
  /// A step reads this many lanes, or compares this many changed nodes with a shape.
  private static let comparisonsPerStep = 512
  /// A step examines this many shapes.
  private static let shapesPerStep = 8

  mutating func beginShortRound(
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    changedNodes.formUnion(claims.takeReleasedNodes())
    renewStandingClaims(on: changedNodes, cluster, queue)
    wakeOwners(on: changedNodes.intersection(claims.awaitedNodes), cluster, &queue)
    changedNodes.formUnion(claims.takeReleasedNodes())
    let nodes = changedNodes.members().filter { cluster.nodes.rooms[$0].isOpen }
    let hasBacklogRoom = !racksWithBacklogRoom(cluster).isEmpty
    let largestRoom = nodes.reduce(Resources.zero) { $0.maximum(cluster.nodes.rooms[$1].free) }
    round.openings = Openings(on: nodes, largestRoom: hasBacklogRoom ? .unlimited : largestRoom)
    let hasRoom = !nodes.isEmpty || hasBacklogRoom
    for index in queue.ready.queues.indices where hasRoom || queue.ready.queues[index].awakeCount > 0 {
      guard let choice = firstLanes(of: index, cluster, queue, frameworks) else { continue }
      queue.ready.choose(choice, in: index)
    }
  }

  /// Lets the claims on some nodes bind only the requests after their owners, as in a planning pass.
  private mutating func wakeOwners(on nodes: NodeBitset, _ cluster: Cluster, _ queue: inout SchedulingQueue) {
    guard !nodes.isEmpty else { return }
    let longestWaits = longestWaits()
    for key in claims.owners(on: nodes) {
      if let lane = key.lane {
        guard queue.firstReady(at: lane, in: cluster)?.shape == key.shape else {
          claims.trim(key, to: 0)
          continue
        }
        queue.ready.wake(lane)
      }
      guard !cluster.shapes.isGang(key.shape) else { continue }
      claims.suspend(key, firmCount: longestWaits.contains(key) ? 1 : 0) { nodes[$0] }
    }
  }

  /// Finds the next lane of a queue, after one of its lanes was served.
  mutating func chooseAgain(
    in index: Int,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    round.openings.forgetAdmissions()
    round.lastLimit = nil
    queue.ready.choose(firstLanes(of: index, cluster, queue, frameworks), in: index)
  }

  /// Whether a chosen lane is still worth a try. If not, all queues with such a choice choose again.
  mutating func confirmChoice(
    of lane: ReadyQueue.LaneIndex,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Bool {
    guard !mayStart(queue.ready.head(at: lane), at: lane, cluster, queue, frameworks) else { return true }
    for index in queue.ready.queues.indices {
      guard let choice = queue.ready.queues[index].choice else { continue }
      let chosen = ReadyQueue.LaneIndex(queue: index, lane: choice.lane)
      guard !mayStart(queue.ready.head(at: chosen), at: chosen, cluster, queue, frameworks) else { continue }
      queue.ready.choose(firstLanes(of: index, cluster, queue, frameworks), in: index)
    }
    return false
  }

  /// Leaves out the unchanged nodes that have most likely refused a lane before. A gang needs them all.
  /// - Throws: if none is left.
  func untriedNodes(
    among fitting: NodeBitset,
    for request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) throws(WaitReason) -> NodeBitset {
    guard let lane = request.key.lane, let reason = queue.ready.wait(at: lane)?.reason,
      !cluster.shapes.isGang(request.shape)
    else { return fitting }
    let hasLackedRoom = LaneHead.Trigger(reason) == .room
    var tried = (hasLackedRoom ? claims.nodes : claims.awaitedNodes).subtracting(changedNodes)
    for node in claims.nodes(of: request.key) { tried[node] = false }
    let untried = fitting.subtracting(tried)
    guard untried.isEmpty else { return untried }
    if case .claimed(let node, _, _) = reason, fitting[node] { throw reason }
    throw fitting.first.flatMap { claims[$0].last }.map(WaitReason.init) ?? .noRoom
  }

  /// Notes that a lane was served in vain. If it has only lacked room, later ones with its shape would, too.
  mutating func noteRefusal(of run: ReadyQueue.LaneRun, _ key: RequestKey, _ queue: SchedulingQueue) {
    let index = run.laneIndex.queue
    round.vainSteps[index, default: 0] += 1 + queue.ready.queues[index].heads.count / Self.comparisonsPerStep
    guard queue.ready.count(at: run.laneIndex) > 0, !run.hasAffinity, claims.nodes(of: key).isEmpty else {
      return
    }
    let head = queue.ready.head(at: run.laneIndex)
    if head.trigger == .room { round.openings.record(head.shape, for: head.span, isAdmitted: false) }
  }

  /// The first lane of a queue that is worth a try, with the position of the second.
  private mutating func firstLanes(
    of index: Int,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> UserQueue.Choice? {
    guard round.vainSteps.isEmpty || round.vainSteps[index] ?? 0 < settings.budgets.vainStepsMax else {
      return nil
    }
    let heads = queue.ready.queues[index].heads
    var first: Int?
    var end = QueuePosition.last
    for lane in heads.indices where heads[lane].position < end {
      let laneIndex = ReadyQueue.LaneIndex(queue: index, lane: lane)
      guard mayStart(heads[lane], at: laneIndex, cluster, queue, frameworks) else { continue }
      if let earlier = first, heads[earlier].position <= heads[lane].position {
        end = heads[lane].position
      } else {
        end = first.map { heads[$0].position } ?? .last
        first = lane
      }
    }
    round.steps += heads.count / Self.comparisonsPerStep
    return first.map { ($0, end == .last ? nil : end) }
  }

  @inline(__always) private mutating func mayStart(
    _ head: LaneHead,
    at lane: ReadyQueue.LaneIndex,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Bool {
    guard head.lastRound != round.number else { return false }
    switch head.trigger {
    case .always: return true
    case .limit(let owner): return fitsLimit(lane, of: owner, cluster, queue, frameworks)
    case .room:
      if let isAdmitted = round.openings.admits(head.shape, for: head.span) { return isAdmitted }
      guard cluster.shapes.resources(of: head.shape).fits(in: round.openings.largestRoom) else {
        return false
      }
      return findOpening(for: head, at: lane, cluster, queue)
    }
  }

  /// Whether a changed node or a backlog admits the first task of a lane, if that outranks no claim.
  ///
  /// After many refused shapes, all other lanes of the queue count as admitted. It then soon gives up, in their order.
  @inline(never) private mutating func findOpening(
    for head: LaneHead,
    at lane: ReadyQueue.LaneIndex,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) -> Bool {
    let refusedCount = round.refusedShapeCounts[lane.queue] ?? 0
    guard refusedCount / Self.shapesPerStep < settings.budgets.vainStepsMax else { return true }
    let needs = cluster.shapes.needs(of: head.shape)
    var fitsAnywhere = false
    var isAdmitted = mayJoinBacklog(head.shape, cluster)
    for node in round.openings.nodes where !isAdmitted && cluster.nodes.rooms[node].fits(needs) {
      guard suitability.suitableNodes(for: head.shape, in: cluster)[node] else { continue }
      fitsAnywhere = true
      isAdmitted = admission(of: lastApplicant(at: lane, needing: needs, queue), on: node, cluster).count > 0
    }
    round.steps += round.openings.nodes.count / Self.comparisonsPerStep
    if !isAdmitted {
      round.refusedShapeCounts[lane.queue] = refusedCount + 1
      if (refusedCount + 1).isMultiple(of: Self.shapesPerStep) { round.steps += 1 }
    }
    round.openings.record(
      head.shape,
      for: isAdmitted || fitsAnywhere ? head.span : .zero,
      isAdmitted: isAdmitted
    )
    return isAdmitted
  }

  /// The first task of a lane, as if it had the worst rank.
  private func lastApplicant(
    at lane: ReadyQueue.LaneIndex,
    needing needs: TaskNeeds,
    _ queue: SchedulingQueue
  ) -> Applicant {
    let kind = queue.ready.queues[lane.queue].lanes[lane.lane].kind
    var rank = RequestRank(role: 0, place: nil)
    if needs.gpuMillis == 0 { rank.priorityAgainstGPUs = .min }
    var task = Applicant(
      key: RequestKey(.lane(lane), kind.shape),
      needs: needs,
      rank: rank,
      bound: kind.limit
    )
    task.boundWithStop = kind.timeNeed?.span
    return task
  }
}
