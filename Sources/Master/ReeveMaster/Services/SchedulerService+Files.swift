import GRPCCore
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire

// Passes on the files of a sandbox from its node.
extension UserCall {
  /// How long an agent may take to restart.
  private static let patience = Duration.seconds(5)
  private static let pause = Duration.milliseconds(200)

  @concurrent func files(
    _ request: Reeve_V1_LogsRequest,
    to response: RPCWriter<Reeve_V1_LogsReply>
  ) async throws {
    let replies = LatestValue<Bool>()
    let end = ContinuousClock.now + Self.patience
    while true {
      do {
        return try await relay(request, to: response, replies)
      } catch let error as Refusal {
        return try await response.write(Reeve_V1_LogsReply(problem: error))
      } catch {
        // The client continues after its last file.
        if replies.value != nil { throw Refusal(.unavailable, "node \(request.files.node) has disconnected") }
      }
      guard ContinuousClock.now < end else {
        let refusal = request.unreachable("doesn't answer", hint: "try again later")
        return try await response.write(Reeve_V1_LogsReply(problem: refusal))
      }
      try await Task.sleep(for: Self.pause)
    }
  }

  /// - Throws: `Refusal` if another try doesn't help.
  private func relay(
    _ request: Reeve_V1_LogsRequest,
    to response: RPCWriter<Reeve_V1_LogsReply>,
    _ replies: LatestValue<Bool>
  ) async throws {
    let task = try await task(of: request)
    let attempt = AttemptID(request.attempt)
    // The node finds a sandbox by its attempt, which could belong to another user's task.
    let attempts = [task.attempt] + (task.details?.attempts.map(\.attempt) ?? [])
    guard caller.ownsAllJobs || attempts.contains(attempt) else {
      throw Refusal(
        .notFound,
        field: "attempt",
        "attempt \(attempt) of \(task.job)/\(task.name) not found",
        hint: "list the latest attempts with `reeve show`"
      )
    }
    let node = request.files.node
    // The agent needs the end of the attempt to say whether its files were removed.
    var read = Reeve_V1_ReadLogRequest(task, attempt, on: node, isStderr: false, from: 0)
    read.files = request.files
    do {
      try await runtime.readLog(read, on: node, at: await runtime.address(ofNode: node)) { chunk in
        var reply = Reeve_V1_LogsReply()
        reply.files = chunk.files
        try await response.write(reply)
        replies.value = true
      }
    } catch let error as RPCError where error.finalCode != nil {
      throw Refusal(error.finalCode ?? .notFound, "\(request.job)/\(request.task): \(error.message)")
    } catch {
      if replies.value == nil, await runtime.isGone(node: node) {
        throw request.unreachable("is lost", hint: "start its agent, and try again")
      }
      // An unknown address is a `Refusal`, but another try may help.
      throw RPCError(code: .unavailable, message: "\(error)")
    }
  }

  private func task(of request: Reeve_V1_LogsRequest) async throws(Refusal) -> TaskView {
    let selector = try await cluster.authorize(
      .readJob,
      on: TaskSelector(job: request.job, task: request.task)
    )
    try selector.validateNamed()
    let query = Query.tasks(Query.TaskFilter(what: selector, limit: 1, details: true))
    switch runtime.complete(await runtime.look(runtime.answers) { .asked($0, query) }.value) {
    case .tasks(let tasks, _) where !tasks.isEmpty: return tasks[0]
    case .refused(let refusal): throw refusal
    default:
      throw Refusal(
        .notFound,
        field: "task",
        "task \(selector.description) not found",
        hint: "list the jobs with `reeve ps`"
      )
    }
  }
}

extension Reeve_V1_LogsRequest {
  fileprivate func unreachable(_ reason: String, hint: String) -> Refusal {
    Refusal(
      .unavailable,
      "the files of \(job)/\(task) are on node \(files.node.quoted), which \(reason)",
      hint: hint
    )
  }
}
