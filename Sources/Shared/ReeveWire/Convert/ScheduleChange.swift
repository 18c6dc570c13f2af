import ReeveModel

extension Reeve_V1_ScheduleChange {
  init(_ model: ScheduleChange) {
    self.init()
    switch model {
    case .zoneSet(let zone):
      name = zone.name
      rules.changes = zone.changes.map { UInt64(clamping: $0) }
      rules.offsets = zone.offsets.map { Int32(clamping: $0) }
    case .set(let row):
      name = row.name
      schedule.cron = row.cron.text
      schedule.timeZone = row.zone
      schedule.job = Reeve_V1_JobSpec(row.job)
      schedule.overlap = UInt32(row.overlap.rawValue)
      schedule.restricted = row.isRestricted
      schedule.paused = row.isPaused
      schedule.pausedByOperator = row.isPausedByOperator
      schedule.catchUpMicros = row.catchUp?.microseconds ?? 0
      schedule.settledMicros = row.handledUntil.microseconds
      schedule.runs = row.runs.map { Reeve_V1_ScheduleRun($0) }
    case .paused(let key, let isPaused):
      user = key.user
      name = key.name
      paused = isPaused
    case .pausedByOperator(let key):
      user = key.user
      name = key.name
      pausedByOperator = true
    case .removed(let key):
      user = key.user
      name = key.name
      removed = true
    case .ran(let key, let row, let count):
      user = key.user
      name = key.name
      run = Reeve_V1_ScheduleRun(row)
      changes = UInt32(count)
    }
  }
}

extension ScheduleChange {
  init(wire: Reeve_V1_ScheduleChange) throws(WireError) {
    let key = JobSchedule.Key(user: wire.user, name: wire.name)
    switch wire.change {
    case .rules(let row):
      try check("rules.offsets", length: row.offsets.count, is: row.changes.count + 1)
      try check("rules.changes", row.changes, bits: 40)
      var rules = ZoneRules(name: wire.name, offset: Int64(row.offsets[0]))
      for (time, offset) in zip(row.changes, row.offsets.dropFirst()) {
        rules.change(to: Int64(offset), at: Int64(time))
      }
      self = .zoneSet(rules)
    case .schedule(let row):
      guard let cron = try? CronLine(row.cron), let overlap = JobSchedule.Overlap(rawValue: Int(row.overlap))
      else { throw WireError("schedule", "invalid cron line or overlap") }
      var schedule = JobSchedule(
        name: wire.name,
        cron: cron,
        zone: row.timeZone,
        job: try JobSpec(wire: row.job)
      )
      schedule.overlap = overlap
      schedule.isRestricted = row.restricted
      schedule.isPaused = row.paused
      schedule.isPausedByOperator = row.pausedByOperator
      schedule.catchUp = try TimeSpan.limit("schedule.catch_up_micros", wire: row.catchUpMicros)
      schedule.handledUntil = try WallTime("schedule.settled_micros", wire: row.settledMicros)
      schedule.runs = try parts("schedule.runs", row.runs, ScheduleRun.init(wire:))
      self = .set(schedule)
    case .paused(let isPaused): self = .paused(key, isPaused)
    case .pausedByOperator: self = .pausedByOperator(key)
    case .removed: self = .removed(key)
    case .run(let row): self = .ran(key, try ScheduleRun(wire: row), changes: Int(wire.changes))
    case nil: throw WireError("change", "missing, or unknown to this version")
    }
  }
}

extension Reeve_V1_ScheduleRun {
  fileprivate init(_ run: ScheduleRun) {
    self.init()
    firstMicros = run.times.lowerBound.microseconds
    lastMicros = run.times.upperBound.microseconds
    outcome = UInt32(run.outcome.rawValue)
    reason = run.reason
    manual = run.isManual
    job = run.job.rawValue
    serial = run.serial
  }
}

extension ScheduleRun {
  fileprivate init(wire: Reeve_V1_ScheduleRun) throws(WireError) {
    let first = try WallTime("first_micros", wire: wire.firstMicros)
    let last = try WallTime("last_micros", wire: wire.lastMicros)
    guard first <= last, let outcome = Outcome(rawValue: Int(wire.outcome)) else {
      throw WireError("run", "invalid times or outcome")
    }
    self.init(outcome, first...last, reason: wire.reason)
    isManual = wire.manual
    job = JobNumber(wire.job)
    serial = wire.serial
  }
}
