import ReeveModel

/// Describes the nodes for the scaler, and remembers the events between two observations.
struct NodeObserver: Sendable {
  /// Nodes on which attempts have ended. Short attempts would otherwise be missed.
  private var nodesWithEndedAttempts: Set<NodeNumber> = []
  /// For each drained node, an attempt from which on its rack knows of the drain.
  private var drainFenceAttempts: [NodeNumber: AttemptID] = [:]
  private var nextExpiry = Instant(microseconds: .min)
  var saves = FileSaves()
  var refusals = PoolRefusals()

  /// The run time of a task of which no similar one has ended.
  static let unknownRunTime = TimeSpan.seconds(300)
  /// The interval of the search for expired files. It only limits the size of the state.
  private static let expiryInterval = TimeSpan.seconds(3_600)

  mutating func recordEnds(_ ends: [TaskEnd], in cluster: Cluster) {
    for end in ends where !end.isRefusal {
      nodesWithEndedAttempts.insert(end.node)
      refusals.recordRun(of: end.task, on: end.node, in: cluster)
    }
    saves.record(ends)
  }

  /// Notes that a node was drained or resumed.
  mutating func forgetFence(of node: NodeNumber) { drainFenceAttempts[node] = nil }

  /// Whether it is time to search for expired files.
  mutating func takeExpiry(at now: Instant) -> Bool {
    guard nextExpiry <= now else { return false }
    nextExpiry = now + Self.expiryInterval
    return true
  }

  /// All nodes of the registry, by number.
  ///
  /// A rack gets a drain before any later launch. So a drained node is fenced when all earlier attempts have
  /// started or ended.
  mutating func observe(_ cluster: Cluster, at now: Now) -> [ObservedNode] {
    var attempts: [NodeNumber: [(task: TaskNumber, work: RemainingWork)]] = [:]
    var oldestUnstarted: [RackNumber: AttemptID] = [:]
    var waiting: [RackNumber: Set<TemplateNumber>] = [:]
    for (task, attempt) in cluster.state.attemptsOnNodes {
      // A member has its node from its assignment on.
      if attempt.hasStarted || cluster.state.gangs[task] != nil {
        attempts[attempt.node, default: []].append(
          (task, cluster.state.remainingWork(of: attempt, at: now.wall))
        )
        if attempt.hasStarted { refusals.recordRun(of: task, on: attempt.node, in: cluster) }
      } else {
        if cluster.state.awaited[task] == nil { waiting[attempt.rack, default: []].insert(attempt.template) }
        oldestUnstarted[attempt.rack] = min(attempt.attempt, oldestUnstarted[attempt.rack] ?? attempt.attempt)
      }
    }
    let next = cluster.state.firstFreeAttempt
    drainFenceAttempts = Dictionary(
      uniqueKeysWithValues: cluster.state.registry.drains.keys.map { ($0, drainFenceAttempts[$0] ?? next) }
    )
    var nodes: [ObservedNode] = []
    for (i, nodeEntry) in cluster.state.registry.nodes.enumerated() where !nodeEntry.isForgotten {
      let number = NodeNumber(UInt32(i) + 1)
      var node = ObservedNode(cluster.status(of: number), rack: cluster.state.registry[nodeEntry.rack].name)
      // The order makes sums of floating-point numbers the same in each run.
      node.attempts = (attempts[number] ?? []).sorted { $0.task < $1.task }.map(\.work)
      node.wasUsed = nodesWithEndedAttempts.contains(number)
      // A launch that waits for its data may be meant for this node. A drain would send it back to the queue.
      if !node.wasUsed, node.attempts.isEmpty, let templates = waiting[nodeEntry.rack] {
        node.wasUsed = templates.contains { node.canRun(demand(of: $0, in: cluster.state, at: now.boot)) }
      }
      if let fence = drainFenceAttempts[number] {
        // A node that has moved may have launches of its former rack.
        let oldestUnstartedAttempt =
          nodeEntry.lowestGeneration == .none ? oldestUnstarted[nodeEntry.rack] : oldestUnstarted.values.min()
        node.isDrained = true
        node.isFenced = oldestUnstartedAttempt.map { $0 >= fence } ?? true
      }
      nodes.append(node)
    }
    nodesWithEndedAttempts.removeAll(keepingCapacity: true)
    return nodes
  }

  func demand(of template: TemplateNumber, in state: ClusterState, at now: Instant) -> Shape {
    let user = state.owner(of: state.jobs.job(of: template))
    return refusals.demand(for: state.templates[template.index].shape, of: user, at: now)
  }
}

extension Cluster {
  /// The last status of a node. Its state is `unknown` while its rack is away, unless it is lost.
  fileprivate func status(of number: NodeNumber) -> NodeStatus {
    let nodeEntry = state.registry[number]
    var status =
      racks[nodeEntry.rack].nodes[number] ?? NodeStatus(number: number, name: nodeEntry.name, state: .unknown)
    status.name = nodeEntry.name
    if nodeEntry.isLostForGood {
      status.state = .lost
    } else if !racks[nodeEntry.rack].isSynchronized || status.state == .lost {
      status.state = .unknown
    }
    return status
  }
}

extension ClusterState {
  /// The expected run time of a template's tasks.
  func expectedRunTime(of template: TemplateNumber) -> TimeSpan {
    let duration = duration(of: template)
    // A time limit is often far too long, and would start needless machines.
    let observed = duration.observed ?? NodeObserver.unknownRunTime
    return min(observed, duration.limit ?? observed)
  }

  fileprivate func remainingWork(of attempt: ActiveTask, at now: WallTime) -> RemainingWork {
    let age = attempt.started == .none ? .zero : TimeSpan.zero.adding(from: attempt.started, to: now)
    let duration = duration(of: attempt.template)
    let total = duration.observed == nil ? nil : duration.expected(atAge: age)
    // An attempt about which nothing is known is expected to run as long again as it has.
    let time =
      total.map { TimeSpan.microseconds(max(0, $0.microseconds - age.microseconds)) }
      ?? max(age, expectedRunTime(of: attempt.template))
    return RemainingWork(templates[attempt.template.index].shape.ofMember, time: time)
  }
}

extension Cluster {
  /// A pool must not end the drain of an operator, or that after a failed epilog.
  func isDrainedByPool(_ name: String) -> Bool {
    state.registry.node(named: name).flatMap { state.registry.drains[$0] }?.record.author
      == Drain.poolAuthor
  }
}
