import GRPCCore
import ReeveAPI
package import ReeveModel
package import ReeveRuntime
import ReeveWire

/// The result of a submission.
package struct Submitted: Hashable, Sendable {
  package var id: JobID
  package var tasks: Int
  /// Whether an earlier call had submitted the same job.
  package var known: Bool

  package init(id: JobID, tasks: Int, known: Bool) {
    self.id = id
    self.tasks = tasks
    self.known = known
  }

  init(wire: Reeve_V1_SubmitReply) throws {
    if wire.hasProblem { throw try Refusal(wire: wire.problem) }
    self.init(id: JobID(wire.id), tasks: Int(clamping: wire.tasks), known: wire.known)
  }
}

extension ReeveClient {
  /// Larger jobs are sent in chunks.
  private static var unaryBytesMax: Int { 900 << 10 }

  /// Submits a job. If the answer is lost, the call is repeated with the same key, so that there is one job.
  @concurrent package func submit(_ job: JobSpec) async throws -> Submitted {
    var job = job
    job.addKey()
    return job.wireBytesMax > Self.unaryBytesMax ? try await submitLarge(job) : try await submitSmall(job)
  }

  private func submitSmall(_ job: JobSpec) async throws -> Submitted {
    let request = Reeve_V1_SubmitRequest(job)
    let reply = try await call { stub in try await stub.submit(request, options: callOptions) }
    return try Submitted(wire: reply)
  }

  private func submitLarge(_ job: JobSpec) async throws -> Submitted {
    let reply = try await call { stub in
      try await stub.submitLarge(
        options: callOptions,
        requestProducer: { writer in
          for chunk in job.chunks() { try await writer.write(chunk) }
        }
      )
    }
    return try Submitted(wire: reply)
  }

  /// Sends a command for the selected tasks.
  /// - Returns: the number of tasks that it affects.
  @concurrent package func order(_ command: OperatorCommand, _ what: [TaskSelector]) async throws -> Int {
    let wire = Reeve_V1_OrderRequest(command, of: what)
    let reply = try await call { [wire] stub in try await stub.order(wire, options: callOptions) }
    if reply.hasProblem { throw try Refusal(wire: reply.problem) }
    return Int(clamping: reply.ordered)
  }

  /// - Returns: the number of tasks that waited for the node.
  @concurrent package func forget(node: String) async throws -> Int {
    var wire = Reeve_V1_ForgetNodeRequest()
    wire.node = node
    let reply = try await call { [wire] stub in try await stub.forgetNode(wire, options: callOptions) }
    if reply.hasProblem { throw try Refusal(wire: reply.problem) }
    return Int(clamping: reply.waited)
  }

  /// Changes the resources of a running attempt.
  /// - Returns: its resources after the change.
  @concurrent package func resize(_ task: TaskView, _ change: ResourceChange) async throws -> Resources {
    var wire = Reeve_V1_ResizeRequest()
    wire.attempt = task.attempt.rawValue
    wire.node = task.node
    wire.change = Reeve_V1_ResourceChange(change)
    let reply = try await call(once: change.isRelative) { [wire] stub in
      try await stub.resize(wire, options: callOptions)
    }
    if reply.hasProblem { throw try Refusal(wire: reply.problem) }
    return try Resources(wire: reply.resources)
  }

  /// - Throws: the refusal, if the master rejects the query.
  @concurrent package func ask(_ query: Query) async throws -> Answer {
    try Self.read(try await send(query), to: query)
  }

  private func send(_ query: Query) async throws -> Reeve_V1_Answer {
    let wire = Reeve_V1_Query(query)
    // For details, the master asks nodes. They need a call of their own, because a slow node would delay all
    // other answers.
    if case .tasks(let filter) = query, filter.details {
      return try await call { try await $0.ask(wire, options: callOptions) }
    }
    return try await atEachAddress { try await $0.questions.ask(wire) }
  }

  static func read(_ wire: Reeve_V1_Answer, to query: Query) throws -> Answer {
    let answer = try Answer(wire: wire, to: query)
    if case .refused(let refusal) = answer { throw refusal }
    return answer
  }

  /// Returns the newest jobs that match, up to the limit of the filter.
  @concurrent package func jobs(_ filter: Query.JobFilter) async throws -> [JobProgress] {
    var filter = filter
    let wanted = filter.limit
    var found: [JobProgress] = []
    repeat {
      filter.limit = min(wanted - found.count, 5_000)
      guard case .jobs(let jobs, let next) = try await ask(.jobs(filter)) else { break }
      found += jobs
      filter.before = next
    } while filter.before != 0 && found.count < wanted
    return found
  }

  /// - Throws: `notFound` if the job doesn't exist.
  @concurrent package func job(_ id: JobID) async throws -> JobProgress {
    guard let job = try await jobs(Query.JobFilter(job: id, all: true, limit: 1)).first else {
      throw Refusal(.notFound, "job \"\(id)\" not found", hint: "list all jobs with `reeve ps --all`")
    }
    return job
  }

  /// Returns the one task that matches.
  /// - Throws: `notFound` if no task matches, `invalid` if several do.
  @concurrent package func task(_ what: TaskSelector, details: Bool) async throws -> TaskView {
    let found = try await firstTasks(2, of: what, details: details)
    let task = found[0]
    guard found.count == 1 else {
      throw Refusal(
        .invalid,
        field: "task",
        "\(what.description.quoted) selects several tasks",
        hint: "name one, such as \(task.job)/\(task.name)"
      )
    }
    return task
  }

  /// Returns the first tasks that match, at most `count`, and at least one.
  /// - Throws: `notFound` if no task matches.
  @concurrent package func firstTasks(
    _ count: Int,
    of what: TaskSelector,
    details: Bool = false
  ) async throws -> [TaskView] {
    var filter = Query.TaskFilter(what: what, limit: count, details: details)
    var found: [TaskView] = []
    repeat {
      guard case .tasks(let tasks, let next) = try await ask(.tasks(filter)) else { break }
      found += tasks
      filter.after = next
    } while found.count < count && filter.after != 0
    guard !found.isEmpty else {
      throw Refusal(
        .notFound,
        field: "task",
        "no task matches \(what.description.quoted)",
        hint: "list the jobs with `reeve ps`"
      )
    }
    return Array(found.prefix(count))
  }

  /// Calls `page` with all matching tasks, page by page. The filter's limit is the size of a page.
  @concurrent package func tasks(
    _ filter: Query.TaskFilter,
    page: @Sendable ([TaskView]) async throws -> Void
  ) async throws {
    var answer = try await send(.tasks(filter))
    while true {
      guard case .tasks(let tasks, let after) = try Self.read(answer, to: .tasks(filter)) else { return }
      guard after != 0 else { return try await page(tasks) }
      var next = filter
      next.after = after
      // The master prepares the next page while this one is processed.
      async let following = send(.tasks(next))
      try await page(tasks)
      answer = try await following
    }
  }

  /// Returns the queued tasks in the order in which they are considered.
  @concurrent package func queue(limit: Int) async throws -> [TaskView] {
    guard case .tasks(let tasks, _) = try await ask(.queue(limit: limit)) else { return [] }
    return tasks
  }

  @concurrent package func explain(_ what: TaskSelector) async throws -> Explanation {
    guard case .explained(let explanation) = try await ask(.explain(what)) else {
      throw Refusal(.unavailable, "the master sent no explanation for \(what.description.quoted)")
    }
    return explanation
  }

  @concurrent package func policy() async throws -> PolicySetting {
    guard case .policy(let setting) = try await ask(.policy) else {
      throw Refusal(.unavailable, "the master sent no policy")
    }
    return setting
  }

  @concurrent package func nodes() async throws -> [NodeView] {
    guard case .nodes(let nodes) = try await ask(.nodes) else { return [] }
    return nodes
  }

  @concurrent package func nodesWithImages() async throws -> [NodeView] {
    guard case .nodes(let nodes) = try await ask(.images) else { return [] }
    return nodes
  }

  @concurrent package func frameworks() async throws -> [FrameworkView] {
    guard case .frameworks(let frameworks) = try await ask(.frameworks) else { return [] }
    return frameworks
  }

  @concurrent package func offers() async throws -> [OfferView] {
    guard case .offers(let offers) = try await ask(.offers) else { return [] }
    return offers
  }

  @concurrent package func users() async throws -> [UserView] {
    guard case .users(let users) = try await ask(.users) else { return [] }
    return users
  }

  @concurrent package func roles() async throws -> [RoleView] {
    guard case .roles(let roles) = try await ask(.roles) else { return [] }
    return roles
  }

  @concurrent package func pools() async throws -> PoolsView {
    guard case .pools(let view) = try await ask(.pools) else { return PoolsView() }
    return view
  }

  @concurrent package func racks() async throws -> [RackView] {
    guard case .racks(let racks) = try await ask(.racks) else { return [] }
    return racks
  }
}

extension Reeve_V1_SubmitRequest {
  init(_ spec: JobSpec) {
    self.init()
    job = Reeve_V1_JobSpec(spec)
  }
}

extension ReeveClient {
  @concurrent package func overview() async throws -> ClusterOverview {
    guard case .overview(let overview) = try await ask(.overview) else { return ClusterOverview() }
    return overview
  }

  /// Returns the masters, starting with the leader.
  @concurrent package func masters() async throws -> [MasterView] {
    let request = Reeve_V1_ListMastersRequest()
    let reply = try await callOnConnection { try await $0.masters.list(request, options: callOptions) }
    return reply.masters.map { master in
      MasterView(
        address: master.address,
        isLeading: master.leads,
        behind: Int(clamping: master.behind),
        pid: Int(master.pid),
        http: master.http
      )
    }
  }

  /// Requests a code with which one browser logs in to the web page as the caller.
  @concurrent package func webLink() async throws -> (address: Address, usesHTTPS: Bool, code: String) {
    let reply = try await callOnConnection {
      try await Reeve_Api_V1_ClusterService.Client(wrapping: $0.channel)
        .createLoginLink(Reeve_Api_V1_CreateLoginLinkRequest(), options: callOptions)
    }
    return (try Address(parsing: reply.address), reply.https, reply.code)
  }

  /// Makes a standby master the leader. `nil`: the one that is least behind.
  /// - Returns: its address.
  @concurrent package func promote(_ address: String?) async throws -> String {
    // Always names the successor, so that the call can be repeated. The answer may be lost when the old
    // leader exits.
    let others = try await masters().dropFirst()
    var request = Reeve_V1_PromoteRequest()
    request.address = address ?? others.min { $0.behind < $1.behind }?.address ?? ""
    let reply = try await callOnConnection { [request] connection in
      try await connection.masters.promote(request, options: callOptions)
    }
    if reply.hasProblem { throw try Refusal(wire: reply.problem) }
    return reply.address
  }
}
