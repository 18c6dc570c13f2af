import FoundationEssentials
import ReeveModel

extension Reeve_V1_SnapshotJobs {
  init(_ snapshotJobs: [SnapshotJob]) {
    self.init()
    jobs = snapshotJobs.map { Reeve_V1_JobSubmitted($0.job) }
    endedMicros = snapshotJobs.map { $0.ended.microseconds }
    attemptsAfterEnd = snapshotJobs.map(\.attemptAfterEnd.rawValue)
    states = snapshotJobs.map { Data($0.states.bytes) }
    lastReasons = snapshotJobs.map { UInt32($0.lastEnd.reason.rawValue) }
    reasonSets = snapshotJobs.map(\.reasons.rawValue)
    usages = snapshotJobs.map { Reeve_V1_UsageSum($0.usage) }
    requeues = snapshotJobs.map(\.requeues)
    lastStatuses = snapshotJobs.map(\.lastEnd.status)
    for (index, job) in snapshotJobs.enumerated() {
      priorities += job.priorities.map { Reeve_V1_SnapshotPriority($0, of: index) }
      calledOff += job.unstartedEnds.map { Reeve_V1_SnapshotCalledOff($0, of: index) }
      resized += job.resized.map { Reeve_V1_SnapshotResized($0, of: index) }
      if job.hasRetriedEndedTasks { reopened.append(UInt32(index)) }
      if !job.locality.isEmpty { localities.append(Reeve_V1_SnapshotLocality(job.locality, of: index)) }
      if job.closed != .none { closed.append(Reeve_V1_SnapshotClosed(job, of: index)) }
      guard !job.archivedAdditions.isEmpty else { continue }
      archivedAdditions.append(Reeve_V1_SnapshotAdditions(job.archivedAdditions, of: index))
    }
  }
}

extension Array where Element == SnapshotJob {
  init(wire: Reeve_V1_SnapshotJobs) throws(WireError) {
    let endedMicros = try check("ended_micros", amounts: wire.endedMicros)
    let states = wire.states
    let reasons = wire.lastReasons
    let statuses = wire.lastStatuses
    try check("ended_micros", length: endedMicros.count, is: wire.jobs.count)
    try check("states", length: states.count, is: wire.jobs.count)
    try check("last_reasons", length: reasons.count, is: wire.jobs.count)
    try check("reason_sets", length: wire.reasonSets.count, is: wire.jobs.count)
    try check("usages", length: wire.usages.count, is: wire.jobs.count)
    try check("requeues", length: wire.requeues.count, is: wire.jobs.count)
    try check("attempts_after_end", length: wire.attemptsAfterEnd.count, is: wire.jobs.count)
    try check("last_statuses", length: statuses.count, is: wire.jobs.count)
    self = []
    reserveCapacity(endedMicros.count)
    for i in endedMicros.indices {
      do throws(WireError) {
        let job = try SubmittedJob(wire: wire.jobs[i])
        guard let states = TaskStates(bytes: [UInt8](states[i]), count: try job.spec.checkedCount()) else {
          throw WireError("states", "expected the states of \(job.spec.count) tasks")
        }
        let last = LastEnd(reason: try FailureReason("last_reasons", number: reasons[i]), status: statuses[i])
        append(
          SnapshotJob(job: job, ended: WallTime(microseconds: endedMicros[i]), states: states, lastEnd: last)
        )
        self[i].usage = try UsageSum(wire: wire.usages[i])
        self[i].requeues = wire.requeues[i]
        self[i].attemptAfterEnd = AttemptID(wire.attemptsAfterEnd[i])
        self[i].reasons = FailureReasons(rawValue: wire.reasonSets[i])
      } catch { throw error.inside("jobs[\(i)]") }
    }
    for change in wire.priorities {
      try check("priorities", indices: [change.job], of: count)
      self[Int(change.job)].priorities.append(
        RunLengthMap.ValueRun(first: change.first, count: change.count, change.priority)
      )
    }
    for run in wire.calledOff {
      try check("called_off", indices: [run.job], of: count)
      self[Int(run.job)].unstartedEnds.append(try RunLengthMap.ValueRun(wire: run))
    }
    for change in wire.resized {
      try check("resized", indices: [change.job], of: count)
      self[Int(change.job)].resized.append(
        RunLengthMap.ValueRun(first: change.first, count: change.count, TemplateNumber(change.template))
      )
    }
    for row in wire.localities {
      try check("localities", indices: [row.job], of: count)
      self[Int(row.job)].locality = try LocalityCounts("localities.counts", wire: row.counts)
    }
    for row in wire.archivedAdditions {
      try check("archived_additions", indices: [row.job], of: count)
      self[Int(row.job)].archivedAdditions = try ArchivedAdditions(wire: row)
    }
    try check("reopened", indices: wire.reopened, of: count)
    for job in wire.reopened { self[Int(job)].hasRetriedEndedTasks = true }
    for closedJob in wire.closed {
      try check("closed", indices: [closedJob.job], of: count)
      guard closedJob.wallMicros != 0 else {
        throw WireError("closed.wall_micros", "a closed job has the time 0")
      }
      self[Int(closedJob.job)].closed = try WallTime("closed.wall_micros", wire: closedJob.wallMicros)
      self[Int(closedJob.job)].closedFor = try FailureReason("closed.reason", number: closedJob.reason)
    }
  }
}

extension JobSpec {
  /// Returns the number of tasks. The arrays are checked first, because the file may contain invalid values.
  fileprivate func checkedCount() throws(WireError) -> Int {
    for array in arrays where Int(array.entry) >= entryCount || array.runs.isEmpty {
      throw WireError(
        "spec.arrays",
        "invalid array at entry \(array.entry) of \(entryCount), with \(array.runs.count) ranges"
      )
    }
    for (a, b) in zip(arrays, arrays.dropFirst()) where a.entry >= b.entry {
      throw WireError("spec.arrays", "not sorted by entry")
    }
    return count
  }
}

extension Reeve_V1_SnapshotPriority {
  fileprivate init(_ change: RunLengthMap<Int32>.ValueRun, of index: Int) {
    self.init()
    job = UInt32(index)
    first = change.first
    count = change.count
    priority = change.value
  }
}

extension Reeve_V1_SnapshotResized {
  fileprivate init(_ change: RunLengthMap<TemplateNumber>.ValueRun, of index: Int) {
    self.init()
    job = UInt32(index)
    first = change.first
    count = change.count
    template = change.value.rawValue
  }
}

extension Reeve_V1_SnapshotCalledOff {
  fileprivate init(_ run: RunLengthMap<UnstartedEnd>.ValueRun, of index: Int) {
    self.init()
    job = UInt32(index)
    first = run.first
    count = run.count
    reason = UInt32(run.value.reason.rawValue)
    wallMicros = run.value.at.microseconds
  }
}

extension RunLengthMap<UnstartedEnd>.ValueRun {
  fileprivate init(wire: Reeve_V1_SnapshotCalledOff) throws(WireError) {
    let reason = try FailureReason("called_off.reason", number: wire.reason)
    let wall = try WallTime("called_off.wall_micros", wire: wire.wallMicros)
    self.init(first: wire.first, count: wire.count, UnstartedEnd(reason, at: wall))
  }
}

extension Reeve_V1_SnapshotAdditions {
  fileprivate init(_ additions: ArchivedAdditions, of index: Int) {
    self.init()
    job = UInt32(index)
    tasks = finalStates.map { UInt64(clamping: additions.tasks[$0]) }
    entries = UInt64(clamping: additions.entries)
    dependencyFailures = UInt64(clamping: additions.dependencyFailures)
  }
}

extension ArchivedAdditions {
  fileprivate init(wire: Reeve_V1_SnapshotAdditions) throws(WireError) {
    try check("archived_additions.tasks", length: wire.tasks.count, is: finalStates.count)
    try check("archived_additions", wire.tasks + [wire.entries, wire.dependencyFailures], bits: 60)
    guard wire.entries > 0 else { throw WireError("archived_additions.entries", "expected at least one") }
    self.init()
    for (state, count) in zip(finalStates, wire.tasks) { tasks[state] = Int(count) }
    entries = Int(wire.entries)
    dependencyFailures = Int(wire.dependencyFailures)
  }
}

extension Reeve_V1_SnapshotLocality {
  fileprivate init(_ locality: LocalityCounts, of index: Int) {
    self.init()
    job = UInt32(index)
    counts = Reeve_V1_LocalityCounts(locality)
  }
}

extension Reeve_V1_SnapshotClosed {
  fileprivate init(_ snapshotJob: SnapshotJob, of index: Int) {
    self.init()
    job = UInt32(index)
    wallMicros = snapshotJob.closed.microseconds
    reason = UInt32(snapshotJob.closedFor.rawValue)
  }
}

extension Reeve_V1_SnapshotActive {
  init(_ rows: [NumberedTask<ActiveTask>]) {
    self.init()
    tasks = rows.map { $0.task.rawValue }
    attempts = rows.map { $0.value.attempt.rawValue }
    jobs = rows.map { $0.value.job.rawValue }
    templates = rows.map { $0.value.template.rawValue }
    racks = rows.map { $0.value.rack.rawValue }
    nodes = rows.map { $0.value.node.rawValue }
    startedMicros = rows.map { $0.value.started.microseconds }
    ordered = rows.map { UInt32($0.value.killReason.rawValue) }
    let placementColumns = Reeve_V1_PlacementColumns(rows) { $0.value.placement }
    if !placementColumns.isNothing { placements = placementColumns }
  }
}

extension Array where Element == NumberedTask<ActiveTask> {
  init(wire: Reeve_V1_SnapshotActive) throws(WireError) {
    let tasks = wire.tasks
    let attempts = wire.attempts
    let jobs = wire.jobs
    let templates = wire.templates
    let racks = wire.racks
    let nodes = wire.nodes
    let started = try check("started_micros", amounts: wire.startedMicros)
    try check("tasks", tasks, bits: Limits.numberBits)
    for (field, length) in [
      ("attempts", attempts.count), ("jobs", jobs.count), ("templates", templates.count),
      ("racks", racks.count), ("nodes", nodes.count), ("started_micros", started.count),
      ("ordered", wire.ordered.count),
    ] {
      try check(field, length: length, is: tasks.count)
    }
    let ordered = try [FailureReason]("ordered", wire: wire.ordered)
    self = tasks.indices.map { i in
      var active = ActiveTask(
        attempt: AttemptID(attempts[i]),
        job: JobNumber(jobs[i]),
        template: TemplateNumber(templates[i]),
        rack: RackNumber(racks[i])
      )
      active.node = NodeNumber(nodes[i])
      active.started = WallTime(microseconds: started[i])
      active.killReason = ordered[i]
      return NumberedTask(task: TaskNumber(tasks[i]), value: active)
    }
    guard wire.hasPlacements else { return }
    try wire.placements.read("placements", count: count) { self[$0].value.placement = $1 }
  }
}

extension Reeve_V1_SnapshotSetbacks {
  init(_ rows: [NumberedTask<RetryState>]) {
    self.init()
    tasks = rows.map { $0.task.rawValue }
    attempts = rows.map { UInt32($0.value.attempts) }
    losses = rows.map { UInt32($0.value.losses) }
    retries = rows.map { UInt32($0.value.retries) }
    lostMicros = rows.map { $0.value.lostAt.microseconds }
    retriedMicros = rows.map { $0.value.retriedAt.microseconds }
    reasons = rows.map { UInt32($0.value.reason.rawValue) }
    statuses = rows.map(\.value.status)
    preemptions = sparse(rows) { UInt32($0.value.preemptions) }
    preemptors = sparse(rows) { $0.value.preemptor.rawValue }
    for (i, row) in rows.enumerated() where !row.value.pastAttempts.isEmpty || row.value.lostSize != nil {
      var sparse = Reeve_V1_SnapshotPast()
      sparse.place = UInt32(i)
      sparse.attempts = row.value.pastAttempts.map { Reeve_V1_PastAttempt($0) }
      if let size = row.value.lostSize { sparse.lostSize = Reeve_V1_AttemptSize(size, of: row.task) }
      past.append(sparse)
    }
  }
}

extension Array where Element == NumberedTask<RetryState> {
  init(wire: Reeve_V1_SnapshotSetbacks) throws(WireError) {
    let tasks = wire.tasks
    let attempts = wire.attempts
    let losses = wire.losses
    let retries = wire.retries
    let retried = try check("retried_micros", amounts: wire.retriedMicros)
    let statuses = wire.statuses
    for (field, length) in [
      ("attempts", attempts.count), ("losses", losses.count), ("retries", retries.count),
      ("retried_micros", retried.count), ("lost_micros", wire.lostMicros.count),
      ("reasons", wire.reasons.count), ("statuses", statuses.count),
    ] {
      try check(field, length: length, is: tasks.count)
    }
    try check("tasks", tasks, bits: Limits.numberBits)
    try check("attempts", attempts, bits: UInt16.bitWidth)
    try check("losses", losses, bits: UInt8.bitWidth)
    try check("retries", retries, bits: UInt16.bitWidth)
    let preemptions = wire.preemptions
    let preemptors = wire.preemptors
    try check("preemptions", sparse: preemptions.count, is: tasks.count)
    try check("preemptors", sparse: preemptors.count, is: tasks.count)
    try check("preemptions", preemptions, bits: UInt8.bitWidth)
    let lost = try check("lost_micros", amounts: wire.lostMicros)
    try check("preemptors", preemptors, bits: Limits.numberBits)
    let reasons = try [FailureReason]("reasons", wire: wire.reasons)
    self = tasks.indices.map { i in
      var retryState = RetryState()
      retryState.attempts = UInt16(attempts[i])
      retryState.losses = UInt8(losses[i])
      retryState.retries = UInt16(retries[i])
      retryState.lostAt = WallTime(microseconds: lost[i])
      retryState.retriedAt = WallTime(microseconds: retried[i])
      retryState.reason = reasons[i]
      retryState.status = statuses[i]
      retryState.preemptions = UInt8(entry(i, of: preemptions))
      retryState.preemptor = TaskNumber(entry(i, of: preemptors))
      return NumberedTask(task: TaskNumber(tasks[i]), value: retryState)
    }
    for (i, pastAttempt) in wire.past.enumerated() {
      try check("past[\(i)].place", indices: [pastAttempt.place], of: count)
      self[Int(pastAttempt.place)].value.pastAttempts = try part("past[\(i)]") { () throws(WireError) in
        try parts("attempts", pastAttempt.attempts, PastAttempt.init(wire:))
      }
      guard pastAttempt.hasLostSize else { continue }
      self[Int(pastAttempt.place)].value.lostSize = try AttemptSize(wire: pastAttempt.lostSize)
    }
  }
}

extension Reeve_V1_SnapshotAwaited {
  init(_ rows: [NumberedTask<NodeNumber>]) {
    self.init()
    tasks = rows.map { $0.task.rawValue }
    nodes = rows.map { $0.value.rawValue }
  }
}

extension Array where Element == NumberedTask<NodeNumber> {
  init(wire: Reeve_V1_SnapshotAwaited) throws(WireError) {
    let tasks = wire.tasks
    let nodes = wire.nodes
    try check("nodes", length: nodes.count, is: tasks.count)
    try check("tasks", tasks, bits: Limits.numberBits)
    self = tasks.indices.map { NumberedTask(task: TaskNumber(tasks[$0]), value: NodeNumber(nodes[$0])) }
  }
}

extension Reeve_V1_SnapshotUnacknowledged {
  init(_ rows: [NumberedTask<UnacknowledgedEnd>]) {
    self.init()
    tasks = rows.map { $0.task.rawValue }
    reasons = rows.map { UInt32($0.value.reason.rawValue) }
    statuses = rows.map(\.value.status)
    nodes = rows.map { $0.value.node.rawValue }
    attempts = rows.map { $0.value.attempt.rawValue }
  }
}

extension Array where Element == NumberedTask<UnacknowledgedEnd> {
  init(wire: Reeve_V1_SnapshotUnacknowledged) throws(WireError) {
    let tasks = wire.tasks
    let reasons = wire.reasons
    let statuses = wire.statuses
    let nodes = wire.nodes
    let attempts = wire.attempts
    try check("tasks", tasks, bits: Limits.numberBits)
    try check("reasons", length: reasons.count, is: tasks.count)
    try check("statuses", length: statuses.count, is: tasks.count)
    try check("nodes", length: nodes.count, is: tasks.count)
    try check("attempts", length: attempts.count, is: tasks.count)
    self = []
    reserveCapacity(tasks.count)
    for i in tasks.indices {
      let end = UnacknowledgedEnd(
        reason: try FailureReason("reasons[\(i)]", number: reasons[i]),
        status: statuses[i],
        node: NodeNumber(nodes[i]),
        attempt: AttemptID(attempts[i])
      )
      append(NumberedTask(task: TaskNumber(tasks[i]), value: end))
    }
  }
}
