import Foundation
import GRPCCore
import ReeveAPI
import ReeveGateway
import ReeveModel
import ReeveRuntime
import ReeveWire

// The methods of TaskService that change tasks or reach their nodes.
extension UserCall {
  /// The core resolves all selectors of a command in one turn.
  private static let selectorsMax = 100_000

  func changeTasks(
    _ messages: [Reeve_Api_V1_TaskSelector],
    _ command: OperatorCommand
  ) async throws(Refusal) -> Reeve_Api_V1_ChangeTasksResponse {
    guard !messages.isEmpty else { throw .missing("selectors") }
    guard messages.count <= Self.selectorsMax else {
      throw Refusal(
        .tooLarge,
        field: "selectors",
        "the request has \(messages.count) selectors",
        hint: "send at most \(Self.selectorsMax), or select ranges such as \"tile.1-100\""
      )
    }
    var selectors: [TaskSelector] = []
    for (i, message) in messages.enumerated() {
      do throws(Refusal) { selectors.append(try TaskSelector(message)) } catch {
        throw error.withRequestField.below("selectors[\(i)]")
      }
    }
    var response = Reeve_Api_V1_ChangeTasksResponse()
    do throws(Refusal) {
      response.changedCount = Int32(clamping: try await execute(command, selectors))
    } catch {
      if error.field == "what" { throw error.at("selectors") }
      throw ["job", "task", "user"].contains(error.field)
        ? error.withRequestField.below("selectors") : error.withChangeField
    }
    return response
  }

  func streamLogs(
    _ request: Reeve_Api_V1_StreamLogsRequest,
    to writer: ResponseWriter<Reeve_Api_V1_StreamLogsResponse>
  ) async throws {
    var logRequest = LogFollow(
      task: try await authorized(.readJob, jobID: request.jobID, taskID: request.taskID)
    )
    logRequest.stdout = request.stream != .stderr
    logRequest.stderr = request.stream != .stdout
    logRequest.tail.lines = UInt64(
      try Refusal.check(request.tailLines, in: 0...Int32.max, field: "tail_lines")
    )
    logRequest.tail.bytes = UInt64(
      try Refusal.check(request.tailBytes, in: 0...Int64.max, field: "tail_bytes")
    )
    if request.tailBytes > 0, request.tailLines > 0 {
      throw Refusal.mutuallyExclusive("tail_bytes", and: "tail_lines")
    }
    logRequest.attempt = try AttemptID(requested: request.attemptID)
    let relay = LogRelay(runtime: runtime, logRequest: logRequest, follows: request.follow) {
      let response = Reeve_Api_V1_StreamLogsResponse($0)
      // The relay keeps the output while its encoding waits.
      let held = ConnectionBudget.current?.hold(response.data.count)
      defer { withExtendedLifetime(held) {} }
      try await writer.write(response)
    }
    do { try await relay.run() } catch let refusal as Refusal { throw refusal.withRequestField }
  }

  /// Checks that the caller may read or change a task.
  func authorized(_ action: AccessAction, jobID: String, taskID: String) async throws(Refusal)
    -> TaskSelector
  {
    let selector = try TaskSelector(jobID: jobID, taskID: taskID)
    do throws(Refusal) { return try await cluster.authorize(action, on: selector) } catch {
      throw error.withRequestField
    }
  }
}

extension AttemptID {
  /// Converts the optional field `attempt_id`. An empty one gives `.none`.
  init(requested text: String) throws(Refusal) {
    self = AttemptID(text: text) ?? AttemptID.none
    if self == .none, !text.isEmpty {
      let hint = "use the attempt_id of a task, such as \"1.17\""
      throw Refusal(.invalid, field: "attempt_id", "invalid attempt ID \(text.quoted)", hint: hint)
    }
  }
}

extension TaskSelector {
  /// Converts the required fields `job_id` and `task_id`.
  init(jobID: String, taskID: String) throws(Refusal) {
    guard !jobID.isEmpty else { throw .missing("job_id") }
    guard !taskID.isEmpty else {
      throw .missing("task_id", hint: "the first task without a chosen ID is \"0\"")
    }
    self.init(job: jobID, task: taskID)
  }

  init(_ message: Reeve_Api_V1_TaskSelector) throws(Refusal) {
    self.init(
      job: message.jobID,
      task: message.taskID.isEmpty ? nil : message.taskID,
      state: message.state == .unspecified ? nil : try message.state.modelStates(field: "state")[0].shown,
      label: try TaskTemplate.Variable.label(parsing: message.label),
      user: message.user.isEmpty ? nil : message.user
    )
    guard self != TaskSelector(job: "") else {
      throw Refusal(.invalid, field: "job", "the selector is empty", hint: "set job_id, state, label or user")
    }
    try validate()
  }
}

extension Reeve_Api_V1_StreamLogsResponse {
  fileprivate init(_ event: LogUpdate) {
    self.init()
    switch event {
    case .heartbeat: break
    case .output(let isStderr, let piece):
      data = piece.bytes
      stream = isStderr ? .stderr : .stdout
      attemptID = piece.attempt.description
      offset = Int64(clamping: piece.offset)
      sizeBytes = Int64(clamping: piece.size)
    case .ended(let view, let missingOutput):
      task = Reeve_Api_V1_Task(view)
      if let missingOutput {
        warning = missingOutput.text
        warningError = Reeve_Api_V1_ApiError(missingOutput.withRequestField)
      }
    }
  }
}
