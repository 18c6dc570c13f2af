import ReeveCore
import ReeveModel

/// Counts the minutes of each schedule, whose name is its interval. It parses no cron lines.
struct ScheduleCheck: Checker {
  static let invariant = "each planned time has one record, and at most one job"
  static let user = "planner"

  private struct History {
    /// The first planned minute without a record, by interval.
    var next: [Int64: Int64] = [:]
    var active: Set<Int64> = []
    /// The interval and the planned time of each job.
    var jobs: Set<[String]> = []
    var unrecordedJobs = 0
  }

  private var recorded = History()
  private var durable = History()
  /// The latest minute that the current turn has recorded.
  private var latest: Int64 = 0

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .recorded(let entry):
      if case .scheduleChanged(.ran(_, let run, _)) = entry {
        latest = max(latest, Self.minute(run.times.upperBound))
      }
      return Self.apply(entry, to: &recorded)
    case .durable(let entry): return Self.apply(entry, to: &durable)
    case .crashed:
      recorded = durable
      return durable.unrecordedJobs == 0 ? [] : ["a crash has separated a job from its record"]
    default: return []
    }
  }

  mutating func inspect(_ core: MasterCore, at now: Now) -> [String] {
    let minute = Self.minute(now.machineWall)
    defer { latest = 0 }
    guard latest <= minute else { return ["minute \(latest) is recorded too early"] }
    let overdue = recorded.active.sorted().filter { recorded.next[$0, default: 0] <= minute }
    return overdue.map { "schedule \($0) is overdue" }
  }

  private static func minute(_ time: WallTime) -> Int64 { time.microseconds / 60_000_000 }

  private static func apply(_ entry: JournalEntry, to history: inout History) -> [String] {
    func interval(_ key: JobSchedule.Key) -> Int64 { Int64(key.name) ?? 1 }
    switch entry {
    case .jobSubmitted(let job) where job.spec.user == user:
      let run = [job.spec.name, job.spec.templates[0].environment[0].value]
      history.unrecordedJobs += 1
      if !history.jobs.insert(run).inserted { return ["\(run) runs twice"] }
    case .scheduleChanged(.set(let schedule)) where history.next[interval(schedule.key)] == nil:
      let step = interval(schedule.key)
      history.next[step] = (minute(schedule.handledUntil) / step + 1) * step
      history.active.insert(step)
    case .scheduleChanged(.paused(let key, false)): history.active.insert(interval(key))
    case .scheduleChanged(.paused(let key, true)), .scheduleChanged(.pausedByOperator(let key)),
      .scheduleChanged(.removed(let key)):
      history.active.remove(interval(key))
    case .scheduleChanged(.ran(let key, let run, _)):
      let step = interval(key)
      let first = minute(run.times.lowerBound)
      let last = minute(run.times.upperBound)
      let expected = history.next.updateValue(last + step, forKey: step) ?? 0
      if run.outcome == .submitted { history.unrecordedJobs -= Int((last - first) / step) + 1 }
      if first != expected || last % step != 0 || history.unrecordedJobs != 0 {
        return ["schedule \(step) records \(run), but minute \(expected) is next"]
      }
    default: break
    }
    return []
  }
}
