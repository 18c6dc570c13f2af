import Foundation
import GRPCCore
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire

/// The gRPC service for users and programs. It parses and validates requests outside of the core's thread.
struct SchedulerService: Reeve_V1_Scheduler.SimpleServiceProtocol {
  let cluster: LeaderAPI
  let feed: EventHub

  private var runtime: MasterRuntime { cluster.runtime }

  /// The maximum number of unanswered requests per stream.
  private static let window = 64

  @concurrent func submit(request: Reeve_V1_SubmitRequest, context: ServerContext) async throws
    -> Reeve_V1_SubmitReply
  {
    Reeve_V1_SubmitReply(await submit(request.job).value)
  }

  @concurrent func submitLarge(
    request: RPCAsyncSequence<Reeve_V1_SubmitChunk, any Error>,
    context: ServerContext
  ) async throws -> Reeve_V1_SubmitReply {
    var staging = JobStaging()
    for try await chunk in request {
      do {
        guard let spec = try staging.take(chunk) else { continue }
        return Reeve_V1_SubmitReply(await submit(spec).value)
      } catch {
        return Reeve_V1_SubmitReply(.failure(Refusal(ofRequest: error)))
      }
    }
    let message =
      "the job ended before its commit, and nothing changed. Send how many tasks it has as the last chunk."
    return Reeve_V1_SubmitReply(.failure(Refusal(.invalid, field: "commit", message)))
  }

  @concurrent func submissions(
    request: RPCAsyncSequence<Reeve_V1_SubmitRequest, any Error>,
    response: RPCWriter<Reeve_V1_SubmitReply>,
    context: ServerContext
  ) async throws {
    try await answerInOrder(request, response, ask: { submit($0.job) }) { Reeve_V1_SubmitReply($0) }
  }

  @concurrent func ask(request: Reeve_V1_Query, context: ServerContext) async throws -> Reeve_V1_Answer {
    if context.peer.process != nil {
      guard case .fileNeeds = request.question else {
        throw Refusal(.denied, field: "certificate", "Agents may only ask which files are still needed.")
      }
    }
    do { return Reeve_V1_Answer(await runtime.answer(try Query(wire: request))) } catch {
      return Reeve_V1_Answer(.refused(Refusal(ofRequest: error)))
    }
  }

  @concurrent func queries(
    request: RPCAsyncSequence<Reeve_V1_Query, any Error>,
    response: RPCWriter<Reeve_V1_Answer>,
    context: ServerContext
  ) async throws {
    // Users wait for the answers, and they take little time compared with a million tasks.
    try await answerInOrder(request, response, priority: .high, ask: { ask($0) }) { [runtime] in
      Reeve_V1_Answer(runtime.complete($0))
    }
  }

  @concurrent func order(request: Reeve_V1_OrderRequest, context: ServerContext) async throws
    -> Reeve_V1_OrderReply
  {
    var answer = Reeve_V1_OrderReply()
    do {
      let what = request.what.map { TaskSelector(wire: $0) }
      answer.ordered = UInt64(try await cluster.order(try OperatorCommand(wire: request), what))
    } catch { answer.problem = Reeve_V1_Problem(Refusal(ofRequest: error)) }
    return answer
  }

  @concurrent func resize(request: Reeve_V1_ResizeRequest, context: ServerContext) async throws
    -> Reeve_V1_ResizeReply
  {
    do throws(Refusal) { return try await runtime.resize(request) } catch {
      return Reeve_V1_ResizeReply(.failure(error))
    }
  }

  @concurrent func forgetNode(request: Reeve_V1_ForgetNodeRequest, context: ServerContext) async throws
    -> Reeve_V1_ForgetNodeReply
  {
    var answer = Reeve_V1_ForgetNodeReply()
    do {
      try TaskName.validate(request.node, of: "node", field: "node")
      let count = try await runtime.ask(runtime.forgets, { .forgetRequested($0, node: request.node) }).value
        .get()
      answer.waited = UInt64(count)
    } catch { answer.problem = Reeve_V1_Problem(Refusal(ofRequest: error)) }
    return answer
  }

  @concurrent func watch(
    request: Reeve_V1_WatchRequest,
    response: RPCWriter<Reeve_V1_JobProgress>,
    context: ServerContext
  ) async throws {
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
    let listener = feed.listen(to: topics, after: 0)
    defer { feed.leave(listener) }
    while !Task.isCancelled {
      for event in await listener.next() { try await response.write(Reeve_V1_Event(event.said)) }
    }
  }

  @concurrent func logs(
    request: Reeve_V1_LogsRequest,
    response: RPCWriter<Reeve_V1_LogsReply>,
    context: ServerContext
  ) async throws {
    if request.hasFiles { return try await files(request, to: response) }
    var wanted = LogFollow(
      task: TaskSelector(job: request.job, task: request.task.isEmpty ? nil : request.task)
    )
    (wanted.stdout, wanted.stderr) = (request.stdout, request.stderr)
    wanted.attempt = AttemptID(request.attempt)
    wanted.tail.lines = request.lastLines
    let relay = LogRelay(runtime: runtime, wanted: wanted, follows: request.follow) {
      try await response.write(Reeve_V1_LogsReply($0))
    }
    do { try await relay.run() } catch let refusal as Refusal {
      try await response.write(Reeve_V1_LogsReply(problem: refusal))
    }
  }

  private func submit(_ wire: Reeve_V1_JobSpec) -> Promise<Result<Submission, Refusal>> {
    do {
      return submit(try JobSpec(wire: wire))
    } catch {
      let reply = Promise<Result<Submission, Refusal>>()
      reply.give(.failure(Refusal(ofRequest: error)))
      return reply
    }
  }

  private func submit(_ spec: JobSpec) -> Promise<Result<Submission, Refusal>> {
    let reply = Promise<Result<Submission, Refusal>>()
    do {
      try spec.validate()
      runtime.submit(spec, reply)
    } catch {
      reply.give(.failure(error))
    }
    return reply
  }

  private func ask(_ wire: Reeve_V1_Query) -> Promise<Answer> {
    do {
      let query = try Query(wire: wire)
      try query.validate()
      return runtime.look(runtime.answers) { .asked($0, query) }
    } catch {
      let reply = Promise<Answer>()
      reply.give(.refused(Refusal(ofRequest: error)))
      return reply
    }
  }

  /// Reads requests up to the window, and answers them in order.
  @concurrent private func answerInOrder<In: Sendable, Out: Sendable, Value: Sendable>(
    _ requests: RPCAsyncSequence<In, any Error>,
    _ response: RPCWriter<Out>,
    priority: TaskPriority? = nil,
    ask: @escaping @Sendable (In) -> Promise<Value>,
    answer: @escaping @Sendable (Value) -> Out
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
            try await response.write(answer(value))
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
  fileprivate init(_ said: EventHub.Said) {
    self.init()
    switch said {
    case .cluster(let overview): cluster = Reeve_V1_ClusterOverview(overview)
    case .job(let job): self.job = Reeve_V1_JobProgress(job)
    case .task(let task): self.task = Reeve_V1_TaskViewColumns([task])
    case .problem(let refusal): problem = Reeve_V1_Problem(refusal)
    }
  }
}

extension Reeve_V1_LogsReply {
  init(problem: Refusal) {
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
