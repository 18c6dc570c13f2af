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
    // The end of a target has ended the tasks whose counterparts don't meet the condition.
    if kind.isEach, !jobs.isOver(target.job) { return true }
    return !writes.marked.runs(in: target, jobs).isEmpty
  }

  /// The verdict that a dependency keeps when its target leaves. That of `each` applies only to tasks that never ran.
  func lastVerdict(on kind: DependencyKind, by target: ExternalTarget) -> FailureReason {
    guard kind.isEach else { return verdict(kind.condition, by: target) }
    let unmet = jobs[target.job].runs(in: target.indices) { state, _ in
      !DependencyOutcome(state).satisfies(kind.condition)
    }
    return unmet.isEmpty ? .none : .dependencyFailed
  }

  /// The tasks of a job that may never have run because of their counterparts in a target that has left.
  func unrunTasksWithoutCounterpart(in number: JobNumber) -> [TaskRange] {
    let job = jobs[number]
    let edges = zip(job.spec.externalDependencies, job.externalTargets)
    guard edges.contains(where: { $0.kind.isEach && $1.verdict != .none }) else { return [] }
    return job.unstartedEnds.runs.map { job.run($0.indices) }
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
