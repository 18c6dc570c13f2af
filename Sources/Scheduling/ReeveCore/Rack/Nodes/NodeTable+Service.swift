package import ReeveModel

// Decides which nodes get launches. They must be up, healthy and not drained.
extension NodeTable {
  /// Drains a node or returns it to service.
  package mutating func serve(_ change: ServiceChange) {
    let changesBars = change.barredUsers != services[change.node]?.barredUsers ?? []
    services[change.node] = change.isUnrestricted ? nil : change
    guard let node = indexOf[change.node] else { return }
    if changesBars { record(attributes: rows[node].attributes, of: node) }
    guard rows[node].isDrained != change.isDrained else { return }
    rows[node].isDrained = change.isDrained
    refreshOpen(node)
    // Waiting launches must be checked again, because they may no longer fit on any node.
    hasGrown = true
  }

  /// The changes after which only some nodes have drains, windows and bars.
  func changes(to wanted: [ServiceChange]) -> [ServiceChange] {
    let others = Set(services.keys).subtracting(wanted.map { $0.node }).sorted()
    return others.map { ServiceChange(node: $0, isDrained: false) } + wanted
  }

  func windows(of node: Int) -> [Range<WallTime>] { services[rows[node].number]?.windows ?? [] }

  package mutating func record(_ reported: NodeHealth, of node: Int) {
    let health = reported.considering(rows[node].version, of: "agent")
    let previousHealth = rows[node].health
    guard previousHealth != health else { return }
    rows[node].health = health
    changed(node, .state)
    refreshOpen(node)
    hasGrown = true
  }

  package mutating func record(_ usage: NodeUse, of node: Int) {
    rows[node].usage = usage
    changed(node, .figures)
  }

  /// Changes the disk space that the attempts of a node can request together.
  mutating func record(usableDisk: Int64, of node: Int) {
    var total = rooms[node].total
    total.disk = min(usableDisk, rows[node].diskBytes)
    rooms[node].resize(to: total, units: rows[node].units)
    hasGrown = true
    changed(node, .state)
  }

  /// Replaces the attributes from a node's agent, and adds those for its bars.
  mutating func record(attributes: [TaskTemplate.Variable], of node: Int) {
    rows[node].attributes = attributes
    let barredUsers = services[rows[node].number]?.barredUsers ?? []
    let bars = barredUsers.map { TaskTemplate.Variable(name: NodeBar.attribute, value: $0) }
    let allAttributes = bars.isEmpty ? attributes : (attributes + bars).normalisedAttributes
    constraints.recordNode(node, name: rows[node].name, attributes: allAttributes)
    hasGrown = true
    changed(node, .state)
  }

  mutating func record(_ waits: [AttemptWait], of node: Int) {
    rows[node].waits = waits
    // Figures can arrive after the start of an attempt, which would then seem to wait for its clean-up.
    changed(node, .state)
  }

  mutating func record(_ writes: NodeWrites, of node: Int) {
    rows[node].writes = writes
    // Figures can arrive after results of an epoch that the master doesn't expect yet.
    changed(node, .state)
  }

  /// Whether the node can get launches. If it is closed, only suggested ones can start.
  package func takesLaunches(_ node: Int) -> Bool {
    rows[node].isConnected && isInService(node) && rows[node].pausedUntil == nil
      && rows[node].trust.takesLaunches
  }

  /// Excludes a node for a while, because tasks fail there that don't fail elsewhere.
  mutating func distrust(_ node: Int, until end: Instant, pause: TimeSpan, because reason: String) {
    rows[node].failedTasks = failures.failedTasks(on: node)
    rows[node].exclusionTime = pause
    rows[node].trialReason = reason
    trust(.resting(until: end), in: node)
  }

  mutating func trust(_ trust: NodeExclusion, in node: Int) {
    distrusted += (trust == .trusted ? 0 : 1) - (rows[node].trust == .trusted ? 0 : 1)
    rows[node].trust = trust
    if trust == .trusted {
      rows[node].exclusionTime = .zero
      rows[node].trialReason = ""
      rows[node].failedTasks = []
    }
    changed(node, .state)
    refreshOpen(node)
  }

  /// Whether the node counts in the resources of the rack.
  package func isInService(_ node: Int) -> Bool {
    rows[node].state == .up && !isOutOfService(node)
  }

  /// Whether the node is drained or unhealthy.
  package func isOutOfService(_ node: Int) -> Bool { rows[node].isDrained || !rows[node].health.isHealthy }
}
