package import ReeveModel

extension Reeve_V1_AttemptColumns {
  package init(_ attempts: [TaskAttempt]) {
    self.init()
    self.attempts = attempts.map { $0.attempt.rawValue }
    tasks = attempts.map { $0.task.rawValue }
  }
}

extension Array where Element == TaskAttempt {
  package init(wire: Reeve_V1_AttemptColumns) throws(WireError) {
    let attempts = wire.attempts
    let tasks = wire.tasks
    try check("tasks", length: tasks.count, is: attempts.count)
    try check("tasks", tasks, bits: Limits.numberBits)
    self = attempts.indices.map { i in
      TaskAttempt(attempt: AttemptID(attempts[i]), task: TaskNumber(tasks[i]))
    }
  }

  init(_ field: String, wire: Reeve_V1_AttemptColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in try [TaskAttempt](wire: wire) }
  }
}

extension Reeve_V1_LostColumns {
  package init(_ lostAttempts: [LostAttempt]) {
    self.init()
    attempts = lostAttempts.map { $0.name.attempt.rawValue }
    tasks = lostAttempts.map { $0.name.task.rawValue }
    nodes = lostAttempts.map { $0.node.rawValue }
  }
}

extension Array where Element == LostAttempt {
  init(_ field: String, wire: Reeve_V1_LostColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      let attempts = wire.attempts
      let tasks = wire.tasks
      let nodes = wire.nodes
      try check("tasks", length: tasks.count, is: attempts.count)
      try check("nodes", length: nodes.count, is: attempts.count)
      try check("tasks", tasks, bits: Limits.numberBits)
      return attempts.indices.map { i in
        let name = TaskAttempt(attempt: AttemptID(attempts[i]), task: TaskNumber(tasks[i]))
        return LostAttempt(name, on: NodeNumber(nodes[i]))
      }
    }
  }
}

extension Reeve_V1_StartColumns {
  package init(_ starts: [TaskStart]) {
    self.init()
    attempts = starts.map { $0.attempt.rawValue }
    tasks = starts.map { $0.task.rawValue }
    nodes = starts.map { $0.node.rawValue }
    startedMicros = starts.map { $0.started.microseconds }
    for row in starts.indices where !starts[row].units.isEmpty {
      units += starts[row].units.map { Reeve_V1_Units($0) }
      unitRows += starts[row].units.map { _ in UInt32(row) }
    }
    let placementColumns = Reeve_V1_PlacementColumns(starts, \.placement)
    if !placementColumns.isNothing { placements = placementColumns }
  }
}

extension Array where Element == TaskStart {
  package init(wire: Reeve_V1_StartColumns) throws(WireError) {
    let attempts = wire.attempts
    let tasks = wire.tasks
    let nodes = wire.nodes
    let started = try check("started_micros", amounts: wire.startedMicros)
    try check("tasks", length: tasks.count, is: attempts.count)
    try check("nodes", length: nodes.count, is: attempts.count)
    try check("started_micros", length: started.count, is: attempts.count)
    try check("tasks", tasks, bits: Limits.numberBits)
    self = attempts.indices.map { i in
      TaskStart(
        attempt: AttemptID(attempts[i]),
        task: TaskNumber(tasks[i]),
        node: NodeNumber(nodes[i]),
        started: WallTime(microseconds: started[i])
      )
    }
    try check("unit_rows", length: wire.unitRows.count, is: wire.units.count)
    for (row, unit) in zip(wire.unitRows, wire.units) {
      guard row < count else { throw WireError("unit_rows", "found \(row), but there are \(count) rows") }
      self[Int(row)].units.append(try CustomResourceAmount(ofTask: unit))
    }
    guard wire.hasPlacements else { return }
    try wire.placements.read("placements", count: count) { self[$0].placement = $1 }
  }

  init(_ field: String, wire: Reeve_V1_StartColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in try [TaskStart](wire: wire) }
  }
}

extension Reeve_V1_KillColumns {
  package init(_ kills: [KillCommand]) {
    self.init()
    attempts = kills.map { $0.attempt.rawValue }
    reasons = kills.map { UInt32($0.reason.rawValue) }
  }
}

extension Array where Element == KillCommand {
  package init(wire: Reeve_V1_KillColumns) throws(WireError) {
    let attempts = wire.attempts
    try check("reasons", length: wire.reasons.count, is: attempts.count)
    let reasons = try [FailureReason]("reasons", wire: wire.reasons)
    self = attempts.indices.map { i in KillCommand(attempt: AttemptID(attempts[i]), reason: reasons[i]) }
  }

  init(_ field: String, wire: Reeve_V1_KillColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in try [KillCommand](wire: wire) }
  }
}

extension Array where Element == FailureReason {
  /// Decodes a column of reasons.
  init(_ field: String, wire: [UInt32]) throws(WireError) {
    self.init()
    reserveCapacity(wire.count)
    for (i, number) in wire.enumerated() {
      append(try FailureReason("\(field)[\(i)]", number: number))
    }
  }
}
