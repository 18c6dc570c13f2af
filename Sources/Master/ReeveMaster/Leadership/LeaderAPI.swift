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

  func views(of tasks: [TaskNumber]) async -> [TaskView] {
    let answer = await runtime.queryCore(runtime.answers) { .viewsWanted($0, tasks) }.value
    guard case .tasks(let views, _) = runtime.complete(answer) else { return [] }
    return views
  }

  func masters() async -> [MasterView] { await masterGroup.masters }

  func owners(of jobs: [JobID]) async -> [JobID: [String]] {
    let answer = await runtime.queryCore(runtime.answers) { .ownersWanted($0, jobs) }.value
    return runtime.owners(of: jobs, inCore: answer)
  }

  func execute(_ command: OperatorCommand, _ selectors: [TaskSelector], by user: String, as id: CommandID?)
    async throws(Refusal)
    -> Int
  {
    try command.checkRecord()
    if case .pools(.set(let pools, _)) = command {
      let existingPools: [PoolView] =
        if case .pools(let view) = await answer(.pools) { view.pools } else { [] }
      for (i, pool) in pools.enumerated() {
        try await pool.checkProvider(
          replacing: existingPools.first { $0.pool.name == pool.name },
          at: "pools[\(i)]."
        )
      }
    }
    let remainingFiles =
      command == .forget ? try await deleteFiles(beforeForgetting: selectors, by: user) : []
    let count = try await runtime.ask(runtime.commands) {
      MasterEvent.ordered($0, command, selectors, by: user).identified(by: id)
    }.value.get()
    runtime.forecasts.noteCommand(by: user)
    if command == .deleteFiles { try await runtime.deleteFiles(of: selectors.map { JobID($0.job) }) }
    if command == .forget { await runtime.awaitArchive() }
    if !remainingFiles.isEmpty { _ = try await runtime.deleteFiles(named: remainingFiles) }
    return count
  }

  /// - Returns: The file IDs to delete afterwards, because a full disk keeps their jobs in the archive.
  private func deleteFiles(beforeForgetting selectors: [TaskSelector], by user: String) async throws(Refusal)
    -> Set<JobID>
  {
    // The core will refuse to forget jobs that others need, and a refused command must change nothing.
    var selected = Set<JobID>()
    var reusers = Set<JobID>()
    var files = Set<JobID>()
    for selector in selectors {
      for part in await copies(.job(JobID(selector.job), limit: 1)) {
        files.formUnion(part.deletable)
        selected.insert(part.spec.id.qualified(by: part.user))
        reusers.formUnion(part.reusers.map { $0.qualified(by: part.user) })
      }
    }
    let dependent = await copies(.dependent(needing: selectors.map { JobID($0.job) }))
    guard reusers.isSubset(of: selected), dependent.isEmpty else { return [] }
    do throws(Refusal) { _ = try await execute(.deleteFiles, selectors, by: user, as: nil) } catch {
      var refusal = error
      if refusal.field == "disk" { return files }
      if refusal.code == .unavailable { refusal.message += "; the records and IDs of the jobs stay" }
      if refusal.code != .notFound { throw refusal }
    }
    return []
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
      case .changed(let view)?:
        await onUpdate(runtime.complete(view))
        if view.state.isTerminal { return }
      case nil: continue
      }
    }
  }
}
