import Foundation
import GRPCCore
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire

/// The gRPC service for users and programs. It parses and validates requests outside of the core's thread.
struct SchedulerService: Reeve_V1_Scheduler.SimpleServiceProtocol {
  let gate: LeaderGate

  /// The maximum number of unanswered requests per stream.
  private static let window = 64

  @concurrent func submit(request: Reeve_V1_SubmitRequest, context: ServerContext) async throws
    -> Reeve_V1_SubmitReply
  {
    do throws(Refusal) {
      return Reeve_V1_SubmitReply(await (try gate.enter(context, for: .submit)).submit(request.job).value)
    } catch { return Reeve_V1_SubmitReply(.failure(error)) }
  }

  @concurrent func submitLarge(
    request: RPCAsyncSequence<Reeve_V1_SubmitChunk, any Error>,
    context: ServerContext
  ) async throws -> Reeve_V1_SubmitReply {
    let call = try gate.enter(context, for: .submit)
    let pass = await call.cluster.admitLargeJob()
    defer { pass?.release() }
    var staging = JobStaging()
    for try await chunk in request {
      do {
        guard let spec = try staging.take(chunk) else { continue }
        return Reeve_V1_SubmitReply(await call.submit(spec).value)
      } catch {
        return Reeve_V1_SubmitReply(.failure(Refusal(ofRequest: error)))
      }
    }
    let message =
      "the upload of the job ended before its commit, so nothing was submitted"
    return Reeve_V1_SubmitReply(
      .failure(
        Refusal(.invalid, field: "commit", message, hint: "send the number of tasks as the last chunk")
      )
    )
  }

  @concurrent func submissions(
    request: RPCAsyncSequence<Reeve_V1_SubmitRequest, any Error>,
    response: RPCWriter<Reeve_V1_SubmitReply>,
    context: ServerContext
  ) async throws {
    let call = try gate.enter(context, for: .submit)
    try await answerInOrder(request, response, ask: { call.submit($0.job) }) { Reeve_V1_SubmitReply($0) }
  }

  @concurrent func ask(request: Reeve_V1_Query, context: ServerContext) async throws -> Reeve_V1_Answer {
    if context.peer.process != nil { return Reeve_V1_Answer(try await gate.answerAgent(request)) }
    do {
      let query = try Query(wire: request)
      return Reeve_V1_Answer(await (try gate.enter(context, for: query.action)).cluster.answer(query))
    } catch {
      return Reeve_V1_Answer(.refused(Refusal(ofRequest: error)))
    }
  }

  @concurrent func queries(
    request: RPCAsyncSequence<Reeve_V1_Query, any Error>,
    response: RPCWriter<Reeve_V1_Answer>,
    context: ServerContext
  ) async throws {
    let call = try gate.enter(context, for: .view)
    // Users wait for the answers, and they take little time compared with a million tasks.
    try await answerInOrder(request, response, priority: .high, ask: { call.ask($0) }) {
      Reeve_V1_Answer(await call.cluster.redact(call.runtime.complete($0)))
    }
  }

  @concurrent func order(request: Reeve_V1_OrderRequest, context: ServerContext) async throws
    -> Reeve_V1_OrderReply
  {
    var answer = Reeve_V1_OrderReply()
    do {
      let what = request.what.map { TaskSelector(wire: $0) }
      let command = try OperatorCommand(wire: request)
      // `GuardedCluster` checks the command's own action, so that a rejection is recorded with its object.
      answer.ordered = UInt64(try await gate.enter(context, for: .view).cluster.order(command, what))
    } catch { answer.problem = Reeve_V1_Problem(Refusal(ofRequest: error)) }
    return answer
  }

  @concurrent func resize(request: Reeve_V1_ResizeRequest, context: ServerContext) async throws
    -> Reeve_V1_ResizeReply
  {
    do throws(Refusal) { return try await gate.enter(context, for: .manageJob).resize(request) } catch {
      return Reeve_V1_ResizeReply(.failure(error))
    }
  }

  @concurrent func forgetNode(request: Reeve_V1_ForgetNodeRequest, context: ServerContext) async throws
    -> Reeve_V1_ForgetNodeReply
  {
    var answer = Reeve_V1_ForgetNodeReply()
    do {
      answer.waited = UInt64(try await gate.enter(context, for: .manageCluster).forget(node: request.node))
    } catch { answer.problem = Reeve_V1_Problem(Refusal(ofRequest: error)) }
    return answer
  }

  @concurrent func watch(
    request: Reeve_V1_WatchRequest,
    response: RPCWriter<Reeve_V1_JobProgress>,
    context: ServerContext
  ) async throws {
    let runtime = try gate.enter(context, for: .view).runtime
    let jobs = request.jobs.map { JobID($0) }
    for (i, job) in jobs.enumerated() { try job.validate(field: "jobs[\(i)]") }
    let (number, outbox) = runtime.listen(runtime.watches) { .watchOpened($0, jobs) }
    defer { runtime.leave(runtime.watches, number) }
    while let messages = await outbox.next() {
      for message in messages {
        switch message {
        case .progress(let progress): try await response.write(Reeve_V1_JobProgress(progress))
        case .ended(nil): return
        case .ended(let refusal?): throw refusal
        }
      }
    }
  }

  @concurrent func events(
    request: Reeve_V1_EventsRequest,
    response: RPCWriter<Reeve_V1_Event>,
    context: ServerContext
  ) async throws {
    var topics = Set(request.jobs.map { EventHub.Topic.job(JobID($0)) })
    topics.formUnion(request.tasks.map { EventHub.Topic.task(TaskSelector(wire: $0)) })
    if request.cluster { topics.insert(.cluster) }
    try EventHub.validate(topics)
    let cluster = try gate.enter(context, for: .view).cluster
    let listener = cluster.listen(to: topics)
    defer { cluster.leave(listener) }
    while !Task.isCancelled {
      for event in await cluster.events(for: listener) {
        try await response.write(Reeve_V1_Event(event.content))
      }
    }
  }

  @concurrent func logs(
    request: Reeve_V1_LogsRequest,
    response: RPCWriter<Reeve_V1_LogsReply>,
    context: ServerContext
  ) async throws {
    do {
      let call = try gate.enter(context, for: .readJob)
      let task = TaskSelector(job: request.job, task: request.task.isEmpty ? nil : request.task)
      var wanted = LogFollow(task: try await call.cluster.authorize(.readJob, on: task))
      (wanted.stdout, wanted.stderr) = (request.stdout, request.stderr)
      wanted.attempt = AttemptID(request.attempt)
      wanted.tail.lines = request.lastLines
      try await LogRelay(runtime: call.runtime, wanted: wanted, follows: request.follow) {
        try await response.write(Reeve_V1_LogsReply($0))
      }.run()
    } catch let refusal as Refusal {
      try await response.write(Reeve_V1_LogsReply(problem: refusal))
    }
  }

  /// Reads requests up to the window, and answers them in order.
  @concurrent private func answerInOrder<In: Sendable, Out: Sendable, Value: Sendable>(
    _ requests: RPCAsyncSequence<In, any Error>,
    _ response: RPCWriter<Out>,
    priority: TaskPriority? = nil,
    ask: @escaping @Sendable (In) -> Promise<Value>,
    answer: @escaping @Sendable (Value) async -> Out
  ) async throws {
    let asked = Outbox<Promise<Value>>()
    let room = FlowWindow(Self.window)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask(priority: priority) {
        defer { asked.close() }
        for try await request in requests {
          await room.enter()
          asked.post(ask(request))
        }
      }
      group.addTask(priority: priority) {
        while let replies = await asked.next() {
          for reply in replies {
            let value = await reply.value
            room.leave()
            try await response.write(await answer(value))
          }
        }
      }
      try await group.waitForAll()
    }
  }
}

extension Reeve_V1_SubmitReply {
  fileprivate init(_ result: Result<Submission, Refusal>) {
    self.init()
    switch result {
    case .success(let submission):
      id = submission.id.text
      tasks = UInt64(submission.tasks)
      known = submission.known
    case .failure(let refusal): problem = Reeve_V1_Problem(refusal)
    }
  }
}

extension Reeve_V1_Event {
  fileprivate init(_ content: EventHub.TopicContent) {
    self.init()
    switch content {
    case .cluster(let overview): cluster = Reeve_V1_ClusterOverview(overview)
    case .job(let job): self.job = Reeve_V1_JobProgress(job)
    case .task(let task): self.task = Reeve_V1_TaskViewColumns([task])
    case .problem(let refusal): problem = Reeve_V1_Problem(refusal)
    }
  }
}

extension Reeve_V1_LogsReply {
  fileprivate init(problem: Refusal) {
    self.init()
    self.problem = Reeve_V1_Problem(problem)
  }

  fileprivate init(_ news: LogNews) {
    self.init()
    switch news {
    case .pulse: break
    case .output(let isStderr, let piece):
      data = Data(piece.bytes)
      offset = piece.offset
      size = piece.size
      attempt = piece.attempt.rawValue
      stderr = isStderr
    case .ended(let view, let missing):
      ended = Reeve_V1_TaskViewColumns([view])
      if let missing { self.missing = Reeve_V1_Problem(missing) }
    }
  }
}
