import ReeveAPI
import ReeveCore
import ReeveGateway
import ReeveModel
import ReeveRuntime

/// Finds the tasks that match the filters of a `ListTasksRequest`, without their details.
///
/// The core applies the filters that it can check without the history. The others are checked here.
struct TaskScan: ListScan {
  static let naturalOrder = ListOrder(key: .created, isDescending: false)
  /// The tasks or jobs of one batch. The core answers in a few milliseconds.
  private static let batchSize = 2_500

  private let call: UserCall
  private let filter: Query.TaskFilter
  private let states: Set<TaskState>
  /// Empty: all.
  private let reasons: Set<FailureReason>
  private let period: Range<WallTime>
  private let search: TextSearch?
  /// Whether the core returns only matching tasks, so that a batch needs no reserve.
  private let isExact: Bool

  /// Validates the filters.
  init(_ request: Reeve_Api_V1_ListTasksRequest, for call: UserCall) throws(Refusal) {
    self.call = call
    states = try Self.states(request.states)
    reasons = Set(
      try request.reasons.map { reason throws(Refusal) in try FailureReason(reason, field: "reasons") }
    )
    period = try ListLimits.period(
      since: request.hasSince ? request.since : nil,
      until: request.hasUntil ? request.until : nil
    )
    let words = Set(states.map(\.shown))
    let selector = TaskSelector(
      job: request.jobID,
      task: request.taskID.isEmpty ? nil : request.taskID,
      state: words.count == 1 ? words.first : nil,
      label: try TaskTemplate.Variable.label(parsing: request.label),
      user: request.user.isEmpty ? nil : request.user
    )
    filter = Query.TaskFilter(selector: selector, node: request.node.isEmpty ? nil : request.node)
    do throws(Refusal) { try Query.tasks(filter).validate() } catch { throw error.withRequestField }
    search = request.text.isEmpty ? nil : TextSearch(request.text, selector, by: call.caller)
    isExact = request.states.count <= 1 && reasons.isEmpty && !request.hasSince
    try rejectContradictions()
  }

  /// Converts the field `states`. Empty: all states.
  static func states(_ states: [Reeve_Api_V1_TaskState]) throws(Refusal) -> Set<TaskState> {
    var matchingStates = Set(states.isEmpty ? TaskState.allCases : [])
    for state in Set(states) { matchingStates.formUnion(try state.modelStates(field: "states")) }
    return matchingStates
  }

  private func rejectContradictions() throws(Refusal) {
    if search != nil, filter.selector.task != nil { throw .mutuallyExclusive("text", and: "task_id") }
    if !reasons.isEmpty, states == [.succeeded] {
      throw Refusal(
        .invalid,
        field: "reasons",
        "completed tasks have no failure reason",
        hint: "add TASK_STATE_FAILED to states, or leave reasons out"
      )
    }
    if filter.node != nil, !states.contains(where: \.hasAttempt) {
      throw Refusal(
        .invalid,
        field: "node",
        "node selects only running and starting tasks, and states selects only ended ones",
        hint: "leave one of them out"
      )
    }
  }

  func matches(_ view: TaskView) -> Bool {
    (states.count == TaskState.allCases.count || states.contains(view.state))
      && (reasons.isEmpty || reasons.contains(view.reason)) && period.contains(view.submitted)
  }

  func position(of item: TaskView, in order: ListOrder) -> ListPosition {
    let number = item.number.rawValue
    return switch order.key {
    case .created, .started, .ended: order.position(number: number, started: item.started, ended: item.ended)
    case .runTime: ListPosition(key: item.runMicroseconds ?? 0, number: number)
    case .cpuTime: ListPosition(key: item.usage.cpu.microseconds, number: number)
    case .peakMemory: ListPosition(key: item.usage.memoryPeak, number: number)
    case .state: ListPosition(key: Int64(item.state.rawValue), number: number)
    }
  }

  func batch(after cursor: UInt64, limit: Int) async throws(Refusal) -> (items: [TaskView], next: UInt64?) {
    var filter = filter
    filter.after = cursor
    filter.limit = isExact ? min(limit, Self.batchSize) : Self.batchSize
    var (views, next) = if let search { try await find(search, filter) } else { try await call.tasks(filter) }
    // Later tasks were submitted later.
    if let last = views.last, last.submitted >= period.upperBound { next = nil }
    views.removeAll { !matches($0) }
    return (views, next)
  }

  /// Searches copies of the jobs, because the core would be blocked for too long.
  private func find(
    _ search: TextSearch,
    _ filter: Query.TaskFilter
  ) async throws(Refusal) -> (views: [TaskView], next: UInt64?) {
    var page = PartFilter()
    page.after = TaskNumber(filter.after)
    let job = filter.selector.job.isEmpty ? nil : try await call.job(filter.selector.job)
    let copies = await call.cluster.copies(
      job.map { .parts($0.reference, page) } ?? .after(page.after, limit: Self.batchSize)
    )
    let numbers = await onThread {
      copies.reduce(into: [TaskNumber]()) { matchingTasks, copy in
        guard matchingTasks.count < filter.limit else { return }
        matchingTasks += search.tasks(
          of: copy,
          after: filter.after,
          limit: filter.limit - matchingTasks.count
        )
      }
    }
    var views = await call.cluster.views(of: numbers)
    if let node = filter.node { views.removeAll { $0.node != node || !$0.state.hasAttempt } }
    if numbers.count == filter.limit { return (views, numbers.last?.rawValue) }
    guard let last = copies.last else { return (views, nil) }
    let hasMore =
      job.map { last.position + last.layout.count < $0.counts.total } ?? (copies.count == Self.batchSize)
    return (views, hasMore ? last.lastTask.rawValue : nil)
  }
}
