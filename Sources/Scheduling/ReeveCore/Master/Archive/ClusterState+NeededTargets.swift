import ReeveModel

// Most dependencies need only the outcome of their target, so that it can leave the state.
extension ClusterState {
  /// The parts of which unfinished jobs need more, each with such a job. A job of its own user takes precedence.
  var neededTargets: [JobNumber: JobNumber] {
    var dependents: [JobNumber: JobNumber] = [:]
    for i in jobs.jobs.indices where !jobs.jobs[i].externalTargets.isEmpty && !jobs.isOver(jobs.jobs[i].head)
    {
      let job = jobs.jobs[i]
      for (dependency, target) in zip(job.spec.externalDependencies, job.externalTargets)
      where jobs.has(target.job) && needsTasks(of: target, dependency.kind, for: job) {
        let isOwnNeed = dependents[target.job].map { jobs.user(of: $0) == jobs.user(of: target.job) } ?? false
        if !isOwnNeed { dependents[target.job] = job.head }
      }
    }
    return dependents
  }

  /// Whether a job may read values or files of a target, or depends on the fate of its single tasks.
  private func needsTasks(of target: ExternalTarget, _ kind: DependencyKind, for job: Job) -> Bool {
    let head = jobs[target.job].head
    if head == job.head, !job.references.isEmpty { return true }
    if !job.inputSets.isEmpty, job.inputSets.contains(jobs[head].spec.fileID.text) { return true }
    if kind.isEach, !meetsAll(kind.condition, target) { return true }
    return !writes.marked.runs(in: target, jobs).isEmpty
  }

  private func meetsAll(_ condition: DependencyKind.Condition, _ target: ExternalTarget) -> Bool {
    guard jobs.isOver(target.job) else { return false }
    return jobs[target.job].runs(in: target.indices) { state, _ in
      !DependencyOutcome(state).satisfies(condition)
    }.isEmpty
  }

  /// An unfinished job that needs one of some jobs.
  func dependent(needing heads: Set<JobNumber>) -> (job: JobNumber, needed: JobNumber)? {
    let needs = neededTargets.filter { heads.contains(jobs[$0.key].head) }
    return needs.min { $0.key < $1.key }.map { (job: $0.value, needed: jobs[$0.key].head) }
  }

  /// Rejects forgetting jobs that other jobs need.
  func checkUnneeded(_ heads: [JobNumber]) throws(Refusal) {
    guard let (job, needed) = dependent(needing: Set(heads)) else { return try jobs.checkUnreused(heads) }
    throw Refusal(
      .conflict,
      field: "job",
      "job \"\(jobs[needed].spec.id)\" can't be forgotten, because job \"\(fullName(ofJob: job))\" needs its single tasks",
      hint: "wait for that job, or cancel it first"
    )
  }
}
