import ReeveModel

/// Raises each task's priority to that of the most urgent task that depends on it.
///
/// Dependencies are followed through the whole graph. Otherwise an urgent task would wait for everything that
/// is more urgent than its dependencies. Algorithm: L. Sha, R. Rajkumar and J. Lehoczky, "Priority
/// Inheritance Protocols", IEEE Transactions on Computers 39(9), 1990.
///
/// Only priorities above the task's own are stored. If all tasks have the same priority, nothing is.
struct InheritedPriorities: Sendable {
  private var jobs: [JobNumber: JobInheritance] = [:]
  private static let leastRoom = 1_024
  private var room = leastRoom

  /// Blocked tasks of one entry with the same priority.
  struct BlockedTasks {
    var value: InheritedPriority
    var job: JobNumber
    var entry: Int
    var taskIndices: Range<Int>
  }

  /// Whether tasks of a job inherit a priority, or did before.
  func has(_ job: JobNumber) -> Bool { !jobs.isEmpty && jobs[job] != nil }

  /// The highest priority that was passed on to a task, even if its own is higher. `nil`: none was.
  func priority(at taskIndex: Int, of job: JobNumber, _ layout: TaskLayout) -> Int32? {
    jobs[job]?.value(at: taskIndex, layout)?.priority
  }

  /// Inherited priority of a task. `nil`: its own is at least as high.
  func value(at taskIndex: Int, of job: Job) -> InheritedPriority? {
    guard !jobs.isEmpty, let value = jobs[job.number]?.value(at: taskIndex, job.layout) else { return nil }
    return value.priority > job.priority(at: taskIndex) ? value : nil
  }

  /// Inherited priority of the first task in a range, and the tasks that share it.
  func run(
    in taskIndices: Range<Int>,
    of job: JobNumber,
    in state: ClusterState
  ) -> (priority: Int32?, taskIndices: Range<Int>) {
    guard !jobs.isEmpty, let jobPriorities = jobs[job] else { return (nil, taskIndices) }
    return jobPriorities.run(in: taskIndices, state.jobs[job].layout)
  }

  /// Finds the task that a priority comes from, by following the waiting tasks.
  ///
  /// Tasks of an array share one stored source, even if different tasks wait for them.
  func source(of value: InheritedPriority, at taskIndex: Int, of job: Job, in state: ClusterState)
    -> TaskNumber
  {
    var job = job
    var taskIndex = taskIndex
    var stepsLeft = Self.sourceStepsMax
    while stepsLeft > 0 {
      let next = waiting(forTaskAt: taskIndex, of: job, state, &stepsLeft).first {
        $0.value.priority >= value.priority
      }
      guard let next else { return value.source }
      if next.job != job.number { job = state.jobs[next.job] }
      taskIndex = next.taskIndices.lowerBound
      if job.priority(at: taskIndex) >= value.priority { return job.task(taskIndex) }
    }
    return value.source
  }

  /// Steps after which the search for a source ends. Without a limit, a list of many tasks could take too
  /// long.
  private static let sourceStepsMax = 1_000

  /// Computes all inherited priorities from the state.
  mutating func rebuild(from state: ClusterState) {
    self = InheritedPriorities()
    let numbers = state.jobs.jobs.indices.lazy.map { state.jobs.jobs[$0].number }
    _ = raise(from: numbers.flatMap { waiting(in: $0, state) }, in: state)
  }

  /// Adds the blocked tasks of a new job.
  /// - Returns: Tasks whose priority rose.
  mutating func add(_ job: JobNumber, in state: ClusterState) -> [TaskRange] {
    var waiting = waiting(in: job, state)
    // Tasks that wait for all of an open job also wait for this part.
    let head = state.jobs[job].head
    if head != job {
      waiting += self.waiting(state.externalDependents[head]?.wholeEdges ?? [], state)
    }
    return waiting.isEmpty ? [] : raise(from: waiting, in: state)
  }

  /// Removes tasks that ended before they started.
  /// - Returns: Tasks whose priority changed.
  mutating func remove(_ runs: [TaskRange], in state: ClusterState) -> [TaskRange] {
    guard !jobs.isEmpty else { return [] }
    let changedJobs = state.jobs.taskIndices(of: runs).filter { number, ranges in
      guard state.jobs[number].spec.hasDependencies else { return false }
      let job = state.jobs[number]
      var lastEntry = -1
      return ranges.contains { hasPassedOn(from: $0, of: job, after: &lastEntry, state) }
    }
    return changedJobs.isEmpty ? [] : refresh(Set(changedJobs.map(\.job)), in: state)
  }

  /// Recomputes all priorities that a job may pass on, or may have passed on to its former dependencies.
  mutating func refresh(afterAmending job: JobNumber, in state: ClusterState) -> [TaskRange] {
    refresh(Set(jobs.keys.filter(state.jobs.has) + [job]), in: state)
  }

  /// Recomputes the priorities that some jobs and their dependencies inherit.
  /// - Returns: Tasks whose priority changed.
  mutating func refresh(_ changedJobs: Set<JobNumber>, in state: ClusterState) -> [TaskRange] {
    let upstream = Self.upstream(of: changedJobs, in: state)
    let previousJobs = jobs
    // The jobs keep an empty entry. Otherwise their outdated positions in the queue wouldn't be recognized.
    for job in upstream where jobs[job] != nil { jobs[job] = JobInheritance() }
    var waiting: [BlockedTasks] = []
    var edges = Set(upstream.map { state.jobs[$0].head }).flatMap {
      state.externalDependents[$0]?.wholeEdges ?? []
    }
    for job in upstream {
      waiting += self.waiting(in: job, state)
      edges += state.externalDependents[job]?.edges ?? []
    }
    waiting += self.waiting(edges.filter { !upstream.contains($0.job) }, state)
    _ = raise(from: waiting, in: state)
    return upstream.sorted().flatMap { number -> [TaskRange] in
      guard let newInheritance = jobs[number] else { return [] }
      return Self.changes(
        from: previousJobs[number] ?? JobInheritance(),
        to: newInheritance,
        of: state.jobs[number]
      )
    }
  }

  private static func changes(
    from oldInheritance: JobInheritance,
    to newInheritance: JobInheritance,
    of job: Job
  ) -> [TaskRange] {
    var changedRanges: [TaskRange] = []
    var remainingIndices = 0..<job.count
    var previousRange: (priority: Int32?, taskIndices: Range<Int>) = (nil, 0..<0)
    while let first = remainingIndices.first {
      if first == previousRange.taskIndices.upperBound {
        previousRange = oldInheritance.run(in: remainingIndices, job.layout)
      }
      let newRange = newInheritance.run(in: first..<previousRange.taskIndices.upperBound, job.layout)
      if previousRange.priority != newRange.priority {
        changedRanges.append(job.run(newRange.taskIndices), joining: true)
      }
      remainingIndices = newRange.taskIndices.upperBound..<remainingIndices.upperBound
    }
    return changedRanges
  }
}

// Waiting tasks and their dependencies.
extension InheritedPriorities {
  /// Blocked tasks of a job that may be more urgent than their dependencies.
  private func waiting(in number: JobNumber, _ state: ClusterState) -> [BlockedTasks] {
    guard state.jobs[number].counts[.blocked] > 0 else { return [] }
    let job = state.jobs[number]
    guard job.hasOnePriority else {
      return (0..<job.spec.entryCount).flatMap {
        job.mayRaiseOthers(entry: $0) ? waiting(entry: $0, of: job) : []
      }
    }
    // All tasks have one priority, so only external dependencies can inherit. They are sorted by entry.
    let entries = job.spec.externalDependencies.map { Int($0.entry) }
    return zip(entries, [-1] + entries).flatMap { $0 == $1 ? [] : waiting(entry: $0, of: job) }
  }

  private func waiting(_ edges: [ExternalEdge], _ state: ClusterState) -> [BlockedTasks] {
    var seenEntries: [JobNumber: Set<Int>] = [:]
    return edges.filter { seenEntries[$0.job, default: []].insert($0.entry).inserted }
      .flatMap { waiting(entry: $0.entry, of: state.jobs[$0.job]) }
  }

  private func waiting(entry: Int, of job: Job, in taskIndices: Range<Int>? = nil) -> [BlockedTasks] {
    var blockedTasks: [BlockedTasks] = []
    for taskIndices in job.blocked(in: taskIndices ?? job.layout.indices(ofEntry: entry)) {
      var remainingIndices = taskIndices
      while !remainingIndices.isEmpty {
        let first = remainingIndices.lowerBound
        let samePriority = job.priorities.run(in: remainingIndices).indices
        let similarTasks = jobs[job.number]?.run(in: samePriority, job.layout).taskIndices ?? samePriority
        let value =
          value(at: first, of: job)
          ?? InheritedPriority(priority: job.priority(at: first), source: job.task(first))
        blockedTasks.append(
          BlockedTasks(value: value, job: job.number, entry: entry, taskIndices: similarTasks)
        )
        remainingIndices = similarTasks.upperBound..<remainingIndices.upperBound
      }
    }
    return blockedTasks
  }

  /// Blocked tasks that wait for a task. Each edge takes a step. Empty: also if the steps run out.
  private func waiting(forTaskAt taskIndex: Int, of job: Job, _ state: ClusterState, _ stepsLeft: inout Int)
    -> [BlockedTasks]
  {
    let entry = job.layout.entry(at: taskIndex)
    let row = job.dependents(ofEntry: entry)
    let entryTarget = ExternalTarget(job.layout.indices(ofEntry: entry), of: job.number)
    var elementDependents = row.eachEdges.map { ExternalEdge(of: $0, to: entryTarget) }
    var wholeDependents = row.wholeEdges.map { (job.number, Int($0.entry)) }
    if let external = state.externalDependents[job.number] {
      external.forEachTask(in: taskIndex..<taskIndex + 1) { wholeDependents += $0.map { ($0.job, $0.entry) } }
      external.forEachArray(of: taskIndex..<taskIndex + 1, job.layout) { _, edges in
        wholeDependents += edges.wholeEdges.map { ($0.job, $0.entry) }
        elementDependents += edges.eachEdges
      }
    }
    wholeDependents += (state.externalDependents[job.head]?.wholeEdges ?? []).map { ($0.job, $0.entry) }
    stepsLeft -= wholeDependents.count + elementDependents.count
    guard stepsLeft >= 0 else { return [] }
    var blockedTasks: [BlockedTasks] = []
    for (number, entry) in wholeDependents where blockedTasks.count <= stepsLeft {
      let taskIndices = state.jobs[number].layout.indices(ofEntry: entry).prefix(Self.sourceStepsMax)
      blockedTasks += waiting(entry: entry, of: state.jobs[number], in: taskIndices)
    }
    stepsLeft -= max(0, blockedTasks.count - wholeDependents.count)
    return blockedTasks
      + elementDependents.flatMap { edge in
        state.jobs.dependents(of: taskIndex..<taskIndex + 1, along: edge).flatMap {
          waiting(entry: edge.entry, of: state.jobs[edge.job], in: $0)
        }
      }
  }

  /// The targets that some tasks of one entry wait for. `isRepeat` leaves out those that all its tasks share.
  private static func targets(
    of taskIndices: Range<Int>,
    _ entry: Int,
    _ job: Job,
    isRepeat: Bool,
    in jobs: JobTable
  )
    -> [ExternalTarget]
  {
    var targets = job.eachDependencies(ofEntry: entry).flatMap { dependency in
      jobs.pieces(of: taskIndices, along: dependency).map { piece in
        piece.counterparts.map { ExternalTarget($0, of: dependency.target.job) } ?? dependency.target
      }
    }
    if isRepeat { return targets }
    for edge in job.spec.dependencyRange(entry) where !job.spec.dependencyKind(edge).isEach {
      targets.append(
        ExternalTarget(job.layout.indices(ofEntry: Int(job.spec.dependencies[edge])), of: job.number)
      )
    }
    for i in job.spec.outerRange(entry) where !job.spec.externalDependencies[i].kind.isEach {
      targets.append(job.externalTargets[i])
    }
    return targets
  }

  /// These jobs, and all unfinished jobs that they depend on directly or indirectly.
  private static func upstream(of jobs: Set<JobNumber>, in state: ClusterState) -> Set<JobNumber> {
    var upstreamJobs = jobs
    var unvisited = Array(jobs)
    while let next = unvisited.popLast() {
      for target in state.jobs[next].externalTargets where state.jobs.has(target.job) {
        for part in state.jobs.parts(of: target)
        where state.jobs[part].counts.unfinished > 0 && upstreamJobs.insert(part).inserted {
          unvisited.append(part)
        }
      }
    }
    return upstreamJobs
  }

  /// Whether a dependency of these tasks inherits a priority, which may come from them.
  private func hasPassedOn(
    from taskIndices: Range<Int>,
    of job: Job,
    after lastEntry: inout Int,
    _ state: ClusterState
  ) -> Bool {
    var taskIndex = taskIndices.lowerBound
    while taskIndex < taskIndices.upperBound {
      let entry = job.layout.entry(at: taskIndex)
      let entryIndices = job.layout.indices(ofEntry: entry).clamped(to: taskIndex..<taskIndices.upperBound)
      for target in Self.targets(of: entryIndices, entry, job, isRepeat: entry == lastEntry, in: state.jobs) {
        for part in state.jobs.parts(of: target) where jobs[part] != nil && state.jobs.has(part) {
          let targetJob = target.job == job.number ? job : state.jobs[part]
          let taskIndices = target.isWhole ? 0..<targetJob.count : target.indices
          guard let first = targetJob.firstUnfinished(in: taskIndices) else { continue }
          if taskIndices.count > 1 || value(at: first, of: targetJob) != nil { return true }
        }
      }
      taskIndex = entryIndices.upperBound
      lastEntry = entry
    }
    return false
  }
}

// Propagation.
extension InheritedPriorities {
  /// Passes priorities on to all dependencies. The highest come first, so that each task is raised only once.
  /// - Returns: Tasks whose priority rose.
  private mutating func raise(from waiting: [BlockedTasks], in state: ClusterState) -> [TaskRange] {
    dropEnded(state)
    var raised: [TaskRange] = []
    // The last job is reused for neighbours, because each lookup copies it.
    var job: Job?
    // Many ranges can pass a priority on from one array, and many edges can pass it to one.
    var passedFrom = [ExternalTarget: Int32]()
    var passedTo = [ExternalTarget: Int32]()
    func isRepeat(_ priority: Int32, at target: ExternalTarget, in highest: inout [ExternalTarget: Int32])
      -> Bool
    {
      guard target.count != 1 else { return false }
      if let known = highest[target], known >= priority { return true }
      highest[target] = priority
      return false
    }
    for first in waiting.sorted(by: { InheritedPriority.goesBefore($0.value, $1.value) }) {
      var unvisited = [first]
      while let next = unvisited.popLast() {
        let nextJob = job?.number == next.job ? job ?? state.jobs[next.job] : state.jobs[next.job]
        job = nextJob
        let source = ExternalTarget(nextJob.layout.indices(ofEntry: next.entry), of: next.job)
        let wasPassedOn = isRepeat(next.value.priority, at: source, in: &passedFrom)
        for target in Self.targets(
          of: next.taskIndices,
          next.entry,
          nextJob,
          isRepeat: wasPassedOn,
          in: state.jobs
        )
        where state.jobs.has(target.job) {
          var value = next.value
          if target.job != next.job, state.jobs[target.job].spec.user != nextJob.spec.user {
            value.priority = state.cappedPriority(value.priority, in: next.job)
          }
          if isRepeat(value.priority, at: target, in: &passedTo) { continue }
          for part in target.job == nextJob.number ? [nextJob.number] : state.jobs.parts(of: target) {
            let partJob = part == nextJob.number ? nextJob : state.jobs[part]
            let taskIndices = target.isWhole ? 0..<partJob.count : target.indices
            guard raise(taskIndices, of: partJob, isWhole: target.isWhole, to: value) else { continue }
            raised.append(partJob.run(taskIndices))
            unvisited +=
              target.isWhole ? partJob.waitingOutside(value) : partJob.waiting(in: taskIndices, value)
          }
        }
      }
    }
    return raised
  }

  /// Raises the inherited priority of tasks.
  /// - Returns: Whether a task had a lower priority.
  private mutating func raise(
    _ taskIndices: Range<Int>,
    of job: Job,
    isWhole: Bool,
    to value: InheritedPriority
  ) -> Bool {
    guard job.counts.unfinished > 0, job.lowestPriority(in: taskIndices) < value.priority,
      job.firstUnfinished(in: taskIndices) != nil
    else { return false }
    return isWhole
      ? jobs[job.number, default: JobInheritance()].raiseAll(to: value)
      : jobs[job.number, default: JobInheritance()].raise(taskIndices, to: value, job.layout)
  }

  /// Removes ended jobs when the table has doubled in size.
  private mutating func dropEnded(_ state: ClusterState) {
    guard jobs.count > room else { return }
    jobs = jobs.filter { state.jobs.has($0.key) && state.jobs[$0.key].counts.unfinished > 0 }
    room = max(Self.leastRoom, 2 * jobs.count)
  }
}
