/// A job that the master submits for its user at the times of a cron line.
package struct JobSchedule: Hashable, Sendable {
  /// Each user has separate names.
  package struct Key: Hashable, Comparable, Sendable {
    package var user: String
    package var name: String

    package init(user: String, name: String) {
      self.user = user
      self.name = name
    }
    package static func < (a: Key, b: Key) -> Bool { (a.user, a.name) < (b.user, b.name) }
  }

  /// The fate of a run while an earlier one is unfinished. The API has the same numbers.
  package enum Overlap: Int, CaseIterable, Sendable { case skip = 1, queue, replace }

  package let name: String
  package let cron: CronLine
  package let zone: String
  package var job: JobSpec
  package var overlap = Overlap.skip
  /// A run that is later than this is missed. `nil`: no limit.
  package var catchUp: TimeSpan?
  /// Whether the schedule was set without the rights of an operator.
  package var isRestricted = false
  package var isPaused = false
  /// Whether only operators may end the pause.
  package var isPausedByOperator = false
  /// No planned time up to this one runs any more. It decreases only if the clock is set back by over a day.
  package var handledUntil = WallTime.none
  /// The latest runs, oldest first.
  package var runs: [ScheduleRun] = []

  package init(name: String, cron: CronLine, zone: String, job: JobSpec) {
    self.name = name
    self.cron = cron
    self.zone = zone
    self.job = job
  }

  package var key: Key { Key(user: job.user, name: name) }
}

/// The record of a planned time, or of several consecutive ones without a job.
package struct ScheduleRun: Hashable, Sendable {
  /// The API has the same numbers.
  package enum Outcome: Int, Sendable { case submitted = 1, skipped, missed, rejected }

  package let times: ClosedRange<WallTime>
  package let outcome: Outcome
  package let reason: String
  /// Whether the user has requested the run. It then settles no planned time.
  package var isManual = false
  /// 0: none.
  package var job = JobNumber(0)
  package var serial: UInt64 = 0

  package static let reasonBytesMax = 300

  package init(_ outcome: Outcome, _ times: ClosedRange<WallTime>, reason: String) {
    var scalars = reason.unicodeScalars.prefix(Self.reasonBytesMax)
    while Substring(scalars).utf8.count > Self.reasonBytesMax { scalars = scalars.dropLast() }
    self.outcome = outcome
    self.times = times
    self.reason = String(scalars)
  }
}

/// A journaled change of the schedules.
package enum ScheduleChange: Hashable, Sendable {
  case zoneSet(ZoneRules)
  indirect case set(JobSchedule)
  case paused(JobSchedule.Key, Bool)
  case pausedByOperator(JobSchedule.Key)
  case removed(JobSchedule.Key)
  /// The run has caused the last `changes` entries. They become durable together, so that it has one job.
  case ran(JobSchedule.Key, ScheduleRun, changes: Int)
}

/// A request to change the schedules. The runtime has checked the owner.
package enum ScheduleCommand: Hashable, Sendable {
  case set(JobSchedule, ZoneRules)
  case setPaused(JobSchedule.Key, Bool)
  /// The answer is the serial of the job.
  case run(JobSchedule.Key)
  case remove(JobSchedule.Key)
  /// A new leader has other time zone data.
  case updateZone(ZoneRules)

  var audited: (verb: String, object: String) {
    switch self {
    case .set(let schedule, _): ("set", "\(schedule.job.user)@\(schedule.name)")
    case .setPaused(let key, let isPaused): (isPaused ? "pause" : "resume", "\(key.user)@\(key.name)")
    case .run(let key): ("run", "\(key.user)@\(key.name)")
    case .remove(let key): ("remove", "\(key.user)@\(key.name)")
    case .updateZone(let rules): ("update", rules.name)
    }
  }
}

/// A schedule as shown to users.
package struct ScheduleView: Hashable, Sendable {
  package var schedule: JobSchedule
  package var rules: ZoneRules
  /// The jobs of its runs, unless they are archived.
  package var jobs: [JobProgress]

  package init(_ schedule: JobSchedule, _ rules: ZoneRules, jobs: [JobProgress] = []) {
    self.schedule = schedule
    self.rules = rules
    self.jobs = jobs
  }
}

extension Refusal {
  package init(unknown key: JobSchedule.Key) {
    let hint = "list the schedules with `reeve schedules`"
    self.init(.notFound, field: "name", "schedule \(key.name.quoted) not found", hint: hint)
  }
}
