/// The version of a task's results, and the versions of all results that they derive from.
///
/// Attempts are the clock, because their IDs only rise. Two records of a task mean different versions if one was last
/// known to be current before the other arose.
package struct Lineage: Hashable, Sendable {
  /// Results that were read, directly or through other tasks.
  package struct Source: Hashable, Sendable {
    /// The identities of their tasks.
    package var tasks: Range<TaskNumber>
    /// See `Lineage.since`.
    package var since: AttemptID
    /// The results were still current when this attempt was assigned. `Lineage.always`: they are of the same job.
    package var until: AttemptID

    package init(tasks: Range<TaskNumber>, since: AttemptID, until: AttemptID) {
      self.tasks = tasks
      self.since = since
      self.until = until
    }
  }

  /// The number of the task in the first of the jobs that have resumed each other. `nil`: its own number.
  package var identity: TaskNumber?
  /// The first attempt after the last change of the results. `.none`: they have never changed.
  package var since = AttemptID.none
  /// `TaskOutputs.digest` of the task in the resumed job, until this task has results. 0: none.
  package var resumedDigest: UInt64 = 0
  /// Sorted by their first tasks.
  package var sources: [Source] = []

  /// A job repeats its own readers after a change, so they never keep an old version.
  package static let always = AttemptID(.max)
  /// Bounds the memory of a task. Neighbours in an array share a source, so few workflows have more.
  package static let sourcesMax = 32

  package init() {}

  /// Whether the task has had other results, or has run in another job.
  package var hasPast: Bool { identity != nil || since != .none }

  package var wireBytesMax: Int { self == Lineage() ? 0 : 48 + 40 * sources.count }

  /// The task's own results as a source.
  package func source(of task: TaskNumber) -> Source {
    let task = identity ?? task
    return Source(tasks: task..<TaskNumber(task.rawValue + 1), since: since, until: Self.always)
  }

  /// Replaces the sources. The task itself is left out, because it may refine its earlier results.
  ///
  /// Beyond `sourcesMax`, sources are merged. That can feign a second version, but never hides one.
  package mutating func set(sources all: [Source], of task: TaskNumber) {
    let own = source(of: task).tasks
    var joined: [Source] = []
    for source in all.flatMap({ $0.removing(own) }).sorted(by: Source.isOrdered) {
      if let last = joined.last, last.since == source.since, last.isOfSameJob == source.isOfSameJob,
        last.tasks.upperBound >= source.tasks.lowerBound
      {
        joined[joined.count - 1].merge(source)
      } else {
        joined.append(source)
      }
    }
    sources = joined.count <= Self.sourcesMax ? joined : Self.bounded(joined)
  }

  /// Merges neighbours, except those that differ most.
  private static func bounded(_ sources: [Source]) -> [Source] {
    let distances = zip(sources, sources.dropFirst()).map { $0.distance(to: $1) }
    let starts = Set(distances.indices.sorted { distances[$0] > distances[$1] }.prefix(sourcesMax - 1))
    var merged = [sources[0]]
    for (i, source) in sources.dropFirst().enumerated() {
      if starts.contains(i) { merged.append(source) } else { merged[merged.count - 1].merge(source) }
    }
    return merged
  }
}

extension Lineage.Source {
  fileprivate var isOfSameJob: Bool { until == Lineage.always }

  /// Whether these results were replaced by those of `other`, in a task that both have.
  package func isOlder(than other: Self) -> Bool { until < other.since && tasks.overlaps(other.tasks) }

  package static func isOrdered(_ a: Self, _ b: Self) -> Bool {
    (a.tasks.lowerBound, a.since, a.until) < (b.tasks.lowerBound, b.since, b.until)
  }

  fileprivate func removing(_ removed: Range<TaskNumber>) -> [Self] {
    guard tasks.overlaps(removed) else { return [self] }
    return [tasks.lowerBound..<removed.lowerBound, removed.upperBound..<tasks.upperBound]
      .filter { !$0.isEmpty }.map { Self(tasks: $0, since: since, until: until) }
  }

  fileprivate mutating func merge(_ next: Self) {
    tasks = tasks.lowerBound..<max(tasks.upperBound, next.tasks.upperBound)
    since = max(since, next.since)
    until = min(until, next.until)
  }

  /// The number of tasks between both. `.max`: they weren't current together, or only one is of the same job.
  fileprivate func distance(to next: Self) -> Int {
    guard isOfSameJob == next.isOfSameJob, max(since, next.since) <= min(until, next.until) else {
      return .max
    }
    return next.tasks.lowerBound.index - tasks.upperBound.index
  }
}
