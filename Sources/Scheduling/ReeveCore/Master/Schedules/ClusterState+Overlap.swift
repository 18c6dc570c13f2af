import ReeveModel

// Two runs of a schedule never overlap. Its runs are the jobs of its user that have its label.
//
// The schedule's own jobs can wait for their predecessors. Other jobs start or restart only if no run is unfinished.
extension ClusterState {
  private static let unfinishedRunsMax = 10

  /// The unfinished jobs that a new run waits for.
  /// - Throws: the reason to skip the run, with the field `overlap`.
  func predecessors(in schedule: JobSchedule) throws(Refusal) -> [JobNumber] {
    let runs = unfinishedRuns(of: schedule.key)
    guard runs.count < (schedule.overlap == .skip ? 1 : Self.unfinishedRunsMax) else {
      let others = runs.count > 1 ? ", nor have \(Amounts.count(runs.count - 1, "later run"))" : ""
      let problem = "job \(jobs[runs[0]].serial) hasn't ended\(others)"
      throw Refusal(.conflict, field: "overlap", problem, hint: hint(toEnd: runs[0]))
    }
    return runs
  }

  /// The pending tasks that a new job cancels, if it is a run that replaces others.
  func pendingCount(replacedBy spec: JobSpec) -> Int {
    guard spec.addition.isEmpty, let key = spec.scheduleKey, schedules[key]?.overlap == .replace else {
      return 0
    }
    let counts = unfinishedRuns(of: key).map { jobs.counts(of: $0) }
    return counts.reduce(0) { $0 + $1[.blocked] + $1[.queued] }
  }

  /// Checks a job that a user submits. If it resumes a run, it becomes a run, too.
  func checkingOverlap(of spec: JobSpec) throws(Refusal) -> JobSpec {
    var spec = spec
    if spec.hasFiles, spec.scheduleKey == nil, jobs.has(spec.files.source),
      let key = schedule(of: jobs[spec.files.source].spec), key.user == spec.user
    {
      spec.label(asRunOf: key.name)
    }
    // A repeated call would find its own job.
    guard let key = schedule(of: spec), jobs.ids.job(withKey: spec.key) == nil, spec.addition.isEmpty else {
      return spec
    }
    try checkIsIdle(key, field: spec.hasFiles ? "resume" : "labels")
    return spec
  }

  /// Checks the finished jobs in which tasks are about to run again.
  func checkOverlap(reopening tasks: [TaskRange]) throws(Refusal) {
    var reopened: [JobSchedule.Key: JobNumber] = [:]
    let heads = Set(jobs.taskIndices(of: tasks).map { jobs[$0.job].head })
    for head in heads.sorted() where jobs.isOver(head) {
      guard let key = schedule(of: jobs[head].spec) else { continue }
      try checkIsIdle(key, field: "job")
      if let other = reopened.updateValue(head, forKey: key) {
        let problem =
          "jobs \(jobs[other].serial) and \(jobs[head].serial) would overlap as runs of schedule \(key.name.quoted)"
        throw Refusal(.conflict, field: "job", problem, hint: "retry one after the other")
      }
    }
  }

  private func checkIsIdle(_ key: JobSchedule.Key, field: String) throws(Refusal) {
    if let run = unfinishedRuns(of: key).first {
      let problem =
        "runs of schedule \(key.name.quoted) can't overlap, and job \(jobs[run].serial) hasn't ended"
      throw Refusal(.conflict, field: field, problem, hint: hint(toEnd: run))
    }
  }

  private func schedule(of spec: JobSpec) -> JobSchedule.Key? {
    spec.scheduleKey.flatMap { schedules[$0]?.key }
  }

  private func unfinishedRuns(of key: JobSchedule.Key) -> [JobNumber] {
    jobs.ids.runs[key, default: []].filter { !jobs.isOver($0) }.sorted()
  }

  private func hint(toEnd run: JobNumber) -> String {
    "wait for it, or run `reeve cancel \(jobs[run].serial)`"
  }
}
