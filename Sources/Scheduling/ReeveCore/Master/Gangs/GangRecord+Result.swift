package import ReeveModel

// Decides when the members of a gang are stopped, and which of their ends is the result.
extension GangRecord {
  /// The reasons of the kill commands for the members. `.none`: they continue.
  struct StopReasons: Equatable {
    var first = FailureReason.none
    var others = FailureReason.none
  }

  /// The kinds of ends. The first kind that a gang has decides its result.
  ///
  /// One failure makes other members fail, too. Therefore, causes come before their effects.
  enum Verdict: Comparable {
    /// The command has succeeded, but another member has exceeded a limit, or its inputs have changed.
    case incomplete
    case succeeded
    case lost
    /// A member was preempted, or its node was shut down.
    case evicted
    case returned
    case memberFailed
    /// The members couldn't reach each other any more. This counts as a loss, so that it can't repeat for ever.
    case disconnected
    case commandFailed
    /// The member only followed another one.
    case stopped
  }

  private func verdict(of end: TaskEnd) -> Verdict {
    if end.isLostMember { return .lost }
    if end.isReturnedMember { return .returned }
    if end.reason == .nodeLost, end.detail?.isDisconnected == true { return .disconnected }
    if end.reason.isEviction || end.reason.isNodeLoss { return .evicted }
    switch end.reason {
    case .none: return end.attempt == first ? .succeeded : .stopped
    case .gangStopped: return .stopped
    case .exitCode, .signal: return end.attempt == first ? .commandFailed : .memberFailed
    case .outOfMemory, .outOfDisk, .dataMissing: return hasCommandSucceeded ? .incomplete : .memberFailed
    default: return .memberFailed
    }
  }

  private var hasCommandSucceeded: Bool { ends.first { $0.attempt == first }?.reason == FailureReason.none }

  /// The first end that stops the gang.
  ///
  /// Other members can end in order before the first one has. A kill command would then replace its result.
  var stopCause: TaskEnd? { ends.first { $0.attempt == first || verdict(of: $0) != .stopped } }

  func stopReasons(ordered: FailureReason) -> StopReasons {
    if ordered == .cancelled { return StopReasons(first: .cancelled, others: .cancelled) }
    guard let cause = stopCause else { return StopReasons(first: ordered) }
    // The others continue while the first member saves its checkpoint.
    if cause.reason.isEviction, !members[0].hasEnded { return StopReasons(first: cause.reason) }
    return StopReasons(first: .gangStopped, others: .gangStopped)
  }

  /// By rank.
  var memberResults: [MemberResult] {
    var results = members.map { MemberResult(node: $0.node) }
    for end in ends { if let rank = rank(of: end.attempt) { results[rank] = MemberResult(end) } }
    for rank in members.indices { results[rank].started = members[rank].started }
    return results
  }

  /// The end of the task, and the node that has caused it. `nil`: some members haven't ended.
  ///
  /// Output and files are those of the first member. The peak of memory is the highest of one node.
  func result(in registry: NodeRegistry) -> (end: TaskEnd, verdict: Verdict, node: NodeNumber)? {
    guard isOver, var result = ends.first(where: { $0.attempt == first }),
      let cause = ends.min(by: { verdict(of: $0) < verdict(of: $1) })
    else { return nil }
    var detail = result.detail ?? TaskEnd.Detail()
    result.reason = cause.reason
    result.status = cause.status
    let name = registry[cause.node].name.quoted
    if cause.isLostMember {
      detail.message = "Node \(name) was lost."
    } else if cause.attempt != first {
      let message = cause.detail?.message ?? ""
      detail.message =
        "On node \(name): " + (message.isEmpty ? "\(cause.reason.words(status: cause.status))." : message)
      detail.missingInputs = cause.detail?.missingInputs ?? []
      detail.outputs.removeFiles()
      if detail.stderrTail.isEmpty { detail.stderrTail = cause.detail?.stderrTail ?? [] }
    }
    detail.members = memberResults
    detail.isDisconnected = false
    detail.gpuUse = GPUUse(combining: ends.map { $0.detail?.gpuUse })
    result.detail = detail
    if members[0].hasStarted { result.started = members[0].started }
    if !registry.has(result.node) { result.epoch = .none }
    for end in ends where end.attempt != first {
      result.usage.add(end.usage)
      result.preemptor = max(result.preemptor, end.preemptor)
    }
    if result.reason != .preempted { result.preemptor = TaskNumber(0) }
    return (result, verdict(of: cause), cause.node)
  }
}

extension TaskEnd.Usage {
  /// Adds the usage of another member. The peak memory stays that of one node.
  package mutating func add(_ other: TaskEnd.Usage) {
    func sum(_ a: Int64, _ b: Int64) -> Int64 { a.saturatingAdd(b).clamped(to: Limits.amounts) }
    cpu = TimeSpan(microseconds: sum(cpu.microseconds, other.cpu.microseconds))
    memoryPeak = max(memoryPeak, other.memoryPeak)
    readBytes = sum(readBytes, other.readBytes)
    writeBytes = sum(writeBytes, other.writeBytes)
  }
}
