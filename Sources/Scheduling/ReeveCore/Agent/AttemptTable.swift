package import ReeveModel

/// The attempts of a node, with their resources and deadlines.
package struct AttemptTable: Sendable {
  package let total: Resources
  /// The part of the total disk that attempts can request now. Other files occupy the rest.
  package private(set) var usableDisk: Int64
  package private(set) var free: Resources
  private var rows: [AttemptID: Attempt] = [:]
  package private(set) var units: CustomResourcePool
  /// The number of attempts that have the node for themselves. More than one is possible only after a
  /// recovery.
  private var exclusiveCount = 0
  /// The attempts with a part of a GPU that wait for their epilog. No launch may join them.
  private var retiredFractions: Set<AttemptID> = []
  /// The ends of the time limits of started attempts.
  private var timeLimitDeadlines = AttemptDeadlines()
  /// The times at which started attempts get a warning.
  private var warningDeadlines = AttemptDeadlines()

  package struct Attempt: Hashable, Sendable {
    package var task: TaskNumber
    package var resources: Resources
    /// The memory to which the attempt may grow, in bytes. `nil`: no more than requested.
    package var memoryMax: Int64?
    package var timeLimit: TimeSpan?
    package var grace: TimeSpan
    package var warning: TimeWarning?
    package var checkpoint: CheckpointRule?
    /// The start of the process. Until the supervisor has reported it, the time of the launch.
    package var started: WallTime
    package var isStarted = false
    package var isExclusive = false
    package var isMember = false
    /// Whether `checkpoint` is saved by the first member of the gang, on another node.
    package var isSavedElsewhere = false
    /// Attempts with the same name are kept apart.
    package var antiAffinity = ""
    /// The reason of the first kill command. Later ones don't count.
    package var kill = FailureReason.none

    fileprivate var mayRunOn: Bool { kill == .none }

    fileprivate func runTime(at now: WallTime) -> TimeSpan {
      .microseconds(max(0, now.microseconds - started.microseconds))
    }

    /// Marks the attempt as started.
    /// - Returns: its task, and whether it has a time limit. `nil`: it had started before.
    fileprivate mutating func start(_ wall: WallTime) -> (task: TaskNumber, isLimited: Bool)? {
      guard !isStarted else { return nil }
      isStarted = true
      started = wall
      return (task, timeLimit != nil)
    }

    package init(
      task: TaskNumber,
      resources: Resources,
      memoryMax: Int64? = nil,
      timeLimit: TimeSpan?,
      grace: TimeSpan,
      warning: TimeWarning? = nil,
      checkpoint: CheckpointRule? = nil,
      started: WallTime
    ) {
      self.task = task
      self.resources = resources
      self.memoryMax = memoryMax
      self.timeLimit = timeLimit
      self.grace = grace
      self.warning = warning
      self.checkpoint = checkpoint
      self.started = started
    }
  }

  package init(total: Resources, units: [CustomResourceAmount] = []) {
    self.total = total
    self.units = CustomResourcePool(units)
    free = total
    usableDisk = total.disk
  }

  package subscript(attempt: AttemptID) -> Attempt? { rows[attempt] }
  package var count: Int { rows.count }
  /// All attempts, sorted.
  package var names: [AttemptID] { rows.keys.sorted() }
  /// The number of time limits in the heap, including those of some ended attempts.
  package var watched: Int { timeLimitDeadlines.count }

  package mutating func hold(_ attempt: AttemptID, _ row: Attempt) {
    rows[attempt] = row
    free -= row.resources
    if row.isExclusive { exclusiveCount += 1 }
  }

  /// Adds an attempt with custom resources, exclusive use or anti-affinity.
  /// - Returns: the custom resources that it got.
  package mutating func hold(_ attempt: AttemptID, _ row: Attempt, asking: PlacementRequest)
    -> [CustomResourceAmount]
  {
    var row = row
    row.isExclusive = asking.isExclusive
    row.antiAffinity = asking.antiAffinity
    hold(attempt, row)
    return units.grant(asking.units, to: attempt)
  }

  /// Whether an attempt with this template could start now. This takes a reference, because copying the
  /// template for each launch would be slow.
  package func hasRoom(for sharedTemplate: SharedTemplate) -> Bool {
    guard exclusiveCount == 0, sharedTemplate.template.resources.fits(in: free) else { return false }
    guard sharedTemplate.template.placement.hasExtras else { return true }
    let request = sharedTemplate.template.placement
    if !retiredFractions.isEmpty, request.units.contains(where: \.isFraction) { return false }
    return units.hasFree(request.units) && (!request.isExclusive || rows.isEmpty)
  }

  func holdsOnlyCPUsAndMemory(_ attempt: AttemptID) -> Bool {
    guard let row = rows[attempt] else { return false }
    return row.resources.disk == 0 && units[attempt].isEmpty && !row.isExclusive && row.antiAffinity.isEmpty
  }

  private var usableResources: Resources {
    Resources(cpuMillis: total.cpuMillis, memory: total.memory, disk: usableDisk)
  }

  package mutating func limitDisk(to bytes: Int64) {
    free.disk += bytes - usableDisk
    usableDisk = bytes
  }

  package mutating func shortenGrace(of attempt: AttemptID, to graceMax: TimeSpan) {
    if let grace = rows[attempt]?.grace { rows[attempt]?.grace = min(grace, graceMax) }
  }

  /// Whether an attempt with this template fits on the empty node.
  package func mayFit(_ sharedTemplate: SharedTemplate) -> Bool {
    sharedTemplate.template.resources.fits(in: usableResources)
      && sharedTemplate.template.placement.units.fits(in: units.total)
  }

  /// Adds an attempt that the supervisor still runs.
  ///
  /// Its time limit is counted in wall time. If that clock was set back, the attempt gets at most one more
  /// full limit. Warnings aren't recorded, so that the attempt may get a second one.
  package mutating func recover(_ recovered: RecoveredAttempt, at now: Now) {
    var row = Attempt(
      task: recovered.start.task,
      resources: recovered.resources,
      memoryMax: recovered.memoryMax,
      timeLimit: recovered.timeLimit,
      grace: recovered.grace,
      warning: recovered.warning,
      checkpoint: recovered.checkpoint,
      started: recovered.start.started
    )
    row.isStarted = true
    row.kill = recovered.kill
    row.isExclusive = recovered.isExclusive
    row.antiAffinity = recovered.antiAffinity
    hold(recovered.start.attempt, row)
    if let rank = recovered.memberRank { markMember(recovered.start.attempt, rank: rank) }
    units.recover(recovered.units, of: recovered.start.attempt)
    scheduleTimeLimit(recovered.start.attempt, row, from: now.boot - row.runTime(at: now.wall))
  }

  /// Marks an attempt as started.
  /// - Returns: its task. `nil`: the attempt is unknown, or had started before.
  package mutating func start(_ attempt: AttemptID, _ started: WallTime, at now: Instant) -> TaskNumber? {
    guard let index = rows.index(forKey: attempt), let (task, isLimited) = rows.values[index].start(started)
    else { return nil }
    if isLimited { scheduleTimeLimit(attempt, rows.values[index], from: now) }
    return task
  }

  mutating func markMember(_ attempt: AttemptID, rank: Int) {
    rows[attempt]?.isMember = true
    rows[attempt]?.isSavedElsewhere = rank > 0
  }

  /// The bytes that are free when some attempts have ended, and all that are being stopped.
  func freeMemory(after ending: Set<AttemptID>) -> Int64 {
    rows.reduce(free.memory) { sum, row in
      row.value.kill != .none || ending.contains(row.key) ? sum + row.value.resources.memory : sum
    }
  }

  /// Changes the resources of an attempt.
  package mutating func resize(_ attempt: AttemptID, to resources: Resources) {
    guard let row = rows[attempt] else { return }
    free += row.resources - resources
    rows[attempt]?.resources = resources
  }

  /// The time that an attempt has run. Without a time limit, only the wall clock tells.
  func runTime(of attempt: AttemptID, at now: Now) -> TimeSpan {
    guard let row = rows[attempt] else { return .zero }
    if let limit = row.timeLimit, let end = timeLimitDeadlines.deadline(of: attempt) {
      return now.boot - (end - limit)
    }
    return row.runTime(at: now.wall)
  }

  /// Replaces the time limit of a started attempt. Its warning is sent again before the new limit.
  mutating func setTimeLimit(of attempt: AttemptID, to limit: TimeSpan, at now: Now) {
    let start = now.boot - runTime(of: attempt, at: now)
    timeLimitDeadlines.remove(attempt)
    warningDeadlines.remove(attempt)
    rows[attempt]?.timeLimit = limit
    if let row = rows[attempt] { scheduleTimeLimit(attempt, row, from: start) }
  }

  /// Lets an attempt without processes keep its resources. Limits and kill commands no longer apply to it.
  mutating func retire(_ attempt: AttemptID) {
    _ = kill(attempt, .interrupted)
    if units.sharedGPU(of: attempt) != nil { retiredFractions.insert(attempt) }
  }

  /// Removes an attempt and frees its resources.
  /// - Returns: whether it was known.
  package mutating func end(_ attempt: AttemptID) -> Bool {
    guard let row = rows.removeValue(forKey: attempt) else { return false }
    free += row.resources
    if row.isExclusive { exclusiveCount -= 1 }
    units.release(attempt)
    if !retiredFractions.isEmpty { retiredFractions.remove(attempt) }
    timeLimitDeadlines.prune(rows.count) { rows[$0] != nil }
    warningDeadlines.prune(rows.count) { rows[$0] != nil }
    return true
  }

  /// Notes a kill command.
  /// - Returns: the grace period. `nil`: the attempt is unknown, or is being stopped already.
  package mutating func kill(_ attempt: AttemptID, _ reason: FailureReason) -> TimeSpan? {
    guard let row = rows[attempt], row.kill == .none else { return nil }
    rows[attempt]?.kill = reason
    return row.grace
  }

  /// Removes and returns the attempts that have reached their time limit, the earliest first.
  package mutating func takeOverdue(at now: Instant) -> [AttemptID] {
    timeLimitDeadlines.takeDue(at: now) { rows[$0]?.mayRunOn ?? false }
  }

  /// Removes and returns the attempts that get a warning now, with its signal.
  package mutating func takeWarnings(at now: Instant) -> [(attempt: AttemptID, signal: Int32)] {
    warningDeadlines.takeDue(at: now) { rows[$0]?.mayRunOn ?? false }.compactMap { attempt in
      rows[attempt]?.warning.map { (attempt, $0.signal) }
    }
  }

  /// The next time limit or warning. It may belong to an ended attempt.
  package var nextDeadline: Instant? {
    [timeLimitDeadlines.next, warningDeadlines.next].compactMap(\.self).min()
  }

  /// All attempts for a registration, sorted.
  package func registration(node: NodeNumber) -> [NodeRegistration.HeldAttempt] {
    rows.sorted { $0.key < $1.key }.map { attempt, row in
      var reportedAttempt = NodeRegistration.HeldAttempt(
        start: TaskStart(attempt: attempt, task: row.task, node: node, started: row.started),
        resources: row.resources,
        placement: PlacementRequest(
          units: units[attempt].map(\.withoutIDs),
          isExclusive: row.isExclusive,
          antiAffinity: row.antiAffinity
        )
      )
      reportedAttempt.start.units = units.withIDs(of: attempt)
      reportedAttempt.sharedGPU = units.sharedGPU(of: attempt)
      return reportedAttempt
    }
  }

  private mutating func scheduleTimeLimit(_ attempt: AttemptID, _ row: Attempt, from start: Instant) {
    guard let limit = row.timeLimit else { return }
    timeLimitDeadlines.insert(attempt, at: start + limit)
    guard let warning = row.warning else { return }
    let warningDelay = TimeSpan(microseconds: max(0, limit.microseconds - warning.before.microseconds))
    warningDeadlines.insert(attempt, at: start + warningDelay)
  }

  package func violations() -> [String] {
    var violations: [String] = []
    let usedResources = rows.values.reduce(Resources.zero) { $0 + $1.resources }
    if free + usedResources != usableResources {
      violations.append("\(free) free and \(usedResources) held are not \(usableResources)")
    }
    violations += units.violations()
    let attemptsWithDeadline = timeLimitDeadlines.attempts
    for (attempt, row) in rows.sorted(by: { $0.key < $1.key })
    where row.isStarted && row.timeLimit != nil && row.kill == .none
      && !attemptsWithDeadline.contains(attempt)
    {
      violations.append("attempt \(attempt) has a time limit that nobody watches")
    }
    return violations
  }
}
