import ReeveModel

/// Tasks that wait for a rack: ready ones, delayed ones, and those that must still be enqueued.
struct SchedulingQueue: Sendable {
  var ready = ReadyQueue()
  var backoffs = BackoffQueue()
  /// Tasks in back-off that wait for a lost input, by the task that makes it again.
  var readersByProducer: [TaskNumber: [TaskNumber]] = [:]
  var beginTimes = BeginTimes()
  var shareWaits = ShareWaits()
  var pacer = LaunchPacer()
  var throttle = ArrayThrottle()
  var powerCuts = PowerCutGuard()
  /// Tasks to add to the queue: newly ready ones, and ones whose rank has changed.
  var pending: [TaskRange] = []
  var factors = RankFactors()
  var suspicion: Suspicion
  var enqueueTimes = EnqueueTimes()

  /// - Parameter lossesMax: number of lost nodes with which a task fails.
  init(lossesMax: UInt8) { suspicion = Suspicion(failsAfter: lossesMax) }
}

extension SchedulingQueue {
  /// Rebuilds the queue from the state.
  mutating func rebuild(from state: ClusterState, at now: Now) {
    ready.begin(state.policy)
    ready.distinguishesTimeNeeds = !state.registry.windows.isEmpty
    factors = RankFactors()
    beginTimes = BeginTimes()
    if state.policy.looksAtPriorities { factors.priorities.rebuild(from: state) }
    pending.removeAll()
    throttle.removeAll()
    for (task, retryState) in state.retryStates {
      suspicion.recordRetryState(retryState)
      if retryState.retriedAt != .none { backOff(task, retryState, in: state, at: now) }
    }
    for (task, attempt) in state.active {
      if let key = state.arrayKey(of: task, attempt.job) { throttle.countTask(task, of: key) }
    }
    for i in state.jobs.jobs.indices where state.jobs.jobs[i].counts[.queued] > 0 {
      pending += state.jobs.jobs[i].runs(in: 0..<state.jobs.jobs[i].count) { state, isHeld in
        state == .queued && !isHeld
      }
    }
  }

  /// Counts only the attempts of a job's only array towards its limit, after that has changed.
  mutating func recountArray(of job: JobNumber, in state: ClusterState) {
    throttle.forget(ArrayThrottle.ArrayKey(job: job, array: 0))
    for (task, attempt) in state.active where attempt.job == job {
      if let key = state.arrayKey(of: task, job) { throttle.countTask(task, of: key) }
    }
  }

  /// Delays the retry of a failed task. The time since the failure counts towards the delay.
  mutating func backOff(_ task: TaskNumber, _ retryState: RetryState, in state: ClusterState, at now: Now) {
    let job = state.jobs.job(of: task)
    let taskIndex = state.jobs[job].taskIndex(task)
    guard state.jobs[job].states[taskIndex] == .queued else { return }
    let wait = retryState.delay(by: state.templates[state.jobs.template(at: taskIndex, of: job).index].retry)
    let age = max(0, now.wall.microseconds - retryState.retriedAt.microseconds)
    guard age < wait.microseconds else { return }
    backoffs.add(task, until: now.boot + TimeSpan(microseconds: wait.microseconds - age))
  }

  /// Makes tasks pending again whose estimated run time has changed.
  mutating func requeue(_ kinds: Set<TaskKind>, in state: ClusterState) {
    for kind in kinds {
      guard let expected = factors.estimates[kind], expected != state.runTimes[kind] else { continue }
      for template in factors.estimates.forget(kind) { pending += state.queuedTasks(of: template) }
    }
  }

  /// Kinds of the ended tasks. Empty: no queued task was ranked by an estimate.
  func kinds(of ends: [TaskEnd], in state: ClusterState) -> Set<TaskKind> {
    guard !factors.estimates.isEmpty else { return [] }
    return Set(ends.compactMap { end in state.active[end.task].map { state.kind(of: $0.template) } })
  }
}
