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
  fileprivate struct BlockedTasks {
    var value: InheritedPriority
    var job: JobNumber
    var entry: Int
    var places: Range<Int>
  }

  /// Whether tasks of a job inherit a priority, or did before.
  func has(_ job: JobNumber) -> Bool { !jobs.isEmpty && jobs[job] != nil }

  /// Inherited priority of a task. `nil`: its own is at least as high.
  func value(at place: Int, of job: Job) -> InheritedPriority? {
    guard !jobs.isEmpty, let value = jobs[job.number]?.value(at: place, job.layout),
      value.priority > job.priority(at: place)
    else { return nil }
    return value
  }

  /// Inherited priority of the first task in a range, and the tasks that share it.
  func run(
    in places: Range<Int>,
    of job: JobNumber,
    in state: ClusterState
  ) -> (priority: Int32?, places: Range<Int>) {
    guard !jobs.isEmpty, let known = jobs[job] else { return (nil, places) }
    return known.run(in: places, state.jobs[job].layout)
  }

  /// Finds the task that a priority comes from, by following the waiting tasks.
  ///
  /// Tasks of an array share one stored source, even if different tasks wait for them.
  func source(of value: InheritedPriority, at place: Int, of job: Job, in state: ClusterState) -> TaskNumber {
    var (job, place) = (job, place)
    for _ in 0..<Self.sourceStepsMax {
      let next = waiting(forTaskAt: place, of: job, state).first { $0.value.priority >= value.priority }
      guard let next else { return value.source }
      if next.job != job.number { job = state.jobs[next.job] }
      place = next.places.lowerBound
      if job.priority(at: place) >= value.priority { return job.task(place) }
    }
    return value.source
  }

  /// Steps after which the search for a source ends. Without a limit, a list of many tasks could take too
  /// long.
  private static let sourceStepsMax = 1_000

  /// Computes all inherited priorities from the state.
  mutating func rebuild(from state: ClusterState) {
    self = InheritedPriorities()
    let numbers = state.jobs.jobs.indices.lazy.map { JobNumber(UInt32($0) + 1) }
    _ = raise(from: numbers.flatMap { waiting(in: $0, state) }, in: state)
  }

  /// Adds the blocked tasks of a new job.
  /// - Returns: Tasks whose priority rose.
  mutating func add(_ job: JobNumber, in state: ClusterState) -> [TaskRange] {
    var waiting = waiting(in: job, state)
    // Tasks that wait for all of an open job also wait for this part.
    let head = state.jobs[job].head
    if head != job {
      waiting += (state.externalDependents[head]?.whole ?? []).flatMap { self.waiting($0, state) }
    }
    return waiting.isEmpty ? [] : raise(from: waiting, in: state)
  }

  /// Removes tasks that ended before they started.
  /// - Returns: Tasks whose priority changed.
  mutating func remove(_ runs: [TaskRange], in state: ClusterState) -> [TaskRange] {
    guard !jobs.isEmpty else { return [] }
    let changed = state.jobs.places(of: runs).filter { number, ranges in
      guard state.jobs[number].spec.hasDependencies else { return false }
      let job = state.jobs[number]
      return ranges.contains { hasPassedOn(from: $0, of: job, state) }
    }
    return changed.isEmpty ? [] : refresh(Set(changed.map(\.job)), in: state)
  }

  /// Recomputes the priorities that some jobs and their dependencies inherit.
  /// - Returns: Tasks whose priority changed.
  mutating func refresh(_ changed: Set<JobNumber>, in state: ClusterState) -> [TaskRange] {
    let upstream = Self.upstream(of: changed, in: state)
    let before = jobs
    // The jobs keep an empty entry. Otherwise their outdated positions in the queue wouldn't be recognized.
    for job in upstream where jobs[job] != nil { jobs[job] = JobInheritance() }
    var waiting: [BlockedTasks] = []
    for job in upstream {
      waiting += self.waiting(in: job, state)
      let outside = state.externalDependents[job]?.edges ?? []
      let outsideOfAll = state.externalDependents[state.jobs[job].head]?.whole ?? []
      for edge in outside + outsideOfAll where !upstream.contains(edge.job) {
        waiting += self.waiting(edge, state)
      }
    }
    _ = raise(from: waiting, in: state)
    return upstream.sorted().flatMap { number -> [TaskRange] in
      guard let after = jobs[number] else { return [] }
      return Self.changes(from: before[number] ?? JobInheritance(), to: after, of: state.jobs[number])
    }
  }

  private static func changes(from old: JobInheritance, to new: JobInheritance, of job: Job) -> [TaskRange] {
    var found: [TaskRange] = []
    var rest = 0..<job.count
    while !rest.isEmpty {
      let before = old.run(in: rest, job.layout)
      let after = new.run(in: before.places, job.layout)
      if before.priority != after.priority { found.append(job.run(after.places), joining: true) }
      rest = after.places.upperBound..<rest.upperBound
    }
    return found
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

  private func waiting(_ edge: ExternalEdge, _ state: ClusterState) -> [BlockedTasks] {
    waiting(entry: edge.entry, of: state.jobs[edge.job])
  }

  private func waiting(entry: Int, of job: Job, in places: Range<Int>? = nil) -> [BlockedTasks] {
    var found: [BlockedTasks] = []
    for places in job.blocked(in: places ?? job.layout.indices(ofEntry: entry)) {
      var rest = places
      while !rest.isEmpty {
        let first = rest.lowerBound
        let own = job.priorities.run(in: rest).indices
        let alike = jobs[job.number]?.run(in: own, job.layout).places ?? own
        let value =
          value(at: first, of: job)
          ?? InheritedPriority(priority: job.priority(at: first), source: job.task(first))
        found.append(BlockedTasks(value: value, job: job.number, entry: entry, places: alike))
        rest = alike.upperBound..<rest.upperBound
      }
    }
    return found
  }

  /// Blocked tasks that wait for a task.
  private func waiting(forTaskAt place: Int, of job: Job, _ state: ClusterState) -> [BlockedTasks] {
    let entry = job.layout.entry(at: place)
    let element = place - job.layout.indices(ofEntry: entry).lowerBound
    let row = job.dependents(ofEntry: entry)
    var each = row.each.map { (job.number, Int($0.entry)) }
    var whole = row.whole.map { (job.number, Int($0.entry)) }
    if let external = state.externalDependents[job.number] {
      external.forEachTask(in: place..<place + 1) { whole += $0.map { ($0.job, $0.entry) } }
      external.forEachArray(of: place..<place + 1, job.layout) { _, edges in
        whole += edges.whole.map { ($0.job, $0.entry) }
        each += edges.each.map { ($0.job, $0.entry) }
      }
    }
    whole += (state.externalDependents[job.head]?.whole ?? []).map { ($0.job, $0.entry) }
    let all = whole.lazy.flatMap { waiting(entry: $1, of: state.jobs[$0]) }
    return all
      + each.flatMap { number, entry in
        let start = state.jobs[number].layout.indices(ofEntry: entry).lowerBound
        return waiting(entry: entry, of: state.jobs[number], in: start + element..<start + element + 1)
      }
  }

  /// All targets that some tasks of one entry wait for.
  private static func targets(of places: Range<Int>, _ entry: Int, _ job: Job) -> [ExternalTarget] {
    let start = job.layout.indices(ofEntry: entry).lowerBound
    func target(_ places: Range<Int>, sameElements all: Range<Int>, of job: JobNumber) -> ExternalTarget {
      let shift = all.lowerBound - start
      return ExternalTarget(places.lowerBound + shift..<places.upperBound + shift, of: job)
    }
    let inner = job.spec.dependencyRange(entry).map { edge in
      let all = job.layout.indices(ofEntry: Int(job.spec.dependencies[edge]))
      return job.spec.dependencyKind(edge).isEach
        ? target(places, sameElements: all, of: job.number) : ExternalTarget(all, of: job.number)
    }
    let external = job.spec.outerRange(entry).map { i in
      let all = job.externalTargets[i]
      return job.spec.externalDependencies[i].kind.isEach
        ? target(places, sameElements: all.indices, of: all.job) : all
    }
    return inner + external
  }

  /// These jobs, and all unfinished jobs that they depend on directly or indirectly.
  private static func upstream(of jobs: Set<JobNumber>, in state: ClusterState) -> Set<JobNumber> {
    var found = jobs
    var open = Array(jobs)
    while let next = open.popLast() {
      for target in state.jobs[next].externalTargets {
        for part in state.jobs.parts(of: target)
        where state.jobs[part].counts.unfinished > 0 && found.insert(part).inserted { open.append(part) }
      }
    }
    return found
  }

  /// Whether a dependency of these tasks inherits a priority, which may come from them.
  private func hasPassedOn(from places: Range<Int>, of job: Job, _ state: ClusterState) -> Bool {
    var place = places.lowerBound
    while place < places.upperBound {
      let entry = job.layout.entry(at: place)
      let own = job.layout.indices(ofEntry: entry).clamped(to: place..<places.upperBound)
      for target in Self.targets(of: own, entry, job) {
        for part in state.jobs.parts(of: target) where jobs[part] != nil {
          let known = target.job == job.number ? job : state.jobs[part]
          let places = target.isWhole ? 0..<known.count : target.indices
          guard let first = known.firstUnfinished(in: places) else { continue }
          if places.count > 1 || value(at: first, of: known) != nil { return true }
        }
      }
      place = own.upperBound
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
    for first in waiting.sorted(by: { InheritedPriority.goesBefore($0.value, $1.value) }) {
      var open = [first]
      while let next = open.popLast() {
        let own = job?.number == next.job ? job ?? state.jobs[next.job] : state.jobs[next.job]
        job = own
        for target in Self.targets(of: next.places, next.entry, own) {
          for part in target.job == own.number ? [own.number] : state.jobs.parts(of: target) {
            let of = part == own.number ? own : state.jobs[part]
            let places = target.isWhole ? 0..<of.count : target.indices
            guard raise(places, of: of, isWhole: target.isWhole, to: next.value) else { continue }
            raised.append(of.run(places))
            open += target.isWhole ? of.waitingOutside(next.value) : of.waiting(in: places, next.value)
          }
        }
      }
    }
    return raised
  }

  /// Raises the inherited priority of tasks.
  /// - Returns: Whether a task had a lower priority.
  private mutating func raise(
    _ places: Range<Int>,
    of job: Job,
    isWhole: Bool,
    to value: InheritedPriority
  ) -> Bool {
    guard job.counts.unfinished > 0, job.lowestPriority(in: places) < value.priority,
      job.firstUnfinished(in: places) != nil
    else { return false }
    return isWhole
      ? jobs[job.number, default: JobInheritance()].raiseAll(to: value)
      : jobs[job.number, default: JobInheritance()].raise(places, to: value, job.layout)
  }

  /// Removes ended jobs when the table has doubled in size.
  private mutating func dropEnded(_ state: ClusterState) {
    guard jobs.count > room else { return }
    jobs = jobs.filter { state.jobs[$0.key].counts.unfinished > 0 }
    room = max(Self.leastRoom, 2 * jobs.count)
  }
}

extension Job {
  fileprivate func blocked(in places: Range<Int>) -> [Range<Int>] {
    if places.count == 1 { return states[places.lowerBound] == .blocked ? [places] : [] }
    var found: [Range<Int>] = []
    forEachRun(in: places) { state, _, places in if state == .blocked { found.append(places) } }
    return found
  }

  /// Blocked tasks with external dependencies, for a job whose tasks all inherited a priority.
  fileprivate func waitingOutside(_ value: InheritedPriority) -> [InheritedPriorities.BlockedTasks] {
    let entries = spec.externalDependencies.map { Int($0.entry) }
    return zip(entries, [-1] + entries).flatMap {
      $0 == $1 ? [] : waiting(in: layout.indices(ofEntry: $0), value)
    }
  }

  /// Blocked tasks among those that inherited a priority.
  fileprivate func waiting(in places: Range<Int>, _ value: InheritedPriority) -> [InheritedPriorities
    .BlockedTasks]
  {
    guard spec.hasDependencies, counts[.blocked] > 0 else { return [] }
    return blocked(in: places).flatMap { places -> [InheritedPriorities.BlockedTasks] in
      var found: [InheritedPriorities.BlockedTasks] = []
      var place = places.lowerBound
      while place < places.upperBound {
        let entry = layout.entry(at: place)
        let own = layout.indices(ofEntry: entry).clamped(to: place..<places.upperBound)
        found.append(InheritedPriorities.BlockedTasks(value: value, job: number, entry: entry, places: own))
        place = own.upperBound
      }
      return found
    }
  }
}

extension JobTable {
  /// Jobs that contain a target. For a whole open job, these are all its parts.
  fileprivate func parts(of target: ExternalTarget) -> [JobNumber] {
    target.isWhole ? parts(of: target.job) : [target.job]
  }
}
