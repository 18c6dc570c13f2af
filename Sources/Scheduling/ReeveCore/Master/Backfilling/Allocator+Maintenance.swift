import ReeveModel

/// The nodes that are held from the start of their next maintenance window.
///
/// Like other holds, these close a node to its rack only while a task must be kept from it. Otherwise a distant
/// window would stop all backlogs.
struct MaintenanceHolds: Sendable {
  private var windows: [NodeNumber: [MaintenanceWindow]] = [:]
  private var nodeCount = 0
  private var nodesByStart: [WallTime: NodeBitset] = [:]
  private(set) var now = Now(boot: Instant(microseconds: 0), wall: .none)
  private(set) var closedNodes = NodeBitset()
  private var closedUntil = Instant(microseconds: .max)

  var isEmpty: Bool { windows.isEmpty }

  /// Follows the registry and the clock.
  /// - Returns: the nodes that are open to their racks again.
  mutating func refresh(at now: Now, _ cluster: inout Cluster) -> [Int] {
    self.now = now
    var opened = NodeBitset()
    if windows != cluster.state.registry.windows || nodeCount != cluster.nodes.rows.count {
      (nodeCount, nodesByStart) = (cluster.nodes.rows.count, [:])
      for node in 0..<nodeCount {
        if let window = cluster.state.registry.windows[cluster.nodes.rooms[node].number]?.first {
          nodesByStart[window.period.lowerBound, default: NodeBitset()][node] = true
        } else if closedNodes[node] {
          opened[node] = true
        }
      }
    }
    // With shared storage, the next comparison takes constant time.
    windows = cluster.state.registry.windows
    if closedUntil <= now.boot { opened = closedNodes }
    closedNodes.subtract(opened)
    return opened.members()
  }

  /// - Returns: the nodes that were open.
  fileprivate mutating func close(_ nodes: NodeBitset, for time: TimeSpan) -> [Int] {
    closedUntil = now.boot + time
    defer { closedNodes.formUnion(nodes) }
    return nodes.members(besides: closedNodes)
  }

  /// Notes that a rack has forgotten its closed nodes with its session.
  mutating func open(_ nodes: [Int]) {
    for node in nodes where closedNodes[node] { closedNodes[node] = false }
  }

  /// The nodes whose window starts within some time. `nil`: at any time.
  fileprivate func nodes(within span: TimeSpan?) -> NodeBitset {
    nodesByStart.reduce(into: NodeBitset()) { nodes, group in
      if span.map({ now.instant(showing: group.key) <= now.boot + $0 }) ?? true {
        nodes.formUnion(group.value)
      }
    }
  }

  /// Whether no window of a node starts up to some time.
  func isClear(_ node: NodeNumber, until end: Instant) -> Bool {
    windows[node]?.first.map { end < now.instant(showing: $0.period.lowerBound) } ?? true
  }
}

// Keeps tasks from nodes on which a maintenance window would stop them.
extension Allocator {
  /// Takes those nodes from a request. Without a time limit, it keeps them if no others suit it.
  /// - Throws: if too few are left, so that the request holds neither nodes nor limits.
  mutating func applyMaintenance(
    to request: inout AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) throws(WaitReason) {
    guard !holds.maintenance.isEmpty else { return }
    // A demand doesn't say how long its tasks run.
    if let lane = request.key.lane {
      request.timeNeed = queue.ready.queues[lane.queue].lanes[lane.lane].kind.timeNeed ?? TimeNeed()
    } else if request.key.demandKey == nil,
      let front = frameworks[request.key.framework].returned.front(of: request.shape),
      queue.readiness(as: request.shape, in: cluster).isReady(front.first, front)
    {
      request.timeNeed =
        cluster.state.templates[cluster.state.template(of: front.first).submitted.index].timeNeed
    }
    let suitable = cluster.suitableNodes(for: request.shape)
    var usable = suitable.subtracting(holds.maintenance.nodes(within: nil))
    if request.timeNeed.isLimited || !suffice(usable, for: request, &cluster) {
      usable = suitable.subtracting(holds.maintenance.nodes(within: request.timeNeed.span))
    }
    let barred = suitable.subtracting(usable)
    guard !barred.isEmpty else { return }
    request.scope.barredNodes = barred
    // The tasks of an offer may reach their rack much later.
    let closed = holds.maintenance.close(barred, for: settings.offerExpiry)
    holds.changedNodes += closed
    for node in holds.nodes(of: request.key) where barred[node] { holds.release(node) }
    guard suffice(usable, for: request, &cluster) else {
      throw .maintenance(barred.members()[0], request.timeNeed)
    }
  }

  /// Whether a task still ends before the window of a node after the slowest victim has stopped.
  func hasTimeToPreempt(on node: Int, for request: AllocationRequest, _ cluster: inout Cluster) -> Bool {
    let number = cluster.nodes.rooms[node].number
    guard cluster.state.registry.windows[number] != nil else { return true }
    for occupant in cluster.occupants(of: node, at: round.now) {
      let template = cluster.state.templates[cluster.state.template(of: occupant.name.task).submitted.index]
      let stopTime = TimeNeed.stopTime(grace: template.grace, template.checkpoint)
      let end = round.now + stopTime + request.timeNeed.span
      guard holds.maintenance.isClear(number, until: end) else { return false }
    }
    return true
  }
}
