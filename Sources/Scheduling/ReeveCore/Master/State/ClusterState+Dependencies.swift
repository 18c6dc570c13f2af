import ReeveModel

// Dependencies between tasks.
extension ClusterState {
  /// Whether all dependencies of a task are met.
  func isReady(_ taskIndex: Int, of job: JobNumber) -> Bool {
    let entry = jobs[job].layout.entry(at: taskIndex)
    return isReady(entry: entry, of: job)
      && jobs[job].eachDependencies(ofEntry: entry).allSatisfy {
        isMet($0.condition, by: jobs.target(of: taskIndex, along: $0))
      }
  }

  /// Whether all dependencies of an entry are met, except `each` dependencies.
  private func isReady(entry: Int, of job: JobNumber) -> Bool {
    guard jobs[job].isReady(entry: entry), singletons.obstacle(to: job, in: jobs) == nil else { return false }
    guard jobs[job].hasReevaluatedEdges else { return true }
    let edges = reevaluatedEdges(ofEntry: entry, of: job)
    let hasMetAlternative = edges.contains {
      $0.kind.isAlternative && isMet($0.kind.condition, by: $0.target)
    }
    return edges.allSatisfy {
      $0.kind.isAlternative ? hasMetAlternative : isMet($0.kind.condition, by: $0.target)
    }
  }

  private func reevaluatedEdges(ofEntry entry: Int, of job: JobNumber) -> [ExternalEdge] {
    let dependencies = jobs[job].spec.externalDependencies
    let targets = jobs[job].externalTargets
    return jobs[job].spec.outerRange(entry).filter { dependencies[$0].kind.isReevaluated }.map {
      ExternalEdge(job: job, entry: entry, kind: dependencies[$0].kind, target: targets[$0])
    }
  }

  /// Reason why an edge blocks its entry for this series. An alternative does so only with all the others.
  func verdict(on edge: ExternalEdge) -> FailureReason {
    let reason = verdict(edge.kind.condition, by: edge.target)
    guard reason != .none, edge.kind.isAlternative else { return reason }
    let hasOpenAlternative = reevaluatedEdges(ofEntry: edge.entry, of: edge.job).contains {
      $0.kind.isAlternative && verdict($0.kind.condition, by: $0.target) == .none
    }
    return hasOpenAlternative ? .none : reason
  }

  /// Whether no task is pending in a target, which is a whole job or one task.
  private func hasStarted(_ target: ExternalTarget) -> Bool {
    if target.isWhole {
      return jobs.counts(of: target.job).pending == 0 && jobs.open(target.job)?.isOpen != true
    }
    let state = jobs[target.job].states[target.indices.lowerBound]
    return state == .running || state.isTerminal
  }

  /// Queues tasks that waited for the start of tasks that are no longer pending.
  mutating func release(afterStartOf taskIndices: Range<Int>, of job: JobNumber, queued: inout [TaskRange]) {
    if let waiting = externalDependents[job], waiting.hasStartEdges {
      var edges: [ExternalEdge] = []
      waiting.forEachTask(in: taskIndices) { edges += $0 }
      markMet(edges.filter { $0.kind.condition == .started }, queued: &queued)
    }
    releaseWaitingForAll(of: jobs[job].head, queued: &queued)
  }

  /// The tasks among some of one entry that have a state, and whose dependencies are all met.
  func readyTasks(in taskIndices: Range<Int>, of job: JobNumber, _ wanted: TaskState) -> [Range<Int>] {
    let entry = jobs[job].layout.entry(at: taskIndices.lowerBound)
    guard isReady(entry: entry, of: job) else { return [] }
    var ready: [Range<Int>] = []
    jobs[job].forEachRun(in: taskIndices) { state, _, run in if state == wanted { ready.append(run) } }
    for dependency in jobs[job].eachDependencies(ofEntry: entry) where jobs.has(dependency.target.job) {
      ready = ready.flatMap { tasks(in: $0, meeting: dependency) }
    }
    return ready
  }

  private func tasks(in taskIndices: Range<Int>, meeting dependency: EachDependency) -> [Range<Int>] {
    var met: [Range<Int>] = []
    for piece in jobs.pieces(of: taskIndices, along: dependency) {
      guard let counterparts = piece.counterparts else {
        if isMet(dependency.condition, by: dependency.target) { met.append(piece.tasks) }
        continue
      }
      jobs[dependency.target.job].forEachRun(in: counterparts) { state, _, run in
        guard state.isTerminal, DependencyOutcome(state).satisfies(dependency.condition) else { return }
        met.append(run.shifted(by: piece.tasks.lowerBound - counterparts.lowerBound))
      }
    }
    return met
  }

  /// Whether a target as a whole meets the condition of a dependency.
  func isMet(_ condition: DependencyKind.Condition, by target: ExternalTarget) -> Bool {
    guard jobs.has(target.job) else { return target.verdict == .none }
    if condition == .started { return hasStarted(target) }
    guard target.isWhole else { return jobs[target.job].isMet(condition, by: target.indices) }
    return jobs.isOver(target.job) && outcomes(ofJob: target.job).satisfies(condition)
  }

  /// Reason why a condition can't come true in this series. `.none`: the condition is met or can still be met.
  func verdict(_ condition: DependencyKind.Condition, by target: ExternalTarget) -> FailureReason {
    guard jobs.has(target.job) else { return target.verdict }
    guard target.isWhole else { return jobs[target.job].verdict(condition, by: target.indices) }
    return outcomes(ofJob: target.job).verdict(condition, isOver: jobs.isOver(target.job))
  }

  /// Queues tasks of the same job that waited for ended tasks of one entry. All their other dependencies must be
  /// met, too.
  mutating func release(after taskIndices: Range<Int>, of job: JobNumber, queued: inout [TaskRange]) {
    guard jobs[job].hasDependents else { return }
    let entry = jobs[job].layout.entry(at: taskIndices.lowerBound)
    let waiting = jobs[job].dependents(ofEntry: entry)
    var lastEntry: UInt32?
    for edge in waiting.eachEdges where edge.entry != lastEntry {
      lastEntry = edge.entry
      let target = ExternalTarget(jobs[job].layout.indices(ofEntry: entry), of: job)
      for dependents in jobs.dependents(of: taskIndices, along: ExternalEdge(of: edge, to: target)) {
        queueIfReady(dependents, of: job, queued: &queued)
      }
    }
    guard !waiting.wholeEdges.isEmpty, jobs[job].isOver(entry: entry) else { return }
    for edge in waiting.wholeEdges
    where jobs[job].isMet(edge.kind.condition, byEntry: entry) && jobs[job].markEdgeMet(Int(edge.entry)) {
      queueReady(Int(edge.entry), of: job, queued: &queued)
    }
  }

  /// Queues tasks that waited for ended tasks through external dependencies.
  mutating func releaseOutside(after taskIndices: Range<Int>, of job: JobNumber, queued: inout [TaskRange]) {
    releaseSingleton(after: job, queued: &queued)
    guard !externalDependents.isEmpty else { return }
    if let waiting = externalDependents[job] {
      var metEdges: [ExternalEdge] = []
      var ready: [(JobNumber, Range<Int>)] = []
      waiting.forEachTask(in: taskIndices) { metEdges += $0 }
      waiting.forEachArray(of: taskIndices, jobs[job].layout) { entry, waiting in
        if !waiting.wholeEdges.isEmpty, jobs[job].isOver(entry: entry) { metEdges += waiting.wholeEdges }
        let entryIndices = taskIndices.clamped(to: jobs[job].layout.indices(ofEntry: entry))
        for edge in waiting.eachEdges {
          let reachesAll = edge.kind.followsSlurm && jobs[job].isOver(entry: entry)
          let dependents =
            reachesAll ? [jobs.source(of: edge).indices] : jobs.dependents(of: entryIndices, along: edge)
          ready += dependents.map { (edge.job, $0) }
        }
      }
      markMet(metEdges, queued: &queued)
      for (job, dependents) in ready { queueIfReady(dependents, of: job, queued: &queued) }
    }
    releaseWaitingForAll(of: jobs[job].head, queued: &queued)
  }

  /// Queues tasks that waited for a whole job, if that job is over or has started.
  mutating func releaseWaitingForAll(of head: JobNumber, queued: inout [TaskRange]) {
    guard let waiting = externalDependents[head], !waiting.wholeEdges.isEmpty,
      jobs.isOver(head) || waiting.hasStartEdges && hasStarted(.whole(head))
    else { return }
    markMet(waiting.wholeEdges, queued: &queued)
  }

  /// Counts edges that are met now, and queues tasks that have no unmet edge left.
  private mutating func markMet(_ edges: [ExternalEdge], queued: inout [TaskRange]) {
    for edge in edges
    where isMet(edge.kind.condition, by: edge.target)
      && (edge.kind.isReevaluated || jobs[edge.job].markEdgeMet(edge.entry))
    {
      queueReady(edge.entry, of: edge.job, queued: &queued)
    }
  }

  private mutating func queueReady(_ entry: Int, of job: JobNumber, queued: inout [TaskRange]) {
    queueIfReady(jobs[job].layout.indices(ofEntry: entry), of: job, queued: &queued)
  }

  mutating func queueIfReady(_ taskIndices: Range<Int>, of job: JobNumber, queued: inout [TaskRange]) {
    let layout = jobs[job].layout
    layout.forEachEntry(in: taskIndices) { _, entryIndices in
      for ready in readyTasks(in: entryIndices, of: job, .blocked) {
        jobs[job].move(ready, to: .queued)
        queued.append(jobs[job].run(ready), joining: true)
      }
    }
  }

  mutating func noteExternalDependencies(of job: Job) {
    for (external, target) in zip(job.spec.externalDependencies, job.externalTargets)
    where jobs.has(target.job) {
      let edge = ExternalEdge(
        job: job.number,
        entry: Int(external.entry),
        kind: external.kind,
        target: target
      )
      externalDependents[target.job, default: ExternalDependents()].append(edge, jobs[target.job].layout)
    }
  }

  /// Whether each external dependency counts in `Job.unmet`.
  func externalUnmet(of job: Job) -> [Bool] {
    zip(job.spec.externalDependencies, job.externalTargets).map { external, target in
      !external.kind.isEach && !external.kind.isReevaluated && !isMet(external.kind.condition, by: target)
    }
  }

  mutating func recountUnmet(of job: JobNumber) {
    let external = externalUnmet(of: jobs[job])
    jobs[job].recountUnmet(externalUnmet: external)
  }

  mutating func beginSeries(of runs: [TaskRange], queued: inout [TaskRange]) {
    let reopened = jobs.taskIndices(of: runs)
    // Computed before the tasks are reopened, because it needs their old states.
    let unmet =
      reopened.flatMap { job, indexRanges in edgesMet(byPartsOf: indexRanges, of: job) }
      + Set(reopened.map { jobs[$0.job].head }).flatMap(edgesMet(byAllOf:))
    let marked = writes.markedTasks(among: runs, in: jobs).distinct
    let completed = reopened.flatMap { job, ranges in
      ranges.flatMap { jobs[job].runs(in: $0) { state, _ in state == .succeeded } }
    }
    if !repeats.isEmpty { for task in runs.flatMap(repeats.tasks) { repeats[task] = repeats[task]?.reset } }
    outdateFiles(of: completed)
    writes.reopen(runs, in: jobs)
    for (job, indexRanges) in reopened {
      countLastRuns(indexRanges, of: job)
      jobs.reopen(job, indexRanges)
    }
    if !frameworks.unacknowledged.isEmpty { forgetEnds(of: runs) }
    cancellations.set(nil, of: runs, in: jobs)
    for edge in unmet where !edge.kind.isReevaluated { jobs[edge.job].unmeet(edge.entry) }
    blockDependents(of: marked + completed, queued: &queued)
    for (job, indexRanges) in reopened {
      for taskIndices in indexRanges {
        queueIfReady(taskIndices, of: job, queued: &queued)
      }
    }
  }

  /// Blocks the queued dependents of tasks whose results no longer count.
  private mutating func blockDependents(of repeated: [TaskRange], queued: inout [TaskRange]) {
    let dependents = jobsWaiting(for: jobs.taskIndices(of: repeated).map(\.job))
    for job in dependents { blockUnready(in: job) }
    for job in dependents { releaseSingleton(after: job, queued: &queued) }
  }

  /// Blocks the queued tasks of a job that have an unmet dependency.
  mutating func blockUnready(in job: JobNumber) {
    let layout = jobs[job].layout
    for run in jobs[job].runs(in: 0..<layout.count, where: { state, _ in state == .queued }) {
      layout.forEachEntry(in: jobs[job].taskIndices(run)) { _, entryIndices in
        let ready = readyTasks(in: entryIndices, of: job, .queued).map { jobs[job].run($0) }
        for unready in [jobs[job].run(entryIndices)].subtracting(ready) {
          let taskIndices = jobs[job].taskIndices(unready)
          jobs[job].move(taskIndices, to: .blocked)
        }
      }
    }
  }

  /// Edges that these tasks, or the entries that contain them, meet now.
  private func edgesMet(byPartsOf ranges: [Range<Int>], of job: JobNumber) -> [ExternalEdge] {
    var edges: [ExternalEdge] = []
    var last = -1
    let layout = jobs[job].layout
    for taskIndices in ranges {
      let entries = layout.entry(at: taskIndices.lowerBound)...layout.entry(at: taskIndices.upperBound - 1)
      for entry in entries where entry != last {
        last = entry
        let entryTarget = ExternalTarget(layout.indices(ofEntry: entry), of: job)
        edges += jobs[job].dependents(ofEntry: entry).wholeEdges.map { ExternalEdge(of: $0, to: entryTarget) }
        guard let external = externalDependents[job] else { continue }
        external.forEachArray(of: entryTarget.indices, layout) { edges += $1.wholeEdges }
      }
      externalDependents[job]?.forEachTask(in: taskIndices) { edges += $0 }
    }
    return edges.filter { isMet($0.kind.condition, by: $0.target) }
  }

  private func edgesMet(byAllOf head: JobNumber) -> [ExternalEdge] {
    (externalDependents[head]?.wholeEdges ?? []).filter { isMet($0.kind.condition, by: $0.target) }
  }
}

extension ClusterState {
  /// The results that count for a dependency on a whole job. A framework decides them at its end.
  fileprivate func outcomes(ofJob head: JobNumber) -> DependencyOutcome {
    guard jobs[head].framework != .batch else { return jobs.outcomes(of: head) }
    guard let end = frameworks[jobs[head].framework].end else { return DependencyOutcome() }
    return switch end.outcome {
    case .completed: DependencyOutcome(.succeeded)
    case .failed: DependencyOutcome(.failed)
    case .cancelled: DependencyOutcome(.cancelled)
    case nil: jobs.outcomes(of: head)
    }
  }
}
