import GRPCCore
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire

/// The functions of the leader that its HTTP gateway uses.
struct LeaderAPI: ClusterAPI {
  let runtime: MasterRuntime
  let masterGroup: MasterGroup

  func answer(_ query: Query) async -> Answer { await runtime.answer(query) }

  func copies(_ wanted: JobCopy.Wanted) async -> [JobCopy] {
    await runtime.look(runtime.copies) { .copiesWanted($0, wanted) }.value
  }

  func jobs(_ numbers: [JobNumber]) async -> [JobProgress] {
    let answer = await runtime.look(runtime.answers) { .jobsWanted($0, numbers) }.value
    guard case .jobs(let jobs, _) = answer else { return [] }
    return jobs
  }

  func views(of tasks: [TaskNumber]) async -> [TaskView] {
    let answer = await runtime.look(runtime.answers) { .viewsWanted($0, tasks) }.value
    guard case .tasks(let views, _) = runtime.complete(answer) else { return [] }
    return views
  }

  func masters() async -> [MasterView] { await masterGroup.masters }

  func owners(of jobs: [JobID]) async -> [JobID: String] {
    let answer = await runtime.look(runtime.answers) { .ownersWanted($0, jobs) }.value
    guard case .jobs(let jobs, _) = answer else { return [:] }
    return Dictionary(jobs.map { ($0.id, $0.user) }) { first, _ in first }
  }

  func submit(_ job: JobSpec, by permit: Permit) async throws(Refusal) -> Submission {
    try await runtime.submit(job, by: permit).value.get()
  }

  func order(_ command: OperatorCommand, _ what: [TaskSelector], by user: String) async throws(Refusal) -> Int
  {
    try command.checkRecord()
    if case .pools(.set(let pools)) = command {
      let known: [PoolView] = if case .pools(let view) = await answer(.pools) { view.pools } else { [] }
      for (i, pool) in pools.enumerated() {
        try await pool.checkProvider(replacing: known.first { $0.pool.name == pool.name }, at: "pools[\(i)].")
      }
    }
    let count = try await runtime.ask(runtime.commands) { .ordered($0, command, what, by: user) }.value.get()
    if command == .deleteFiles { try await runtime.deleteFiles(of: what.map { JobID($0.job) }) }
    return count
  }

  func watch(_ job: JobID, told: @Sendable (JobProgress) async -> Void) async throws(Refusal) {
    let (number, outbox) = runtime.listen(runtime.watches) { .watchOpened($0, [job]) }
    defer { runtime.leave(runtime.watches, number) }
    while let messages = await outbox.next() {
      // Only the newest progress counts.
      let progress = messages.compactMap { if case .progress(let progress) = $0 { progress } else { nil } }
      if let last = progress.last { await told(last) }
      guard case .ended(let refusal)? = messages.last else { continue }
      if let refusal { throw refusal }
      return
    }
  }

  func follow(_ task: TaskSelector, told: @Sendable (TaskView) async -> Void) async throws(Refusal) {
    let (number, outbox) = runtime.listen(runtime.follows) { .followOpened($0, task) }
    defer { runtime.leave(runtime.follows, number) }
    while let messages = await outbox.next() {
      switch messages.last {
      case .refused(let refusal): throw refusal
      case .changed(let view, _)?:
        await told(runtime.complete(view))
        if view.state.isTerminal { return }
      case nil: continue
      }
    }
  }

  func readLog(_ wanted: LogRange) async throws(Refusal) -> LogPiece {
    let filter = Query.TaskFilter(what: wanted.task, limit: 1)
    let answer = await runtime.answer(.tasks(filter))
    if case .refused(let refusal) = answer { throw refusal }
    guard case .tasks(let tasks, _) = answer, let task = tasks.first else {
      throw Refusal(
        .notFound,
        field: "task",
        "task \(wanted.task.description.quoted) not found",
        hint: "list the jobs with `reeve ps`"
      )
    }
    guard task.started != .none else { return LogPiece(of: .none, offset: 0, bytes: [], size: 0) }
    var read = Reeve_V1_ReadLogRequest(
      task,
      task.attempt,
      on: task.node,
      isStderr: wanted.isStderr,
      from: wanted.from
    )
    if !read.file.isEmpty { read.user = await runtime.owner(ofJob: task.job) }
    read.last = wanted.last ?? 0
    read.limit = UInt32(clamping: max(1, wanted.count))
    do {
      let piece = LatestValue<LogPiece>()
      try await runtime.readLog(read, on: task.node, at: await runtime.address(ofNode: task.node)) {
        piece.value = LogPiece($0, of: task.attempt)
      }
      return piece.value ?? LogPiece(of: task.attempt, offset: wanted.from, bytes: [], size: 0)
    } catch let error as RPCError where error.finalCode != nil {
      throw Refusal(
        error.finalCode ?? .notFound,
        "can't read the output of \(task.job)/\(task.name): \(error.message)"
      )
    } catch {
      throw Refusal(
        .unavailable,
        "the output of \(task.job)/\(task.name) is on node \(task.node.quoted), which is unreachable",
        hint: "try again when the node is back"
      )
    }
  }

  func followLog(
    _ wanted: LogFollow,
    told: @escaping @Sendable (LogNews) async throws -> Void
  ) async throws { try await LogRelay(runtime: runtime, wanted: wanted, follows: true, told: told).run() }
}
