import HeapModule
import ReeveModel

/// The next planned time of each active schedule. A new leader derives them from the table.
struct ScheduleTimers: Sendable {
  private struct Timer: Comparable, Sendable {
    var time: WallTime
    /// The position among the user's schedules. Users thus take turns, however many schedules they have.
    var rank: Int
    var key: JobSchedule.Key

    static func < (a: Timer, b: Timer) -> Bool { (a.time, a.rank, a.key) < (b.time, b.rank, b.key) }
  }

  private var timers: [JobSchedule.Key: Timer] = [:]
  /// It may also have replaced timers.
  private var heap = Heap<Timer>()
  /// No schedule has handled a later time.
  private var latestHandled = WallTime.none

  /// The size of the jobs that one turn submits. This is about a hundred small ones.
  private static let turnBytes = 512 << 10
  /// A larger step back corrects a wrong clock, as for cron. Schedules wait out a smaller one.
  private static let stepMax = TimeSpan.seconds(86_400)

  private(set) var nextDeadline: Instant?

  mutating func update(_ key: JobSchedule.Key, in table: ScheduleTable, notBefore: WallTime = .none) {
    latestHandled = max(latestHandled, table[key]?.handledUntil ?? .none)
    guard let schedule = table[key], !schedule.isPaused else { return timers[key] = nil }
    let next = table.rules(of: schedule).next(schedule.cron, after: schedule.handledUntil)
    let rank = table.index(of: key) - table.index(of: JobSchedule.Key(user: key.user, name: ""))
    let timer = Timer(time: max(next, notBefore), rank: rank, key: key)
    timers[key] = timer
    if heap.count > 2 * timers.count { heap = Heap(timers.values) } else { heap.insert(timer) }
  }

  mutating func update(after change: ScheduleChange, in table: ScheduleTable) {
    switch change {
    case .zoneSet(let rules):
      for key in table.keys where table[key]?.zone == rules.name { update(key, in: table) }
    case .set(let schedule): update(schedule.key, in: table)
    case .paused(let key, _), .pausedByOperator(let key), .removed(let key), .ran(let key, _, _):
      update(key, in: table)
    }
  }

  /// The changes that let schedules continue from now, after a clock that was far ahead.
  mutating func takeCorrections(in table: ScheduleTable, at now: WallTime) -> [ScheduleChange] {
    let limit = WallTime(microseconds: now.microseconds + Self.stepMax.microseconds)
    guard latestHandled > limit else { return [] }
    latestHandled = limit
    return table.keys.compactMap { key in
      guard var schedule = table[key], schedule.handledUntil > limit else { return nil }
      schedule.handledUntil = now
      return .set(schedule)
    }
  }

  /// Removes the timers that one turn serves. Call `update` for each, and then `setDeadline`.
  mutating func takeDue(in table: ScheduleTable, at now: WallTime) -> [JobSchedule.Key] {
    var keys = [JobSchedule.Key]()
    var bytes = 0
    while bytes < Self.turnBytes, let timer = heap.min, timer.time <= now {
      heap.removeMin()
      guard timers[timer.key] == timer else { continue }
      timers[timer.key] = nil
      keys.append(timer.key)
      guard let job = table[timer.key]?.job else { continue }
      // References between tasks and limited arrays cost more than their size.
      bytes += job.storedBytes * (job.hasDependencies ? 1 + job.entryCount / 8 : 1)
      for array in job.arrays { bytes += 64 * Int(array.parallel) }
    }
    return keys
  }

  mutating func setDeadline(at now: Now) {
    guard !timers.isEmpty, let first = heap.min else { return nextDeadline = nil }
    nextDeadline = max(now.boot + .microseconds(1), now.nextCheck(for: first.time))
  }
}
