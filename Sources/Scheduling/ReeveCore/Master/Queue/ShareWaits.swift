import ReeveModel

/// Jobs with `--allow-pending` that read a share which no node has. Their readers stay out of the queue.
///
/// The first attempt of such a job finds that out on its node, because only a look-up can tell a share from an
/// archived job.
struct ShareWaits: Sendable {
  private var sharesByJob: [JobNumber: Set<String>] = [:]
  private var checkedAt = Instant(microseconds: 0)
  /// The time of a check that is owed. `nil`: nothing has happened since the last one.
  private(set) var nextDeadline: Instant?

  /// A check reads all nodes.
  private static let checkInterval = TimeSpan.seconds(1)

  var isEmpty: Bool { sharesByJob.isEmpty }

  /// - Returns: Whether the wait is new.
  mutating func add(_ share: String, for job: JobNumber) -> Bool {
    sharesByJob[job, default: []].insert(share).inserted
  }

  /// An awaited share among the inputs of a template. `nil`: its tasks can start.
  func share(delaying template: TemplateNumber, in job: JobNumber, _ state: ClusterState) -> String? {
    guard !isEmpty, let shares = sharesByJob[job] else { return nil }
    let fileID = state.jobs[job].spec.fileID
    return state.templates[template.index].inputs.lazy.map { DataName.set(of: $0, in: fileID) }
      .first(where: shares.contains)
  }

  /// Ends the waits for shares that have appeared, and those of removed jobs.
  /// - Returns: The jobs with tasks that can start now, sorted.
  mutating func takeDue(in cluster: Cluster, at now: Instant) -> [JobNumber] {
    guard checkedAt + Self.checkInterval <= now else {
      nextDeadline = checkedAt + Self.checkInterval
      return []
    }
    checkedAt = now
    nextDeadline = nil
    let available = cluster.shareNames(on: { $0.state != .lost })
    var dueJobs: [JobNumber] = []
    for (job, shares) in sharesByJob {
      let isKnown = cluster.state.jobs.has(job)
      let missing = shares.filter {
        isKnown && !available.contains($0) && cluster.state.head(ofSet: $0) == nil
      }
      sharesByJob[job] = missing.isEmpty ? nil : missing
      if isKnown, missing.count < shares.count { dueJobs.append(job) }
    }
    return dueJobs.sorted()
  }
}
