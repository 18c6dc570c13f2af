package import ReeveModel

/// The journaled bars of users on nodes, and the jobs that are held because of their prolog.
struct BarTable: Equatable, Sendable {
  private var barsByUser: [String: [NodeNumber: NodeBar]] = [:]
  /// The reason of each hold.
  var prologHolds: [JobNumber: String] = [:]

  var isEmpty: Bool { barsByUser.isEmpty }

  /// Sorted by user and node.
  var all: [NodeBar] { barsByUser.keys.sorted().flatMap(bars(of:)) }

  subscript(user: String, node: NodeNumber) -> NodeBar? { barsByUser[user]?[node] }

  /// Whether the user's tasks need the constraint that avoids barred nodes.
  ///
  /// Expired bars count, because each change of the answer puts all these tasks into the queue again.
  func has(_ user: String) -> Bool { barsByUser[user] != nil }

  /// Sorted by node.
  func bars(of user: String) -> [NodeBar] { (barsByUser[user] ?? [:]).values.sorted { $0.node < $1.node } }

  /// Sorted by user.
  func bars(on node: NodeNumber) -> [NodeBar] {
    barsByUser.values.compactMap { $0[node] }.sorted { $0.user < $1.user }
  }

  func activeBars(on node: NodeNumber) -> [NodeBar] { bars(on: node).filter { $0.phase == .active } }

  mutating func set(_ bar: NodeBar) {
    barsByUser[bar.user, default: [:]][bar.node] = bar.phase == .forgotten ? nil : bar
    if barsByUser[bar.user]?.isEmpty == true { barsByUser[bar.user] = nil }
  }

  /// The changes that restore the table.
  var snapshot: [LimitChange] {
    let holds = prologHolds.sorted { $0.key < $1.key }.map {
      LimitChange.prologHold($0.key, reason: $0.value)
    }
    return all.map(LimitChange.bar) + holds
  }
}

extension ClusterState {
  /// The constraint that keeps the tasks of a template off the nodes that refuse their user. `nil`: none does.
  func barConstraint(of template: TemplateNumber) -> AttributeConstraint? {
    guard !limits.bars.isEmpty else { return nil }
    let user = owner(of: jobs.job(of: template))
    return limits.bars.has(user) ? NodeBar.constraint(for: user) : nil
  }

  package func hasBars(on node: NodeNumber) -> Bool { !limits.bars.activeBars(on: node).isEmpty }

  /// The unfinished jobs that are held because of their prolog.
  package var jobsHeldForProlog: [JobID] {
    limits.bars.prologHolds.keys.sorted().map { jobs[$0].spec.qualifiedID }
  }

  func owner(of part: JobNumber) -> String { jobs[jobs[part].head].spec.user }

  /// The tasks of a user that wait for a rack.
  func queuedTasks(ofUser user: String) -> [TaskRange] {
    jobs.jobs.indices.flatMap { i -> [TaskRange] in
      guard jobs.jobs[i].counts[.queued] > 0, owner(of: jobs.jobs[i].number) == user else { return [] }
      return jobs.jobs[i].runs(in: 0..<jobs.jobs[i].count) { state, isHeld in state == .queued && !isHeld }
    }
  }

  func service(of node: NodeNumber) -> ServiceChange {
    var service = ServiceChange(node: node, isDrained: registry.drains[node] != nil)
    service.windows = registry.windows[node]?.map { $0.period } ?? []
    service.barredUsers = limits.bars.activeBars(on: node).map(\.user)
    return service
  }

  func services(in rack: RackNumber) -> [ServiceChange] {
    let barredNodes = limits.bars.all.map(\.node).filter(registry.has)
    let nodes = Set(registry.drains.keys).union(registry.windows.keys).union(barredNodes)
    return nodes.filter { registry[$0].rack == rack }.sorted().map(service(of:))
  }

  /// The active bars of a user on the nodes of the registry, sorted by node.
  func activeBars(of user: String) -> [NodeBar] {
    limits.bars.bars(of: user).filter { $0.phase == .active && registry.has($0.node) }
  }

  /// Says which nodes in service refuse a user, and why. `nil`: none does.
  func sentence(aboutBarsOf user: String) -> String? {
    let bars = activeBars(of: user).filter { registry.drains[$0.node] == nil }
    guard let first = bars.first else { return nil }
    let name = registry[first.node].name.quoted
    let subject = bars.count == 1 ? "Node \(name) refuses" : "Node \(name) and \(bars.count - 1) more refuse"
    let reason = first.reason.hasSuffix(".") ? first.reason : first.reason + "."
    return
      "\(subject) the tasks of \(user): \(reason) Reeve tries again within \(Quantity.text(first.duration))."
  }
}
