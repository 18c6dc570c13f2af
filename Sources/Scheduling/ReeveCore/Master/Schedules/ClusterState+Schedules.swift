import ReeveModel

// The rules of schedules. Each planned time gets exactly one record, which settles it.
extension ScheduleTable {
  private func openTimes(of schedule: JobSchedule, through end: WallTime) -> ClosedRange<WallTime>? {
    rules(of: schedule).times(of: schedule.cron, after: schedule.handledUntil, through: end)
  }

  /// Divides the open times into the latest one, unless it is too old, and a record for the others.
  func due(_ schedule: JobSchedule, at now: WallTime) -> (missed: ScheduleRun?, time: WallTime?) {
    guard !schedule.isPaused, let times = openTimes(of: schedule, through: now) else { return (nil, nil) }
    let latest = times.upperBound.microseconds
    if let limit = schedule.catchUp, now.microseconds - latest > limit.microseconds {
      let reason = "it was more than \(Quantity.text(limit)) late (--catch-up)"
      return (ScheduleRun(.missed, times, reason: reason), nil)
    }
    let submitted = schedule.runs.lazy.filter { $0.outcome == .submitted && !$0.isManual }
    if submitted.contains(where: { $0.times.contains(times.upperBound) }) {
      return (ScheduleRun(.missed, times, reason: "it has run before the clock was set back"), nil)
    }
    let earlier = openTimes(of: schedule, through: WallTime(microseconds: latest - 1))
    let reason = "a later run was due, after an outage or a step of the clock"
    return (earlier.map { ScheduleRun(.missed, $0, reason: reason) }, times.upperBound)
  }

  /// Settles the open times of a schedule that resumes or gets other times. `nil`: it has none.
  func skipping(_ schedule: JobSchedule, through now: WallTime) -> ScheduleChange? {
    let reason = schedule.isPaused ? "the schedule was paused" : "the schedule was changed"
    return openTimes(of: schedule, through: now).map {
      .ran(schedule.key, ScheduleRun(.skipped, $0, reason: reason), changes: 0)
    }
  }

  /// Gives new settings the progress of the schedule that they replace.
  func continuing(_ schedule: JobSchedule, at now: WallTime) -> JobSchedule {
    var schedule = schedule
    schedule.handledUntil = now
    guard let old = self[schedule.key] else { return schedule }
    schedule.runs = old.runs
    schedule.isPaused = old.isPaused
    schedule.isPausedByOperator = old.isPausedByOperator
    if schedule.hasTimes(of: old) || old.handledUntil > now { schedule.handledUntil = old.handledUntil }
    return schedule
  }
}

extension JobSchedule {
  func hasTimes(of other: JobSchedule) -> Bool { cron == other.cron && zone == other.zone }
}

extension ClusterState {
  /// The submission that needs the same archived jobs as an event of a schedule. Other events stay as they are.
  func submission(in event: MasterEvent) -> MasterEvent {
    switch event {
    case .ordered(let request, .schedule(.set(let schedule, _)), _, _): .submitted(request, schedule.job)
    case .ordered(_, .schedule(.run(let key)), _, _), .scheduleDue(let key):
      schedules[key].map { MasterEvent.submitted(RequestNumber(0), $0.job) } ?? event
    default: event
    }
  }

  /// The changes that pause or resume a schedule.
  func changes(pausing isPaused: Bool, _ key: JobSchedule.Key, by user: String, at now: WallTime)
    throws(Refusal) -> [ScheduleChange]
  {
    let schedule = try schedules.find(key)
    // Only an operator can pause the schedule of another user.
    if isPaused, !user.isEmpty, user != key.user {
      return schedule.isPausedByOperator ? [] : [.pausedByOperator(key)]
    }
    guard schedule.isPaused != isPaused else { return [] }
    if isPaused { return [.paused(key, true)] }
    try checkMayRun(schedule, by: user)
    return [schedules.skipping(schedule, through: now), .paused(key, false)].compactMap { $0 }
  }

  /// Rejects a command of an ordinary owner that would undo the pause of an operator.
  func checkMayRun(_ schedule: JobSchedule, by user: String) throws(Refusal) {
    if schedule.isPausedByOperator, user == schedule.job.user, limits[user].isOrdinary {
      let problem = "an operator has paused schedule \(schedule.name.quoted)"
      throw Refusal(.denied, field: "name", problem, hint: "ask an operator to resume it")
    }
  }

  /// The job of a run, after the checks that precede those of the core for other submissions.
  func job(of schedule: JobSchedule, plannedFor time: String, after predecessors: [JobNumber] = [])
    throws(Refusal) -> JobSpec
  {
    var job = schedule.job(plannedFor: time)
    if schedule.isRestricted || limits[job.user].isOrdinary {
      job.pinInputSets()
      if let refusal = foreignInput(among: job.templates.flatMap { $0.inputs }, of: job.id, job.user) {
        throw refusal
      }
    }
    guard !predecessors.isEmpty else { return job }
    var kind = DependencyKind(.ended)
    kind.followsSlurm = true
    kind.isImplied = true
    // A task that needs the success of another one can't start first.
    for entry in 0..<job.entryCount
    where !job.dependencyRange(entry).contains(where: { job.dependencyKind($0).condition == .succeeded }) {
      job.externalDependencies += predecessors.map {
        ExternalDependency(entry: UInt32(entry), job: jobs[$0].spec.id, kind)
      }
    }
    job.externalDependencies.sort { $0.entry < $1.entry }
    return job
  }
}
