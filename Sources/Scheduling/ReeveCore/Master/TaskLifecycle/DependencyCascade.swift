import ReeveModel

/// Blocked tasks whose dependencies can no longer be met, with the reason.
///
/// The search starts from ended tasks and follows the whole dependency graph, visiting each edge once. If an
/// edge depends on the end of a whole array, the next cascade finds its tasks.
struct DependencyCascade {
  private var doomed: [TaskNumber: FailureReason] = [:]
  /// Tasks whose dependents haven't been visited yet.
  private var open: [Lost] = []
  /// Arrays and jobs whose edges to all their tasks were visited.
  private var seen: Set<Whole> = []

  /// Tasks of one entry that have ended. With a reason: tasks that will end because of it.
  private struct Lost {
    var job: JobNumber
    var places: Range<Int>
    var reason: FailureReason
  }

  private struct Whole: Hashable {
    var target: ExternalTarget
    var reason: FailureReason
  }

  /// Adds tasks with a dependency on ended tasks that can't be met.
  mutating func add(whatWaitsFor places: Range<Int>, of job: JobNumber, in state: ClusterState) {
    guard state.jobs[job].hasDependents || !state.externalDependents.isEmpty else { return }
    var place = places.lowerBound
    while place < places.upperBound {
      let entry = state.jobs[job].layout.entry(at: place)
      let own = state.jobs[job].layout.indices(ofEntry: entry).clamped(to: places)
      goOn(from: Lost(job: job, places: own, reason: .none), in: state)
      place = own.upperBound
    }
    goOn(in: state)
  }

  /// Adds tasks with a dependency on a whole job that can't be met.
  mutating func add(whatWaitsForAllOf head: JobNumber, in state: ClusterState) {
    for edge in state.externalDependents[head]?.whole ?? [] {
      let reason = state.verdict(edge.kind.condition, by: edge.target)
      if reason != .none { add(entry: edge.entry, of: edge.job, reason, in: state) }
    }
  }

  /// Adds the tasks of an entry whose dependencies can't be met, and their dependents.
  mutating func add(entry: Int, of job: JobNumber, _ reason: FailureReason, in state: ClusterState) {
    doom(entry: entry, of: job, reason, in: state)
    goOn(in: state)
  }

  /// Adds a task whose dependencies can't be met, and its dependents.
  mutating func add(_ place: Int, of job: JobNumber, _ reason: FailureReason, in state: ClusterState) {
    doom(place, of: job, reason, in: state)
    goOn(in: state)
  }

  /// Tasks found, by reason and number. Each range belongs to one job.
  func runs(in state: ClusterState) -> [(reason: FailureReason, runs: [TaskRange])] {
    var found: [(reason: FailureReason, runs: [TaskRange])] = []
    for reason in [FailureReason.dependencyFailed, .notNeeded] {
      let runs = state.jobs.ranges(ofSorted: doomed.filter { $0.value == reason }.keys.sorted())
      if !runs.isEmpty { found.append((reason, runs)) }
    }
    return found
  }

  private mutating func doom(entry: Int, of job: JobNumber, _ reason: FailureReason, in state: ClusterState) {
    guard state.jobs[job].counts[.blocked] > 0 else { return }
    for place in state.jobs[job].layout.indices(ofEntry: entry) { doom(place, of: job, reason, in: state) }
  }

  private mutating func doom(
    _ place: Int,
    of job: JobNumber,
    _ reason: FailureReason,
    in state: ClusterState
  ) {
    let task = state.jobs[job].task(place)
    guard state.jobs[job].states[place] == .blocked, doomed[task] == nil else { return }
    doomed[task] = reason
    open.append(Lost(job: job, places: place..<place + 1, reason: reason))
  }

  /// Visits the dependents of all tasks in `open`.
  private mutating func goOn(in state: ClusterState) {
    while let lost = open.popLast() { goOn(from: lost, in: state) }
  }

  private mutating func goOn(from lost: Lost, in state: ClusterState) {
    let layout = state.jobs[lost.job].layout
    let entry = layout.entry(at: lost.places.lowerBound)
    let own = ExternalTarget(layout.indices(ofEntry: entry), of: lost.job)
    let isNew = isNew(own, lost, in: state)
    if state.jobs[lost.job].hasDependents {
      let waiting = state.jobs[lost.job].dependents(ofEntry: entry)
      for edge in waiting.each { doomEach(ExternalEdge(of: edge, to: own), lost, in: state) }
      if isNew { for edge in waiting.whole { doom(ExternalEdge(of: edge, to: own), lost, in: state) } }
    }
    guard !state.externalDependents.isEmpty else { return }
    if let waiting = state.externalDependents[lost.job] {
      var (edges, each): ([ExternalEdge], [ExternalEdge]) = ([], [])
      waiting.forEachTask(in: lost.places) { edges += $0 }
      waiting.forEachArray(of: lost.places, layout) { _, waiting in
        if isNew { edges += waiting.whole }
        each = waiting.each
      }
      for edge in edges { doom(edge, lost, in: state) }
      for edge in each { doomEach(edge, lost, in: state) }
    }
    let head = state.jobs[lost.job].head
    guard let edges = state.externalDependents[head]?.whole, !edges.isEmpty,
      self.isNew(.whole(head), lost, in: state)
    else { return }
    for edge in edges { doom(edge, lost, in: state) }
  }

  /// Whether the edges to all tasks of a target must be visited.
  ///
  /// `false`: they already were, or no condition has become impossible.
  private mutating func isNew(_ target: ExternalTarget, _ lost: Lost, in state: ClusterState) -> Bool {
    if target.count != 1, !seen.insert(Whole(target: target, reason: lost.reason)).inserted { return false }
    return DependencyKind.Condition.allCases.contains { verdict($0, target, lost, in: state) != .none }
  }

  private func verdict(
    _ condition: DependencyKind.Condition,
    _ target: ExternalTarget,
    _ lost: Lost,
    in state: ClusterState
  ) -> FailureReason {
    // A job can complete without a task that isn't needed. The next cascade decides when the job is over.
    if target.isWhole, lost.reason == .notNeeded { return .none }
    return lost.reason == .none
      ? state.verdict(condition, by: target)
      : DependencyOutcome(lost.reason.outcome).verdict(condition, isOver: target.count == 1)
  }

  private mutating func doom(_ edge: ExternalEdge, _ lost: Lost, in state: ClusterState) {
    let reason = verdict(edge.kind.condition, edge.target, lost, in: state)
    if reason != .none { doom(entry: edge.entry, of: edge.job, reason, in: state) }
  }

  private mutating func doomEach(_ edge: ExternalEdge, _ lost: Lost, in state: ClusterState) {
    let start = state.jobs[edge.job].layout.indices(ofEntry: edge.entry).lowerBound
    for place in lost.places {
      let reason = verdict(
        edge.kind.condition,
        ExternalTarget(place..<place + 1, of: lost.job),
        lost,
        in: state
      )
      guard reason != .none else { continue }
      doom(start + place - edge.target.indices.lowerBound, of: edge.job, reason, in: state)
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
    var ranges: [TaskRange] = []
    var last = JobNumber(0)
    for task in tasks {
      let own = job(of: task, guess: last)
      ranges.append(TaskRange(first: task, count: 1), joining: own == last)
      last = own
    }
    return ranges
  }
}
