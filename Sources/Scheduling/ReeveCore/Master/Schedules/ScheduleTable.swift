package import ReeveModel

/// The journaled schedules, with the rules of their time zones.
package struct ScheduleTable: Equatable, Sendable {
  package private(set) var zones: [String: ZoneRules] = [:]
  private var rows: [JobSchedule.Key: JobSchedule] = [:]
  /// Sorted.
  private(set) var keys: [JobSchedule.Key] = []
  private(set) var bytesByUser: [String: Int] = [:]
  /// How often each uploaded data set is an input.
  private(set) var uploads: [String: Int] = [:]

  static let runsMax = 20

  subscript(key: JobSchedule.Key) -> JobSchedule? { rows[key] }

  func find(_ key: JobSchedule.Key) throws(Refusal) -> JobSchedule {
    guard let schedule = rows[key] else { throw Refusal(unknown: key) }
    return schedule
  }

  /// A zone is journaled before its first schedule, and stays.
  func rules(of schedule: JobSchedule) -> ZoneRules { zones[schedule.zone] ?? .utc }

  /// The position in `keys` that a key has or would get.
  func index(of key: JobSchedule.Key) -> Int { keys.partitioningIndex { $0 >= key } }

  func page(from key: JobSchedule.Key, limit: Int) -> [JobSchedule] {
    keys[index(of: key)...].prefix(limit).compactMap { rows[$0] }
  }

  mutating func apply(_ change: ScheduleChange) {
    switch change {
    case .zoneSet(let rules): zones[rules.name] = rules
    case .set(let schedule):
      apply(.removed(schedule.key))
      rows[schedule.key] = schedule
      keys.insert(schedule.key, at: index(of: schedule.key))
      count(schedule, times: 1)
    case .removed(let key):
      guard let schedule = rows.removeValue(forKey: key) else { return }
      keys.remove(at: index(of: key))
      count(schedule, times: -1)
    case .paused(let key, let isPaused):
      rows[key]?.isPaused = isPaused
      if !isPaused { rows[key]?.isPausedByOperator = false }
    case .pausedByOperator(let key):
      rows[key]?.isPaused = true
      rows[key]?.isPausedByOperator = true
    case .ran(let key, let run, _): rows[key]?.add(run)
    }
  }

  private mutating func count(_ schedule: JobSchedule, times: Int) {
    func add(_ amount: Int, to sum: inout Int?) { sum = sum == -amount ? nil : (sum ?? 0) + amount }
    add(times * schedule.storedBytes, to: &bytesByUser[schedule.job.user])
    for input in schedule.job.templates.flatMap({ $0.inputs }) where DataName.isUpload(input) {
      add(times, to: &uploads[DataName.set(of: input, in: schedule.job.id)])
    }
  }

  func forEachPart(bytesMax: Int, _ body: (SnapshotPart) throws -> Void) rethrows {
    var changes: [ScheduleChange] = zones.sorted { $0.key < $1.key }.map { .zoneSet($0.value) }
    var bytes = 0
    for schedule in keys.compactMap({ rows[$0] }) {
      changes.append(.set(schedule))
      bytes += schedule.storedBytes
      guard bytes >= bytesMax else { continue }
      try body(.schedules(changes))
      changes = []
      bytes = 0
    }
    if !changes.isEmpty { try body(.schedules(changes)) }
  }

  mutating func restore(_ change: ScheduleChange) throws(SnapshotFlaw) {
    if case .set(let schedule) = change, zones[schedule.zone] == nil {
      throw SnapshotFlaw("it lacks the time zone \(schedule.zone.quoted)")
    }
    apply(change)
  }
}

extension JobSchedule {
  /// It includes the records of future runs.
  var storedBytes: Int { job.storedBytes + ScheduleTable.runsMax * (ScheduleRun.reasonBytesMax + 100) }

  fileprivate mutating func add(_ run: ScheduleRun) {
    if !run.isManual { handledUntil = max(handledUntil, run.times.upperBound) }
    if runs.count >= ScheduleTable.runsMax { runs.removeFirst() }
    runs.append(run)
  }
}
