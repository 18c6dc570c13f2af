import ReeveModel

/// Checks whether tasks can still be launched as recorded in the queue.
///
/// The queue itself isn't stored here. Taking tasks from it changes it, and a second reference would then
/// copy all of it.
struct ReadyCheck {
  fileprivate let state: ClusterState
  fileprivate let backoffs: BackoffQueue
  fileprivate let throttle: ArrayThrottle
  fileprivate let factors: RankFactors
  fileprivate let policy: any QueuePolicy
  fileprivate let suspicion: Suspicion
  /// Shape of the tasks to check, as recorded in the queue.
  fileprivate let shape: Shape

  /// Whether a task is still ready, and has the shape and rank from the queue.
  func isReady(_ task: TaskNumber, _ run: ReadyTaskRange) -> Bool {
    Self.isReady(task, run, as: shape, state, backoffs, throttle, factors, policy, suspicion)
  }

  func isPaced(_ job: JobNumber) -> Bool { state.jobs[job].isPaced }

  /// The check of a single task. It borrows its values, because copying the state costs more than the check.
  @inline(__always) fileprivate static func isReady(
    _ task: TaskNumber,
    _ run: ReadyTaskRange,
    as shape: @autoclosure () -> Shape,
    _ state: ClusterState,
    _ backoffs: BackoffQueue,
    _ throttle: ArrayThrottle,
    _ factors: RankFactors,
    _ policy: any QueuePolicy,
    _ suspicion: Suspicion
  ) -> Bool {
    let taskIndex = state.jobs[run.job].taskIndex(task)
    guard state.jobs[run.job].states[taskIndex] == .queued, !state.jobs[run.job].states.isHeld(taskIndex),
      !backoffs.contains(task)
    else { return false }
    // Tasks that were resized, or lost several nodes, get a new shape.
    if !state.jobs[run.job].resized.isEmpty || suspicion.isRaised,
      state.shape(of: state.launchTemplate(of: task, at: taskIndex, in: run.job, suspicion)) != shape()
    {
      return false
    }
    if !throttle.isEmpty, let key = state.arrayKey(of: task, run.job), !throttle.isCounted(task, of: key) {
      return false
    }
    if state.jobs[run.job].framework != .batch { return true }
    // Without these, the rank can't have changed.
    if state.jobs[run.job].priorities.isEmpty, !factors.priorities.has(run.job), !policy.looksAtEstimates {
      return true
    }
    return policy.rank(of: state.candidate(task, in: run.job, factors)) == run.rank
  }
}

extension SchedulingQueue {
  /// Creates a check for tasks that were enqueued with a shape.
  func readiness(as shape: ShapeNumber, in cluster: Cluster) -> ReadyCheck {
    ReadyCheck(
      state: cluster.state,
      backoffs: backoffs,
      throttle: throttle,
      factors: factors,
      policy: ready.policy,
      suspicion: suspicion,
      shape: cluster.shapes[shape]
    )
  }

  /// The next run of a lane. Its first task is ready.
  mutating func firstReady(at lane: ReadyQueue.LaneIndex, in cluster: Cluster) -> ReadyQueue.LaneRun? {
    while let run = ready.run(at: lane) {
      guard dropStale(run, in: cluster) else { return run }
    }
    return nil
  }

  /// Drops the first tasks of a run that are no longer ready, or have moved in the queue.
  /// - Returns: Whether there were any. The run is then outdated.
  mutating func dropStale(_ run: ReadyQueue.LaneRun, in cluster: Cluster) -> Bool {
    let count = staleCount(of: run, in: cluster)
    guard count > 0 else { return false }
    ready.dropFirst(count, of: run)
    return true
  }

  @inline(never) private func staleCount(of run: ReadyQueue.LaneRun, in cluster: Cluster) -> Int {
    for offset in 0..<UInt64(run.front.count) {
      let task = TaskNumber(run.front.first.rawValue + offset)
      if ReadyCheck.isReady(
        task,
        run.front,
        as: cluster.shapes[run.shape],
        cluster.state,
        backoffs,
        throttle,
        factors,
        ready.policy,
        suspicion
      ) {
        return Int(offset)
      }
    }
    return Int(run.front.count)
  }
}
