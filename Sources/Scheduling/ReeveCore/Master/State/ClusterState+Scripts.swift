package import ReeveModel

// The values that scripts for Slurm get from the master.
extension ClusterState {
  /// How often a script has run before its current or last attempt, in all series.
  package func restartCount(of task: TaskNumber) -> Int {
    Int(repeats[task]?.earlierRuns ?? 0) + (retryStates[task]?.runCount ?? 0)
  }

  /// Deletes the earlier attempts of an ended task. A script keeps their number.
  mutating func removeRetryState(of task: TaskNumber, in job: JobNumber) {
    if jobs[job].isForSlurm, let count = retryStates[task]?.runCount, count > 0 {
      repeats[task, default: RepeatRecord()].earlierRuns &+= UInt32(count)
    }
    changeRetryState(of: task) { $0 = nil }
  }

  /// Counts the last attempts of ended scripts, before they are reopened.
  mutating func countLastRuns(_ indexRanges: [Range<Int>], of job: JobNumber) {
    guard jobs[job].isForSlurm else { return }
    for range in indexRanges {
      for taskIndex in jobs[job].unstartedEnds.ranges(in: range, where: { $0 == nil }).joined() {
        repeats[jobs[job].task(taskIndex), default: RepeatRecord()].earlierRuns &+= 1
      }
    }
  }

  /// The serials for the placeholders of a task. Empty: its job has no script.
  func slurmNumbers(of taskIndex: Int, in job: JobNumber) -> [ReferredOutput] {
    guard jobs[job].isForSlurm else { return [] }
    return SlurmVariable.numbers(job: jobs[jobs[job].head].serial, task: jobs[job].serial(at: taskIndex))
  }

  /// The values of `SlurmVariable` for a launch. Empty: its job has no script.
  func slurmValues(of taskIndex: Int, in job: JobNumber) -> [ReferredOutput] {
    guard jobs[job].isForSlurm else { return [] }
    var values = slurmNumbers(of: taskIndex, in: job)
    values.append(SlurmVariable.user.output(jobs[jobs[job].head].spec.user))
    values.append(SlurmVariable.account.output(role(ofJob: jobs[job].head)))
    let restarts = restartCount(of: jobs[job].task(taskIndex))
    if restarts > 0 { values.append(SlurmVariable.restartCount.output("\(restarts)")) }
    return values
  }

  /// Puts the serials of a script into the names of its output files, because clients don't know them.
  func nameOutputFiles(of view: inout TaskView) {
    // A reused task has the files of the one that ran.
    let task = view.origin ?? view.number
    guard view.outputFiles != .none, let job = jobs.number(of: task).map({ jobs[$0] }) else { return }
    let taskIndex = job.taskIndex(task)
    let numbers = slurmNumbers(of: taskIndex, in: job.number)
    var placeholders = job.spec.placeholders(at: taskIndex, job.layout, values: numbers)
    placeholders.job = view.job
    view.outputFiles = view.outputFiles.map(placeholders.expand)
  }
}
