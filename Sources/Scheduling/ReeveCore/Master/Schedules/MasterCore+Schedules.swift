import ReeveModel

// Schedules follow the machine's clock. The journal's clock stands still after that one was set back.
extension MasterCore {
  mutating func apply(
    _ command: ScheduleCommand,
    by user: String,
    at now: Now,
    into effects: inout [MasterEffect]
  )
    throws(Refusal) -> Int
  {
    let wall = now.machineWall
    switch command {
    case .set(var schedule, let rules):
      try state.checkRights(of: schedule, at: now)
      let job = try state.job(of: schedule, plannedFor: rules.text(of: wall))
      _ = try submit(job, isDryRun: true, at: now, into: &effects)
      schedule.job = try checkingSecrets(of: schedule.job)
      let old = state.schedules[schedule.key]
      try admit(bytes: schedule.storedBytes - (old?.storedBytes ?? 0), of: job.user)
      if let old, !schedule.hasTimes(of: old) {
        record(state.schedules.skipping(old, through: wall), into: &effects)
      }
      if state.schedules.zones[rules.name] != rules { record(.zoneSet(rules), into: &effects) }
      record(.set(state.schedules.continuing(schedule, at: wall)), into: &effects)
    case .setPaused(let key, let isPaused):
      for change in try state.changes(pausing: isPaused, key, by: user, at: wall) {
        record(change, into: &effects)
      }
    case .run(let key):
      let schedule = try state.schedules.find(key)
      try state.checkMayRun(schedule, by: user)
      return try startRun(of: schedule, plannedFor: nil, at: now, into: &effects)
    case .remove(let key): record(.removed(try state.schedules.find(key).key), into: &effects)
    case .updateZone(let rules): record(.zoneSet(rules), into: &effects)
    }
    return 0
  }

  /// A full disk counts as an outage, because records would fill it further.
  mutating func startDueRuns(at now: Now, into effects: inout [MasterEffect]) {
    guard !cluster.state.schedules.keys.isEmpty, !leadership.isDiskLow else { return }
    for change in timers.takeCorrections(in: cluster.state.schedules, at: now.machineWall) {
      record(change, into: &effects)
    }
    for key in timers.takeDue(in: cluster.state.schedules, at: now.machineWall) {
      handle(.scheduleDue(key), at: now, into: &effects)
    }
    timers.setDeadline(at: now)
  }

  /// Records the planned times that have passed. With `refusal`, the archive has rejected the job.
  mutating func settle(
    _ key: JobSchedule.Key,
    refusal: Refusal? = nil,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard let schedule = state.schedules[key] else { return }
    let (missed, time) = state.schedules.due(schedule, at: now.machineWall)
    if let missed { record(failure: missed, of: schedule, at: now, into: &effects) }
    guard let time else { return timers.update(key, in: cluster.state.schedules) }
    do throws(Refusal) {
      if let refusal { throw refusal }
      _ = try startRun(of: schedule, plannedFor: time, at: now, into: &effects)
    } catch {
      guard error.code != .rateLimited else {
        let retry = WallTime(microseconds: now.machineWall.microseconds + 1_000 * Int64(error.retryMillis))
        return timers.update(key, in: cluster.state.schedules, notBefore: retry)
      }
      let isSkipped = error.field == "overlap"
      let run = ScheduleRun(
        isSkipped ? .skipped : .rejected,
        time...time,
        reason: isSkipped ? error.message : error.text
      )
      // A slow job can cause many skips, but it is one problem.
      if isSkipped, schedule.runs.last?.reason == run.reason {
        return record(.ran(key, run, changes: 0), into: &effects)
      }
      record(failure: run, of: schedule, at: now, into: &effects)
    }
  }

  /// Records planned times without a job, in one frame with their messages.
  private mutating func record(
    failure run: ScheduleRun,
    of schedule: JobSchedule,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    let messages = composer.announce(run, of: schedule, in: cluster.state, at: now)
    if !messages.isEmpty { commit(.messagesChanged(.recorded(messages)), into: &effects) }
    record(.ran(schedule.key, run, changes: messages.isEmpty ? 0 : 1), into: &effects)
  }

  /// Returns the serial of the job. Without a planned time, the run is manual.
  private mutating func startRun(
    of schedule: JobSchedule,
    plannedFor planned: WallTime?,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let time = planned ?? now.machineWall
    let start = effects.count
    let number = state.jobs.next
    try state.checkRights(of: schedule, at: now)
    let predecessors = try state.predecessors(in: schedule)
    let text = state.schedules.rules(of: schedule).text(of: time)
    let job = try state.job(of: schedule, plannedFor: text, after: predecessors)
    let warnings = try submit(job, at: now, into: &effects).warnings
    if schedule.overlap == .replace {
      for job in predecessors { _ = close(job, .cancelled, at: now.wall, into: &effects) }
      let parts = predecessors.flatMap { state.jobs.parts(of: $0) }.filter { state.jobs[$0].count > 0 }
      let tasks = parts.map { state.jobs[$0].run(0..<state.jobs[$0].count) }
      _ = end(tasks, .cancelled, at: now.wall, into: &effects)
    }
    var run = ScheduleRun(
      .submitted,
      time...time,
      reason: warnings.map { $0.message }.joined(separator: "; ")
    )
    run.job = number
    run.serial = state.jobs[number].serial
    run.isManual = planned == nil
    record(.ran(schedule.key, run, changes: effects[start...].count(where: \.isRecord)), into: &effects)
    return Int(run.serial)
  }

  private mutating func record(_ change: ScheduleChange?, into effects: inout [MasterEffect]) {
    guard let change else { return }
    commit(.scheduleChanged(change), into: &effects)
    timers.update(after: change, in: cluster.state.schedules)
  }

  func scheduleViews(from key: JobSchedule.Key, limit: Int, runs: Int) -> [ScheduleView] {
    state.schedules.page(from: key, limit: limit).map { schedule in
      let submitted = schedule.runs.suffix(runs).filter { $0.outcome == .submitted && state.jobs.has($0.job) }
      let jobs = submitted.map { progress(of: $0.job) }
      return ScheduleView(schedule, state.schedules.rules(of: schedule), jobs: jobs)
    }
  }
}
