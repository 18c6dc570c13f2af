import ReeveModel

// Drained nodes. Attempts with a checkpoint continue on another node, if one is suitable. The others run
// until they end or until the drain's deadline.
extension MasterCore {
  /// Drains nodes.
  /// - Returns: the number of attempts that run there.
  mutating func drain(
    _ names: [String],
    within span: TimeSpan?,
    reason: String,
    by author: String,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let nodes = try cluster.state.registry.numbers(of: names)
    let end = span.map { WallTime(microseconds: now.wall.microseconds + $0.microseconds) }
    let drain = Drain(endsAt: end, record: DrainRecord(reason: reason, author: author, time: now.machineWall))
    begin(drain, of: nodes, into: &effects)
    return cluster.state.taskCount(on: Set(nodes))
  }

  mutating func begin(_ drain: Drain, of nodes: [NodeNumber], into effects: inout [MasterEffect]) {
    for node in nodes { serve(node, cluster.state.registry.entries(draining: node, drain), into: &effects) }
    let drained = Set(nodes)
    evict { drained.contains($0.node) }
  }

  /// Returns nodes to service, and ends their bars. With `endsWindows`, it also ends their current windows.
  /// - Returns: the number of nodes that were drained or had a bar.
  mutating func resume(
    _ names: [String],
    endsWindows: Bool = false,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let nodes = try state.registry.numbers(of: names).filter {
      state.registry.drains[$0] != nil || state.hasBars(on: $0)
    }
    let time: WallTime = endsWindows ? now.machineWall : .none
    for node in nodes where state.registry.drains[node] != nil {
      serve(node, cluster.state.registry.entries(resuming: node, endingWindowsAt: time), into: &effects)
    }
    for var bar in nodes.flatMap(state.limits.bars.bars(on:)) {
      bar.phase = .forgotten
      set(bar, at: now, into: &effects)
    }
    return nodes.count
  }

  /// - Returns: the number of tasks on the nodes, or the number of nodes that have lost a window.
  mutating func apply(
    _ change: WindowChange,
    to names: [String],
    by user: String,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let nodes = try cluster.state.registry.numbers(of: names)
    let rows = try cluster.state.registry.windows(of: nodes, after: change, by: user, at: now.machineWall)
    let count = rows.count { cluster.state.registry.windows[$0.node] != nil }
    for (node, windows) in rows { serve(node, [.windowsSet(node, windows)], into: &effects) }
    guard case .plan = change else { return count }
    cluster.recallAll()
    return cluster.state.taskCount(on: Set(nodes))
  }

  private mutating func serve(
    _ node: NodeNumber,
    _ entries: [JournalEntry],
    into effects: inout [MasterEffect]
  ) {
    guard !entries.isEmpty else { return }
    composer.keepDrain(of: node, in: cluster.state)
    for entry in entries { commit(entry, into: &effects) }
    membership.forgetEviction(of: node)
    allocator.noteChange(of: node, cluster)
    sendService(of: node)
  }

  /// Tells a node's rack about its drain, its windows and its bars. Each new session repeats it.
  mutating func sendService(of node: NodeNumber, excusing task: TaskNumber? = nil) {
    var service = state.service(of: node)
    service.excusedTask = task
    cluster.racks.announce(service, on: cluster.state.registry[node].rack)
  }

  /// Begins and ends windows, and stops all attempts on nodes whose drain has reached its deadline.
  mutating func followDrains(at now: Now, into effects: inout [MasterEffect]) {
    for (node, entries) in membership.windows.takeDueEntries(in: cluster.state.registry, at: now) {
      serve(node, entries, into: &effects)
    }
    // Only windows need a lane for each time need. Without them, tasks of one shape must not pass each other.
    if queue.ready.distinguishesTimeNeeds == cluster.state.registry.windows.isEmpty { rebuildQueue(at: now) }
    let nodes = membership.takeEvictions(cluster.state.registry.drains, at: now)
    if !nodes.isEmpty { evict { nodes.contains($0.node) } }
    for task in cluster.state.gangsToSave(at: now, after: leadership.decidedAt) {
      evictGang(task, .preempted)
    }
  }

  /// Repeats the stop commands for a rack that has registered, because earlier ones may not have arrived.
  mutating func repeatEvictions(on rack: RackNumber) { evict { $0.rack == rack } }

  /// Stops the attempts that must leave their node, among those that meet a condition.
  private mutating func evict(where isWanted: (ActiveTask) -> Bool) {
    guard !cluster.state.registry.drains.isEmpty else { return }
    for activeTask in membership.leaving(in: cluster, where: isWanted) { evict(activeTask) }
    for task in cluster.state.gangs.keys.sorted() { evictGangIfDrained(task) }
  }

  /// Stops an attempt that has just started on a drained node, by the same rules as for earlier ones.
  mutating func evict(started task: TaskNumber) {
    if let activeTask = cluster.state.active[task], membership.mustLeave(activeTask, in: cluster) {
      evict(activeTask)
    }
  }

  private mutating func evict(_ activeTask: ActiveTask) {
    cluster.racks.kill(activeTask.attempt, .preempted, on: activeTask.rack)
  }
}
