import ReeveModel

/// Finds the finished jobs and ended additions that can't leave the state.
struct PinnedJobs {
  let cluster: Cluster
  let sessions: FrameworkSessions
  let powerCuts: PowerCutGuard

  private var state: ClusterState { cluster.state }

  /// Jobs and additions that must stay, each with a user that needs it. For example, others read their data.
  func users() -> [JobNumber: UserNumber] {
    let jobs = state.jobs
    var users: [JobNumber: UserNumber] = [:]
    let targets = state.neededTargets
    for (part, dependent) in targets.sorted(by: { $0.key < $1.key }) {
      let head = jobs[part].head
      if users[head] != jobs.user(of: head) { users[head] = jobs.user(of: dependent) }
    }
    let sources = (state.inputSets() ?? []).compactMap { jobs[files: JobID($0)] }
    for head in state.pools.files.jobs.union(sources).union(jobs.unfinishedRelatives)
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
    let needed = NeededAdditions(in: state, sessions: sessions, shares: cluster.dataSetNames)
    for part in needed.parts.union(revocableParts()) where jobs.isEndedAddition(part) {
      users[part] = jobs.user(of: part)
    }
    return users
  }

  /// Jobs and additions that must stay because of a possible power cut.
  func unsynced() -> Set<JobNumber> { unsyncedJobs().union(unsyncedParts) }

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
      guard let first = powerCuts.firstUnguardedAttempt(of: node, in: state) else { continue }
      for job in state.jobsToRevoke(after: Set(unsyncedJobs(on: node)), since: first) { nodes[job] = node }
    }
    return nodes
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

  func checkUnneededForRevocation(_ heads: Set<JobNumber>) throws(Refusal) {
    if let (job, needed, node) = revocableJob(needing: heads) {
      throw Refusal(
        .conflict,
        field: "job",
        "job \"\(state.jobs[needed].spec.id)\" can't be forgotten, because job \"\(state.jobs[job].spec.id)\" has used it, "
          + "and must fail if the lost node \(state.registry[node].name.quoted) reports a power cut",
        hint: "forget both jobs together, or wait until that node returns or an operator forgets it"
      )
    }
  }
}
