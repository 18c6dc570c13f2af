import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import Synchronization

/// Prints the output of the selected tasks.
struct LogReader: Sendable {
  let client: ClusterClient
  let selector: TaskSelector
  var format: LogLines.Format
  let outagePolicy: OutagePolicy
  var streams = LogStreams.both
  var follows = false
  var isOnlyFailed = false
  /// `nil`: the latest attempt.
  var attempt: AttemptChoice?
  /// Whether each line begins with the name of its task, if there are several.
  var withNames = true
  private let summary = LogSummary()
  private let sharedFiles = SharedOutputFiles()

  /// Tasks whose output is read at the same time, before their turn to be printed.
  private static let readAhead = 16
  /// Tasks that are followed at the same time.
  private static let followedMax = 100
  /// The shortest time between two searches for new tasks.
  private static let taskSearchInterval = Duration.milliseconds(300)
  /// Searches start from the first page again after this time, because page tokens expire after a day.
  private static let tokenAgeMax = Duration.seconds(3_600)
  /// Tasks per page.
  private static let tasksPerPage = 1_000

  init(client: ClusterClient, selector: TaskSelector, format: LogLines.Format, outagePolicy: OutagePolicy) {
    self.client = client
    self.selector = selector
    self.format = format
    self.outagePolicy = outagePolicy
  }

  /// - Returns: The exit status.
  /// - Throws: If there is no output to show, or some of it is missing.
  @concurrent func read() async throws -> Int32 {
    let first = try await client.firstTasks(2, of: selector)
    let canGrow = follows ? try await isOpen : false
    let hasSeveral = first.count > 1 || canGrow
    if hasSeveral, case .id(let id) = attempt {
      throw UsageError(
        "--attempt \(id) belongs to one task, but several are selected",
        hint: "select that task, or use a number such as 1"
      )
    }
    if let rank = format.rank, !hasSeveral { try await check(rank: rank, of: first[0]) }
    var reader = self
    reader.withNames = withNames && hasSeveral
    reader.format.isShared = follows && hasSeveral
    if !hasSeveral, !isOnlyFailed {
      try await reader.read(first[0], into: reader.log(of: first[0], after: nil), outagePolicy)
    } else if follows {
      try await reader.followAll()
    } else {
      try await reader.readAll()
    }
    StandardOutput.flush()
    let hasMatches = try summary.end(isOnlyFailed ? "failed task" : "task", of: selector)
    if let rank = format.rank, format.pattern == nil, !hasMatches {
      StandardError.notice(
        "no line belongs to rank \(rank)",
        hint: "only --per-node and `srun --label` put ranks before lines"
      )
    }
    return !format.isFiltering || hasMatches ? ExitStatus.done : ExitStatus.someFailed
  }

  private func check(rank: Int, of task: Reeve_Api_V1_Task) async throws {
    let count = Int(task.nodeCount) * Int(try await client.task(task.taskID, in: task.jobID).details.perNode)
    if count > 0, rank >= count { throw UsageError.outOfRange("--rank", rank, use: "0 to \(count - 1)") }
  }

  /// Whether tasks can be added to the selection.
  private var isOpen: Bool {
    get async throws {
      guard selector.isWholeJob, TaskSelector.indexed(selector.job) == nil else { return false }
      do { return try await client.job(selector.job).open } catch let refusal as Refusal
        where refusal.code == .notFound && selector.mayNameTasks
      {
        return false
      }
    }
  }

  private func log(of task: Reeve_Api_V1_Task, after previous: Promise<Void>?) -> TaskLog {
    var format = format
    if withNames { format.prefix = "\(task.fullName): " }
    return TaskLog(task.fullName, format, streams, follows: follows, after: previous)
  }

  /// Prints the tasks in their order. The next ones are read meanwhile.
  private func readAll() async throws {
    // Otherwise each reader would announce an outage.
    let silentPolicy = OutagePolicy(limit: outagePolicy.limit)
    var selected = selector
    if isOnlyFailed { selected.state = TaskState.failed.shown }
    try await withThrowingTaskGroup(of: Void.self) { group in
      var next: String? = ""
      var running = 0
      var previous: Promise<Void>?
      while let token = next {
        let page = try await list(selected, from: token)
        next = page.nextPageToken.isEmpty ? nil : page.nextPageToken
        for task in page.tasks {
          guard hasOutput(task) else {
            summary.skip(task)
            continue
          }
          if running < Self.readAhead { running += 1 } else { _ = try await group.next() }
          let log = log(of: task, after: previous)
          previous = log.isOver
          group.addTask { try await read(task, into: log, silentPolicy) }
        }
      }
      try await group.waitForAll()
    }
  }

  /// Prints lines of all tasks as they come, until all have ended.
  private func followAll() async throws {
    let silentPolicy = OutagePolicy(limit: outagePolicy.limit)
    let followedCount = FollowedCount()
    var reader = self
    try await withThrowingDiscardingTaskGroup { group in
      var search = LogSearch()
      var renewed = ContinuousClock.now
      while true {
        let start = ContinuousClock.now
        if start - renewed > Self.tokenAgeMax {
          search.rewind()
          renewed = start
        }
        search.begin()
        var next: String? = search.firstPageToken
        while let token = next {
          let page = try await list(selector, from: token)
          defer { search.endPage(nextToken: page.nextPageToken) }
          next = page.nextPageToken.isEmpty ? nil : page.nextPageToken
          for task in page.tasks {
            let hasRoom = followedCount.count < Self.followedMax
            guard search.considerTask(task, hasOutput: hasOutput(task), hasRoom: hasRoom) else { continue }
            followedCount.add(1)
            group.addTask { [reader] in
              defer { followedCount.add(-1) }
              try await reader.read(task, into: reader.log(of: task, after: nil), silentPolicy)
            }
          }
        }
        // Tasks that start from now on are shown from their beginning.
        reader.format.tail = nil
        if search.isFull { summary.noticeLimit(Self.followedMax) }
        if search.isComplete, try await !isOpen { return }
        // Searching takes at most a tenth of the time.
        try await Task.sleep(for: max(Self.taskSearchInterval, (ContinuousClock.now - start) * 9))
      }
    }
  }

  private func list(_ selector: TaskSelector, from token: String) async throws
    -> Reeve_Api_V1_ListTasksResponse
  {
    var request = Reeve_Api_V1_ListTasksRequest(selector, pageSize: Self.tasksPerPage)
    request.pageToken = token
    request.includeSettings = true
    return try await client.page(request, outagePolicy: outagePolicy)
  }

  private func hasOutput(_ task: Reeve_Api_V1_Task) -> Bool {
    if isOnlyFailed, task.state != .failed { return false }
    return task.hasRun && attempt?.exists(in: task) ?? true && sharedFiles.isFirst(task, streams)
  }

  private func read(_ task: Reeve_Api_V1_Task, into log: TaskLog, _ outagePolicy: OutagePolicy) async throws {
    // Otherwise the next task would wait forever after an error.
    defer { log.isOver.fulfill(()) }
    var logRequest = Reeve_Api_V1_StreamLogsRequest()
    logRequest.jobID = task.jobID
    logRequest.taskID = task.taskID
    logRequest.follow = follows
    if streams != .both { logRequest.stream = streams == .stderr ? .stderr : .stdout }
    // All lines are needed to find the last ones that match.
    if let tail = format.tail {
      logRequest.tailLines = format.isFiltering ? .max : Int32(clamping: max(1, tail))
    }
    if let attempt { logRequest.attemptID = try await find(attempt, of: task) }
    let end = try await client.logs(logRequest, outagePolicy: outagePolicy) { await log.show($0) }
    let matches = await log.end()
    let last = end.task ?? task
    if last.mayLackOutput { summary.notePowerCut(of: last) }
    // Without a chosen attempt, it is enough if other tasks have output.
    let couldNotStart = last.failure.precedesStart && attempt == nil && end.missing != nil
    if attempt == nil, let reason = last.missingInputReason {
      summary.skip(last, because: reason)
    } else if last.hasRun, !couldNotStart {
      summary.add(end, matches: matches)
    } else {
      summary.skip(last, because: end.missing)
    }
  }

  private func find(_ attempt: AttemptChoice, of task: Reeve_Api_V1_Task) async throws -> String {
    let task = try await client.task(task.taskID, in: task.jobID)
    return try attempt.view(in: task).attemptID
  }
}

/// Finds tasks that append to the same files, so that their output is shown once.
private final class SharedOutputFiles: Sendable {
  private let first = Mutex<[[String]: String]>([:])

  /// Whether no earlier task has the same files for the selected streams.
  func isFirst(_ task: Reeve_Api_V1_Task, _ streams: LogStreams) -> Bool {
    guard task.details.appendOutput else { return true }
    let selected = streams == .both ? [false, true] : [streams == .stderr]
    let files = selected.compactMap { task.outputFile(isStderr: $0) }
    guard files.count == selected.count, files.allSatisfy({ $0.hasPrefix("/") }) else { return true }
    return first.withLock { first in
      let key = [task.node] + files
      first[key] = first[key] ?? task.fullName
      return first[key] == task.fullName
    }
  }
}

/// Counts the tasks that are followed.
private final class FollowedCount: Sendable {
  private let value = Atomic<Int>(0)
  var count: Int { value.load(ordering: .relaxed) }
  func add(_ number: Int) { value.add(number, ordering: .relaxed) }
}
