import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime

// Queries and commands that JobService and TaskService share. Errors name the fields of the public API.
extension UserCall {
  func job(_ id: String) async throws(Refusal) -> JobProgress {
    guard !id.isEmpty else { throw .missing("job_id") }
    if let job = await unambiguousJob(JobID(id)) { return job }
    return try await tryOwnJobsFirst([JobID(id)]) { ids async throws(Refusal) in try await findJob(ids[0]) }
  }

  /// Finds the oldest job with an ID, if it is the caller's or no other user has that ID. Jobs have no private data.
  ///
  /// The job and its owners come from one turn, because each further query would wait for the journal of later changes.
  private func unambiguousJob(_ id: JobID) async -> JobProgress? {
    let query = Query.jobs(Query.JobFilter(job: id))
    guard !id.isAbsolute, (try? query.validate()) != nil else { return nil }
    let ids = TaskSelector(job: id).possibleJobs
    let answers = runtime.queryCore([{ .asked($0, query) }, { .ownersWanted($0, ids) }])
    guard case .jobs(let jobs, _) = await answers[0].value, let job = jobs.first else { return nil }
    if job.user == caller.user { return job }
    let owners = runtime.owners(of: ids, inCore: await answers[1].value)
    return Set(owners.values.joined()) == [job.user] ? job : nil
  }

  /// Calls `body` with the caller's own jobs of these IDs. If one isn't found, calls it with the IDs as they are.
  ///
  /// `GuardedCluster.resolve` prefers the same jobs. This shortcut saves its search for owners.
  func tryOwnJobsFirst<Value, Failure: Error>(
    _ ids: [JobID],
    _ body: ([JobID]) async throws(Failure) -> Value
  ) async throws(Failure) -> Value {
    let ownIDs = ids.map { $0.qualified(by: caller.user) }
    do throws(Failure) { return try await body(ownIDs) } catch {
      guard ownIDs != ids, let refusal = error as? Refusal,
        refusal.code == .notFound || refusal.field == "archive"
      else { throw error }
    }
    return try await body(ids)
  }

  private func findJob(_ id: JobID) async throws(Refusal) -> JobProgress {
    guard case .jobs(let jobs, _) = try await result(of: .jobs(Query.JobFilter(job: id))),
      let job = jobs.first
    else { throw .unexpectedAnswer }
    return job
  }

  /// The first part of a job.
  func head(of job: JobProgress) async throws(Refusal) -> JobCopy {
    guard let head = await cluster.copies(.job(job.reference, limit: 1)).first else {
      throw Refusal(.notFound, field: "job_id", "job \"\(job.id)\" was forgotten meanwhile")
    }
    return head
  }

  /// Passes copies of a job's parts with tasks to `body`, until it returns `false`.
  func forEachPart(
    of job: JobProgress,
    _ filter: PartFilter = PartFilter(),
    _ body: (JobCopy) async throws -> Bool
  ) async throws {
    var pages = PartPages(of: job, filter, call: self)
    while let page = try await pages.next() {
      for part in page { guard try await body(part) else { return } }
    }
  }

  /// - Returns: one page of tasks, and the cursor of the next one. `nil`: this is the last page.
  func tasks(_ filter: Query.TaskFilter) async throws(Refusal) -> (views: [TaskView], next: UInt64?) {
    guard case .tasks(let views, let next) = try await result(of: .tasks(filter)) else {
      throw .unexpectedAnswer
    }
    return (views, next == 0 ? nil : next)
  }

  /// Returns one task. The name of an array with several tasks is rejected.
  func task(_ selector: TaskSelector, details: Bool) async throws(Refusal) -> TaskView {
    let views = try await tasks(Query.TaskFilter(selector: selector, limit: 2, details: details)).views
    guard let task = views.first else { throw .unexpectedAnswer }
    guard views.count == 1 else {
      throw Refusal(
        .invalid,
        field: "task_id",
        "\(selector.description.quoted) selects several tasks",
        hint: "name one of them, such as \(task.name.quoted)"
      )
    }
    return task
  }

  func explanation(of selector: TaskSelector) async throws(Refusal) -> Explanation {
    guard case .explained(let explanation) = try await result(of: .explain(selector)) else {
      throw .unexpectedAnswer
    }
    return explanation
  }

  func result(of query: Query) async throws(Refusal) -> Answer {
    let answer = await cluster.answer(query)
    if case .refused(let refusal) = answer { throw refusal.withRequestField }
    return answer
  }

  /// Reports a job now and after changes, until it has ended or `changed` returns `false`.
  func watch(job id: String, changed: (JobProgress) async throws -> Bool) async throws {
    guard !id.isEmpty else { throw Refusal.missing("job_id") }
    try JobID(id).validateReference(field: "job_id")
    try await watch([JobID(id)], changed: changed)
  }

  /// Reports jobs now and after changes, until all have ended or `changed` returns `false`.
  func watch(_ jobs: [JobID], changed: (JobProgress) async throws -> Bool) async throws {
    try await tryOwnJobsFirst(jobs) { ids async throws in
      let resolved: [JobID]
      do throws(Refusal) { resolved = try await cluster.resolve(ids) } catch { throw error.withRequestField }
      try await watch(jobs, as: resolved, changed: changed)
    }
  }

  private func watch(_ jobs: [JobID], as resolved: [JobID], changed: (JobProgress) async throws -> Bool)
    async throws
  {
    // Clients recognise a job by the ID that they have requested.
    let requestedIDs = Dictionary(zip(resolved, jobs.map { [$0] })) { $0 + $1 }
    let (number, outbox) = runtime.listen(runtime.watches) { .watchOpened($0, resolved) }
    var hasEnded = false
    defer { if hasEnded { runtime.watches.remove(number) } else { runtime.leave(runtime.watches, number) } }
    while let messages = await outbox.next() {
      if case .ended(nil)? = messages.last { hasEnded = true }
      let progress = messages.compactMap { if case .progress(let progress) = $0 { progress } else { nil } }
      var seenJobs: Set<JobNumber> = []
      let newest: [JobProgress] = progress.reversed().filter { seenJobs.insert($0.number).inserted }
      for var job in newest.reversed() {
        let names = job.id.isNumber ? [job.id.text] : [job.id.text, String(job.serial)]
        let ids = (names + names.map { "\(job.user)@\($0)" }).flatMap { requestedIDs[JobID($0), default: []] }
        for id in ids.isEmpty ? [job.id] : ids {
          job.id = id
          guard try await changed(job) else { return }
        }
      }
      guard case .ended(let refusal)? = messages.last else { continue }
      if let refusal { throw refusal.withRequestField }
      return
    }
    // A normal end would tell the client that the job has ended.
    throw Refusal(.unavailable, "the stream was interrupted", hint: "open it again")
  }

  /// Applies a command to a whole job.
  /// - Returns: the job after the command, or before it was forgotten.
  func apply(_ command: OperatorCommand, toJob id: String) async throws(Refusal)
    -> JobProgress
  {
    if command == .forget, try await receipt(for: commandID()) != nil {
      await runtime.awaitArchive()
      return JobProgress(id: JobID(id), user: "")
    }
    // Otherwise the ID `nightly.17` could select a task of another job.
    let previous = try await job(id)
    do throws(Refusal) {
      _ = try await execute(command, [TaskSelector(job: id)])
    } catch {
      // The job exists, so this error means that it has no tasks to change.
      if error.code == .notFound, error.field == "task" { return try await job(id) }
      throw error.field == "task" ? error.at("job_id") : error.withChangeField.forExistingJob.withRequestField
    }
    return command == .forget ? previous : try await job(id)
  }
}

extension JobProgress {
  /// Names this job in later queries, also if other users have its ID.
  var reference: JobID { JobID(String(serial)) }
}

extension OperatorCommand {
  /// Converts the required field `priority`.
  static func priority(_ value: Int32, isSet: Bool) throws(Refusal) -> OperatorCommand {
    guard isSet else { throw .missing("priority") }
    guard Limits.priority.contains(value) else {
      let hint = "use \(Limits.priority.lowerBound) to \(Limits.priority.upperBound)"
      throw Refusal(.invalid, field: "priority", "priority \(value) is out of range", hint: hint)
    }
    return .priority(value)
  }
}

extension Refusal {
  static func incompleteArchive(for job: JobProgress) -> Refusal {
    Refusal(
      .unavailable,
      field: "archive",
      "the leader's archive is incomplete, so it may lack tasks of job \"\(job.id)\"",
      hint: "try again when a healthy master leads"
    )
  }

  /// The core returned the wrong type of answer. This is a bug.
  static let unexpectedAnswer = Refusal(
    .unavailable,
    "the master gave an unexpected answer",
    hint: "report this bug"
  )
}
