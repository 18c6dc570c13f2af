import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

/// Waits for jobs, or for some of their tasks.
struct SelectionWait: Sendable {
  var quiet = false
  var printsJSON = false
  var timeout: Duration?

  /// The master reports the end of a job, but tasks need queries.
  private static let queryInterval = Duration.milliseconds(500)

  /// - Returns: The exit status.
  @concurrent func perform(for selectors: [TaskSelector], _ client: ClusterClient) async throws -> Int32 {
    guard let jobs = try await client.wholeJobs(selectors) else {
      return try await awaitTasks(selectors, client)
    }
    // A job can have several names.
    var numbers: Set<Int64> = []
    let ids = zip(selectors, jobs).filter { numbers.insert($1.number).inserted }.map { JobID($0.0.job) }
    var wait = JobWait(jobs: ids, quiet: quiet || printsJSON)
    wait.timeout = timeout
    wait.onEnd = { jobs in
      for job in jobs where printsJSON { StandardOutput.write(JSON.line(.object(JobRow(job).fields)) + "\n") }
    }
    return try await wait.perform(client)
  }

  private func awaitTasks(_ selectors: [TaskSelector], _ client: ClusterClient) async throws -> Int32 {
    // A label that no task has is an error.
    for selector in selectors { _ = try await client.firstTasks(1, of: selector) }
    let deadline = timeout.map { ContinuousClock.now + $0 }
    for selector in selectors {
      while try await hasUnfinishedTasks(selector, client) {
        if let deadline, .now >= deadline {
          StandardError.notice("timed out, but the tasks continue", hint: "repeat the command to wait again")
          return ExitStatus.timedOut
        }
        try await Task.sleep(for: Self.queryInterval)
      }
    }
    var names: Set<String> = []
    var lastStatus = ExitStatus.done
    var failures: [Reeve_Api_V1_Task] = []
    for selector in selectors {
      try await client.readPages(.init(selector, pageSize: 1_000)) { tasks in
        for task in tasks where names.insert(task.fullName).inserted {
          if printsJSON { StandardOutput.write(JSON.line(.object(TaskRow(task).fields)) + "\n") }
          lastStatus = ExitStatus.of(task: task.failure.outcome, reason: task.failure, status: task.status)
          if lastStatus != ExitStatus.done, failures.count < FailureReport.tasksMax { failures.append(task) }
        }
        return true
      }
    }
    if !quiet, !printsJSON { try await report(failures.filter { $0.state == .failed }, client) }
    return names.count == 1 || failures.isEmpty ? lastStatus : ExitStatus.someFailed
  }

  private func hasUnfinishedTasks(_ selector: TaskSelector, _ client: ClusterClient) async throws -> Bool {
    var request = Reeve_Api_V1_ListTasksRequest(selector, pageSize: 1)
    request.states = [.pending, .running]
    repeat {
      let page = try await client.page(request, outagePolicy: OutagePolicy())
      if !page.tasks.isEmpty { return true }
      request.pageToken = page.nextPageToken
    } while !request.pageToken.isEmpty
    return false
  }

  private func report(_ failures: [Reeve_Api_V1_Task], _ client: ClusterClient) async throws {
    var detailed: [Reeve_Api_V1_Task] = []
    for task in failures { detailed.append(try await client.task(task.taskID, in: task.jobID)) }
    for line in FailureReport(detailed).lines { StandardError.write(line + "\n") }
  }
}
