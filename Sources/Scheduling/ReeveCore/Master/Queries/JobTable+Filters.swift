import ReeveModel

// Selects the jobs of a list.
extension JobTable {
  /// The jobs to examine for a page, the newest first.
  func candidates(for filter: Query.JobFilter) -> AnySequence<JobNumber> {
    let end = filter.before > 0 ? JobNumber(UInt32(clamping: filter.before)) : next
    if let state = filter.state, state != TaskState.queued.shown {
      return AnySequence(begun.members(before: end))
    }
    let count = jobs.partitioningIndex { $0.number >= end }
    return AnySequence((0..<count).reversed().lazy.map { jobs[$0].number })
  }

  /// Applies all filters, except for the exact state.
  func mayMatch(_ number: JobNumber, _ filter: Query.JobFilter, recentSince: WallTime) -> Bool {
    // The counts of a job include its later parts.
    guard self[number].head == number, filter.period.contains(self[number].submitted) else { return false }
    if let user = filter.user, user != self[number].spec.user { return false }
    let endedAt = ended(number)
    if endedAt != .none, filter.state == TaskState.running.shown || filter.state == TaskState.queued.shown {
      return false
    }
    if !filter.all, endedAt != .none, endedAt < recentSince { return false }
    if let label = filter.label, !self[number].spec.labels.contains(label) { return false }
    return filter.reasons.isEmpty || !filter.reasons.isDisjoint(with: reasons(of: number))
  }

  /// One page of the parts in memory that have tasks.
  func parts(of head: JobNumber, matching filter: PartFilter) -> [JobNumber] {
    let parts = parts(of: head)
    let first = parts.partitioningIndex {
      filter.admits(nextTask: self[$0].tasks.end, nextPosition: self[$0].position + self[$0].count)
    }
    return Array(parts[first...].lazy.filter { self[$0].count > 0 }.prefix(filter.limit ?? .max))
  }

  /// The tasks of all parts that never ran because of a dependency.
  func dependencyFailures(of head: JobNumber) -> Int {
    parts(of: head).reduce(archivedAdditions(of: head).dependencyFailures) {
      $0 + self[$1].dependencyFailures
    }
  }

  /// The reasons for which the tasks of all parts have ended.
  func reasons(of head: JobNumber) -> FailureReasons {
    guard let parts = open(head)?.parts else { return self[head].reasons }
    return parts.reduce(into: FailureReasons()) { $0.formUnion(self[$1].reasons) }
  }
}
