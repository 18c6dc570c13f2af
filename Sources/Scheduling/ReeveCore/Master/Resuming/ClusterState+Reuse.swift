import ReeveModel

extension ClusterState {
  /// Completes the reused tasks of a new job, and makes their files and values available.
  mutating func completeReusedTasks(of job: JobNumber) {
    jobs[job].completeReusedTasks()
    writes.addReusedTasks(of: job, in: jobs)
    for (taskIndex, values) in jobs[job].spec.files.values.sorted(by: { $0.key < $1.key }) {
      setOutputs(values, of: jobs[job].task(taskIndex))
    }
    for run in jobs[job].spec.files.counterparts.runs { continueLineages(of: run, in: job) }
    jobs[job].spec.files.values = [:]
    jobs[job].spec.files.counterparts = RunLengthMap()
  }

  /// Lets the results of some tasks count as versions of those in the resumed job.
  private mutating func continueLineages(of run: RunLengthMap<Int>.ValueRun, in job: JobNumber) {
    let earlier = TaskRange(first: TaskNumber(UInt64(Int(run.first) + run.value)), count: run.count)
    for earlierTask in outputs.tasks(in: [earlier]) {
      guard let resumed = outputs[earlierTask] else { continue }
      let task = jobs[job].task(earlierTask.index - run.value)
      var continued = outputs[task] ?? TaskOutputs()
      continued.lineage = resumed.lineage
      continued.lineage.identity = resumed.lineage.identity ?? earlierTask
      if state(of: task) != .succeeded {
        continued.lineage.sources = []
        if continued.lineage.resumedDigest == 0 { continued.lineage.resumedDigest = resumed.digest }
      }
      setOutputs(continued, of: task)
    }
  }
}

extension JobTable {
  /// The latest end of a job and of those that reuse its results. `.none`: one of them hasn't ended.
  func lastUse(of job: JobNumber) -> WallTime {
    reusers(of: job).map(ended).reduce(ended(job)) {
      $0 == .none || $1 == .none ? WallTime.none : max($0, $1)
    }
  }

  /// Whether a job, or one that reuses its results, has one of these data sets. `nil`: all sets.
  func isInput(_ job: JobNumber, among sets: Set<String>?) -> Bool {
    ([job] + reusers(of: job)).contains { sets?.contains(self[$0].spec.fileID.text) ?? true }
  }

  /// A deleted job and the deleted jobs that it kept, unless other jobs still reuse their results.
  func deletable(with job: JobNumber) -> [JobNumber] {
    guard self[job].spec.files.isDeleted else { return [] }
    let keptJobs = self[job].spec.files.keptIDs.compactMap { self[files: $0] }
    return ([job] + keptJobs).filter { self[$0].spec.files.isDeleted && reusers(of: $0).isEmpty }
  }
}
