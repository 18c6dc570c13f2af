import ReeveModel

// The journal entries for drains and maintenance windows. During a window, its node has a drain.
extension NodeRegistry {
  /// The nodes with these names.
  /// - Throws: a refusal if any name is unknown.
  func numbers(of names: [String]) throws(Refusal) -> [NodeNumber] {
    var nodes: [NodeNumber] = []
    for (i, name) in names.enumerated() {
      guard let node = node(named: name) else {
        throw Refusal(
          .notFound,
          field: "nodes[\(i)]",
          "node \(name.quoted) not found",
          hint: "list all nodes with `reeve nodes`"
        )
      }
      if !nodes.contains(node) { nodes.append(node) }
    }
    return nodes
  }

  /// A drained node keeps its deadline and its record, unless it gets another deadline or reason.
  func entries(draining node: NodeNumber, _ drain: Drain) -> [JournalEntry] {
    var drain = drain
    if let former = drains[node], !former.isMaintenance, former.record.author != Drain.poolAuthor {
      drain.endsAt = drain.endsAt ?? former.endsAt
      if ["", former.record.reason].contains(drain.record.reason) {
        drain.record = former.record
        drain.blamedUser = former.blamedUser
      }
    }
    return drains[node] == drain ? [] : [.nodeDrained(node, drain)]
  }

  func entries(resuming node: NodeNumber, endingWindowsAt time: WallTime) -> [JournalEntry] {
    entries(setting: allWindows(of: node).filter { !$0.period.contains(time) }, of: node)
      + [.nodeResumed(node)]
  }

  private func entries(setting windows: [MaintenanceWindow], of node: NodeNumber) -> [JournalEntry] {
    windows == allWindows(of: node) ? [] : [.windowsSet(node, windows)]
  }

  /// The new windows of the nodes that a change affects.
  func windows(of nodes: [NodeNumber], after change: WindowChange, by author: String, at now: WallTime)
    throws(Refusal) -> [(node: NodeNumber, windows: [MaintenanceWindow])]
  {
    let hint = "list the windows with `reeve nodes show NODE`"
    var rows = nodes.map { (node: $0, windows: allWindows(of: $0)) }
    for i in rows.indices {
      switch change {
      case .cancel(let time): rows[i].windows.removeAll { time.map($0.period.contains) ?? true }
      case .plan(let start, let duration, let reason):
        try Self.check(start: start, at: now)
        let period = start..<WallTime(microseconds: start.microseconds + duration.microseconds)
        let formerReason = rows[i].windows.first { $0.period.lowerBound == start }?.record.reason ?? ""
        let record = DrainRecord(reason: reason.isEmpty ? formerReason : reason, author: author, time: now)
        rows[i].windows.removeAll { $0.period.lowerBound == start }
        rows[i].windows.append(MaintenanceWindow(period: period, record: record))
        rows[i].windows.sort { $0.period.lowerBound < $1.period.lowerBound }
        guard rows[i].windows.count > MaintenanceWindow.countMax else { continue }
        if let oldest = rows[i].windows.firstIndex(where: { $0.isOver }) {
          rows[i].windows.remove(at: oldest)
          continue
        }
        let message = "node \(self[nodes[i]].name.quoted) already has \(MaintenanceWindow.countMax) windows"
        throw Refusal(.conflict, field: "start_time", message, hint: hint + ", and cancel one")
      }
    }
    rows.removeAll { $0.windows == allWindows(of: $0.node) }
    guard rows.isEmpty, case .cancel(.some) = change else { return rows }
    throw Refusal(.notFound, field: "window_time", "these nodes have no window at that time", hint: hint)
  }

  private static func check(start: WallTime, at now: WallTime) throws(Refusal) {
    let wait = start.microseconds - now.microseconds
    if wait <= 0 || wait > Limits.timeLimit.microseconds {
      throw Refusal(
        .invalid,
        field: "start_time",
        "the window starts \(Amounts.span(.microseconds(abs(wait)))) in the \(wait > 0 ? "future" : "past")",
        hint: "use a time within the next \(Quantity.text(Limits.timeLimit)), such as now+1m"
      )
    }
  }

  /// Begins and ends the windows of a node. A drain for another reason stays as it is.
  fileprivate func dueEntries(of node: NodeNumber, at now: WallTime) -> [JournalEntry] {
    var windows = allWindows(of: node)
    for i in windows.indices { windows[i].isOver = windows[i].period.upperBound <= now }
    let entries = entries(setting: windows, of: node)
    let drain = windows.first { $0.period.contains(now) }.map {
      Drain(endsAt: $0.period.lowerBound, record: $0.record, isMaintenance: true)
    }
    guard drains[node]?.isMaintenance ?? true, drains[node] != drain else { return entries }
    return entries + [drain.map { .nodeDrained(node, $0) } ?? .nodeResumed(node)]
  }
}

/// Finds the windows that begin or end, without a pass over all of them in each turn.
struct WindowTimer: Sendable {
  /// The period in which none does. `nil`: unknown.
  private var quiet: Range<WallTime>?
  private(set) var nextDeadline: Instant?

  private static let never = WallTime(microseconds: .max / 2)

  mutating func takeDueEntries(in registry: NodeRegistry, at now: Now) -> [(NodeNumber, [JournalEntry])] {
    let time = now.machineWall
    defer {
      nextDeadline = quiet.flatMap { $0.upperBound == Self.never ? nil : now.nextCheck(for: $0.upperBound) }
    }
    guard quiet?.contains(time) != true else { return [] }
    let nodes = Set(registry.windows.keys).union(registry.pastWindows.keys).union(registry.drains.keys)
    let edges = nodes.flatMap(registry.allWindows).flatMap { [$0.period.lowerBound, $0.period.upperBound] }
    quiet = time..<(edges.filter { time < $0 }.min() ?? Self.never)
    return nodes.sorted().map { ($0, registry.dueEntries(of: $0, at: time)) }
  }

  mutating func noteChange() { quiet = nil }
}

extension Drain {
  /// Names of users have no slash.
  static let poolAuthor = "reeve/pool"
  static let agentAuthor = "reeve/agent"
}

extension ClusterState {
  /// The gangs that must save their checkpoint for a window, because an agent can stop only its own member.
  ///
  /// Only the first turn of each second finds any.
  func gangsToSave(at now: Now, after lastTurn: Instant) -> [TaskNumber] {
    guard !registry.windows.isEmpty, now.boot.microseconds / 1_000_000 != lastTurn.microseconds / 1_000_000
    else { return [] }
    return gangs.filter { task, gang in
      let template = templates[self.template(of: task).submitted.index]
      guard template.checkpoint != nil,
        let start = gang.members.compactMap({ registry.windows[$0.node]?.first?.period.lowerBound }).min()
      else { return false }
      return now.instant(showing: start) <= now.boot
        + TimeNeed.stopTime(grace: template.grace, template.checkpoint)
    }.keys.sorted()
  }
}
