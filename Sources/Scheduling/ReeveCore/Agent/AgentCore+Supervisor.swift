import ReeveModel

// Events of the supervisor.
extension AgentCore {
  mutating func recordStart(_ attempt: AttemptID, _ wall: WallTime, at now: Instant) {
    endLinking(attempt)
    guard let task = attempts.start(attempt, wall, at: now) else { return }
    scheduleCheckpoints(of: attempt, at: now)
    var start = TaskStart(attempt: attempt, task: task, node: identity.node ?? NodeNumber(0), started: wall)
    start.units = attempts.units.withIDs(of: attempt)
    outbox.start(start, at: now)
  }

  /// Lets other attempts use the CPUs and the memory of one whose result is delayed. An epilog would need them.
  ///
  /// An attempt that holds anything else frees all at once. Otherwise smaller tasks would take the CPUs before
  /// an equal task fits.
  mutating func freeResources(of attempt: AttemptID, at now: Now) {
    guard hooks == nil, attempts.holdsOnlyCPUsAndMemory(attempt) else { return }
    attempts.resize(attempt, to: .zero)
    outbox.resize(ResizedAttempt(attempt: attempt, resources: .zero))
    startWaiting(at: now)
  }

  /// Keeps the result of an attempt. Results of unknown attempts are kept, too, because there may be no other
  /// trace of them.
  mutating func recordEnd(_ reportedEnd: TaskEnd, at now: Now) {
    var end = reportedEnd.on(identity.node ?? reportedEnd.node)
    guard !outbox.has(end.attempt) else { return }
    endLinking(end.attempt)
    checkpoints.end(end.attempt)
    files.cleanUps.end(end.attempt)
    // The shutdown has ended the attempt or its supervisor, which is part of the interruption.
    if end.reason.isNodeLoss, record.interruption != nil { end.reason = .interrupted }
    end.epoch = files.writes?.noteEnd(of: end.attempt, at: now.boot) ?? .none
    if awaitsEpilog(end, at: now.boot) { return }
    _ = attempts.end(end.attempt)
    files.disk.end(end.attempt)
    updateUsableDisk()
    if end.reason == .imageMissing || end.reason == .driverFailed, let imageUse = end.detail?.image {
      files.images.distrust(imageUse)
    }
    outbox.end(end, at: now.boot)
    startWaiting(at: now)
  }
}
