import GRPCCore
import ReeveAPI
import ReeveModel
import ReeveRuntime

extension PublicMethod {
  private typealias JobRPC = Reeve_Api_V1_JobService.Method

  /// The methods of JobService.
  static var jobService: [PublicMethod] {
    jobSubmissions + jobQueries + jobCommands + BatchJobMethods.all + ScheduleMethods.all + SecretMethods.all
      + AnalysisMethods.all
  }

  private static var jobSubmissions: [PublicMethod] {
    [
      .unary(JobRPC.CreateJob.descriptor, .submit) { (request: Reeve_Api_V1_CreateJobRequest, call) in
        try await call.createJob(request)
      },
      .clientStream(JobRPC.CreateJobFromStream.descriptor, .submit) {
        (requests: RPCAsyncSequence<Reeve_Api_V1_CreateJobFromStreamRequest, any Error>, call) in
        try await call.createJob(from: requests)
      },
      .bidirectional(JobRPC.RunJobs.descriptor, .submit) {
        (
          requests: RPCAsyncSequence<Reeve_Api_V1_CreateJobRequest, any Error>,
          call,
          writer: RPCWriter<Reeve_Api_V1_Job>
        ) in
        for try await request in requests { try await writer.write(call.runJob(request)) }
      },
      .unary(JobRPC.AddTasks.descriptor, .submit) { (request: Reeve_Api_V1_AddTasksRequest, call) in
        try await call.addTasks(request)
      },
    ]
  }

  private static var jobQueries: [PublicMethod] {
    [
      .unary(JobRPC.GetJob.descriptor, .view) { (request: Reeve_Api_V1_GetJobRequest, call) in
        Reeve_Api_V1_Job(try await call.job(request.jobID))
      },
      .unary(JobRPC.GetJobGraph.descriptor, .view) { (request: Reeve_Api_V1_GetJobGraphRequest, call) in
        try await call.graph(ofJob: request.jobID)
      },
      .unary(JobRPC.GetJobStateMap.descriptor, .view) { (request: Reeve_Api_V1_GetJobStateMapRequest, call) in
        let tasksMax = Reeve_Api_V1_JobStateMap.tasksMax
        let start = Int(try Refusal.check(request.startPosition, in: 0...Int32.max, field: "start_position"))
        let limit = try Refusal.check(request.limit, in: 0...tasksMax, field: "limit")
        let end = start + Int(limit == 0 ? tasksMax : limit)
        return try await call.stateMap(ofJob: request.jobID, at: start..<end)
      },
      .unary(JobRPC.ListJobs.descriptor, .view) { (request: Reeve_Api_V1_ListJobsRequest, call) in
        try await buildPage { try await JobListing(request, for: call).response() }
      },
      .serverStream(JobRPC.WatchJob.descriptor, .view) {
        (request: Reeve_Api_V1_WatchJobRequest, call, writer: ResponseWriter<Reeve_Api_V1_Job>) in
        try await call.watch(job: request.jobID) { progress in
          try await writer.write(Reeve_Api_V1_Job(progress))
          return true
        }
      },
    ]
  }

  private static var jobCommands: [PublicMethod] {
    [
      .unary(JobRPC.CancelJob.descriptor, .manageJob) { (request: Reeve_Api_V1_CancelJobRequest, call) in
        Reeve_Api_V1_Job(try await call.apply(.cancel, toJob: request.jobID))
      },
      .unary(JobRPC.RetryJob.descriptor, .manageJob) { (request: Reeve_Api_V1_RetryJobRequest, call) in
        let command = OperatorCommand.retry(
          alsoCancelled: request.includeCancelled,
          alsoCompleted: request.includeCompleted,
          change: try ResourceChange(request.change)
        )
        return Reeve_Api_V1_Job(
          try await call.identified(by: request.requestID).apply(command, toJob: request.jobID)
        )
      },
      .unary(JobRPC.HoldJob.descriptor, .manageJob) { (request: Reeve_Api_V1_HoldJobRequest, call) in
        Reeve_Api_V1_Job(try await call.apply(.hold, toJob: request.jobID))
      },
      .unary(JobRPC.ReleaseJob.descriptor, .manageJob) { (request: Reeve_Api_V1_ReleaseJobRequest, call) in
        Reeve_Api_V1_Job(try await call.apply(.release, toJob: request.jobID))
      },
      .unary(JobRPC.UpdateJob.descriptor, .manageJob) { (request: Reeve_Api_V1_UpdateJobRequest, call) in
        let command = try OperatorCommand.priority(request.priority, isSet: request.hasPriority)
        return Reeve_Api_V1_Job(try await call.apply(command, toJob: request.jobID))
      },
      .unary(JobRPC.CloseJob.descriptor, .manageJob) { (request: Reeve_Api_V1_CloseJobRequest, call) in
        Reeve_Api_V1_Job(try await call.apply(request.completed ? .complete : .close, toJob: request.jobID))
      },
      .unary(JobRPC.DeleteJob.descriptor, .manageJob) { (request: Reeve_Api_V1_DeleteJobRequest, call) in
        try await call.rememberResponse {
          Reeve_Api_V1_Job(
            try await call.apply(request.forget ? .forget : .deleteFiles, toJob: request.jobID)
          )
        }
      },
    ]
  }
}
