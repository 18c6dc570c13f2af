package import ReeveModel

// Growth of memory for running attempts.
extension AgentCore {
  /// Gives an attempt more memory before it runs out, except memory that is promised to another task.
  ///
  /// If the node has none left, an attempt with a checkpoint is stopped, so that its task continues on
  /// another node. Without a checkpoint it keeps running with its current memory.
  mutating func growMemory(to attempt: AttemptID, using bytes: Int64, into effects: inout [AgentEffect]) {
    guard let row = attempts[attempt], row.isStarted, row.kill == .none, row.resources.memory > 0,
      let memoryLimit = row.memoryMax
    else {
      return
    }
    let free = freeMemory(for: attempt)
    switch MemoryGrowth.next(having: row.resources.memory, using: bytes, upTo: memoryLimit, of: free) {
    case .nothing: break
    case .grow(let memory):
      var resources = row.resources
      resources.memory = memory
      resize(attempt, to: resources, into: &effects)
    case .leave:
      if checkpoints.has(attempt) { turn.kills.append(KillCommand(attempt: attempt, reason: .outOfMemory)) }
    }
  }

  /// The free memory that is promised to no task that an attempt would be in the way of.
  func freeMemory(for attempt: AttemptID) -> Int64 {
    var free = attempts.free.memory
    for promise in rack.promisedMemory where !promise.ending.contains(attempt) {
      free = min(free, attempts.freeMemory(after: promise.ending) - promise.bytes)
    }
    return free
  }
}

extension MemoryGrowth {
  package enum Step: Equatable {
    case nothing
    /// Grow to this number of bytes.
    case grow(Int64)
    /// Stop the attempt, because it will need more memory than the node has.
    case leave
  }

  /// Grows memory by half when it is nearly full, up to `memoryLimit` and within the node's free memory.
  package static func next(having memory: Int64, using bytes: Int64, upTo memoryLimit: Int64, of free: Int64)
    -> Step
  {
    guard memory < memoryLimit, bytes >= nearlyFull(memory) else { return .nothing }
    let extraBytes = min(memory / 2, memoryLimit - memory, free)
    // A smaller step would soon be followed by the next one.
    if extraBytes >= min(memory / 16, memoryLimit - memory) { return .grow(memory + extraBytes) }
    return bytes >= memory / 10 * 9 ? .leave : .nothing
  }
}
