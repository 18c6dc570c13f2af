import ReeveModel

/// Blocked tasks whose dependencies can no longer be met, with the reason.
///
/// The search starts from ended tasks and follows the whole dependency graph, visiting each edge once. If an
/// edge depends on the end of a whole array, the next cascade finds its tasks.
struct DependencyCascade {
  private var doomed: [FailureReason: [TaskRange]] = [:]
  private var visited = VisitedTasks()
  /// Tasks whose dependents haven't been visited yet.
  private var unvisitedTasks: [Lost] = []
  /// Arrays and jobs whose edges to all their tasks were visited.
  private var visitedArraysAndJobs: Set<Whole> = []

  /// Tasks of one entry that have ended. With a reason: tasks that will end because of it.
  private struct Lost {
    var job: JobNumber
    var taskIndices: Range<Int>
    var reason: FailureReason
  }

  private struct Whole: Hashable {
    var target: ExternalTarget
    var reason: FailureReason
  }

  /// Adds tasks with a dependency on ended tasks that can't be met.
  mutating func add(dependentsOf taskIndices: Range<Int>, of job: JobNumber, in state: ClusterState) {
    guard state.jobs[job].hasDependents || !state.externalDependents.isEmpty else { return }
    state.jobs[job].layout.forEachEntry(in: taskIndices) { _, entryIndices in
      visitDependents(from: Lost(job: job, taskIndices: entryIndices, reason: .none), in: state)
    }
    visitDependents(in: state)
  }

  /// Adds tasks with a dependency on a whole job that can't be met.
  mutating func add(whatWaitsForAllOf head: JobNumber, in state: ClusterState) {
    for edge in state.externalDependents[head]?.wholeEdges ?? [] {
      let reason = state.verdict(on: edge)
      if reason != .none { add(entry: edge.entry, of: edge.job, reason, in: state) }
    }
  }

  /// Adds the tasks of an entry whose dependencies can't be met, and their dependents.
  mutating func add(entry: Int, of job: JobNumber, _ reason: FailureReason, in state: ClusterState) {
    markUnmeetable(entry: entry, of: job, reason, in: state)
    visitDependents(in: state)
  }

  /// Adds the tasks in a part of an array for which an `each` dependency can't be met, and their dependents.
  mutating func add(
    _ taskIndices: Range<Int>,
    of job: JobNumber,
    _ dependency: EachDependency,
    in state: ClusterState
  ) {
    markUnmeetable(taskIndices, of: job, dependency, in: state)
    visitDependents(in: state)
  }

  /// Tasks found, by reason and number. Each range belongs to one job.
  func runs(in state: ClusterState) -> [(reason: FailureReason, runs: [TaskRange])] {
    guard !doomed.isEmpty else { return [] }
    var rangesByReason: [(reason: FailureReason, runs: [TaskRange])] = []
    for reason in [FailureReason.dependencyFailed, .notNeeded] {
      let runs = state.jobs.joined(doomed[reason] ?? [])
      if !runs.isEmpty { rangesByReason.append((reason, runs)) }
    }
    return rangesByReason
  }

  private mutating func markUnmeetable(
    entry: Int,
    of job: JobNumber,
    _ reason: FailureReason,
    in state: ClusterState
  ) {
    guard state.jobs[job].counts[.blocked] > 0 else { return }
    markUnmeetable(state.jobs[job].layout.indices(ofEntry: entry), of: job, reason, in: state)
  }

  private mutating func markUnmeetable(
    _ taskIndices: Range<Int>,
    of job: JobNumber,
    _ reason: FailureReason,
    in state: ClusterState
  ) {
    for added in visited.insert(taskIndices, of: job, in: state.jobs) {
      state.jobs[job].forEachRun(in: added) { taskState, _, run in
        guard taskState == .blocked else { return }
        doomed[reason, default: []].append(state.jobs[job].run(run))
        unvisitedTasks.append(Lost(job: job, taskIndices: run, reason: reason))
      }
    }
  }

  private mutating func markUnmeetable(
    _ taskIndices: Range<Int>,
    of job: JobNumber,
    _ dependency: EachDependency,
    in state: ClusterState
  ) {
    let target = dependency.target
    for piece in state.jobs.pieces(of: taskIndices, along: dependency) {
      guard let counterparts = piece.counterparts else {
        let isOver = state.isMet(.ended, by: target)
        let reason = isOver ? state.verdict(dependency.condition, by: target) : .none
        if reason != .none { markUnmeetable(piece.tasks, of: job, reason, in: state) }
        continue
      }
      let offset = piece.tasks.lowerBound - counterparts.lowerBound
      state.jobs[target.job].forEachRun(in: counterparts) { _, _, run in
        let reason = state.jobs[target.job].verdict(dependency.condition, by: run.prefix(1))
        if reason != .none { markUnmeetable(run.shifted(by: offset), of: job, reason, in: state) }
      }
    }
  }

  /// Visits the dependents of all tasks in `unvisitedTasks`.
  private mutating func visitDependents(in state: ClusterState) {
    while let lostTasks = unvisitedTasks.popLast() { visitDependents(from: lostTasks, in: state) }
  }

  private mutating func visitDependents(from lostTasks: Lost, in state: ClusterState) {
    let layout = state.jobs[lostTasks.job].layout
    let entry = layout.entry(at: lostTasks.taskIndices.lowerBound)
    let entryTarget = ExternalTarget(layout.indices(ofEntry: entry), of: lostTasks.job)
    let isNew = isNew(entryTarget, lostTasks, in: state)
    if state.jobs[lostTasks.job].hasDependents {
      let waiting = state.jobs[lostTasks.job].dependents(ofEntry: entry)
      for edge in waiting.eachEdges {
        markElementsUnmeetable(ExternalEdge(of: edge, to: entryTarget), lostTasks, in: state)
      }
      if isNew {
        for edge in waiting.wholeEdges {
          markUnmeetable(ExternalEdge(of: edge, to: entryTarget), lostTasks, in: state)
        }
      }
    }
    guard !state.externalDependents.isEmpty else { return }
    if let waiting = state.externalDependents[lostTasks.job] {
      var edges: [ExternalEdge] = []
      var elementEdges: [ExternalEdge] = []
      waiting.forEachTask(in: lostTasks.taskIndices) { edges += $0 }
      waiting.forEachArray(of: lostTasks.taskIndices, layout) { _, waiting in
        if isNew { edges += waiting.wholeEdges }
        elementEdges = waiting.eachEdges
      }
      for edge in edges { markUnmeetable(edge, lostTasks, in: state) }
      for edge in elementEdges { markElementsUnmeetable(edge, lostTasks, in: state) }
      // Tasks without a counterpart depend on the whole array.
      for edge in elementEdges where edge.kind.followsSlurm && isNew && state.isMet(.ended, by: edge.target) {
        let dependency = EachDependency(
          source: state.jobs.source(of: edge),
          target: edge.target,
          kind: edge.kind
        )
        markUnmeetable(dependency.source.indices, of: edge.job, dependency, in: state)
      }
    }
    let head = state.jobs[lostTasks.job].head
    guard let edges = state.externalDependents[head]?.wholeEdges, !edges.isEmpty,
      self.isNew(.whole(head), lostTasks, in: state)
    else { return }
    for edge in edges { markUnmeetable(edge, lostTasks, in: state) }
  }

  /// Whether the edges to all tasks of a target must be visited.
  ///
  /// `false`: they already were, or no condition has become impossible.
  private mutating func isNew(_ target: ExternalTarget, _ lostTasks: Lost, in state: ClusterState) -> Bool {
    if target.count != 1,
      !visitedArraysAndJobs.insert(Whole(target: target, reason: lostTasks.reason)).inserted
    {
      return false
    }
    // If any other condition is impossible, one of these is, too.
    return DependencyKind.Condition.withinJob.contains { verdict($0, target, lostTasks, in: state) != .none }
  }

  private func verdict(
    _ condition: DependencyKind.Condition,
    _ target: ExternalTarget,
    _ lostTasks: Lost,
    in state: ClusterState
  ) -> FailureReason {
    // A job can complete without a task that isn't needed. The next cascade decides when the job is over.
    if target.isWhole, lostTasks.reason == .notNeeded { return .none }
    return lostTasks.reason == .none
      ? state.verdict(condition, by: target)
      : DependencyOutcome(lostTasks.reason.outcome).verdict(condition, isOver: target.count == 1)
  }

  private mutating func markUnmeetable(_ edge: ExternalEdge, _ lostTasks: Lost, in state: ClusterState) {
    // Tasks that are about to end count for alternatives in the next cascade.
    let reason =
      edge.kind.isAlternative
      ? state.verdict(on: edge) : verdict(edge.kind.condition, edge.target, lostTasks, in: state)
    if reason != .none { markUnmeetable(entry: edge.entry, of: edge.job, reason, in: state) }
  }

  private mutating func markElementsUnmeetable(
    _ edge: ExternalEdge,
    _ lostTasks: Lost,
    in state: ClusterState
  ) {
    state.jobs[lostTasks.job].forEachRun(in: lostTasks.taskIndices) { _, _, run in
      let reason = verdict(
        edge.kind.condition,
        ExternalTarget(run.prefix(1), of: lostTasks.job),
        lostTasks,
        in: state
      )
      guard reason != .none else { return }
      for dependents in state.jobs.dependents(of: run, along: edge) {
        markUnmeetable(dependents, of: edge.job, reason, in: state)
      }
    }
  }
}

extension ExternalEdge {
  /// Converts an edge within a job to an external one.
  init(of edge: Dependents.Edge, to target: ExternalTarget) {
    self.init(job: target.job, entry: Int(edge.entry), kind: edge.kind, target: target)
  }
}

extension JobTable {
  /// Joins neighbouring tasks of the same job to ranges.
  func ranges(ofSorted tasks: [TaskNumber]) -> [TaskRange] {
    joined(tasks.map { TaskRange(first: $0, count: 1) })
  }

  /// Sorts ranges without overlaps, and joins neighbours of the same job.
  func joined(_ runs: [TaskRange]) -> [TaskRange] {
    var ranges: [TaskRange] = []
    var last = JobNumber(0)
    for run in runs.sorted(by: { $0.first < $1.first }) {
      let owningJob = job(of: run.first, guess: last)
      ranges.append(run, joining: owningJob == last)
      last = owningJob
    }
    return ranges
  }
}
