package import ReeveModel
import SwiftProtobuf

/// Encodes a part of a snapshot for its file.
package func encodeSnapshotPart(_ part: SnapshotPart) throws -> [UInt8] {
  try Reeve_V1_SnapshotPart(part).serializedBytes()
}

package func decodeSnapshotPart(_ bytes: [UInt8]) throws -> SnapshotPart {
  let part = try Reeve_V1_SnapshotPart(serializedBytes: bytes)
  return try OwnRecords.read { try SnapshotPart(wire: part) }
}

extension Reeve_V1_SnapshotPart {
  package init(_ model: SnapshotPart) {
    self.init()
    switch model {
    case .head(let head): self.head = Reeve_V1_SnapshotHead(head)
    case .jobs(let jobs): self.jobs = Reeve_V1_SnapshotJobs(jobs)
    case .active(let rows): active = Reeve_V1_SnapshotActive(rows)
    case .gang(let task, let record): gang = Reeve_V1_SnapshotGang(record, of: task)
    case .setbacks(let rows): setbacks = Reeve_V1_SnapshotSetbacks(rows)
    case .unitGrants(let starts): unitGrants = Reeve_V1_StartColumns(starts)
    case .awaited(let rows): awaited = Reeve_V1_SnapshotAwaited(rows)
    case .unacknowledged(let rows): unacknowledged = Reeve_V1_SnapshotUnacknowledged(rows)
    case .outputs(let records): outputs = Reeve_V1_SnapshotOutputs(records)
    case .dataSetPins(let pins): dataSetPins = Reeve_V1_DataSetPins(pins)
    case .dataSetRecord(let record): dataSetRecord = Reeve_V1_DataSetRecord(record)
    case .schedules(let changes): schedules.changes = changes.map { Reeve_V1_ScheduleChange($0) }
    case .cancellations(let records): cancellations.records = records.map { Reeve_V1_CommandRecord($0) }
    case .receipts(let rows): receipts.receipts = rows.map { Reeve_V1_CommandReceipt($0) }
    case .pools(let snapshot): pools = Reeve_V1_PoolSnapshot(snapshot)
    case .messages(let change): messages = Reeve_V1_MessageChange(change)
    case .writes(let rows): writes.nodes = rows.map { Reeve_V1_SnapshotNodeWrites($0) }
    }
  }
}

extension SnapshotPart {
  package init(wire: Reeve_V1_SnapshotPart) throws(WireError) {
    switch wire.part {
    case .head(let head):
      self = .head(try part("head") { () throws(WireError) in try SnapshotHead(wire: head) })
    case .jobs(let jobs):
      self = .jobs(try part("jobs") { () throws(WireError) in try [SnapshotJob](wire: jobs) })
    case .active(let rows):
      self = .active(
        try part("active") { () throws(WireError) in try [NumberedTask<ActiveTask>](wire: rows) }
      )
    case .gang(let gang): self = try part("gang") { () throws(WireError) in try SnapshotPart(gang: gang) }
    case .setbacks(let rows):
      self = .setbacks(
        try part("setbacks") { () throws(WireError) in try [NumberedTask<RetryState>](wire: rows) }
      )
    case .unitGrants(let rows): self = .unitGrants(try [TaskStart]("unit_grants", wire: rows))
    case .awaited(let rows):
      self = .awaited(
        try part("awaited") { () throws(WireError) in try [NumberedTask<NodeNumber>](wire: rows) }
      )
    case .unacknowledged(let rows):
      self = .unacknowledged(
        try part("unacknowledged") { () throws(WireError) in
          try [NumberedTask<UnacknowledgedEnd>](wire: rows)
        }
      )
    case .outputs(let records):
      self = .outputs(
        try part("outputs") { () throws(WireError) in try OutputRecords(wire: records) }
      )
    case .dataSetPins(let pins): self = .dataSetPins(try DataSetPins(wire: pins))
    case .dataSetRecord(let record): self = .dataSetRecord(try DataSetRecord(wire: record))
    case .messages(let change): self = .messages(try MessageChange(wire: change))
    case .schedules(let list):
      self = .schedules(try parts("schedules.changes", list.changes, ScheduleChange.init(wire:)))
    case .cancellations(let rows):
      self = .cancellations(try parts("cancellations.records", rows.records, CommandRecord.init(wire:)))
    case .receipts(let rows):
      self = .receipts(try parts("receipts.receipts", rows.receipts, CommandReceipt.init(wire:)))
    case .pools(let pools):
      self = .pools(try part("pools") { () throws(WireError) in try PoolSnapshot(wire: pools) })
    case .writes(let rows): self = .writes(try parts("writes.nodes", rows.nodes, SnapshotWrites.init(wire:)))
    case nil: throw WireError("part", "missing, or unknown to this version")
    }
  }
}

let finalStates: [TaskState] = [.succeeded, .failed, .cancelled, .skipped]

extension Reeve_V1_SnapshotHead {
  fileprivate init(_ head: SnapshotHead) {
    self.init()
    term = head.term.rawValue
    nextAttempt = head.nextAttempt
    lastGeneration = Reeve_V1_Generation(head.lastGeneration)
    racks = head.racks.map { Reeve_V1_RackGranted($0) }
    nodes = head.nodes.map { Reeve_V1_SnapshotNode($0) }
    frameworks = head.frameworks.map { Reeve_V1_SnapshotFramework($0) }
    roles = head.roles.map { Reeve_V1_Role($0) }
    jobs = UInt64(head.jobCount)
    tasks = UInt64(head.taskCount)
    active = UInt64(head.activeCount)
    lastJobID = head.lastJobID
    policy = Reeve_V1_PolicySet(head.policy)
    runTimes = Reeve_V1_RunTimes(head.runTimes)
    wallMicros = head.wall.microseconds
    credentials = head.credentials.map { Reeve_V1_CredentialRecord($0) }
    blockedNames = head.blockedNames
    version = head.version.number
    ledger = head.ledger.series.map { Reeve_V1_UsageSeries($0) }
    limits = head.limits.map { Reeve_V1_LimitChange($0) }
    resizedTemplates = head.resizedTemplates.map { Reeve_V1_ResizedTemplate($0) }
    repeats = Reeve_V1_RepeatColumns(head.repeats)
    unsuccessful = Array(repeating: 0, count: head.unsuccessful.keys.map { Int($0.rawValue) + 1 }.max() ?? 0)
    for (reason, count) in head.unsuccessful { unsuccessful[Int(reason.rawValue)] = UInt64(count) }
    nextJob = head.nextJob.rawValue
    nextTask = head.nextTask.rawValue
    nextTemplate = head.nextTemplate.rawValue
    nextFramework = head.nextFramework.rawValue
    for (id, job) in head.removed.forgottenSets { forgottenSets[id.text] = job.rawValue }
    let taskCounts: [Int] = finalStates.map { head.removed.tasks[$0] }
    removed = ([head.removed.jobs, head.removed.dependencyFailures] + taskCounts).map { UInt64(clamping: $0) }
  }
}

extension SnapshotHead {
  fileprivate init(wire: Reeve_V1_SnapshotHead) throws(WireError) {
    self.init(
      term: try Term("term", wire: wire.term),
      nextAttempt: wire.nextAttempt,
      lastGeneration: try Generation("last_generation", wire: wire.lastGeneration),
      policy: try part("policy") { () throws(WireError) in
        try PolicySetting(wire: wire.policy)
      },
      runTimes: try part("run_times") { () throws(WireError) in try ObservedRunTimes(wire: wire.runTimes) },
      racks: try parts("racks", wire.racks, RackOwnership.init(wire:)),
      nodes: try parts("nodes", wire.nodes, SnapshotNode.init(wire:)),
      frameworks: try parts("frameworks", wire.frameworks, SnapshotFramework.init(wire:)),
      roles: try parts("roles", wire.roles, Role.init(wire:)),
      jobCount: try check("jobs", count: wire.jobs),
      taskCount: try check("tasks", count: wire.tasks),
      activeCount: try check("active", count: wire.active),
      lastJobID: wire.lastJobID,
      wall: try WallTime("wall_micros", wire: wire.wallMicros)
    )
    credentials = try parts("credentials", wire.credentials, CredentialRecord.init(wire:))
    blockedNames = wire.blockedNames
    version = ReleaseVersion(number: wire.version)
    ledger = UsageLedger(try parts("ledger", wire.ledger, UsageLedger.Series.init(wire:)))
    limits = try parts("limits", wire.limits, LimitChange.init(wire:))
    resizedTemplates = try parts("resized_templates", wire.resizedTemplates, ResizedTemplate.init(wire:))
    repeats = try [NumberedTask<RepeatRecord>](wire: wire.repeats)
    for (number, count) in wire.unsuccessful.enumerated() where count > 0 {
      guard let reason = FailureReason(rawValue: UInt8(clamping: number)), count < 1 << 60 else {
        throw WireError("unsuccessful", "invalid count \(count) of reason \(number)")
      }
      unsuccessful[reason] = Int(count)
    }
    nextTask = TaskNumber(try check("next_task", number: wire.nextTask))
    nextJob = JobNumber(wire.nextJob)
    nextTemplate = TemplateNumber(wire.nextTemplate)
    nextFramework = FrameworkNumber(wire.nextFramework)
    for (id, job) in wire.forgottenSets { removed.forgottenSets[JobID(id)] = JobNumber(job) }
    try check("removed", length: wire.removed.count, is: 2 + finalStates.count)
    try check("removed", wire.removed, bits: 60)
    removed.jobs = Int(wire.removed[0])
    removed.dependencyFailures = Int(wire.removed[1])
    for (state, count) in zip(finalStates, wire.removed.dropFirst(2)) { removed.tasks[state] = Int(count) }
  }
}

extension Reeve_V1_SnapshotFramework {
  init(_ saved: SnapshotFramework) {
    self.init()
    framework = Reeve_V1_SubscribedFramework(saved.framework)
    if let end = saved.end {
      removed = true
      self.end = Reeve_V1_FrameworkEnd(end)
    }
  }
}

extension SnapshotFramework {
  init(wire: Reeve_V1_SnapshotFramework) throws(WireError) {
    self.init(
      framework: try part("framework") { () throws(WireError) in
        try SubscribedFramework(wire: wire.framework)
      },
      end: wire.removed ? try FrameworkEnd(wire: wire.end) : nil
    )
  }
}

extension Reeve_V1_SnapshotNode {
  fileprivate init(_ node: SnapshotNode) {
    self.init()
    placed = Reeve_V1_NodePlaced(node.node, in: node.rack)
    kept = node.isKept
    lost = node.isLost
    lostBefore = node.lostBefore.rawValue
    movedBefore = node.movedBefore.rawValue
    resetBefore = node.resetBefore.rawValue
    incarnation = node.incarnation
    returning = node.isReturning
    forgotten = node.isForgotten
    if let drain = node.drain { self.drain = Reeve_V1_Drain(drain) }
    windows = node.windows.map { Reeve_V1_MaintenanceWindow($0) }
  }
}

extension SnapshotNode {
  fileprivate init(wire: Reeve_V1_SnapshotNode) throws(WireError) {
    self.init(
      node: try part("placed") { () throws(WireError) in try RegisteredNode(placed: wire.placed) },
      rack: RackNumber(wire.placed.rack),
      isLost: wire.lost,
      lostBefore: AttemptID(wire.lostBefore),
      movedBefore: AttemptID(wire.movedBefore),
      resetBefore: AttemptID(wire.resetBefore),
      incarnation: wire.incarnation,
      isReturning: wire.returning,
      isForgotten: wire.forgotten,
      drain: wire.hasDrain ? try part("drain") { () throws(WireError) in try Drain(wire: wire.drain) } : nil,
      windows: try parts("windows", wire.windows, MaintenanceWindow.init(wire:)),
      isKept: wire.kept
    )
  }
}
