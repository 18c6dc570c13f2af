import ReeveModel

/// The jobs that share their user and name with a singleton.
///
/// A singleton is a limit of one for its name: it waits for all earlier jobs of its line, and for later ones that
/// run. A later singleton keeps its turn if it is already queued, which happens when an ended job runs again.
struct SingletonTable: Equatable, Sendable {
  struct Key: Hashable, Sendable {
    let user: String
    let name: String
  }

  /// The first parts of the jobs in ascending order, including finished ones.
  private(set) var lines: [Key: [JobNumber]] = [:]

  var isEmpty: Bool { lines.isEmpty }

  /// Adds a job that is new in the table of jobs, or has a new name.
  mutating func add(_ job: JobNumber, in jobs: JobTable) {
    guard !isEmpty || jobs[job].spec.isSingleton, !jobs[job].isAddition else { return }
    let key = Key(job, in: jobs)
    if let index = lines[key]?.partitioningIndex(where: { $0 >= job }) {
      if lines[key]?.dropFirst(index).first != job { lines[key]?.insert(job, at: index) }
    } else if jobs[job].spec.isSingleton {
      let all = jobs.jobs.indices.lazy.map { jobs.jobs[$0].number }
      lines[key] = all.filter { !jobs[$0].isAddition && Key($0, in: jobs) == key }
    }
  }

  /// Removes jobs before they leave the table of jobs, or change their name.
  mutating func remove(_ leaving: [JobNumber], in jobs: JobTable) {
    guard !isEmpty else { return }
    let numbers = Set(leaving)
    for key in Set(leaving.map { Key($0, in: jobs) }) {
      let rest = lines[key]?.filter { !numbers.contains($0) } ?? []
      lines[key] = rest.contains { jobs[$0].spec.isSingleton } ? rest : nil
    }
  }

  /// A job that keeps a singleton waiting. `nil`: there is none, or the job isn't a singleton.
  func obstacle(to job: JobNumber, in jobs: JobTable) -> JobNumber? {
    guard !isEmpty, jobs[job].spec.isSingleton else { return nil }
    return lines[Key(job, in: jobs)]?.first { other in
      guard other > job else { return other < job && !jobs.isOver(other) }
      let counts = jobs.counts(of: other)
      return counts[.assigned] + counts[.running] > 0 || jobs[other].spec.isSingleton && counts[.queued] > 0
    }
  }
}

extension SingletonTable.Key {
  init(_ job: JobNumber, in jobs: JobTable) {
    self.init(user: jobs[job].spec.user, name: jobs[job].spec.name)
  }
}

extension ClusterState {
  /// Queues the next singleton with the name of a job that may no longer be in its way.
  @inline(__always) mutating func releaseSingleton(after job: JobNumber, queued: inout [TaskRange]) {
    guard !singletons.isEmpty else { return }
    releaseSingleton(in: SingletonTable.Key(jobs[job].head, in: jobs), besides: job, queued: &queued)
  }

  /// `besides` is left out, because the end of each of its tasks would check all others.
  mutating func releaseSingleton(
    in key: SingletonTable.Key,
    besides job: JobNumber,
    queued: inout [TaskRange]
  ) {
    guard let next = singletons.lines[key]?.first(where: { !jobs.isOver($0) }), next != job,
      jobs[next].spec.isSingleton, jobs[next].counts[.blocked] > 0
    else { return }
    queueIfReady(0..<jobs[next].count, of: next, queued: &queued)
  }
}
