import OrderedCollections
import ReeveModel

// Explanations of queued tasks that leave resources idle, or that can't use idle ones.
extension AllocatorView {
  /// The rack and shape of the first pending reservation or claim of some requests.
  func reservation(where isWanted: (RequestKey) -> Bool) -> (rack: RackNumber, shape: ShapeNumber)? {
    if let row = allocator.reservations.pending.first(where: { isWanted($0.name) }) {
      return (row.rack, row.shape)
    }
    for (key, nodes) in allocator.claims.nodesByRequest where isWanted(key) {
      return (cluster.nodes.rows[nodes[0]].rack, key.shape)
    }
    return nil
  }

  /// Explains that attempts are being preempted for the task, or that a node is reserved for it.
  func ownReservation(_ view: TaskView, tasksAhead: Int) -> Explanation? {
    let shape = cluster.shapes.existingNumber(view.shape)
    let next = tasksAhead == 0 ? "The task is next. " : ""
    for row in allocator.reservations.pending where row.shape == shape {
      guard let lane = row.lane,
        position(of: view, in: lane, among: allocator.reservations.pendingCount(for: lane)) != nil
      else { continue }
      let victims = row.preemption == nil ? "of other roles" : "with a lower priority"
      let rack = cluster.state.registry[row.rack].name.quoted
      return Explanation(
        task: view,
        code: .preempting,
        sentence: "\(next)Tasks \(victims) are being preempted for it in rack \(rack)."
      )
    }
    for (key, nodes) in allocator.claims.nodesByRequest where key.shape == shape {
      guard let index = key.lane.flatMap({ position(of: view, in: $0, among: nodes.count) }) else { continue }
      let end = view.placement.isExclusive ? "it is empty" : "\(view.shape.amounts.words) are free there"
      let node = name(of: nodes[index])
      let sentence =
        if let earlier = allocator.claims.predecessor(of: key, on: nodes[index]) {
          "Node \(node) is reserved for \(ownerName(of: earlier)), and then for this task."
        } else {
          "Node \(node) is reserved for this task, until \(end)."
        }
      return Explanation(task: view, code: .gathering, sentence: next + sentence)
    }
    return nil
  }

  /// The tasks for which nodes are being freed.
  var plannedTasks: Set<TaskNumber> {
    var tasks: Set<TaskNumber> = []
    for (key, nodes) in allocator.claims.nodesByRequest {
      guard let lane = key.lane, queue.ready.count(at: lane) > 0 else { continue }
      let count = cluster.shapes[key.shape].isGang ? 1 : nodes.count
      tasks.formUnion(queue.ready.tasks(at: lane).firstTasks(count).map(\.first))
    }
    return tasks
  }

  /// The index of a task among the first ones of a lane.
  private func position(of view: TaskView, in lane: ReadyQueue.LaneIndex, among count: Int) -> Int? {
    guard queue.ready.count(at: lane) > 0 else { return nil }
    return queue.ready.tasks(at: lane).firstTasks(count).firstIndex { $0.first == view.number }
  }

  /// Why the allocator has last passed over the lane of a task. `nil`: it hasn't reached the lane yet.
  func recordedReason(for template: TemplateNumber, _ request: Shape, in job: JobNumber) -> WaitReason? {
    guard let shape = cluster.shapes.existingNumber(request),
      let index = queue.ready.queue(of: cluster.state.jobs.user(of: job), in: cluster.state.role(ofJob: job)),
      let lane = queue.ready.lane(of: queue.laneKey(of: template, shape, in: job, cluster), in: index)
    else { return nil }
    return queue.ready.wait(at: lane)?.reason
  }

  /// Explains why a task in a backlog doesn't get a node on which it fits. No round sees such a task.
  func claimedRoom(fitting view: TaskView) -> Explanation? {
    for (node, _) in cluster.state.registry.rackList.flatMap({ cluster.room(for: view.shape, on: $0) }) {
      let claim = allocator.claims[node].last { $0.owner != nil && $0.count > 0 }
      guard let (code, sentence) = claim.flatMap({ words(for: WaitReason($0), of: view) }) else { continue }
      return Explanation(
        task: view,
        code: code,
        sentence: "Waiting for a free slot in rack \(view.rack.quoted). \(sentence)"
      )
    }
    return nil
  }

  /// Puts a reason into words. `nil`: the task only waits for room, or the reason is outdated.
  func words(for reason: WaitReason, of view: TaskView) -> (code: Explanation.ReasonCode, sentence: String)? {
    switch reason {
    case .limit(.user(let user)):
      return (.limit, sentence(aboutLimitOf: user, needing: cluster.limitedAmounts(of: view.number)))
    case .keptLimit(.user(let user), _): return (.limit, sentence(aboutLimitOf: user, needing: nil))
    case .limit(.role(let role)):
      return (.limit, sentence(aboutLimitOfRole: role, needing: cluster.limitedAmounts(of: view.number)))
    case .keptLimit(.role(let role), let owner):
      let name = queue.ready.shares.roles[role].role.name.quoted
      return (
        .reserved,
        "The rest of the limit of role \(name) is reserved for \(ownerName(of: owner)), which is ahead in the queue."
      )
    case .paused:
      return (
        .limit,
        "The tasks of this user start with pauses, because their files and values are costly for the master."
      )
    case .locatingInputs:
      return (.locatingData, "The master is asking the racks for the location of the inputs.")
    case .awaitingInputNodes:
      let wait = Quantity.text(cluster.localityWait ?? .zero)
      return (
        .localityWait,
        "The nodes with the inputs are busy. The task waits for them for at most \(wait), "
          + "and can then start on another node."
      )
    case .awaitingPreferredNodes:
      let wait = Quantity.text(cluster.localityWait ?? .zero)
      return (
        .localityWait,
        "The preferred nodes are busy. After at most \(wait), the task can start in their racks or elsewhere."
      )
    case .claimed(let node, let rule, let owner):
      guard owner.map({ cluster.shapes.has($0.shape) }) ?? true else { return nil }
      return rule.type.explain(conflict(of: view, with: owner, on: node))
    case .awaitingRack: return (.gathering, "It waits for nodes in fewer racks.")
    case .noRoom: return nil
    }
  }

  /// Names the current or next maintenance window of a node. `nil`: it has none.
  func sentence(aboutWindowOf node: NodeNumber) -> String? {
    guard let window = cluster.state.registry.windows[node]?.first else { return nil }
    let now = leadership.machineWall
    let period = window.period
    func wait(_ time: WallTime) -> String {
      Amounts.span(.microseconds(time.microseconds - now.microseconds))
    }
    let reason = window.record.reason.isEmpty ? "" : " (\(window.record.reason))"
    let start = now < period.lowerBound ? "starts in \(wait(period.lowerBound)) and " : ""
    return "Node \(cluster.state.registry[node].name.quoted) has a maintenance window\(reason) that "
      + "\(start)ends in \(wait(period.upperBound))."
  }

  /// The requests that were last passed over because of a maintenance window.
  var requestsAwaitingMaintenance: [ShapeNumber: Set<TimeNeed>] {
    guard !cluster.state.registry.windows.isEmpty else { return [:] }
    var requests: [ShapeNumber: Set<TimeNeed>] = [:]
    for lane in queue.ready.queues.lazy.flatMap(\.lanes) {
      guard case .claimed(_, let rule, _)? = lane.wait?.reason, rule.type == MaintenanceRule.self,
        let need = lane.kind.timeNeed
      else { continue }
      requests[lane.kind.shape, default: []].insert(need)
    }
    return requests
  }

  private func conflict(of view: TaskView, with owner: RequestKey?, on node: Int) -> ClaimConflict {
    let shape = owner.map { cluster.shapes[$0.shape] }
    let index = allocator.claims[node].lastIndex { $0.owner == owner }
    let start = index.flatMap { allocator.claims.start(ofClaim: $0, on: node) }
    return ClaimConflict(
      node: name(of: node),
      owner: owner.map(ownerName) ?? "",
      ownerNeeds: shape.map { $0.isGang ? $0.nodesText : $0.amounts.words } ?? "",
      mayBackfill: cluster.state.policy.backfills && start != nil,
      window: sentence(aboutWindowOf: cluster.nodes.rooms[node].number),
      timeNeed: cluster.state.timeNeed(of: view.number)
    )
  }

  /// Without `amounts`, the rest of the limit is held.
  func sentence(aboutLimitOf user: UserNumber, needing amounts: ResourceSet?) -> String {
    let name = cluster.state.jobs.users[user].name
    let command = "An operator can change this with `reeve users set \(name.shellWord)"
    guard let (quota, used) = allocator.limit(of: .user(user), cluster, queue, frameworks) else {
      return "User \(name.quoted) is disabled. \(command) --enable`."
    }
    let reason =
      amounts.map { "The task needs \(quota.words(of: $0))." }
      ?? "The rest is kept for a task that comes first."
    return "User \(name.quoted) is limited to \(quota.words) and uses \(quota.words(of: used)). "
      + "\(reason) \(command) --limit`."
  }

  private func sentence(aboutLimitOfRole index: Int, needing amounts: ResourceSet) -> String {
    let role = queue.ready.shares.roles[index].role
    let usage = allocator.limitedUse(ofRole: index, cluster, queue)
    let change = "Change the limit with `reeve roles set \(role.name) --limit`."
    return role.allows(.zero, and: amounts)
      ? "Role \(role.name.quoted) is limited to \(role.limit.words) and uses \(role.limit.words(of: usage)). \(change)"
      : "The task needs \(amounts.words), but role \(role.name.quoted) is limited to \(role.limit.words). \(change)"
  }

  func ownerName(of request: RequestKey) -> String {
    if let lane = request.lane { return name(ofTask: queue.ready.run(at: lane)?.front.first) }
    guard cluster.state.frameworks.rows.has(request.framework.index) else { return "a framework" }
    return "framework \(cluster.state.frameworks[request.framework].info.id.text.quoted)"
  }

  func name(of node: Int) -> String { cluster.nodes.rows[node].attributes.node.quoted }

  func name(ofTask task: TaskNumber?) -> String {
    guard let task, cluster.state.jobs.number(of: task) != nil else { return "another task" }
    return cluster.state.fullName(of: task)
  }

  /// Explains that the task would fit without an open offer to a framework.
  func offered(_ view: TaskView) -> Explanation? {
    let needs = TaskNeeds(view.resources, view.placement)
    let blocking = allocator.offers.all { offer in
      cluster.nodes.racks[offer.rack.index - 1].charges.contains { charge in
        guard charge.owner == offer.charges.map({ .slices($0) }), let node = charge.node else { return false }
        var room = cluster.nodes.rooms[node]
        room.reset(to: cluster.nodes.rows[node].offer, isInService: true)
        return room.fits(needs) && view.shape.constraints.areMet(by: cluster.nodes.rows[node].attributes)
      }
    }
    guard let offer = blocking.first.flatMap({ allocator.offers[$0] }) else { return nil }
    return Explanation(
      task: view,
      code: .offered,
      sentence: "The task is next, but the free resources are offered to framework "
        + "\(cluster.state.frameworks[offer.framework].info.id.text.quoted), which hasn't answered yet."
    )
  }
}
