package import ReeveCore
package import ReeveModel
package import ReeveRuntime

/// The cluster as one caller may use it. The handlers of gRPC and HTTP get nothing else.
///
/// Each function authorizes the caller, and removes the private data of other users from its result. Job IDs
/// in its arguments and results have the meaning that they have for the caller.
package struct GuardedCluster: Sendable {
  package let permit: Permit
  /// The token that came with the request. `nil`: a browser has sent the cookie of its session.
  package let token: UserToken?
  let cluster: any ClusterAPI
  private let feed: EventHub

  package init(_ cluster: any ClusterAPI, feed: EventHub, permit: Permit, token: UserToken?) {
    self.cluster = cluster
    self.feed = feed
    self.permit = permit
    self.token = token
  }

  package typealias TopicNames = [EventHub.Topic: [EventHub.Topic]]

  package var caller: Caller { permit.caller }

  package func answer(_ query: Query) async -> Answer {
    do throws(Refusal) {
      try permit.require(query.action, object: "query")
      return await redact(await cluster.answer(try await resolve(query)))
    } catch { return .refused(error) }
  }

  /// Removes the private data of other users from an answer, and names its jobs for the caller.
  private func redact(_ answer: Answer) async -> Answer {
    await shown(caller.ownsAllJobs ? answer : answer.redacted(for: caller))
  }

  /// Copies of jobs, for their names, states and dependencies. Only `TextSearch` may read their commands.
  package func copies(_ selection: JobCopy.Selection) async -> [JobCopy] {
    switch selection {
    case .job(let id, let limit):
      guard let resolved = try? await resolve([id]) else { return [] }
      return await cluster.copies(.job(resolved[0], limit: limit))
    case .parts(let id, let filter):
      guard let resolved = try? await resolve([id]) else { return [] }
      return await cluster.copies(.parts(resolved[0], filter))
    default: return await cluster.copies(selection)
    }
  }

  func masters() async -> [MasterView] { await cluster.masters() }

  package func views(of tasks: [TaskNumber]) async -> [TaskView] {
    guard case .tasks(let views, _) = await redact(.tasks(await cluster.views(of: tasks), next: 0)) else {
      return []
    }
    return views
  }

  package func execute(_ command: OperatorCommand, _ selectors: [TaskSelector], as id: CommandID?)
    async throws(Refusal) -> Int
  {
    let (verb, object) = command.audited(selectors)
    return try await permit.audited(verb, object: object) { () async throws(Refusal) in
      try caller.authorize(command.action)
      try command.validate(of: selectors)
      var command = command
      if case .removeFramework(let id) = command {
        command = .removeFramework(
          JobID(try await restrict([TaskSelector(job: id)], for: command.action)[0].job)
        )
      }
      return try await cluster.execute(
        command,
        try await restrict(try Self.bounded(selectors), for: command.action),
        by: caller.user,
        as: id
      )
    }
  }

  /// Subscribes to topics until `leave`.
  /// - Returns: also the requested names of each topic, for `events`.
  package func listen(to topics: Set<EventHub.Topic>) async throws(Refusal) -> (
    EventSubscriber, names: TopicNames
  ) {
    var names: TopicNames = [:]
    for topic in topics {
      var resolved = topic
      if case .job(let id) = topic { resolved = .job(try await resolve([id])[0]) }
      if case .task(let task) = topic { resolved = .task(try await resolve([task])[0]) }
      names[resolved, default: []].append(topic)
    }
    return (feed.listen(to: Set(names.keys)), names)
  }

  package func leave(_ listener: EventSubscriber) { feed.leave(listener) }

  /// Waits for a subscriber's next events. The list can be empty if the task is cancelled.
  package func events(for listener: EventSubscriber, names: TopicNames) async -> [EventHub.TopicEvent] {
    await listener.next().flatMap { event in
      names[event.topic, default: []].map { feed.adapted(event, about: $0, for: caller) }
    }
  }

  /// Checks that the caller may read or change a task. A denial is recorded.
  /// - Returns: the selector to use from now on.
  package func authorize(_ action: AccessAction, on task: TaskSelector) async throws(Refusal) -> TaskSelector
  {
    do throws(Refusal) {
      try caller.authorize(action)
      if !caller.ownsAllJobs { try task.validateNamed() }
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
    guard !caller.ownsAllJobs else { return try await resolve(selectors) }
    let owners = await owners(of: selectors)
    return try selectors.map { selector throws(Refusal) in
      try caller.restrict(selector, for: action, owners: owners)
    }
  }
}
