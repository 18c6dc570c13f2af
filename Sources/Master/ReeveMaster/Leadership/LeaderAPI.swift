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

  func copies(_ selection: JobCopy.Selection) async -> [JobCopy] {
    await runtime.queryCore(runtime.copies) { .copiesWanted($0, selection) }.value
  }

  func jobs(_ numbers: [JobNumber]) async -> [JobProgress] {
    let answer = await runtime.queryCore(runtime.answers) { .jobsWanted($0, numbers) }.value
    guard case .jobs(let jobs, _) = answer else { return [] }
    return jobs
  }

  func views(of tasks: [TaskNumber]) async -> [TaskView] {
    let answer = await runtime.queryCore(runtime.answers) { .viewsWanted($0, tasks) }.value
    guard case .tasks(let views, _) = runtime.complete(answer) else { return [] }
    return views
  }

  func masters() async -> [MasterView] { await masterGroup.masters }

  func owners(of jobs: [JobID]) async -> [JobID: String] {
    let answer = await runtime.queryCore(runtime.answers) { .ownersWanted($0, jobs) }.value
    guard case .jobs(let jobs, _) = answer else { return [:] }
    return Dictionary(jobs.map { ($0.id, $0.user) }) { first, _ in first }
  }

  func execute(_ command: OperatorCommand, _ selectors: [TaskSelector], by user: String) async throws(Refusal)
    -> Int
  {
    try command.checkRecord()
    if case .pools(.set(let pools)) = command {
      let existingPools: [PoolView] =
        if case .pools(let view) = await answer(.pools) { view.pools } else { [] }
      for (i, pool) in pools.enumerated() {
        try await pool.checkProvider(
          replacing: existingPools.first { $0.pool.name == pool.name },
          at: "pools[\(i)]."
        )
      }
    }
    let count = try await runtime.ask(runtime.commands) { .ordered($0, command, selectors, by: user) }.value
      .get()
    if command == .deleteFiles { try await runtime.deleteFiles(of: selectors.map { JobID($0.job) }) }
    return count
  }

  func watch(_ job: JobID, onUpdate: @Sendable (JobProgress) async -> Void) async throws(Refusal) {
    let (number, outbox) = runtime.listen(runtime.watches) { .watchOpened($0, [job]) }
    defer { runtime.leave(runtime.watches, number) }
    while let messages = await outbox.next() {
      // Only the newest progress counts.
      let progress = messages.compactMap { if case .progress(let progress) = $0 { progress } else { nil } }
      if let last = progress.last { await onUpdate(last) }
      guard case .ended(let refusal)? = messages.last else { continue }
      if let refusal { throw refusal }
      return
    }
  }

  func follow(_ task: TaskSelector, onUpdate: @Sendable (TaskView) async -> Void) async throws(Refusal) {
    let (number, outbox) = runtime.listen(runtime.follows) { .followOpened($0, task) }
    defer { runtime.leave(runtime.follows, number) }
    while let messages = await outbox.next() {
      switch messages.last {
      case .refused(let refusal): throw refusal
      case .changed(let view, _)?:
        await onUpdate(runtime.complete(view))
        if view.state.isTerminal { return }
      case nil: continue
      }
    }
  }
}
