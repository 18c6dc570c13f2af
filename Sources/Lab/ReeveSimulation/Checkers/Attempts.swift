import ReeveModel

/// Checks that a task has one attempt at a time, and that attempt IDs are never reused.
///
/// An attempt that has been declared over never counts again.
struct Attempts: Checker {
  static let invariant = "a task has one attempt at a time, and what is over never counts again"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard case .durable(let entry) = event else { return [] }
    switch entry {
    case .termBegan(let term):
      return term > ledger.highestTerm ? [] : ["term \(term) follows \(ledger.highestTerm)"]
    case .assigned(_, let first, let tasks): return assigned(tasks, from: first, ledger)
    case .gangAssigned(let task, let first, _): return assigned([task], from: first, ledger)
    case .membersStarted(let starts):
      return starts.filter { !ledger.isCurrent($0.attempt) }.map {
        "member \($0.attempt) starts, and is over"
      }
    case .membersEnded(let ends):
      return ends.filter { !ledger.isCurrent($0.attempt) }.map { "member \($0.attempt) ends, and is over" }
    case .returned(let attempts), .lost(let attempts, _):
      return attempts.flatMap { mustBeCurrent($0.attempt, of: $0.task, "taken back", ledger) }
    case .started(let starts):
      return starts.flatMap { mustBeCurrent($0.attempt, of: $0.task, "started", ledger) }
    case .resumed(let starts):
      return starts.compactMap { start in
        guard let ledgerTask = ledger.task(start.task), ledgerTask.state == .queued,
          ledgerTask.missing == start.attempt
        else {
          return "attempt \(start.attempt) of task \(start.task) is resumed, and isn't missing"
        }
        return nil
      }
    case .ended(let ends), .retried(let ends):
      return ends.flatMap { mustBeCurrent($0.attempt, of: $0.task, "ended", ledger) }
    case .calledOff(let runs, _, _): return ledger.tasks(in: runs).flatMap { mustHaveNone($0, ledger) }
    case .jobSubmitted(let job): return submitted(job.spec, ledger)
    case .jobClosed: return []
    case .nodeAwaited(let attempts):
      return attempts.flatMap { mustBeCurrent($0.name.attempt, of: $0.name.task, "awaited", ledger) }
    case .endOrdered, .held, .released, .prioritySet, .seriesBegan, .resized, .repeatsCounted,
      .policySet,
      .rackGranted, .nodePlaced,
      .nodeMarked, .nodeReturned, .nodeDrained, .nodeResumed, .windowsSet, .filesDeleted, .jobAmended,
      .filesRecorded,
      .dataSetsPinned, .dataSetRecorded,
      .jobsArchived,
      .jobUnarchived,
      .jobsForgotten, .nodeKept, .nodeReset, .versionSet, .nodeForgotten,
      .frameworkSubscribed,
      .frameworkRemoved, .endsAcknowledged,
      .roleSet, .roleForgotten, .limitChanged, .accessChanged, .commanded, .receiptIssued, .poolChanged,
      .messagesChanged, .scheduleChanged,
      .writesSettled:
      return []
    }
  }

  private func submitted(_ spec: JobSpec, _ ledger: ReferenceLedger) -> [String] {
    guard !spec.addition.isEmpty else {
      if ledger.jobs[spec.id] != nil { return ["job \(spec.id) exists twice"] }
      let earlierJob = ledger.jobs.values.first { !spec.key.isEmpty && $0.parts[0].spec.key == spec.key }
      return earlierJob.map { ["job \(spec.id) is job \($0.parts[0].spec.id), submitted twice"] } ?? []
    }
    guard let job = ledger.jobs[spec.id], job.isOpen else {
      return ["\(spec.id) is added to, and is not open"]
    }
    return job.parts.contains { $0.spec.addition == spec.addition }
      ? ["\(spec.addition) is added to \(spec.id) twice"] : []
  }

  private func assigned(_ tasks: [TaskNumber], from first: AttemptID, _ ledger: ReferenceLedger) -> [String] {
    var violations: [String] = []
    if first <= ledger.highestAttempt {
      violations.append("attempt \(first) follows \(ledger.highestAttempt)")
    }
    if Set(tasks).count != tasks.count { violations.append("a task is assigned twice in \(tasks)") }
    for task in tasks {
      guard let ledgerTask = ledger.task(task) else {
        violations.append("task \(task) is assigned, and is not known")
        continue
      }
      if ledgerTask.state != .queued {
        violations.append("task \(task) is assigned while \(ledgerTask.state)")
      }
      if ledgerTask.isHeld { violations.append("task \(task) is assigned while it is held") }
    }
    return violations
  }

  private func mustHaveNone(_ task: TaskNumber, _ ledger: ReferenceLedger) -> [String] {
    guard let ledgerTask = ledger.task(task) else { return ["task \(task) is called off, and is not known"] }
    return ledgerTask.state == .blocked || ledgerTask.state == .queued
      ? [] : ["task \(task) is called off while it is \(ledgerTask.state)"]
  }

  private func mustBeCurrent(
    _ attempt: AttemptID,
    of task: TaskNumber,
    _ action: String,
    _ ledger: ReferenceLedger
  ) -> [String] {
    guard let ledgerTask = ledger.task(task) else { return ["task \(task) has \(action), and is not known"] }
    guard ledgerTask.attempt == attempt, ledgerTask.state.hasAttempt else {
      return [
        "attempt \(attempt) of task \(task) has \(action); the task is \(ledgerTask.state) with \(ledgerTask.attempt)"
      ]
    }
    return []
  }
}
