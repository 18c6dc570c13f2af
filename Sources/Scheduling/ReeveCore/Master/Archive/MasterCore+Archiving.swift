import ReeveModel

// Moves finished jobs and ended additions to the archive. The runtime stores them first, so that a failure there loses nothing.
extension MasterCore {
  /// A nearly full store keeps only this fraction of the finished jobs.
  private static let fullStoreDivisor = 16
  private static let archiveRetryDelay = TimeSpan.seconds(10)
  /// The runtime has deleted the row of a forgotten job long before this time.
  private static let forgottenKept = TimeSpan.seconds(3_600)

  mutating func archiveSurplusJobs(at now: Instant, into effects: inout [MasterEffect]) {
    if let until = cluster.archive.cache?.until, until <= now { cluster.archive.cache = nil }
    guard cluster.archive.needsReview, cluster.archive.batch.isEmpty else { return }
    let full = settings.finishedMax
    let divisor = leadership.isDiskLow ? Self.fullStoreDivisor : 1
    let limit = FinishedJobs(
      jobs: full.jobs / divisor,
      tasks: full.tasks / divisor,
      bytes: full.bytes / divisor
    )
    let upperBound = FinishedJobs(
      jobs: cluster.state.jobs.jobs.count - cluster.state.jobs.unfinishedCount,
      tasks: cluster.state.jobs.counts.ended,
      bytes: cluster.state.jobs.stored.finished
    )
    let bytesByUser = finishedBytesToKeep()
    guard !limit.covers(upperBound) || !bytesByUser.isEmpty else {
      return cluster.archive.needsReview = false
    }
    // Further moves could outdate a slow look-up forever.
    guard cluster.archive.reviewAt <= now, !cluster.archive.lookups.values.contains(where: { $0.isRepeated })
    else { return }
    let pinned = pinnedJobs.users()
    cluster.archive.payers.review(pinned: pinned, in: cluster.state.jobs)
    let (heads, hasMore) = cluster.archive.chooseJobs(
      in: cluster.state.jobs,
      limit: limit,
      bytesByUser: bytesByUser,
      keeping: pinnedJobs.unsynced().union(pinned.keys)
    )
    // The pause grows with the table, so that the searches take about 1 % of the time.
    let pause = TimeSpan.microseconds(200_000 + 20 * Int64(cluster.state.jobs.jobs.count))
    cluster.archive.reviewAt = hasMore ? now : now + pause
    cluster.archive.needsReview = !heads.isEmpty
    guard !heads.isEmpty else { return }
    let rows = heads.sorted().map { cluster.state.archiveRow(of: $0) }
    cluster.archive.batch = rows.map { $0.job }
    effects.append(.archive(rows))
  }

  var pinnedJobs: PinnedJobs {
    PinnedJobs(cluster: cluster, sessions: frameworks, powerCuts: queue.powerCuts)
  }

  /// Removes the stored jobs, unless they have changed or are needed by now.
  mutating func finishMove(isStored: Bool, at now: Now, into effects: inout [MasterEffect]) {
    let batch = cluster.archive.batch
    cluster.archive.batch = []
    guard isStored else { return cluster.archive.reviewAt = now.boot + Self.archiveRetryDelay }
    let needed = pinnedJobs.unsynced().union(pinnedJobs.users().keys)
    var heads = Set(batch.map { $0.number }.filter { cluster.state.jobs.has($0) })
    for job in batch where heads.contains(job.number) {
      let canLeave = !needed.contains(job.number) && state.jobs.hasEnded(job.number)
      if !canLeave || cluster.state.archivedJob(job.number) != job {
        heads.subtract(cluster.state.jobs.family(of: job.number))
      }
    }
    if !heads.isEmpty { removeJobs(heads.sorted(), by: { .jobsArchived($0) }, at: now, into: &effects) }
  }

  /// Removes the records of jobs.
  /// - Returns: The number of their tasks.
  mutating func forgetJobs(_ selectors: [TaskSelector], at now: Now, into effects: inout [MasterEffect])
    throws(Refusal) -> Int
  {
    let (count, heads) = try checkForgetting(selectors)
    cluster.archive.forgottenAt = cluster.archive.forgottenAt.filter {
      $0.value + Self.forgottenKept > now.boot
    }
    for head in heads { cluster.archive.forgottenAt[head] = now.boot }
    let present = heads.filter { cluster.state.jobs.has($0) }
    removeJobs(present, by: { _ in .jobsForgotten(heads) }, at: now, into: &effects)
    return count
  }

  private func checkForgetting(_ selectors: [TaskSelector]) throws(Refusal) -> (Int, [JobNumber]) {
    var copy = self
    var unused = [MasterEffect]()
    for job in cluster.archive.forgettable where copy.cluster.state.canInsert(job) {
      copy.commit(.jobUnarchived(job), into: &unused)
    }
    let count = try copy.state.checkDeletion(of: selectors)
    let jobs = copy.cluster.state.jobs
    let heads = Set(selectors.compactMap { jobs[JobID($0.job)] }).sorted()
    try copy.state.checkUnneeded(heads)
    try pinnedJobs.checkUnneededForRevocation(Set(heads))
    return (count, heads)
  }

  private mutating func removeJobs(
    _ heads: [JobNumber],
    by entry: ([JobNumber]) -> JournalEntry,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    // Subscribers and messages from this turn still need the jobs.
    notifySubscribers(at: now, into: &effects)
    let tasks = cluster.state.jobs.tasks(of: heads)
    dequeue(tasks)
    queue.pending = queue.pending.subtracting(tasks)
    queue.powerCuts.forget(tasks)
    subscriptions.forget(heads, tasks)
    cluster.archive.recordRemoval(of: heads, in: cluster.state.jobs)
    commit(entry(heads), into: &effects)
    queue.throttle.keep(only: cluster.state.jobs)
    cluster.templateInterner = TemplateInterner()
    cluster.shapes.sweepBytes = 0
    frameworks.match(cluster.state.frameworks, disconnectedSince: now.boot)
    allocator.releaseClaims { [table = cluster.state.frameworks] in !table.rows.has($0.index) }
  }
}
