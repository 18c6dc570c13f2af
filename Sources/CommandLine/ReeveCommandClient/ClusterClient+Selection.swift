import GRPCCore
package import ReeveAPI
package import ReeveClient
package import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

// Finds jobs and tasks as the command line selects them.
extension ClusterClient {
  /// The limit of `BatchGetJobs`.
  private static let batchJobsMax = 1_000

  /// Returns the newest jobs that match, at most `limit`. Warnings go to standard error.
  @concurrent package func jobs(_ filter: Reeve_Api_V1_ListJobsRequest, limit: Int) async throws
    -> [Reeve_Api_V1_Job]
  {
    var request = filter
    var matches = [Reeve_Api_V1_Job]()
    repeat {
      request.pageSize = Int32(clamping: limit - matches.count)
      let page = try await call { [request] in try await $0.jobs.listJobs(request, options: $0.options) }
      if request.pageToken.isEmpty { report(page.warnings, to: nil) }
      matches += page.jobs
      request.pageToken = page.nextPageToken
    } while !request.pageToken.isEmpty && matches.count < limit
    return matches
  }

  /// - Throws: `notFound` if one of the jobs doesn't exist.
  @concurrent package func jobs(withIDs ids: [String]) async throws -> [Reeve_Api_V1_Job] {
    var matches: [Reeve_Api_V1_Job] = []
    for start in stride(from: 0, to: ids.count, by: Self.batchJobsMax) {
      let batch = Array(ids[start...].prefix(Self.batchJobsMax))
      matches += try await call {
        try await $0.jobs.batchGetJobs(.with { $0.jobIds = batch }, options: $0.options).jobs
      }
    }
    return matches
  }

  /// Returns the job of each selector. `nil`: one of them names tasks.
  /// - Throws: `notFound` if a text can only mean a job, which doesn't exist.
  @concurrent package func wholeJobs(_ selectors: [TaskSelector]) async throws -> [Reeve_Api_V1_Job]? {
    guard selectors.allSatisfy(\.isWholeJob) else { return nil }
    do {
      return try await jobs(withIDs: selectors.map(\.job))
    } catch let refusal as Refusal
      where [.notFound, .invalid].contains(refusal.code) && selectors.contains(where: \.mayNameTasks)
    {
      return nil
    }
  }

  /// Returns the one task that matches.
  /// - Throws: `notFound` if no task matches, `invalid` if several do.
  @concurrent package func task(_ selector: TaskSelector, details: Bool) async throws -> Reeve_Api_V1_Task {
    let matches = try await firstTasks(2, of: selector, details: details)
    guard matches.count == 1 else {
      throw Refusal(
        .invalid,
        field: "task",
        "\(selector.description.quoted) selects several tasks",
        hint: "name one, such as \(matches[0].fullName)"
      )
    }
    return matches[0]
  }

  /// Returns the first tasks that match, at most `count`, and at least one.
  /// - Throws: `notFound` if no task matches.
  @concurrent package func firstTasks(_ count: Int, of selector: TaskSelector, details: Bool = false)
    async throws -> [Reeve_Api_V1_Task]
  {
    var request = Reeve_Api_V1_ListTasksRequest(selector, pageSize: count)
    request.includeDetails = details
    var matches: [Reeve_Api_V1_Task] = []
    try await readPages(request) { tasks in
      matches += tasks
      return matches.count < count
    }
    guard !matches.isEmpty else {
      throw Refusal(
        .notFound,
        field: "task",
        "no task matches \(selector.description.quoted)",
        hint: "list the jobs with `reeve ps`"
      )
    }
    return Array(matches.prefix(count))
  }

  /// Calls `onPage` with all matching tasks, page by page. The master prepares the next pages meanwhile.
  ///
  /// After an outage, the list continues behind the last page for which `onPage` has returned.
  @concurrent package func tasks(
    _ request: Reeve_Api_V1_ListTasksRequest,
    onPage: @escaping @Sendable ([Reeve_Api_V1_Task]) async throws -> Void
  ) async throws {
    let nextToken = LatestValue<String>()
    try await call { services -> Void in
      // The stream can break after its last page.
      guard nextToken.value != "" else { return }
      var request = request
      request.pageToken = nextToken.value ?? request.pageToken
      try await services.tasks.streamTasks(request, options: services.options) { response in
        for try await page in response.messages {
          try await onPage(page.tasks)
          nextToken.value = page.nextPageToken
        }
      }
    }
  }

  /// Calls `onPage` with the matching tasks, page by page, while it returns `true`.
  ///
  /// Unlike `tasks(_:onPage:)`, it has no open call meanwhile. So `onPage` may be slow, and is never repeated.
  package func readPages(
    _ request: Reeve_Api_V1_ListTasksRequest,
    onPage: ([Reeve_Api_V1_Task]) async throws -> Bool
  ) async throws {
    var request = request
    repeat {
      let response = try await page(request)
      guard try await onPage(response.tasks) else { return }
      request.pageToken = response.nextPageToken
    } while !request.pageToken.isEmpty
  }

  /// Returns one page of tasks. `outagePolicy` replaces the policy for short calls.
  @concurrent package func page(_ request: Reeve_Api_V1_ListTasksRequest, outagePolicy: OutagePolicy? = nil)
    async throws -> Reeve_Api_V1_ListTasksResponse
  {
    guard let outagePolicy else {
      return try await call { try await $0.tasks.listTasks(request, options: $0.options) }
    }
    return try await stream(outagePolicy: outagePolicy) { services, _ -> Reeve_Api_V1_ListTasksResponse? in
      let response = try await services.tasks.listTasks(request, options: services.options)
      return response
    }
  }
}

extension Reeve_Api_V1_TaskSelector {
  init(_ selector: TaskSelector) {
    self.init()
    jobID = selector.job
    taskID = selector.task ?? ""
    user = selector.user ?? ""
    state = Reeve_Api_V1_TaskState.allCases.first { $0.shown == selector.state } ?? .unspecified
    label = selector.label.map { "\($0.name)=\($0.value)" } ?? ""
  }
}

extension Reeve_Api_V1_ListTasksRequest {
  package init(_ selector: TaskSelector, pageSize: Int) {
    self.init()
    let message = Reeve_Api_V1_TaskSelector(selector)
    jobID = message.jobID
    taskID = message.taskID
    label = message.label
    user = message.user
    if message.state != .unspecified { states = [message.state] }
    self.pageSize = Int32(clamping: pageSize)
  }
}

extension Reeve_Api_V1_Job {
  /// The ID and the counts by the states of the journal, for audits of a journal.
  package var journalCounts: (id: JobID, counts: TaskCounts) {
    var counts = TaskCounts()
    let shownCounts = taskCounts
    let states: [(TaskState, Int32)] = [
      (.blocked, shownCounts.blocked), (.queued, shownCounts.queued),
      (.assigned, shownCounts.pending - shownCounts.blocked - shownCounts.queued),
      (.running, shownCounts.running), (.succeeded, shownCounts.completed), (.failed, shownCounts.failed),
      (.cancelled, shownCounts.cancelled - shownCounts.notNeeded), (.skipped, shownCounts.notNeeded),
    ]
    for (state, count) in states { counts[state] = Int(count) }
    return (JobID(jobID), counts)
  }
}
