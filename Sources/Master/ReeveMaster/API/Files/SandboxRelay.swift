import GRPCCore
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Passes on the files of an attempt's sandbox, from its node or from the object storage.
struct SandboxRelay: Sendable {
  let attempt: AttemptID
  private let task: TaskView
  private let node: String
  private let runtime: MasterRuntime

  /// A call may break with its tunnel, and a stalled agent may open the next one late.
  private static let triesMax = 25
  private static let pause = Duration.milliseconds(200)

  /// Finds the attempt that the fields of a request name, if the caller may read it.
  init(jobID: String, taskID: String, attemptID: String, for call: UserCall) async throws(Refusal) {
    let requestedAttempt = try AttemptID(requested: attemptID)
    let selector = try await call.authorized(.readJob, jobID: jobID, taskID: taskID)
    runtime = call.runtime
    // Only earlier attempts need the details. For a running task, these cost a call to its node.
    let latest = try await call.task(selector, details: false)
    if latest.started != .none, requestedAttempt == .none || requestedAttempt == latest.attempt {
      task = latest
      attempt = latest.attempt
      node = latest.node
      return
    }
    let detailed = try await call.task(selector, details: true)
    // The node finds a sandbox by its attempt alone, which could belong to another user's task.
    let startedAttempt = detailed.details?.attempts.last {
      $0.started != .none && (requestedAttempt == .none || requestedAttempt == $0.attempt)
    }
    guard let startedAttempt else { throw Self.absence(of: requestedAttempt, in: detailed) }
    task = detailed
    attempt = startedAttempt.attempt
    node = startedAttempt.node
  }

  private static func absence(of attempt: AttemptID, in task: TaskView) -> Refusal {
    let name = task.fullName
    guard attempt == .none || attempt == task.attempt else {
      let hint = "list the latest attempts with `reeve show`"
      return Refusal(.notFound, field: "attempt_id", "attempt \(attempt) of \(name) not found", hint: hint)
    }
    guard task.state.isTerminal else {
      return Refusal(
        .conflict,
        field: "task_id",
        "\(name) hasn't started yet, so it has no files",
        hint: "wait for it"
      )
    }
    let hint = "see why with `reeve explain \(name.shellWord)`"
    return Refusal(.notFound, field: "task_id", "\(name) never ran, so it has no files", hint: hint)
  }

  /// Passes each reply to `send`. Until the first one, it waits for an agent that restarts.
  @concurrent func relay(
    _ request: Reeve_V1_FilesRequest,
    to send: @escaping @Sendable (Reeve_V1_FilesReply) async throws -> Void
  ) async throws {
    // The agent needs the end of the attempt to say whether its files were removed.
    var read = Reeve_V1_ReadLogRequest(task, attempt, on: node, isStderr: false, from: 0)
    read.files = request
    let hasReplied = LatestValue<Bool>()
    for _ in 0..<Self.triesMax {
      do {
        return try await runtime.readLog(read, on: node) { chunk in
          hasReplied.value = true
          try await send(chunk.files)
        }
      } catch let error as RPCError where error.finalCode != nil {
        let message = "\(task.fullName): \(error.message)"
        guard error.finalCode == .notFound else { throw RPCError.nodesUnavailable(message) }
        throw Refusal(.notFound, message)
      } catch {
        // The client continues after its last file.
        if hasReplied.value != nil { throw Refusal(.unavailable, "node \(node) has disconnected") }
      }
      if await runtime.isGone(node: node) {
        throw unreachable("is lost", hint: "start its agent, and try again")
      }
      try await Task.sleep(for: Self.pause)
    }
    throw unreachable("doesn't answer", hint: "try again later")
  }

  private func unreachable(_ reason: String, hint: String) -> RPCError {
    .nodesUnavailable(
      "the files of \(task.fullName) are on node \(node.quoted), which \(reason)",
      hint: hint
    )
  }
}
