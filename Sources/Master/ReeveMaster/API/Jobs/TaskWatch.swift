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
  /// The memory for the states of a part, apart from its tasks.
  private static let partBytes = 128

  private let request: Reeve_Api_V1_WatchTasksRequest
  private let call: UserCall
  private let writer: ResponseWriter<Reeve_Api_V1_WatchTasksResponse>
  private let states: Set<TaskState>
  /// The numbers of the watched tasks, ascending. `nil`: all tasks of the job.
  private var selection: [Range<UInt64>]?
  /// The states that were last seen, by the first task of each part. Parts that have left the core are dropped.
  private var lastStates: [TaskNumber: TaskStates] = [:]
  /// The last task of the parts that were seen.
  private var lastTask = TaskNumber(0)
  /// Counts these copies towards the budget, with half a byte for each task.
  private var heldStates: HeldBytes?
  private var hasWritten = false

  init(
    _ request: Reeve_Api_V1_WatchTasksRequest,
    for call: UserCall,
    to writer: ResponseWriter<Reeve_Api_V1_WatchTasksResponse>
  ) throws(Refusal) {
    self.request = request
    self.call = call
    self.writer = writer
    states = try TaskScan.states(request.states)
  }

  mutating func run() async throws {
    _ = try await call.job(request.jobID)
    if !request.taskID.isEmpty { selection = try await buildPage { try await selectedNumbers() } }
    if let first = selection?.first { lastTask = TaskNumber(first.lowerBound - 1) }
    try await call.watch(job: request.jobID) { job in
      for part in await knownParts(of: job) { try await sendChanges(of: part) }
      var filter = PartFilter()
      filter.after = lastTask
      // The selected tasks are in one part.
      if selection != nil { filter.limit = 1 }
      if selection == nil || lastStates.isEmpty {
        try await call.forEachPart(of: job, filter) { part in
          try await sendChanges(of: part)
          lastTask = part.lastTask
          return selection == nil
        }
      }
      heldStates = ConnectionBudget.current?.holdAnswer(
        lastStates.values.reduce(0) { $0 + Self.partBytes + $1.count / 2 }
      )
      // The client learns that the watch has begun, even if no task matches yet.
      if !hasWritten { try await writer.write(Reeve_Api_V1_WatchTasksResponse()) }
      hasWritten = true
      return selection == nil || !lastStates.allSatisfy { hasEnded($0.value, from: $0.key) }
    }
  }

  /// Copies the parts up to `lastTask` that may have changed. One may have ended and left the core since it was seen.
  private mutating func knownParts(of job: JobProgress) async -> [JobCopy] {
    guard !lastStates.isEmpty || selection == nil && lastTask != TaskNumber(0) else { return [] }
    var parts = await call.cluster.copies(.job(job.reference)).filter {
      $0.layout.count > 0 && $0.firstTask <= lastTask
        && !indices(from: $0.firstTask, count: $0.layout.count).isEmpty
    }
    let present = Set(parts.map(\.firstTask))
    for (first, states) in lastStates.sorted(by: { $0.key < $1.key }) where !present.contains(first) {
      guard !hasEnded(states, from: first) else {
        lastStates[first] = nil
        continue
      }
      var filter = PartFilter()
      filter.after = TaskNumber(first.rawValue - 1)
      filter.limit = 1
      parts += await call.cluster.copies(.parts(job.reference, filter))
    }
    return parts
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
  private func indices(from firstTask: TaskNumber, count: Int) -> [Range<Int>] {
    guard let selection else { return [0..<count] }
    let first = firstTask.rawValue
    return selection.map { $0.clamped(to: first..<first + UInt64(count)) }
      .filter { !$0.isEmpty }.map { Int($0.lowerBound - first)..<Int($0.upperBound - first) }
  }

  private func hasEnded(_ states: TaskStates, from firstTask: TaskNumber) -> Bool {
    indices(from: firstTask, count: states.count).allSatisfy { $0.allSatisfy { states[$0].isTerminal } }
  }

  private mutating func sendChanges(of part: JobCopy) async throws {
    let oldStates = lastStates.updateValue(part.states, forKey: part.firstTask)
    var batch: [TaskNumber] = []
    for range in indices(from: part.firstTask, count: part.layout.count) {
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
      lastStates[part.firstTask]?[index] = view.state
      lastStates[part.firstTask]?.setHeld(view.isHeld, at: index..<index + 1)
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
    var changes = [Range<Int>]()
    var start = range.lowerBound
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
