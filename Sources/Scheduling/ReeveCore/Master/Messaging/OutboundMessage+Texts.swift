import ReeveModel

extension OutboundMessage {
  /// A message names this many nodes, and counts the others.
  private static let nodesMax = 20

  /// Describes the start or the end of a job.
  init(_ event: MessageEvent, of job: JobProgress) {
    let state = event == .started ? event.rawValue : job.shown
    let counts: [(count: Int, word: String)] = [
      (job.counts[.succeeded], "completed"), (job.counts[.failed], "failed"),
      (job.counts.shownCancelled, "cancelled"),
      (job.counts.running, "running"), (job.counts.pending, "pending"),
    ]
    let tasks = counts.filter { $0.count > 0 }.map { "\(Amounts.count($0.count)) \($0.word)" }
    self.init(
      state == "failed" ? .failed : event,
      subject: "Job \(job.id)\(["", job.id.text].contains(job.name) ? "" : " (\(job.name))") \(state)",
      text: "User: \(job.user)\nTasks: \(tasks.isEmpty ? "none" : tasks.joined(separator: ", "))"
    )
    self.job = job.serial
  }

  /// Describes planned times that got no job.
  init(_ run: ScheduleRun, of schedule: JobSchedule, _ rules: ZoneRules) {
    let first = rules.text(of: run.times.lowerBound)
    let last = rules.text(of: run.times.upperBound)
    self.init(
      .failed,
      subject: "Schedule \(schedule.name) failed: run \(run.outcome)",
      text: "User: \(schedule.job.user)\nPlanned: \(first == last ? first : "\(first) to \(last)")"
    )
  }

  /// Describes events of the cluster. `problems` are those of the unhealthy nodes, and `drains` the earlier drains.
  ///
  /// `nil`: the nodes were removed on purpose, their pool is shrinking, or they are healthy again.
  init?(
    _ event: MessageEvent,
    sources: [UInt32],
    problems: [NodeNumber: String],
    drains: [NodeNumber: DrainRecord],
    in state: ClusterState
  ) {
    guard event != .newLeader else {
      self.init(event, subject: "The cluster has a new leader", text: "Term: \(state.term)")
      return
    }
    let registry = state.registry
    let surplus = Set(state.pools.table.allMachines.filter { $0.phase != .running }.map { $0.node })
    let nodes = sources.map { NodeNumber($0) }.filter {
      registry.has($0) && !registry[$0].isForgotten && !surplus.contains(registry[$0].name)
        && (event != .nodeUnhealthy || problems[$0] != nil && registry.drains[$0]?.isMaintenance != true)
    }
    guard let first = nodes.first else { return nil }
    var lines = nodes.prefix(Self.nodesMax).map { node -> String in
      let name = "\(registry[node].name) in rack \(registry[registry[node].rack].name)"
      if event == .nodeUnhealthy { return "\(name): \(problems[node] ?? "")" }
      guard event == .nodeDrained else { return registry[node].isLost ? name : "\(name): back again" }
      guard let record = registry.drains[node]?.record ?? drains[node] else {
        return "\(name): resumed again"
      }
      return name + (record.author.isEmpty ? "" : ", by \(record.author)")
        + (record.reason.isEmpty ? "" : ": \(record.reason)")
        + (registry.drains[node] == nil ? " (resumed again)" : "")
    }
    if nodes.count > lines.count { lines.append("and \(nodes.count - lines.count) more") }
    let names = nodes.count == 1 ? "Node \(registry[first].name)" : Amounts.count(nodes.count, "node")
    self.init(
      event,
      subject: "\(names) \(event.rawValue.dropFirst("node-".count))",
      text: lines.joined(separator: "\n")
    )
  }
}
