import GRPCCore
import ReeveAPI
import ReeveModel
import ReeveRuntime

extension PublicMethod {
  private typealias TaskRPC = Reeve_Api_V1_TaskService.Method

  /// The methods of TaskService.
  static var taskService: [PublicMethod] { taskQueries + taskCommands + attemptCommands }

  private static var taskQueries: [PublicMethod] {
    [
      .unary(TaskRPC.GetTask.descriptor, .view) { (request: Reeve_Api_V1_GetTaskRequest, call) in
        let selector = try TaskSelector(jobID: request.jobID, taskID: request.taskID)
        return Reeve_Api_V1_Task(try await call.task(selector, details: true))
      },
      .unary(TaskRPC.ListTasks.descriptor, .view) { (request: Reeve_Api_V1_ListTasksRequest, call) in
        try await buildPage { try await TaskListing(request, for: call).response(for: request.pageToken) }
      },
      .serverStream(TaskRPC.StreamTasks.descriptor, .view) {
        (request: Reeve_Api_V1_ListTasksRequest, call, writer: ResponseWriter<Reeve_Api_V1_ListTasksResponse>)
        in
        let listing = try TaskListing(request, for: call)
        var token = request.pageToken
        repeat {
          try await writer.writePage {
            let response = try await listing.response(for: token)
            token = response.nextPageToken
            return response
          }
        } while !token.isEmpty
      },
      .serverStream(TaskRPC.StreamRecords.descriptor, .view) {
        (
          request: Reeve_Api_V1_StreamRecordsRequest,
          call,
          writer: ResponseWriter<Reeve_Api_V1_StreamRecordsResponse>
        ) in
        try await RecordStream(request, for: call, to: writer).run()
      },
      .serverStream(TaskRPC.WatchTasks.descriptor, .view) {
        (
          request: Reeve_Api_V1_WatchTasksRequest,
          call,
          writer: ResponseWriter<Reeve_Api_V1_WatchTasksResponse>
        ) in
        var watch = try TaskWatch(request, for: call, to: writer)
        try await watch.run()
      },
      .serverStream(TaskRPC.StreamLogs.descriptor, .readJob) {
        (
          request: Reeve_Api_V1_StreamLogsRequest,
          call,
          writer: ResponseWriter<Reeve_Api_V1_StreamLogsResponse>
        ) in
        try await call.streamLogs(request, to: writer)
      },
      .unary(TaskRPC.ExplainTask.descriptor, .view) { (request: Reeve_Api_V1_ExplainTaskRequest, call) in
        let selector = try TaskSelector(jobID: request.jobID, taskID: request.taskID)
        return Reeve_Api_V1_Explanation(try await call.explanation(of: selector))
      },
    ]
  }

  private static var taskCommands: [PublicMethod] {
    [
      .unary(TaskRPC.ResizeTasks.descriptor, .manageJob) { (request: Reeve_Api_V1_ResizeTasksRequest, call) in
        try await call.rememberResponse { try await call.resizeTasks(request) }
      },
      .unary(TaskRPC.CancelTasks.descriptor, .manageJob) { (request: Reeve_Api_V1_CancelTasksRequest, call) in
        try await call.changeTasks(request.selectors, .cancel)
      },
      .unary(TaskRPC.RetryTasks.descriptor, .manageJob) { (request: Reeve_Api_V1_RetryTasksRequest, call) in
        let command = OperatorCommand.retry(
          alsoCancelled: request.includeCancelled,
          alsoCompleted: request.includeCompleted,
          change: try ResourceChange(request.change)
        )
        return try await call.identified(by: request.requestID).changeTasks(request.selectors, command)
      },
      .unary(TaskRPC.HoldTasks.descriptor, .manageJob) { (request: Reeve_Api_V1_HoldTasksRequest, call) in
        try await call.changeTasks(request.selectors, .hold)
      },
      .unary(TaskRPC.ReleaseTasks.descriptor, .manageJob) {
        (request: Reeve_Api_V1_ReleaseTasksRequest, call) in
        try await call.changeTasks(request.selectors, .release)
      },
      .unary(TaskRPC.UpdateTasks.descriptor, .manageJob) { (request: Reeve_Api_V1_UpdateTasksRequest, call) in
        try await call.changeTasks(request.selectors, OperatorCommand(request))
      },
    ]
  }

  private static var attemptCommands: [PublicMethod] {
    [
      .unary(TaskRPC.RequeueTasks.descriptor, .manageJob) {
        (request: Reeve_Api_V1_RequeueTasksRequest, call) in
        try await call.changeTasks(request.selectors, .requeue(alsoEnded: request.includeEnded))
      },
      .unary(TaskRPC.SignalTasks.descriptor, .manageJob) { (request: Reeve_Api_V1_SignalTasksRequest, call) in
        let signal = try TaskSignal(request)
        // A caller can see a task run before its start is reported. The command reports wrong selectors.
        if request.selectors.count == 1 {
          _ = try? await call.activeTasks(TaskSelector(request.selectors[0]))
        }
        return try await call.changeTasks(request.selectors, .signal(signal))
      },
    ]
  }
}

extension TaskSignal {
  fileprivate init(_ request: Reeve_Api_V1_SignalTasksRequest) throws(Refusal) {
    let number =
      request.target == .unspecified ? Target.command.rawValue : UInt8(clamping: request.target.rawValue)
    guard let target = Target(rawValue: number) else {
      throw Refusal(
        .invalid,
        field: "target",
        "unknown target \(request.target.rawValue)",
        hint: "use a value of SignalTarget"
      )
    }
    try self.init(parsing: request.signal, to: target)
  }
}

extension OperatorCommand {
  fileprivate init(_ request: Reeve_Api_V1_UpdateTasksRequest) throws(Refusal) {
    guard request.hasSettings else {
      self = try .priority(request.priority, isSet: request.hasPriority)
      return
    }
    guard !request.hasPriority else { throw .mutuallyExclusive("settings", and: "priority") }
    do throws(Refusal) { self = .update(try SettingsChange(request.settings)) } catch {
      throw error.below("settings")
    }
  }
}

extension SettingsChange {
  fileprivate init(_ settings: Reeve_Api_V1_TaskSettings) throws(Refusal) {
    self.init()
    if settings.hasName { name = settings.name }
    if settings.hasComment { comment = settings.comment }
    if settings.hasAccount { account = settings.account }
    if settings.hasQos { qos = settings.qos }
    if settings.hasPartition { partition = settings.partition }
    if settings.hasBeginTime { beginTime = try WallTime(settings.beginTime, field: "begin_time") }
    if settings.hasExcludedNodes { excludedNodes = settings.excludedNodes.names }
    if settings.hasMaxParallel {
      let limits = 0...Int32(Limits.arrayIndex)
      parallel = UInt32(try Refusal.check(settings.maxParallel, in: limits, field: "max_parallel"))
    }
    if settings.hasDependencies {
      dependencies = try settings.dependencies.dependencies.map { message throws(Refusal) in
        guard !message.jobID.isEmpty else { throw .missing("dependencies.job_id") }
        return try ExternalDependency(message, entry: 0)
      }
      isSingleton = settings.dependencies.singleton
    }
    try validate()
  }
}
