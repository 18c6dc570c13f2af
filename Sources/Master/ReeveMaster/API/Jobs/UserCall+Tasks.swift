import Foundation
import GRPCCore
import ReeveAPI
import ReeveGateway
import ReeveModel
import ReeveWire

// The methods of TaskService that change tasks or reach their nodes.
extension UserCall {
  /// The core resolves all selectors of a command in one turn.
  private static let selectorsMax = 100_000

  func changeTasks(
    _ messages: [Reeve_Api_V1_TaskSelector],
    _ command: OperatorCommand,
    requestID: String = ""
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
      response.changedCount = Int32(clamping: try await apply(command, to: selectors, requestID: requestID))
    } catch {
      if error.field == "what" { throw error.at("selectors") }
      throw ["job", "task", "user"].contains(error.field) ? error.withRequestField.below("selectors") : error
    }
    return response
  }

  func resizeTask(_ request: Reeve_Api_V1_ResizeTaskRequest) async throws -> Reeve_Api_V1_ResizeTaskResponse {
    let change = try ResourceChange(request)
    let selector = try await authorized(.manageJob, jobID: request.jobID, taskID: request.taskID)
    let task = try await task(selector, details: false)
    guard task.state == .running else {
      throw Refusal(
        .conflict,
        field: "task_id",
        "task \(selector.description.quoted) is \(task.state.shown)",
        hint: "resize it while it runs"
      )
    }
    var wire = Reeve_V1_ResizeRequest()
    (wire.attempt, wire.node, wire.change) = (
      task.attempt.rawValue, task.node, Reeve_V1_ResourceChange(change)
    )
    let reply: Reeve_V1_ResizeReply
    do throws(Refusal) { reply = try await resize(wire) } catch {
      // The node only reports that it has too little free. Trying again can't help if it is too small.
      if error.code == .unavailable { try await check(change, of: task, rejection: error) }
      throw error.field == "attempt" ? error.at("task_id") : error.withRequestField
    }
    var response = Reeve_Api_V1_ResizeTaskResponse()
    response.resources = Reeve_Api_V1_Resources(try Resources(wire: reply.resources))
    return response
  }

  /// Rejects a change after which the task would be larger than its whole node.
  private func check(_ change: ResourceChange, of task: TaskView, rejection: Refusal) async throws(Refusal) {
    guard case .nodes(let nodes) = await cluster.answer(.nodes),
      let total = nodes.first(where: { $0.status.name == task.node })?.status.total
    else { return }
    let newResources = change.applied(to: task.resources)
    let excesses = [
      ("cpus", newResources.cpuMillis > total.cpuMillis, "\(Quantity.text(cpuMillis: total.cpuMillis)) CPUs"),
      ("memory_bytes", newResources.memory > total.memory, "\(Quantity.text(bytes: total.memory)) of memory"),
      ("disk_bytes", newResources.disk > total.disk, "\(Quantity.text(bytes: total.disk)) of disk space"),
    ]
    for (field, isExceeded, amount) in excesses where isExceeded {
      throw Refusal(
        .conflict,
        field: field,
        rejection.message,
        hint:
          "node \(task.node.quoted) has only \(amount) in total, so request less, or submit the task again"
      )
    }
  }

  func streamLogs(
    _ request: Reeve_Api_V1_StreamLogsRequest,
    to writer: RPCWriter<Reeve_Api_V1_StreamLogsResponse>
  ) async throws {
    var logRequest = LogFollow(
      task: try await authorized(.readJob, jobID: request.jobID, taskID: request.taskID)
    )
    (logRequest.stdout, logRequest.stderr) = (request.stream != .stderr, request.stream != .stdout)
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
      try await writer.write(Reeve_Api_V1_StreamLogsResponse($0))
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
    guard self == .none, !text.isEmpty else { return }
    let hint = "use the attempt_id of a task, such as \"1.17\""
    throw Refusal(.invalid, field: "attempt_id", "invalid attempt ID \(text.quoted)", hint: hint)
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

  fileprivate init(_ message: Reeve_Api_V1_TaskSelector) throws(Refusal) {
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

extension ResourceChange {
  fileprivate init(_ request: Reeve_Api_V1_ResizeTaskRequest) throws(Refusal) {
    func amount(_ field: String, to value: Int64?, by added: Int64?) throws(Refusal) -> Amount? {
      if value != nil, added != nil { throw .mutuallyExclusive("added_\(field)", and: field) }
      if let added { return .by(try Refusal.check(added, in: Limits.freeAmounts, field: "added_\(field)")) }
      guard let value else { return nil }
      return .to(try Refusal.check(value, in: Limits.amounts, field: field))
    }
    self.init()
    cpuMillis = try amount(
      "cpus",
      to: request.hasCpus ? Quantity.cpuMillis(cpus: request.cpus, field: "cpus") : nil,
      by: request.hasAddedCpus ? Quantity.cpuMillis(cpus: request.addedCpus, field: "added_cpus") : nil
    )
    memory = try amount(
      "memory_bytes",
      to: request.hasMemoryBytes ? request.memoryBytes : nil,
      by: request.hasAddedMemoryBytes ? request.addedMemoryBytes : nil
    )
    disk = try amount(
      "disk_bytes",
      to: request.hasDiskBytes ? request.diskBytes : nil,
      by: request.hasAddedDiskBytes ? request.addedDiskBytes : nil
    )
    guard self != ResourceChange() else {
      throw Refusal(.invalid, field: "cpus", "no amount is set", hint: "set cpus, memory_bytes or disk_bytes")
    }
  }
}

extension Reeve_Api_V1_StreamLogsResponse {
  fileprivate init(_ event: LogUpdate) {
    self.init()
    switch event {
    case .heartbeat: break
    case .output(let isStderr, let piece):
      data = Data(piece.bytes)
      stream = isStderr ? .stderr : .stdout
      attemptID = piece.attempt.description
      offset = Int64(clamping: piece.offset)
      sizeBytes = Int64(clamping: piece.size)
    case .ended(let view, let missingOutput):
      task = Reeve_Api_V1_Task(view)
      if let missingOutput {
        (warning, warningError) = (missingOutput.text, Reeve_Api_V1_ApiError(missingOutput.withRequestField))
      }
    }
  }
}
