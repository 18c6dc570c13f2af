import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import Glibc
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// Answers requests of running tasks.
final class TaskRequestHandler: Sendable {
  private struct AttemptRequests {
    var progress: TaskProgress?
    /// Requests that wait for a save which hasn't started. They get its error, or an empty text.
    var savers: [Outbox<String>] = []
    /// Requests that wait for the kill command.
    var listeners: [Outbox<Reeve_V1_TaskWarning>] = []
  }

  let callers: TaskCallers
  private let rows = Mutex<[AttemptID: AttemptRequests]>([:])
  private let runningAttempts: LockedDictionary<AttemptID, AttemptMetadata>
  private let resizeRequests: ResizeRequests
  /// `nil`: all nodes share one store for checkpoints.
  private let secondCopies: SecondCopies?
  private let data: TaskData
  private let sandboxes: Sandboxes
  private let post: @Sendable (AgentEvent) -> Void

  init(
    running: LockedDictionary<AttemptID, AttemptMetadata>,
    resizing: ResizeRequests,
    secondCopies: SecondCopies?,
    data: TaskData,
    sandboxes: Sandboxes,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    callers = TaskCallers(running)
    self.runningAttempts = running
    self.resizeRequests = resizing
    self.secondCopies = secondCopies
    self.data = data
    self.sandboxes = sandboxes
    self.post = post
  }

  func progress(of attempt: AttemptID) -> TaskProgress? { rows.withLock { $0[attempt]?.progress } }

  @concurrent func answer(
    _ request: Reeve_V1_TaskRequest,
    of caller: TaskCaller
  ) async -> Reeve_V1_TaskReply {
    var reply = Reeve_V1_TaskReply()
    do throws(Refusal) {
      let (attempt, tag) = try await callers.verify(caller, names: request.attempt)
      if let rank = tag.memberRank, rank > 0 { try Self.check(request, fromNodeRank: rank) }
      if request.request != nil, request.hasUnknownFields {
        let message =
          "the request has a field that this node's version \(ReleaseVersion.current) doesn't know"
        throw Refusal(.unknownKey, field: "request", message, hint: "leave it out, or upgrade the agent")
      }
      switch request.request {
      case .progress(let progressMessage):
        let progress = try TaskProgress(fraction: progressMessage.fraction, message: progressMessage.message)
        rows.withLock { $0[attempt, default: AttemptRequests()].progress = progress }
      case .checkpoint: try await save(attempt, tag)
      case .warning: reply.warning = try await warning(of: attempt)
      case .resize(let wire):
        reply.resources = Reeve_V1_Resources(try await resize(attempt, wire))
      case .outputs(let outputsMessage):
        try data.outputs.set(outputsMessage.values.map { TaskTemplate.Variable(wire: $0) }, of: attempt)
      case .publish(let files):
        guard let sandbox = sandboxes.openWorkDirectory(of: attempt) else {
          throw Refusal(.unavailable, "the task has ended")
        }
        defer { close(sandbox) }
        let written = try await data.publish(
          files.paths,
          of: attempt,
          in: "/proc/self/fd/\(sandbox)/.",
          set: tag.job
        )
        await sandboxes.syncOutput(ofRunning: attempt, name: tag.name)
        try await record(written, of: attempt, tag.task)
      case nil: throw Refusal(.invalid, field: "request", "the request is empty, or unknown to this node")
      }
    } catch {
      reply.error = error.description
    }
    return reply
  }

  /// Rejects the requests that only the first member of a gang may send.
  private static func check(_ request: Reeve_V1_TaskRequest, fromNodeRank rank: Int) throws(Refusal) {
    switch request.request {
    case .checkpoint, .outputs, .publish:
      throw Refusal(
        .invalid,
        "outputs and checkpoints belong to the task's first node, but this one has node rank \(rank)",
        hint: "send the request only if REEVE_NODE_RANK is 0"
      )
    default: break
    }
  }

  /// The pause before a master is asked again to record files.
  private static let recordingPause = Duration.milliseconds(500)

  /// Lets the master record published files. While there is no master, the task waits.
  @concurrent private func record(_ files: [WrittenFile], of attempt: AttemptID, _ task: TaskNumber)
    async throws(Refusal)
  {
    let membership = data.fetcher.membership
    var request = Reeve_V1_RecordFilesRequest()
    request.task = task.rawValue
    request.attempt = attempt.rawValue
    request.node = membership.node
    request.files = files.map { Reeve_V1_WrittenFile($0) }
    var options = callOptions
    options.timeout = .seconds(10)
    while runningAttempts[attempt] != nil, !Task.isCancelled {
      do {
        return try await membership.directory.call { [request, options] in
          _ = try await $0.recordFiles(request, options: options)
        }
      } catch {
        if let refusal = Refusal(error), !MasterEndpoints.isGone(error), refusal.code != .rateLimited {
          throw refusal
        }
      }
      try? await Task.sleep(for: Self.recordingPause)
    }
    throw Refusal(.unavailable, "the task has ended")
  }

  private func save(_ attempt: AttemptID, _ tag: AttemptMetadata) async throws(Refusal) {
    guard tag.checkpoint != nil else {
      throw Refusal(
        .invalid,
        "the task has no checkpoint directory",
        hint: "submit it with --checkpoint DIRECTORY"
      )
    }
    let saver = Outbox<String>()
    rows.withLock { $0[attempt, default: AttemptRequests()].savers.append(saver) }
    post(.checkpointAsked(attempt))
    let problem = try await answer(from: saver, about: attempt)
    if !problem.isEmpty { throw Refusal(.unavailable, problem) }
    await secondCopies?.awaitCopy(of: attempt)
  }

  private func resize(
    _ attempt: AttemptID,
    _ wire: Reeve_V1_ResourceChange
  ) async throws(Refusal) -> Resources {
    let change: ResourceChange
    do throws(WireError) { change = try ResourceChange(wire: wire) } catch {
      throw Refusal(.invalid, field: "resize", "\(error)")
    }
    // The master plans with time limits, so it must hear of each change.
    guard change.time == nil, !change.affectsPlacement else {
      throw Refusal(
        .invalid,
        field: "time",
        "a task can't change its time limit or its placement here",
        hint: "use `reeve resize`"
      )
    }
    return try await resizeRequests.resize(attempt, change)
  }

  private func warning(of attempt: AttemptID) async throws(Refusal) -> Reeve_V1_TaskWarning {
    let listener = Outbox<Reeve_V1_TaskWarning>()
    rows.withLock { $0[attempt, default: AttemptRequests()].listeners.append(listener) }
    defer { rows.withLock { $0[attempt]?.listeners.removeAll { $0 === listener } } }
    return try await answer(from: listener, about: attempt)
  }

  private func answer<Answer>(
    from outbox: Outbox<Answer>,
    about attempt: AttemptID
  ) async throws(Refusal) -> Answer {
    // The attempt may have ended before the request was registered.
    if runningAttempts[attempt] == nil { ended(attempt) }
    guard let answer = await outbox.next()?.first else {
      throw Refusal(.unavailable, "the task has ended")
    }
    return answer
  }

  // MARK: Events of tasks

  /// Returns the requests that wait for a save. The save starts now, so it contains all that the attempt has
  /// written.
  /// - Returns: The outboxes for the result of the save.
  func savers(of attempt: AttemptID) -> [Outbox<String>] {
    rows.withLock { rows in
      defer { rows[attempt]?.savers = [] }
      return rows[attempt]?.savers ?? []
    }
  }

  /// Tells waiting requests that the attempt is being stopped.
  func warn(_ attempt: AttemptID, _ reason: FailureReason, grace: TimeSpan) {
    let listeners = rows.withLock { rows in
      defer { rows[attempt]?.listeners = [] }
      return rows[attempt]?.listeners ?? []
    }
    guard !listeners.isEmpty else { return }
    var warning = Reeve_V1_TaskWarning()
    warning.reason = reason.code
    warning.leftMillis = grace.milliseconds
    for listener in listeners { listener.post(warning) }
  }

  func ended(_ attempt: AttemptID) {
    guard let row = rows.withLock({ $0.removeValue(forKey: attempt) }) else { return }
    for saver in row.savers { saver.close() }
    for listener in row.listeners { listener.close() }
  }
}
