import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime

/// Answers `WatchTasks`.
///
/// After each change of the job, it compares a copy of the states with those that the client knows. The core keeps
/// no list of changes, so a slow client costs no memory and only skips states.
struct TaskWatch {
  /// The maximum number of tasks in one message.
  private static let batchSize = 1_000

  private let request: Reeve_Api_V1_WatchTasksRequest
  private let call: UserCall
  private let writer: ResponseWriter<Reeve_Api_V1_WatchTasksResponse>
  private let states: Set<TaskState>
  /// The numbers of the watched tasks, ascending. `nil`: all tasks of the job.
  private var selection: [Range<UInt64>]?
  /// The states that were last seen, for each part of the job.
  private var lastStates: [JobNumber: TaskStates] = [:]
  /// Counts these copies towards the budget, with half a byte for each task.
  private var heldStates: HeldBytes?
  private var hasWritten = false

  init(
    _ request: Reeve_Api_V1_WatchTasksRequest,
    for call: UserCall,
    to writer: ResponseWriter<Reeve_Api_V1_WatchTasksResponse>
  ) throws(Refusal) {
    (self.request, self.call, self.writer) = (request, call, writer)
    states = try TaskScan.states(request.states)
  }

  mutating func run() async throws {
    _ = try await call.job(request.jobID)
    if !request.taskID.isEmpty { selection = try await buildPage { try await selectedNumbers() } }
    try await call.watch(job: request.jobID) { _ in
      var haveEnded = true
      let parts = await call.cluster.copies(.job(JobID(request.jobID)))
      heldStates = ConnectionBudget.current?.holdAnswer(
        parts.reduce(0) { $0 + MemoryLayout<JobCopy>.stride + $1.layout.count / 2 }
      )
      for part in parts {
        try await sendChanges(of: part)
        haveEnded = haveEnded && selection != nil && hasEnded(part)
      }
      // The client learns that the watch has begun, even if no task matches yet.
      if !hasWritten { try await writer.write(Reeve_Api_V1_WatchTasksResponse()) }
      hasWritten = true
      return !haveEnded
    }
  }

  private func selectedNumbers() async throws(Refusal) -> [Range<UInt64>] {
    var filter = Query.TaskFilter(selector: TaskSelector(job: request.jobID, task: request.taskID))
    var ranges: [Range<UInt64>] = []
    while true {
      let (views, next) = try await call.tasks(filter)
      for number in views.map(\.number.rawValue) {
        let start = ranges.last?.upperBound == number ? ranges.removeLast().lowerBound : number
        ranges.append(start..<number + 1)
      }
      guard let next else { return ranges }
      filter.after = next
    }
  }

  /// The indices of the watched tasks in one part of the job.
  private func indices(in part: JobCopy) -> [Range<Int>] {
    guard let selection else { return [0..<part.layout.count] }
    let first = part.firstTask.rawValue
    return selection.map { $0.clamped(to: first..<first + UInt64(part.layout.count)) }
      .filter { !$0.isEmpty }.map { Int($0.lowerBound - first)..<Int($0.upperBound - first) }
  }

  private func hasEnded(_ part: JobCopy) -> Bool {
    let seenStates = lastStates[part.number] ?? part.states
    return indices(in: part).allSatisfy { $0.allSatisfy { seenStates[$0].isTerminal } }
  }

  private mutating func sendChanges(of part: JobCopy) async throws {
    let oldStates = lastStates.updateValue(part.states, forKey: part.number)
    var batch: [TaskNumber] = []
    for range in indices(in: part) {
      for index in part.states.changes(in: range, since: oldStates, to: states).joined() {
        batch.append(TaskNumber(part.firstTask.rawValue + UInt64(index)))
        if batch.count == Self.batchSize {
          try await send(batch, of: part)
          batch.removeAll()
        }
      }
    }
    if !batch.isEmpty { try await send(batch, of: part) }
  }

  private mutating func send(_ numbers: [TaskNumber], of part: JobCopy) async throws {
    var unsent = numbers
    let writer = writer
    while !unsent.isEmpty { try await writer.writePage { try await takePage(from: &unsent, of: part) } }
  }

  /// `nil`: no task of the page is in a wanted state any more.
  private mutating func takePage(from numbers: inout [TaskNumber], of part: JobCopy) async throws
    -> Reeve_Api_V1_WatchTasksResponse?
  {
    let views = await call.cluster.views(of: numbers)
    let page = try await call.firstPage(of: views, withDetails: request.includeDetails)
    numbers = views.dropFirst(page.count).map(\.number)
    var response = Reeve_Api_V1_WatchTasksResponse()
    for view in page {
      // The views can be newer than the copy. Without this, the next comparison would send them again.
      let index = Int(view.number.rawValue - part.firstTask.rawValue)
      lastStates[part.number]?[index] = view.state
      lastStates[part.number]?.setHeld(view.isHeld, at: index..<index + 1)
      if states.contains(view.state) { response.tasks.append(Reeve_Api_V1_Task(view)) }
    }
    guard !response.tasks.isEmpty else { return nil }
    hasWritten = true
    return response
  }
}

extension TaskStates {
  /// Finds the tasks in a wanted state whose state or hold flag differs from `oldStates`. `nil`: all tasks are new.
  fileprivate func changes(
    in range: Range<Int>,
    since oldStates: TaskStates?,
    to targetStates: Set<TaskState>
  ) -> [Range<
    Int
  >] {
    var (changes, start) = ([Range<Int>](), range.lowerBound)
    while start < range.upperBound {
      let newRange = run(in: start..<range.upperBound)
      while start < newRange.indices.upperBound {
        let previousRange = oldStates?.run(in: start..<newRange.indices.upperBound)
        let indices = previousRange?.indices ?? newRange.indices
        let isSame = previousRange?.state == newRange.state && previousRange?.isHeld == newRange.isHeld
        if !isSame, targetStates.contains(newRange.state) { changes.append(indices) }
        start = indices.upperBound
      }
    }
    return changes
  }
}
