import ReeveModel

// Explanations of queued tasks. The reasons are checked in the allocator's order.
extension MasterCore {
  func explainQueued(_ shown: TaskView, _ job: JobNumber, at now: Now) -> Explanation {
    var view = shown
    let isAlone = queue.suspicion.covers(view.number, in: cluster.state)
    if isAlone { view.placement.isExclusive = true }
    let (task, user) = (
      cluster.state.candidate(view.number, in: job, queue.factors), cluster.state.jobs.user(of: job)
    )
    let index = cluster.state.jobs[job].place(view.number)
    let chain = queue.factors.chains.run(in: index..<index + 1, of: job, in: cluster.state).seconds
    let place = ReadyTaskRange(
      rank: queue.ready.policy.rank(of: task),
      first: view.number,
      job: job,
      chain: chain
    ).place
    let ahead = queue.ready.count(before: place, of: user)
    let funnels = cluster.state.registry.rackList.map { funnel(of: $0, for: view.shape) }
    var found = because(view, ahead: ahead, funnels)
    found = withPools(found, for: view.shape, at: now)
    switch cluster.state.retryStates[view.number] {
    case .some(let retryState) where retryState.reason == .preempted:
      found.sentence += " " + preempted(retryState)
    case .some(let retryState) where retryState.reason == .interrupted:
      found.sentence += " " + interrupted(retryState)
    case .some(let retryState) where retryState.reason == .outOfMemory && view.memoryMax != nil:
      found.sentence += " The task ran out of memory and is retried with more."
    default: break
    }
    if isAlone { found.sentence += " The task lost several nodes, so it needs a node for itself." }
    found.ahead = ahead
    found.terms = queue.ready.policy.terms(of: task, at: now.wall, share: queue.ready.share(of: user))
    found.racks = funnels
    return found
  }

  private func because(_ view: TaskView, ahead: Int, _ racks: [Explanation.RackFunnel]) -> Explanation {
    if let why = noNode(for: view, racks) { return why }
    if leadership.isDiskLow {
      return Explanation(
        task: view,
        code: .diskLow,
        sentence: "The master's disk is nearly full, so no tasks start."
      )
    }
    if let why = ownReservation(view, ahead: ahead) ?? beyondLimit(view) ?? waitsForInputs(view)
      ?? reserved(view, racks)
    {
      return why
    }
    let hasRoom = racks.contains { $0.fitsNow > 0 }
    if ahead > 0 {
      let nodes = suitableNodes(for: view.shape)
      return Explanation(
        task: view,
        code: .priority,
        sentence:
          "Waiting in the queue: \(ahead == 1 ? "1 task" : "\(ahead) tasks") ahead, "
          + "\(cluster.state.policy.order.words)." + (hasRoom ? nodes.outOfService : nodes.withoutRoom)
      )
    }
    if hasRoom {
      return Explanation(
        task: view,
        code: .notYetConsidered,
        sentence: "The task is next, and enough resources are free."
      )
    }
    return onTrial(view, racks) ?? offered(view) ?? waitsForRoom(view)
  }

  private func waitsForRoom(_ view: TaskView) -> Explanation {
    Explanation(
      task: view,
      code: .resources,
      sentence:
        "The task is next. Waiting for \(Self.text(view)) to become free."
        + suitableNodes(for: view.shape).withoutRoom
    )
  }

  /// Explains that no node is suitable for the task, even when it is empty.
  private func noNode(for view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    if let why = outOfService(view, racks) { return why }
    guard racks.contains(where: { $0.isConnected && $0.nodes > 0 }) else {
      return Explanation(task: view, code: .noRack, sentence: "No rack with a node is connected.")
    }
    let nodes = racks.reduce(0) { $0 + $1.nodes }
    let matching = racks.reduce(0) { $0 + $1.matching }
    guard matching > 0 else {
      var known = NodeFeasibility(of: cluster)
      for constraint in view.constraints {
        guard let lack = known.lacksDriver(for: constraint, field: "") else { continue }
        let sentence = "The task's container can't start, because \(lack.message). To continue, \(lack.hint)."
        return Explanation(task: view, code: .constraints, sentence: sentence)
      }
      let isMetElsewhere = known.unmet(view.constraints, field: "") == nil
      let advice =
        isMetElsewhere
        ? "A matching node exists, but isn't up." : "`reeve nodes -o wide` lists the attributes."
      return Explanation(
        task: view,
        code: .constraints,
        sentence:
          "No node matches \(view.constraints.words) (\(nodes) \(nodes == 1 ? "node" : "nodes") up). "
          + advice
      )
    }
    let large = racks.filter { $0.largeEnough > 0 }
    guard !large.isEmpty else {
      let which = view.constraints.isEmpty ? "" : " with \(view.constraints.words)"
      return Explanation(
        task: view,
        code: .tooLarge,
        sentence:
          "No node\(which) is large enough for \(Self.text(view)) (\(matching) checked)."
      )
    }
    guard !large.contains(where: \.isConnected) else { return nil }
    let names = large.map(\.rack.quoted).joined(separator: ", ")
    return Explanation(
      task: view,
      code: .noRack,
      sentence:
        "The suitable nodes are in \(large.count == 1 ? "rack" : "racks") \(names), but no rack "
        + "scheduler is connected there."
    )
  }

  private func outOfService(_ view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    let (drained, unhealthy) = racks.reduce((0, 0)) { ($0.0 + $1.drained, $0.1 + $1.unhealthy) }
    guard drained + unhealthy > 0, !racks.contains(where: { $0.largeEnough > 0 }) else { return nil }
    let all = drained + unhealthy
    let which = all == 1 ? "the only suitable node is" : "all \(all) suitable nodes are"
    let nodes = suitableNodes(for: view.shape)
    let remedy =
      if unhealthy == 0, let first = nodes.drained.min() {
        "An operator can end this with `reeve nodes resume \(first.shellWord)`."
      } else if drained == 0 {
        "`reeve nodes` shows the reason. A node returns to service when its checks pass."
      } else {
        "`reeve nodes` shows the reasons."
      }
    return Explanation(
      task: view,
      code: drained > 0 ? .drained : .unhealthy,
      sentence:
        "The task requests \(Self.text(view)), but \(which) out of service.\(nodes.outOfService) \(remedy)"
    )
  }

  private func onTrial(_ view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    guard !racks.contains(where: { $0.largeEnough > $0.failing }) else { return nil }
    let large = racks.reduce(0) { $0 + $1.largeEnough }
    let which =
      large == 1 ? "the only suitable node is" : "all \(large) suitable nodes are"
    return Explanation(
      task: view,
      code: .failing,
      sentence:
        "The task is next, but \(which) limited to one task at a time after repeated failures."
    )
  }

  /// Explains that the task exceeds the limit of its role.
  private func beyondLimit(_ view: TaskView) -> Explanation? {
    let role = cluster.state.frameworks.role(of: .batch)
    let use = frameworks.use(ofRole: role.name, in: cluster.state.frameworks)
    guard !role.allows(use, and: view.shape.amounts) else { return nil }
    let change = "Change the limit with `reeve roles set \(role.name) --limit`."
    let sentence =
      role.allows(.zero, and: view.shape.amounts)
      ? "Role \(role.name.quoted) is limited to \(role.limit.words) and uses "
        + "\(role.limit.words(of: use)). \(change)"
      : "The task requests \(view.shape.amounts.words), but role \(role.name.quoted) is limited to "
        + "\(role.limit.words). \(change)"
    return Explanation(task: view, code: .limit, sentence: sentence)
  }

  private func funnel(of rack: RackNumber, for shape: Shape) -> Explanation.RackFunnel {
    let row = cluster.racks[rack]
    let name = cluster.state.registry[rack].name
    let all = row.nodes.values.filter { $0.state == .up }
    let inService = all.filter {
      cluster.state.registry.drains[$0.number] == nil && $0.health.interruption == nil
    }
    let well = inService.filter { $0.health.isWell }
    func matching(_ nodes: [NodeStatus]) -> [NodeStatus] {
      nodes.filter { shape.constraints.areMet(by: $0.attributes(in: name)) }
    }
    func largeEnough(_ nodes: [NodeStatus]) -> Int {
      matching(nodes).count { $0.isLargeEnough(for: shape) }
    }
    return Explanation.RackFunnel(
      rack: name,
      isConnected: row.isSynchronized,
      nodes: well.count,
      drained: largeEnough(all) - largeEnough(inService),
      unhealthy: largeEnough(inService) - largeEnough(well),
      failing: largeEnough(well.filter { !$0.doubt.isEmpty }),
      matching: matching(well).count,
      largeEnough: largeEnough(well),
      fitsNow: cluster.room(for: shape, on: rack).reduce(0) {
        allocator.plan.nodes[$1.node] ? $0 : min($0 + $1.count, NodeCapacity.countMax)
      },
      free: cluster.nodes.sums(of: rack).free
    )
  }

  /// The resources that a task asks for, custom ones included.
  private static func text(_ view: TaskView) -> String {
    let own = view.placement.units.map { ", \($0.words)" }.joined()
    let antiAffinity = view.placement.antiAffinity
    return view.resources.words + own + (view.placement.isExclusive ? ", an exclusive node" : "")
      + (antiAffinity.isEmpty
        ? ""
        : ", a \(view.placement.antiAffinityDomain.word) without other tasks of the group "
          + "\(antiAffinity.quoted)")
  }
}

extension QueueOrder {
  /// Describes why other tasks come before a task.
  fileprivate var words: String {
    switch self {
    case .fcfs: "ordered by submission"
    case .priority: "ordered by priority, fair share and submission"
    case .sjf: "ordered by run time and submission"
    case .fair: "ordered by fair share and submission"
    }
  }
}
