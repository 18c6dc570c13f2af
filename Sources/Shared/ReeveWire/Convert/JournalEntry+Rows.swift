import ReeveModel

// The messages of entries with several values.

extension Reeve_V1_AttemptsLost {
  init(_ attempts: [TaskAttempt], at wall: WallTime) {
    self.init()
    self.attempts = Reeve_V1_AttemptColumns(attempts)
    self.wallMicros = wall.microseconds
  }
}

extension Reeve_V1_EndOrdered {
  init(_ tasks: [TaskNumber], _ reason: FailureReason) {
    self.init()
    self.tasks = tasks.map { $0.rawValue }
    self.reason = UInt32(reason.rawValue)
  }
}

extension Reeve_V1_PrioritySet {
  init(_ runs: [TaskRange], _ priority: Int32) {
    self.init()
    self.tasks = Reeve_V1_TaskRuns(runs)
    self.priority = priority
  }
}

extension Reeve_V1_Resized {
  init(_ runs: [TaskRange], _ change: ResourceChange) {
    self.init()
    self.tasks = Reeve_V1_TaskRuns(runs)
    self.change = Reeve_V1_ResourceChange(change)
  }
}

extension Reeve_V1_NodeMarked {
  init(_ node: NodeNumber, isLost: Bool) {
    self.init()
    self.node = node.rawValue
    self.lost = isLost
  }
}

extension Reeve_V1_NodeDrained {
  init(_ node: NodeNumber, _ drain: Drain) {
    self.init()
    self.node = node.rawValue
    self.drain = Reeve_V1_Drain(drain)
  }
}

extension Reeve_V1_NodeKept {
  init(_ node: NodeNumber, isKept: Bool) {
    self.init()
    self.node = node.rawValue
    self.kept = isKept
  }
}

extension Reeve_V1_WritesSettled {
  init(_ node: NodeNumber, _ writes: NodeWrites) {
    self.init()
    self.node = node.rawValue
    self.writes = Reeve_V1_NodeWrites(writes)
  }
}
