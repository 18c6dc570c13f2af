import ReeveModel

extension Reeve_V1_RepeatColumns {
  init(_ rows: [NumberedTask<RepeatRecord>]) {
    self.init()
    tasks = rows.map { $0.task.rawValue }
    lostPaths = rows.map { $0.value.lostPath }
    losses = rows.map { UInt32($0.value.losses) }
    changes = rows.map { UInt32($0.value.changes) }
    lastChanges = rows.map { $0.value.lastChange.rawValue }
    firstValidCheckpoints = rows.map { $0.value.firstValidCheckpoint.rawValue }
    earlierRuns = rows.map { $0.value.earlierRuns }
    outdatedTasks = rows.map { $0.value.outdatedTasks }
  }
}

extension Array where Element == NumberedTask<RepeatRecord> {
  init(wire: Reeve_V1_RepeatColumns) throws(WireError) {
    try check("tasks", wire.tasks, bits: Limits.numberBits)
    let tasks = wire.tasks.map { TaskNumber($0) }
    try check("lost_paths", length: wire.lostPaths.count, is: tasks.count)
    try check("losses", length: wire.losses.count, is: tasks.count)
    try check("changes", length: wire.changes.count, is: tasks.count)
    try check("outdated_tasks", length: wire.outdatedTasks.count, is: tasks.count)
    try check("earlier_runs", length: wire.earlierRuns.count, is: tasks.count)
    try check("last_changes", length: wire.lastChanges.count, is: tasks.count)
    try check("first_valid_checkpoints", length: wire.firstValidCheckpoints.count, is: tasks.count)
    try check("losses", wire.losses, bits: UInt8.bitWidth)
    try check("changes", wire.changes, bits: UInt8.bitWidth)
    try check("outdated_tasks", wire.outdatedTasks, bits: Limits.numberBits)
    self = tasks.indices.map { i in
      var record = RepeatRecord()
      record.lostPath = wire.lostPaths[i]
      record.losses = UInt8(wire.losses[i])
      record.changes = UInt8(wire.changes[i])
      record.outdatedTasks = wire.outdatedTasks[i]
      record.earlierRuns = wire.earlierRuns[i]
      record.lastChange = AttemptID(wire.lastChanges[i])
      record.firstValidCheckpoint = AttemptID(wire.firstValidCheckpoints[i])
      return NumberedTask(task: tasks[i], value: record)
    }
  }
}
