import ReeveModel

extension Reeve_V1_GangLaunch {
  init(_ gang: GangLaunch) {
    self.init()
    firstAttempt = gang.first.rawValue
    count = UInt32(gang.count)
    addresses = gang.addressList
  }
}

extension GangLaunch {
  init(wire: Reeve_V1_GangLaunch) {
    self.init(first: AttemptID(wire.firstAttempt), count: Int(wire.count), addressList: wire.addresses)
  }
}

extension Reeve_V1_GangAssigned {
  init(_ task: TaskNumber, first: AttemptID, nodes: [NodeNumber]) {
    self.init()
    self.task = task.rawValue
    firstAttempt = first.rawValue
    self.nodes = nodes.map { $0.rawValue }
  }

  fileprivate func decoded() throws(WireError) -> (TaskNumber, GangRecord) {
    guard !nodes.isEmpty, !firstAttempt.addingReportingOverflow(UInt64(nodes.count)).overflow else {
      throw WireError("nodes", "attempt \(firstAttempt) can't have \(nodes.count) members")
    }
    let record = GangRecord(first: AttemptID(firstAttempt), nodes: nodes.map { NodeNumber($0) })
    return (TaskNumber(try check("task", number: task)), record)
  }
}

extension JournalEntry {
  init(gang: Reeve_V1_GangAssigned) throws(WireError) {
    let (task, record) = try part("gang_assigned") { () throws(WireError) in try gang.decoded() }
    self = .gangAssigned(task, first: record.first, nodes: record.nodes)
  }
}

extension Reeve_V1_SnapshotGang {
  init(_ record: GangRecord, of task: TaskNumber) {
    self.init()
    assigned = Reeve_V1_GangAssigned(task, first: record.first, nodes: record.nodes)
    startedMicros = record.members.map { $0.started.microseconds }
    ends = Reeve_V1_EndColumns(record.ends)
  }
}

extension SnapshotPart {
  init(gang: Reeve_V1_SnapshotGang) throws(WireError) {
    var (task, record) = try gang.assigned.decoded()
    try check("started_micros", length: gang.startedMicros.count, is: record.members.count)
    for (rank, micros) in gang.startedMicros.enumerated() {
      record.members[rank].started = try WallTime("started_micros", wire: micros)
    }
    for end in try [TaskEnd]("ends", wire: gang.ends) { record.recordEnd(end) }
    self = .gang(task, record)
  }
}

extension Reeve_V1_MemberResult {
  init(_ result: MemberResult) {
    self.init()
    node = result.node.rawValue
    reason = UInt32(result.reason.rawValue)
    status = result.status
    startedMicros = result.started.microseconds
    endedMicros = result.ended.microseconds
    cpuMicros = result.usage.cpu.microseconds
    memoryPeak = result.usage.memoryPeak
    readBytes = result.usage.readBytes
    writeBytes = result.usage.writeBytes
  }
}

extension MemberResult {
  init(wire: Reeve_V1_MemberResult) throws(WireError) {
    self.init(node: NodeNumber(wire.node))
    started = try WallTime("started_micros", wire: wire.startedMicros)
    ended = try WallTime("ended_micros", wire: wire.endedMicros)
    reason = try FailureReason("reason", number: wire.reason)
    status = wire.status
    usage = TaskEnd.Usage(
      cpu: TimeSpan(microseconds: shown(wire.cpuMicros)),
      memoryPeak: shown(wire.memoryPeak),
      readBytes: shown(wire.readBytes),
      writeBytes: shown(wire.writeBytes)
    )
  }
}
