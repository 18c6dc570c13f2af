import ReeveModel

/// Finds the reason of each pending task in a list. It keeps its results for one query.
///
/// It reads what the allocator has recorded, and visits nodes only once for each request.
struct PendingReasons {
  private let allocation: AllocatorView
  private let machineWall: WallTime
  /// `nil`: all tasks can start.
  private var feasibility: StartFeasibility?
  private lazy var nextTask = findNextTask()
  private lazy var plannedTasks = allocation.plannedTasks
  /// Neighbouring tasks mostly share a template.
  private var lastLane: (template: TemplateNumber, reason: PendingReason?)?

  /// The queue drops its outdated entries only when they are next.
  private static let examinedEntriesMax = 100

  init(_ allocation: AllocatorView, feasibility: StartFeasibility?, machineWall: WallTime) {
    self.allocation = allocation
    self.feasibility = feasibility
    self.machineWall = machineWall
  }

  var examinedNodeCount: Int { feasibility?.examinedNodeCount ?? 0 }

  mutating func reason(at index: Int, of job: Job) -> PendingReason {
    let task = job.task(index)
    switch job.states[index] {
    case .running, .succeeded, .failed, .cancelled, .skipped: return .none
    case .assigned: return .assigned
    case .blocked, .queued: break
    }
    if job.states.isHeld(index) {
      return allocation.cluster.state.limits.operatorHolds.hasTask(task) ? .heldByOperator : .held
    }
    if job.states[index] == .blocked { return .dependency }
    let template = job.template(at: index)
    if let reason = delay(of: task, template, in: job.number) { return reason }
    if lastLane?.template != template { lastLane = (template, obstacle(to: template, in: job.number)) }
    if [nil, .reserved].contains(lastLane?.reason), plannedTasks.contains(task) { return .resources }
    return lastLane?.reason ?? (task == nextTask ? .resources : .behindOthers)
  }

  /// Why a task isn't in the queue yet.
  private func delay(of task: TaskNumber, _ template: TemplateNumber, in job: JobNumber) -> PendingReason? {
    if let begin = allocation.cluster.state.templates[template.index].beginTime, machineWall < begin {
      return .beginTime
    }
    if allocation.queue.powerCuts.isPaused(task) { return .dependency }
    if allocation.queue.shareWaits.share(delaying: template, in: job, allocation.cluster.state) != nil {
      return .dependency
    }
    if allocation.queue.backoffs.contains(task) { return .backOff }
    guard let key = allocation.cluster.state.arrayKey(of: task, job) else { return nil }
    return allocation.queue.throttle.isCounted(task, of: key) ? nil : .arrayLimit
  }

  /// The reason that holds back all tasks with a request. `nil`: they wait for their turn.
  private mutating func obstacle(to template: TemplateNumber, in job: JobNumber) -> PendingReason? {
    let shape = allocation.cluster.state.shape(of: template)
    let recorded = allocation.recordedReason(for: template, shape, in: job)
    if case .limit(.user)? = recorded { return .limit }
    let need = allocation.cluster.state.templates[template.submitted.index].timeNeed
    guard feasibility?.canStart(shape, needing: need) ?? true else { return .noNode }
    switch recorded {
    case .limit, .paused, .keptLimit(.user, _): return .limit
    case .keptLimit, .claimed: return .reserved
    case .locatingInputs, .awaitingInputNodes, .awaitingPreferredNodes, .awaitingRack: return .resources
    case .noRoom, nil: return nil
    }
  }

  private func findNextTask() -> TaskNumber? {
    for (run, shape) in allocation.queue.ready.first(1).prefix(Self.examinedEntriesMax) {
      let readiness = allocation.queue.readiness(as: shape, in: allocation.cluster)
      if readiness.isReady(run.first, run) { return run.first }
    }
    return nil
  }
}
