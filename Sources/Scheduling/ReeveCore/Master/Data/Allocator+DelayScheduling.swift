import ReeveModel

// Matches tasks with the nodes that have their inputs, or that they prefer.
//
// See Zaharia et al., "Delay Scheduling", EuroSys 2010. A free node first gets a task whose inputs it has. If the
// window has none, the node stays idle until the lane's deadline. It then gets a task whose inputs are in its
// rack, or else the first task. The rack doesn't wait again, because each launch comes with a suggested node.
extension Allocator {
  /// The longest time for which other jobs or shorter chains pass the first task of a lane.
  private static let passingMax = TimeSpan.seconds(30)
  /// A copy of inputs that this many waiting tasks read pays off at once, so the lane waits only briefly.
  private static let manyReaders = 32
  private static let briefWait = TimeSpan.milliseconds(200)

  /// The state of one quantum of a lane.
  private struct LaneMatching {
    let run: ReadyQueue.LaneRun
    var tasksMax: Int
    var window: InputWindow
    var placed: [(task: TaskNumber, placement: PredictedPlacement)] = []
    var hasProgress = false
  }

  /// Assigns up to `countMax` tasks from the window of a lane.
  mutating func placeNearInputs(
    _ countMax: Int,
    of run: ReadyQueue.LaneRun,
    in search: inout NodeSearch,
    waitingUpTo wait: TimeSpan,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ data: inout DataLocality
  ) throws(WaitReason) {
    var matching = LaneMatching(
      run: run,
      tasksMax: countMax,
      window: data.windows.removeValue(forKey: run.laneIndex) ?? InputWindow(shape: run.shape)
    )
    // A claimed node was freed for these tasks, so they don't wait for another.
    let delay = matchTasks(
      &matching,
      in: &search,
      waitingUpTo: claims.nodes(of: search.request.key).isEmpty ? wait : .zero,
      &cluster,
      &queue,
      data
    )
    data.windows[run.laneIndex] = matching.window
    let placed = matching.placed.sorted {
      cluster.nodes.rows[$0.placement.node].rack < cluster.nodes.rows[$1.placement.node].rack
    }
    assign(placed.map(\.task), of: search.request, to: placed.map(\.placement), cluster, &queue)
    guard !matching.hasProgress else { return }
    if let delay { data.wake(at: delay.until) }
    round.postponed.insert(search.request.key)
    // Tasks of the same rank may use the idle nodes, as in the paper. Less urgent ones must not take them.
    let isLocating = if case .locatingInputs? = delay?.reason { true } else { false }
    if run.nextRank.map({ $0 > run.front.rank || isLocating }) ?? false {
      var count = min(countMax, queue.ready.count(at: run.laneIndex))
      while count > 0, let (node, room) = bestNode(in: &search, cluster) {
        claims.add(InputWaitRule.claim(for: min(count, room), of: search.needs, on: node))
        search.forgetAdmission(on: node)
        count -= min(count, room)
      }
    }
    throw delay?.reason ?? .noRoom
  }

  /// - Returns: why and until when the lane leaves nodes idle. `nil`: it doesn't.
  private mutating func matchTasks(
    _ matching: inout LaneMatching,
    in search: inout NodeSearch,
    waitingUpTo wait: TimeSpan,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ data: DataLocality
  ) -> (reason: WaitReason, until: Instant)? {
    let run = matching.run
    let readiness = queue.readiness(as: matching.run.shape, in: cluster)
    var hasPassed = false
    while matching.placed.count < matching.tasksMax, let best = bestNode(in: &search, cluster),
      let frontRange = queue.ready.run(at: run.laneIndex)?.front,
      run.endPosition.map({ frontRange.position < $0 }) ?? true,
      let id = matching.window.groupOf[frontRange.first],
      let (affinity, askedAt) = matching.window.groups[id].map({ ($0.affinity, $0.askedAt) })
    {
      guard data.isLocated(id, in: matching.window, at: round.now) else {
        return (.locatingInputs, askedAt + DataLocality.timeout)
      }
      let nearNodes = (matching.window.groups[id]?.nearNodes ?? []).filter(cluster.nodes.isDependable)
      // After a change of the leader, the preferred nodes may not have reported yet.
      let canWait =
        !nearNodes.isEmpty
        || affinity.isPreference && cluster.awaitsRack(within: settings.rackLostAfter, at: round.now)
      // Spreading leaves each node room for the tasks whose inputs only it has.
      let rule = matching.window.groups.count > 1 ? .spread : search.rule
      if let node = bestNode(among: nearNodes, by: rule, in: &search, cluster) {
        place(frontRange, on: node, isNear: true, &matching, readiness, in: &search, &cluster, &queue)
      } else if !canWait || affinity.names.first?.isImage == true {
        // No task waits for a node with its image, because a pull serves all later tasks, too.
        place(frontRange, on: best.node, isNear: false, &matching, readiness, in: &search, &cluster, &queue)
      } else if !hasPassed {
        hasPassed = true
        fillNodes(passing: frontRange, &matching, readiness, in: &search, &cluster, &queue, data)
      } else {
        let since = matching.window.idleSince ?? round.now
        matching.window.idleSince = since
        let isWorthCopy = !affinity.isPreference && matching.window.groups[id]?.count ?? 0 >= Self.manyReaders
        let deadline = since + (isWorthCopy ? min(wait, Self.briefWait) : wait)
        guard deadline <= round.now else {
          return (affinity.isPreference ? .awaitingPreferredNodes : .awaitingInputNodes, deadline)
        }
        let (task, node) = nearestPair(
          frontRange,
          id,
          best: best.node,
          &matching,
          in: &search,
          cluster,
          data
        )
        place(task, on: node, isNear: false, &matching, readiness, in: &search, &cluster, &queue)
      }
    }
    return nil
  }

  /// Gives each free node in turn a later task whose inputs it has.
  private mutating func fillNodes(
    passing frontRange: ReadyTaskRange,
    _ matching: inout LaneMatching,
    _ readiness: ReadyCheck,
    in search: inout NodeSearch,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ data: DataLocality
  ) {
    var nodes = search.nodes.intersection(matching.window.holderNodes).members()
    while !nodes.isEmpty {
      nodes = nodes.filter { node in
        guard matching.placed.count < matching.tasksMax, room(on: node, in: &search, cluster) > 0,
          let task = task(near: node, passing: frontRange, in: &matching.window, at: round.now, data)
        else { return false }
        place(task, on: node, isNear: true, &matching, readiness, in: &search, &cluster, &queue)
        return true
      }
    }
  }

  /// The first task with its inputs on a node, if it may pass the first task of the lane.
  ///
  /// Tasks of one job with equal chains have no order that matters, so they pass each other freely.
  private func task(
    near node: Int,
    passing frontRange: ReadyTaskRange,
    in window: inout InputWindow,
    at now: Instant,
    _ data: DataLocality
  ) -> ReadyTaskRange? {
    guard let (task, id) = window.firstTask(near: node), task.rank <= frontRange.rank,
      data.isLocated(id, in: window, at: now)
    else { return nil }
    guard task.position.tieBreaker > frontRange.position.tieBreaker else { return task }
    let since = window.passed.flatMap { $0.order == frontRange.position.tieBreaker ? $0.since : nil } ?? now
    window.passed = (frontRange.position.tieBreaker, since)
    return now < since + Self.passingMax ? task : nil
  }

  /// A task and a free node in a rack with its inputs, or else the first task and the best node.
  private mutating func nearestPair(
    _ frontRange: ReadyTaskRange,
    _ id: UInt64,
    best: Int,
    _ matching: inout LaneMatching,
    in search: inout NodeSearch,
    _ cluster: Cluster,
    _ data: DataLocality
  ) -> (ReadyTaskRange, Int) {
    var bytes: [RackNumber: Int64] = [:]
    for holder in matching.window.groups[id]?.holders ?? [] {
      let rack = cluster.nodes.rows[holder.node].rack
      bytes[rack] = holder.bytes.saturatingAdd(bytes[rack] ?? 0)
    }
    for (rack, _) in bytes.sorted(by: { ($1.value, $0.key) < ($0.value, $1.key) }) {
      if let node = bestNode(among: cluster.nodes.nodes(of: rack), by: search.rule, in: &search, cluster) {
        return (frontRange, node)
      }
    }
    let inRack = cluster.nodes.nodes(of: cluster.nodes.rows[best].rack).compactMap {
      task(near: $0, passing: frontRange, in: &matching.window, at: round.now, data)
    }
    return (inRack.min() ?? frontRange, best)
  }

  private mutating func bestNode(
    among nodes: [Int],
    by rule: PlacementRule,
    in search: inout NodeSearch,
    _ cluster: Cluster
  ) -> Int? {
    var best: ScoredNode?
    for node in nodes where search.nodes[node] {
      guard room(on: node, in: &search, cluster) > 0 else { continue }
      let scored = cluster.nodes.score(node, for: search.needs, by: rule)
      best = min(best ?? scored, scored)
    }
    return best?.index
  }

  /// Takes a task out of the window and the queue. If it is still ready, it is charged to a node.
  private mutating func place(
    _ task: ReadyTaskRange,
    on node: Int,
    isNear: Bool,
    _ matching: inout LaneMatching,
    _ readiness: ReadyCheck,
    in search: inout NodeSearch,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue
  ) {
    guard let id = matching.window.groupOf[task.first] else { return }
    matching.window.remove(task.first)
    matching.hasProgress = true
    guard queue.ready.accept(task, of: matching.run, isReady: readiness.isReady) else { return }
    var placement = charge(1, to: node, in: &search, &cluster)
    placement.cause = isNear ? .nearData : placement.cause ?? (search.rule == .pack ? .bestFit : .leastLoaded)
    matching.placed.append((task.first, placement))
    if readiness.isPaced(task.job) { matching.tasksMax = matching.placed.count }
    matching.window.wasLastStartNear = isNear
    // The node fetches the inputs, so other tasks can read them there.
    if !isNear, matching.window.groups[id]?.affinity.isPreference == false {
      matching.window.addHolder(node, bytes: matching.window.groups[id]?.mostBytes ?? 0, of: id)
    }
  }
}
