import ReeveCore
import ReeveModel

/// Checks that acknowledged and shown data is already durable when it leaves the master, and never changes
/// back.
struct Shown: Checker {
  static let invariant = "what is acknowledged or shown is durable"
  /// The largest number of ended tasks that was shown for each job.
  private var mostEnded: [JobID: Int] = [:]
  private var shownTasks: [TaskNumber: TaskState] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard case .left(let effect) = event else { return [] }
    switch effect {
    case .record: return ["a record left the master"]
    case .submitted(_, .success(let submission)):
      let parts = ledger.jobs[submission.id]?.parts ?? []
      return parts.contains { $0.layout.count == submission.tasks }
        ? [] : ["job \(submission.id) is acknowledged: \(submission)"]
    case .progress(_, let progress): return observe(progress, ledger)
    case .answered(_, .jobs(let jobs, _)): return jobs.flatMap { observe($0, ledger) }
    case .answered(_, .tasks(let views, _)): return views.flatMap { observe($0, ledger) }
    case .followed(_, let view): return observe(view, ledger)
    case .assign(_, let assignment): return observe(assignment, ledger)
    case .order(_, let commands): return observe(commands, ledger)
    case .located(_, .success(let location)):
      return location.node.index <= ledger.nodes && location.generation <= ledger.highestGeneration
        ? [] : ["a node is placed: \(location)"]
    case .answered(_, .explained(let explanation)): return observe(explanation.task, ledger)
    case .located, .holdersFound, .submitted, .obeyed, .forgotten, .receiptFound, .answered, .watchEnded,
      .followRefused,
      .refuseRack, .copied, .welcomed, .offered, .rescinded, .updated, .replied, .refuseFramework,
      .inverseOffered, .accessAnswered, .provider, .saveFiles, .deliver, .archive, .lookUp, .resultsDoubted:
      return []
    }
  }

  private mutating func observe(_ progress: JobProgress, _ ledger: ReferenceLedger) -> [String] {
    guard let id = ledger.parts[progress.number]?.spec.id, let job = ledger.jobs[id] else {
      return ["job \(progress.id) is shown"]
    }
    // The ID of a framework passes to its next job.
    if progress.id != id, !ledger.frameworkJobs.contains(id) {
      return ["job \(id) is shown as \(progress.id)"]
    }
    // Answers from before a new series may leave after it.
    guard job.seriesCount == 0 else { return [] }
    var violations: [String] = []
    for state in TaskState.allCases where state.isTerminal {
      let durable = ledger.count(state, of: id)
      if progress.counts[state] > durable {
        violations.append(
          "job \(id) is shown with \(progress.counts[state]) \(state), \(durable) are durable"
        )
      }
    }
    // Answers from before an addition may leave after it.
    if progress.counts.total > job.count || job.parts.count == 1 && progress.counts.total < job.count {
      violations.append("job \(id) is shown with \(progress)")
    }
    if (progress.ended != .none) != (progress.counts.unfinished == 0 && !progress.isOpen) {
      violations.append("job \(id) is shown as ended with \(progress.counts)")
    }
    if progress.counts.ended < mostEnded[id] ?? 0 {
      violations.append(
        "of job \(id) more had been shown to have ended than \(progress.counts.ended)"
      )
    }
    mostEnded[id] = max(mostEnded[id] ?? 0, progress.counts.ended)
    return violations
  }

  private mutating func observe(_ view: TaskView, _ ledger: ReferenceLedger) -> [String] {
    guard let task = ledger.task(view.number) else { return ["task \(view.number) is shown"] }
    guard task.series == 0 else { return [] }
    if let previousState = shownTasks[view.number], previousState != view.state {
      return ["task \(view.number) was shown as \(previousState), and is as \(view.state)"]
    }
    if view.attempt > ledger.highestAttempt { return ["attempt \(view.attempt) is shown"] }
    guard view.state.isTerminal else { return [] }
    shownTasks[view.number] = view.state
    return task.state == view.state && (view.needsOutcome || task.reason == view.reason)
      ? []
      : [
        "task \(view.number) is shown as \(view.state), \(view.reason); durable is \(task.state), \(task.reason)"
      ]
  }

  private func observe(_ assignment: RackAssignment, _ ledger: ReferenceLedger) -> [String] {
    let isDurable =
      assignment.generation <= ledger.highestGeneration && assignment.term <= ledger.highestTerm
      && assignment.rack.index <= ledger.racks
    return isDurable ? [] : ["rack \(assignment.rack) is assigned under \(assignment.generation)"]
  }

  private func observe(_ commands: RackCommands, _ ledger: ReferenceLedger) -> [String] {
    var violations: [String] = []
    for launch in commands.launches.launches where ledger.task(of: launch.attempt) != launch.task {
      violations.append("\(launch.attempt) of task \(launch.task) is sent")
    }
    for attempt in commands.acknowledged where ledger.isCurrent(attempt) || attempt > ledger.highestAttempt {
      violations.append("the end of \(attempt) is acknowledged")
    }
    return violations
  }
}
