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
    let (full, divisor) = (settings.finishedMax, leadership.isDiskLow ? Self.fullStoreDivisor : 1)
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
    let pinned = pinnedJobs()
    cluster.archive.payers.review(pinned: pinned, in: cluster.state.jobs)
    let (heads, hasMore) = cluster.archive.chooseJobs(
      in: cluster.state.jobs,
      limit: limit,
      bytesByUser: bytesByUser,
      keeping: unsyncedJobs().union(unsyncedParts).union(pinned.keys)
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

  /// Jobs and additions that must stay, each with a user that needs it. For example, others read their data.
  private func pinnedJobs() -> [JobNumber: UserNumber] {
    let jobs = cluster.state.jobs
    var users: [JobNumber: UserNumber] = [:]
    let targets = state.neededTargets
    for (part, dependent) in targets.sorted(by: { $0.key < $1.key }) {
      let head = jobs[part].head
      if users[head] != jobs.user(of: head) { users[head] = jobs.user(of: dependent) }
    }
    let sources = (state.inputSets() ?? []).compactMap { jobs[files: JobID($0)] }
    for head in cluster.state.pools.files.jobs.union(sources).union(jobs.unfinishedRelatives)
    where jobs.has(head) {
      users[head] = jobs.user(of: head)
    }
    var seenJobs: Set<JobNumber> = []
    for (head, user) in users.sorted(by: { $0.key < $1.key }) where !seenJobs.contains(head) {
      let family = jobs.family(of: head)
      seenJobs.formUnion(family)
      for member in family where users[member] == nil { users[member] = user }
    }
    for (part, dependent) in targets where jobs.isEndedAddition(part) {
      users[part] = jobs.user(of: dependent)
    }
    let needed = NeededAdditions(in: state, sessions: frameworks, shares: cluster.dataSetNames)
    for part in needed.parts.union(revocableParts()) where jobs.isEndedAddition(part) {
      users[part] = jobs.user(of: part)
    }
    return users
  }

  /// Jobs that stay until nodes have made their files durable, and those that a lost node's report would need.
  private func unsyncedJobs() -> Set<JobNumber> {
    let unsynced = state.writes.unsynced.keys.flatMap(unsyncedJobs(on:))
    let revocable = revocableJobs().keys
    let parts = revocable.flatMap(state.jobs.parts(of:))
    return Set(unsynced + revocable + parts.flatMap { state.awaitedJobs(by: state.jobs[$0]) })
  }

  /// The other additions of their jobs can leave.
  private var unsyncedParts: [JobNumber] { state.writes.unsynced.keys.flatMap(unsyncedParts(on:)) }

  /// The parts of revocable jobs that may have used doubtful results. The others can leave while a node is lost.
  private func revocableParts() -> Set<JobNumber> {
    let heads = Set(revocableJobs().keys)
    guard !heads.isEmpty else { return [] }
    let unsynced = Set(unsyncedParts)
    let sources = heads.union(unsynced.map { state.jobs[$0].head })
    var parts: Set<JobNumber> = []
    for head in heads {
      var hasDoubts = false
      for part in state.jobs.parts(of: head).map({ state.jobs[$0] }) {
        let usedJobs = state.awaitedJobs(by: part) + state.jobsRead(by: part)
        let usesOthers = usedJobs.contains { $0 != head && sources.contains($0) }
        let waits = part.externalTargets.contains { unsynced.contains($0.job) || parts.contains($0.job) }
        // Declared outputs are durable, so reading them matters only after a doubtful task.
        guard usesOthers || waits || hasDoubts && !part.inputSets.isEmpty else { continue }
        parts.insert(part.number)
        hasDoubts = true
      }
    }
    return parts
  }

  private func unsyncedJobs(on node: NodeNumber) -> [JobNumber] {
    unsyncedParts(on: node).map { state.jobs[$0].head }
  }

  private func unsyncedParts(on node: NodeNumber) -> [JobNumber] {
    (state.writes.unsynced[node] ?? []).flatMap { state.jobs.taskIndices(of: $0.tasks) }.map(\.job)
  }

  /// The jobs that fail if a lost node still reports a power cut, each with such a node.
  private func revocableJobs() -> [JobNumber: NodeNumber] {
    var nodes: [JobNumber: NodeNumber] = [:]
    for node in state.writes.unsynced.keys.sorted() where state.registry.has(node) {
      guard let first = queue.powerCuts.firstUnguardedAttempt(of: node, in: state) else { continue }
      for job in state.jobsToRevoke(after: Set(unsyncedJobs(on: node)), since: first) { nodes[job] = node }
    }
    return nodes
  }

  /// Removes the stored jobs, unless they have changed or are needed by now.
  mutating func finishMove(isStored: Bool, at now: Now, into effects: inout [MasterEffect]) {
    let batch = cluster.archive.batch
    cluster.archive.batch = []
    guard isStored else { return cluster.archive.reviewAt = now.boot + Self.archiveRetryDelay }
    let needed = unsyncedJobs().union(unsyncedParts).union(pinnedJobs().keys)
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
    var (copy, unused) = (self, [MasterEffect]())
    for job in cluster.archive.forgettable where copy.cluster.state.canInsert(job) {
      copy.commit(.jobUnarchived(job), into: &unused)
    }
    let (count, jobs) = (try copy.state.checkDeletion(of: selectors), copy.cluster.state.jobs)
    let heads = Set(selectors.compactMap { jobs[JobID($0.job)] }).sorted()
    try copy.state.checkUnneeded(heads)
    try checkUnneededForRevocation(Set(heads))
    return (count, heads)
  }

  /// Another job that a lost node's report could no longer fail without one of some jobs.
  func revocableJob(needing heads: Set<JobNumber>) -> (job: JobNumber, needed: JobNumber, node: NodeNumber)? {
    let revocable = revocableJobs().filter { !heads.contains($0.key) }
    guard !revocable.isEmpty else { return nil }
    let keptHeads = unsyncedJobs().intersection(heads)
    for (job, node) in revocable.sorted(by: { $0.key < $1.key }) {
      let parts = state.jobs.parts(of: job).map { state.jobs[$0] }
      let used = parts.flatMap { state.awaitedJobs(by: $0) + state.jobsRead(by: $0) }
      if let needed = used.first(where: keptHeads.contains) { return (job, needed, node) }
    }
    return nil
  }

  private func checkUnneededForRevocation(_ heads: Set<JobNumber>) throws(Refusal) {
    guard let (job, needed, node) = revocableJob(needing: heads) else { return }
    throw Refusal(
      .conflict,
      field: "job",
      "job \"\(state.jobs[needed].spec.id)\" can't be forgotten, because job \"\(state.jobs[job].spec.id)\" has used it, "
        + "and must fail if the lost node \(state.registry[node].name.quoted) reports a power cut",
      hint: "forget both jobs together, or wait until that node returns or an operator forgets it"
    )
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

  /// Rejects a new series in jobs whose dependencies have no record any more.
  func checkTargets(of tasks: [TaskRange]) throws(Refusal) {
    let jobs = cluster.state.jobs
    for (part, _) in jobs.taskIndices(of: tasks) {
      guard let i = jobs[part].externalTargets.firstIndex(where: { !jobs.has($0.job) }) else { continue }
      let (id, target) = (jobs[part].spec.id, jobs[part].spec.externalDependencies[i].job)
      throw Refusal(
        .conflict,
        field: "job",
        "job \"\(id)\" can't be retried, because it depends on job \"\(target)\", which was forgotten or has expired",
        hint: "submit it again without that dependency"
      )
    }
  }
}
