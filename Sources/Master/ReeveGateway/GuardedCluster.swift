package import ReeveCore
package import ReeveModel
package import ReeveRuntime

/// The cluster as one caller may use it. The handlers of gRPC and HTTP get nothing else.
///
/// Each function authorizes the caller, and removes the private data of other users from its result. Owners
/// are looked up only for callers below the level `operator`, once per call.
package struct GuardedCluster: Sendable {
  package let permit: Permit
  /// The token that came with the request. `nil`: a browser has sent the cookie of its session.
  package let token: UserToken?
  private let cluster: any ClusterAPI
  private let feed: EventHub

  package init(_ cluster: any ClusterAPI, feed: EventHub, permit: Permit, token: UserToken?) {
    (self.cluster, self.feed, self.permit, self.token) = (cluster, feed, permit, token)
  }

  package var caller: Caller { permit.caller }

  package func answer(_ query: Query) async -> Answer {
    do throws(Refusal) { try permit.require(query.action, object: "query") } catch { return .refused(error) }
    return await redact(await cluster.answer(query))
  }

  /// Removes the private data of other users from an answer.
  package func redact(_ answer: Answer) async -> Answer {
    guard !caller.ownsAllJobs else { return answer }
    return answer.redacted(for: caller, owners: await owners(of: answer.jobsWithDetails))
  }

  /// Copies of jobs, for their names, states and dependencies. Only `TextSearch` may read their commands.
  package func copies(_ selection: JobCopy.Selection) async -> [JobCopy] { await cluster.copies(selection) }

  package func jobs(_ numbers: [JobNumber]) async -> [JobProgress] { await cluster.jobs(numbers) }
  func masters() async -> [MasterView] { await cluster.masters() }
  var listenerCount: Int { feed.listenerCount }

  package func views(of tasks: [TaskNumber]) async -> [TaskView] {
    guard case .tasks(let views, _) = await redact(.tasks(await cluster.views(of: tasks), next: 0)) else {
      return []
    }
    return views
  }

  package func execute(_ command: OperatorCommand, _ selectors: [TaskSelector]) async throws(Refusal) -> Int {
    let (verb, object) = command.audited(selectors)
    return try await permit.audited(verb, object: object) { () async throws(Refusal) in
      try caller.authorize(command.action)
      try command.validate(of: selectors)
      if case .removeFramework(let id) = command {
        _ = try await restrict([TaskSelector(job: id)], for: command.action)
      }
      return try await cluster.execute(
        command,
        try await restrict(try Self.bounded(selectors), for: command.action),
        by: caller.user
      )
    }
  }

  /// Subscribes to topics until `leave`.
  package func listen(to topics: Set<EventHub.Topic>) -> EventSubscriber { feed.listen(to: topics) }

  package func leave(_ listener: EventSubscriber) { feed.leave(listener) }

  /// Waits for a subscriber's next events. The list can be empty if the task is cancelled.
  package func events(for listener: EventSubscriber) async -> [EventHub.TopicEvent] {
    let events = await listener.next()
    guard !caller.ownsAllJobs else { return events }
    let owners = await owners(of: Set(events.compactMap(\.task?.job)))
    return events.map { event in
      guard let task = event.task, !caller.may(.readJob, owner: owners[task.job] ?? "") else { return event }
      return feed.redacted(event)
    }
  }

  /// Checks that the caller may read or change a task. A denial is recorded.
  /// - Returns: the selector to use from now on.
  package func authorize(_ action: AccessAction, on task: TaskSelector) async throws(Refusal) -> TaskSelector
  {
    do throws(Refusal) {
      try caller.authorize(action)
      guard !caller.ownsAllJobs else { return task }
      try task.validateNamed()
      return try await restrict([task], for: action)[0]
    } catch {
      if error.code == .denied { permit.record(action.rawValue, object: task.description, refusal: error) }
      throw error
    }
  }

  /// Rejects selectors of other users' jobs, and limits selectors without a job to the caller's jobs.
  private func restrict(
    _ selectors: [TaskSelector],
    for action: AccessAction
  ) async throws(Refusal) -> [TaskSelector] {
    guard !caller.ownsAllJobs else { return selectors }
    let owners = await owners(of: Set(selectors.lazy.flatMap(\.possibleJobs)))
    return try selectors.map { selector throws(Refusal) in
      try caller.restrict(selector, for: action, owners: owners)
    }
  }

  private func owners(of jobs: Set<JobID>) async -> [JobID: String] {
    // A viewer may read no job, whichever owner it has.
    jobs.isEmpty || !caller.may(.readJob, owner: caller.user) ? [:] : await cluster.owners(of: Array(jobs))
  }
}
