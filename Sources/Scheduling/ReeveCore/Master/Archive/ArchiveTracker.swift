import ReeveModel

/// An amount of finished jobs in the master's memory.
package struct FinishedJobs: Equatable, Sendable {
  package var jobs: Int
  package var tasks: Int
  package var bytes: Int

  package init(jobs: Int, tasks: Int, bytes: Int) {
    self.jobs = jobs
    self.tasks = tasks
    self.bytes = bytes
  }

  /// For a master without an archive.
  package static let unlimited = FinishedJobs(jobs: .max, tasks: .max, bytes: .max)

  func covers(_ other: FinishedJobs) -> Bool {
    jobs >= other.jobs && tasks >= other.tasks && bytes >= other.bytes
  }

  mutating func subtract(_ other: FinishedJobs) {
    self = FinishedJobs(jobs: jobs - other.jobs, tasks: tasks - other.tasks, bytes: bytes - other.bytes)
  }
}

/// The leader's moves to the archive, and the events that wait for a look-up there.
struct ArchiveTracker: Sendable {
  struct Lookup: Sendable {
    var event: MasterEvent
    /// Later events of the same session, which must keep their order.
    var laterEvents: ArraySlice<MasterEvent> = []
    var keys: Set<ArchiveKey> = []
    var matches: [JobNumber: ArchivedJob] = [:]
    /// Whether jobs have moved since the look-up began. Its result may lack them.
    var isOutdated = false
    var isRepeated = false
    /// The matches of a query, as a state.
    var state = ClusterState()

    /// The last task of a page of jobs or additions. Later tasks may be missing. `nil`: none are.
    private(set) var pageEnd: TaskNumber?

    mutating func add(_ jobs: [ArchivedJob]) {
      // Further results are relatives, which don't extend the page.
      let isFirstResult = matches.isEmpty
      for job in jobs { matches[job.number] = job }
      var ends: [TaskNumber] = []
      for key in keys {
        switch key {
        case .additions: ends = matches.values.filter(\.isAddition).flatMap { $0.movedParts.map(\.nextTask) }
        case .page(_, let last) where isFirstResult: ends = jobs.compactMap { $0.tasks(after: last)?.end }
        default: continue
        }
      }
      if let end = ends.max() { pageEnd = TaskNumber(end.rawValue - 1) }
    }
  }

  /// The archived jobs that the current command may forget. They stay outside the state, because the disk is full.
  var forgettable: [ArchivedJob] = []

  /// The jobs that the runtime is writing.
  var batch: [ArchivedJob] = []
  /// Whether jobs may have to move, and the earliest time to search for them.
  var needsReview = false
  var reviewAt = Instant(microseconds: .min)
  var lookups: [UInt64: Lookup] = [:]
  var lastLookup: UInt64 = 0
  /// The result of the last look-up for a query, because the next pages need it again.
  var cache: (keys: Set<ArchiveKey>, lookup: Lookup, until: Instant)?
  /// When users have forgotten jobs. The runtime deletes their rows a little later.
  var forgottenAt: [JobNumber: Instant] = [:]
  var payers = FinishedJobPayers()

  /// A batch ends at this size, so that its turn stays short.
  private static let batchMax = FinishedJobs(jobs: 2_000, tasks: 1_000_000, bytes: 32 << 20)
  /// A batch has at least this fraction of the finished jobs. Each removal visits all jobs, also in a replay.
  private static let batchDivisor = 16

  var nextDeadline: Instant? { needsReview && batch.isEmpty ? reviewAt : cache?.until }

  /// The look-up that an event of the same framework waits for.
  func lookup(before event: MasterEvent) -> UInt64? {
    guard let session = event.frameworkSession else { return nil }
    return lookups.first { $0.value.event.frameworkSession == session }?.key
  }

  /// Call this before the jobs leave the state.
  mutating func recordRemoval(of heads: [JobNumber], in jobs: JobTable) {
    for part in heads.flatMap(jobs.parts(of:)) { payers.setPayer(nil, of: part, in: jobs) }
    for number in lookups.keys { lookups[number]?.isOutdated = true }
    cache = nil
  }

  private func size(of head: JobNumber, in jobs: JobTable) -> FinishedJobs {
    FinishedJobs(jobs: 1, tasks: jobs.tasks(of: [head]).taskCount, bytes: jobs.storedBytes(of: head))
  }

  /// Fills the limit with the jobs and additions that ended last, and chooses a batch of the others.
  ///
  /// A job that exceeds the limit by itself therefore displaces no smaller ones.
  /// The users in `bytesByUser` keep at most that much.
  /// - Returns: The jobs to move, and whether more are left.
  func chooseJobs(
    in jobs: JobTable,
    limit: FinishedJobs,
    bytesByUser: [String: Int],
    keeping needed: Set<JobNumber>
  ) -> (
    heads: [JobNumber], hasMore: Bool
  ) {
    var finished: [(ended: WallTime, head: JobNumber)] = []
    for i in jobs.jobs.indices where jobs.jobs[i].ended != .none {
      let number = jobs.jobs[i].number
      if jobs.hasEnded(number) { finished.append((jobs.ended(number), number)) }
    }
    var room = limit
    var kept = [JobNumber]()
    var surplus = [JobNumber]()
    var roomByUser = bytesByUser
    var countMin = 0
    for (_, head) in finished.sorted(by: { $0 > $1 }) {
      let size = size(of: head, in: jobs)
      let payer = payers.payer(of: head, in: jobs)
      if size.bytes > roomByUser[payer] ?? .max {
        surplus.append(head)
      } else if room.covers(size) {
        room.subtract(size)
        roomByUser[payer]? -= size.bytes
        kept.append(head)
      } else {
        surplus.append(head)
        countMin = finished.count / Self.batchDivisor
      }
    }
    var seenJobs = Set<JobNumber>()
    var heads = [JobNumber]()
    room = Self.batchMax
    for (i, head) in (kept + surplus).reversed().enumerated() where !seenJobs.contains(head) {
      if i >= surplus.count, heads.isEmpty || heads.count >= countMin { break }
      guard min(room.jobs, room.tasks, room.bytes) > 0 else { return (heads, true) }
      let family = jobs.family(of: head)
      seenJobs.formUnion(family)
      guard family.allSatisfy({ jobs.isOver($0) && !needed.contains($0) }) else { continue }
      heads += family
      for member in family { room.subtract(size(of: member, in: jobs)) }
    }
    return (heads, false)
  }
}
