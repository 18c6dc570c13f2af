import ReeveModel

// Records the events that cause messages. Only `apply` calls these methods.
extension ClusterState {
  mutating func recordSubmission(of job: JobNumber) {
    if jobs[job].spec.notes.notify.events.contains(.started) {
      messages.apply(.startsAwaited([job.rawValue]))
    }
  }

  @inline(__always) mutating func recordStart(in part: JobNumber) {
    guard !messages.awaitedStarts.isEmpty, messages.awaitedStarts.contains(jobs[part].head.rawValue) else {
      return
    }
    messages.apply(.occurred(.started, sources: [jobs[part].head.rawValue]))
  }

  mutating func recordEnd(of head: JobNumber) {
    // A framework decides the result of its job.
    let mayHaveFailed = jobs.counts(of: head)[.failed] > 0 || jobs[head].framework != .batch
    guard !jobs[head].spec.notes.notify.isEmpty || mayHaveFailed && !messages.subscribers(of: .failed).isEmpty
    else { return }
    messages.apply(.occurred(.ended, sources: [head.rawValue]))
  }

  mutating func mark(_ node: NodeNumber, lost isLost: Bool) {
    if isLost, !registry[node].isLost { messages.recordEvent(.nodeLost, of: node.rawValue) }
    registry.mark(node, lost: isLost, before: firstFreeAttempt)
  }

  mutating func drain(_ node: NodeNumber, _ drain: Drain) {
    if registry.drains[node] == nil { messages.recordEvent(.nodeDrained, of: node.rawValue) }
    registry.drain(node, drain)
  }
}
