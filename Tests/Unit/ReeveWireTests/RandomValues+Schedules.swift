import ReeveModel

extension RandomValues {
  mutating func scheduleChange() -> ScheduleChange {
    let key = JobSchedule.Key(user: word(), name: word())
    var run = ScheduleRun(.missed, WallTime.none...wall(), reason: word())
    run.isManual = bool()
    run.job = JobNumber(u32())
    run.serial = bits(40)
    var rules = ZoneRules(name: word(), offset: Int64(i32()))
    rules.change(to: Int64(i32()), at: Int64(u32()))
    guard bool(), let cron = try? CronLine("*/5 1-3 * jan mon") else {
      let changes: [ScheduleChange] = [
        .zoneSet(rules), .paused(key, bool()), .pausedByOperator(key), .removed(key),
        .ran(key, run, changes: Int(u32())),
      ]
      return one(of: changes)
    }
    var schedule = JobSchedule(name: word(), cron: cron, zone: word(), job: jobSpec(tasks: 1...2))
    schedule.overlap = .queue
    schedule.catchUp = .seconds(9)
    schedule.runs = [run]
    schedule.isPaused = bool()
    schedule.isRestricted = bool()
    schedule.handledUntil = wall()
    schedule.isPausedByOperator = bool()
    return .set(schedule)
  }
}
