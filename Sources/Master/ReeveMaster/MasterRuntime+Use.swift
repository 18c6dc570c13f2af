import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

// Queries to agents about running tasks.
extension MasterRuntime {
  /// The maximum number of running tasks, and of their further members, whose current usage is requested.
  private static let examinedMax = 100
  /// The maximum time that an answer waits for the usage. A call with a new tunnel takes four round trips.
  private static let usageTimeout = TimeSpan.seconds(4)

  /// Answers a query with data from the core, the history and the nodes.
  @concurrent func answer(_ query: Query) async -> Answer {
    do throws(Refusal) { try query.validate() } catch { return .refused(error) }
    return await addLiveUsage(in: complete(await queryCore(answers) { .asked($0, query) }.value))
  }

  /// Fills in the current usage of running tasks from their nodes, if the query asks for details.
  @concurrent func addLiveUsage(in answer: Answer) async -> Answer {
    guard case .tasks(var views, let next) = answer else { return answer }
    let running = views.indices.filter { views[$0].state == .running && views[$0].details != nil }
    guard !running.isEmpty, running.count <= Self.examinedMax else { return answer }
    var attempts = Dictionary(grouping: running, by: { views[$0].node }).mapValues {
      $0.map { views[$0].attempt }
    }
    let members = running.flatMap { views[$0].details?.members.dropFirst() ?? [] }
    for member in members where members.count <= Self.examinedMax && !member.isOver {
      attempts[member.node, default: []].append(member.attempt)
    }
    let usageByAttempt = await readUse(of: attempts, within: Self.usageTimeout)
    for i in running {
      guard let usage = usageByAttempt[views[i].attempt] else { continue }
      views[i].usage = usage.total
      views[i].gpuUse = usage.gpuUse
      if let last = views[i].details?.attempts.indices.last {
        views[i].details?.attempts[last].image = usage.image
      }
      // A node reports the image before it has measured anything.
      if usage.image == nil || usage.live != LiveUse() { views[i].details?.live = usage.live }
      if let resources = usage.resources { views[i].resources = resources }
    }
    for i in running where views[i].nodes > 1 { views[i].addUsage(ofMembers: usageByAttempt) }
    return .tasks(views, next: next)
  }

  /// Asks the node of an attempt to change its resources. The node knows best what is free.
  @concurrent func resize(_ request: Reeve_V1_ResizeRequest) async throws(Refusal) -> Reeve_V1_ResizeReply {
    do {
      // `call` could repeat a relative change.
      return try await nodes.withChannel(to: request.node, awaitsRestart: true) {
        try await Reeve_V1_NodeFiles.Client(wrapping: $0).resize(request, options: callOptions)
      }
    } catch {
      throw Refusal(
        .unavailable,
        "node \(request.node.quoted) doesn't answer, so the change may not have been made",
        hint: "check the task with `reeve show`"
      )
    }
  }

  /// Reads the usage of attempts from their nodes, all at once.
  @concurrent func readUse(of attempts: [String: [AttemptID]], within timeout: TimeSpan) async -> [AttemptID:
    AttemptUse]
  {
    await withTaskGroup(of: [AttemptUse].self) { group in
      for (node, attempts) in attempts {
        group.addTask { await self.readUse(of: attempts, on: node, within: timeout) }
      }
      return await group.reduce(into: [AttemptID: AttemptUse]()) { usages, nodeUsages in
        for usage in nodeUsages { usages[usage.attempt] = usage }
      }
    }
  }

  /// Reads the usage of attempts from a node. Empty: the node can't be reached.
  @concurrent private func readUse(of attempts: [AttemptID], on node: String, within timeout: TimeSpan) async
    -> [AttemptUse]
  {
    var request = Reeve_V1_ReadUseRequest()
    request.attempts = attempts.map(\.rawValue)
    let reply = LatestValue<Reeve_V1_ReadUseReply>()
    try? await openStream(answeredWithin: timeout) { [request, nodes] _ in
      reply.value = try await nodes.call(node, awaitsRestart: false) {
        try await $0.readUse(request, options: callOptions)
      }
    }
    return reply.value?.uses.compactMap { try? AttemptUse(wire: $0) } ?? []
  }
}

extension TaskView {
  /// Sets the usage of each member. The task gets their sum only if all are known.
  fileprivate mutating func addUsage(ofMembers reports: [AttemptID: AttemptUse]) {
    var members = details?.members ?? []
    var sum = TaskEnd.Usage()
    for i in members.indices {
      if let report = reports[members[i].attempt] {
        members[i].usage = report.total
        members[i].live = report.live
      }
      sum.add(members[i].usage)
    }
    details?.members = members
    gpuUse = GPUUse(combining: members.map { reports[$0.attempt]?.gpuUse })
    usage = members.allSatisfy { $0.isOver || $0.live != nil } ? sum : TaskEnd.Usage()
  }
}
