import ReeveModel

// New series of ended tasks.
extension MasterCore {
  /// Runs ended tasks again, and the tasks of their jobs that never ran because of them.
  ///
  /// Tasks that a power cut has hit run again, too, if they are selected or if a retried task depends on them.
  /// - Returns: The number of these tasks, without those that still depend on another failed task.
  mutating func retry(
    _ selected: [TaskRange],
    areWholeJobs: Bool,
    isWanted: (TaskState) -> Bool,
    change: ResourceChange,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let marked = cluster.state.writes.markedTasks(among: selected, in: cluster.state.jobs)
    let wanted = runs(selected) { state, _ in isWanted(state) }
    let named = (wanted + runs(marked) { state, _ in state == .succeeded }).distinct
    guard !named.isEmpty else { return 0 }
    let unrun =
      areWholeJobs ? [] : DependentSearch(unrunAfter: named, in: cluster.state).ranges(in: cluster.state)
    let retried = (named + runs(unrun) { state, _ in state == .failed }).distinct
    let affected = (retried + cluster.state.markedSources(of: retried)).distinct
    try cluster.state.checkTargets(of: affected + runs(selected) { state, _ in state == .skipped })
    try cluster.state.checkTerminals(of: named)
    try checkInputs(of: affected)
    // Later steps have requests of their own, which weren't the problem.
    let resized = change.isEmpty ? [] : named.subtracting(dependencyFailures(inJobsOf: named))
    try check(change, of: resized)
    // Skipped tasks may be needed in the new series.
    let reopened = affected + runs(selected + unrun) { state, _ in state == .skipped }
    try state.checkOverlap(reopening: reopened)
    try admit(resized, by: change, reopening: reopened)
    try cluster.state.checkKeptReaders(outside: reopened)
    withdrawOutputs(of: runs(wanted) { state, _ in state == .succeeded })
    resize(resized, by: change, into: &effects)
    applyDefaultTime(to: reopened, into: &effects)
    beginSeries(of: reopened, at: now.wall, into: &effects)
    return runs(affected) { state, _ in !state.isTerminal }.taskCount
  }

  /// Reopens ended tasks. Queued dependents of completed ones wait for the new results.
  mutating func beginSeries(of tasks: [TaskRange], at wall: WallTime, into effects: inout [MasterEffect]) {
    var reopened: [TaskRange] = []
    for run in tasks.distinct {
      let isFirstOfJob = cluster.state.jobs[cluster.state.jobs.job(of: run.first)].firstTask == run.first
      reopened.append(run, joining: !isFirstOfJob)
    }
    let jobs = cluster.state.jobsWaiting(for: cluster.state.jobs.taskIndices(of: reopened).map(\.job))
    let queued = jobs.flatMap { job in
      cluster.state.jobs[job].runs(in: 0..<cluster.state.jobs[job].count) { state, _ in state == .queued }
    }
    applyDefaultMemory(to: reopened, into: &effects)
    commit(.seriesBegan(reopened), into: &effects)
    queue.pacer.forgetValues()
    let blocked = dequeueBlocked(among: queued)
    let held = cluster.state.limits.heldTasks(among: reopened)
    _ = hold(held, into: &effects)
    markChanged(reopened + blocked)
    // Tasks end again if they depend on a task that isn't retried.
    for (job, indexRanges) in cluster.state.jobs.taskIndices(of: (reopened + blocked).distinct) {
      endUnmeetable(in: job, indexRanges, at: wall, into: &effects)
    }
  }

  private func dependencyFailures(inJobsOf tasks: [TaskRange]) -> [TaskRange] {
    cluster.state.jobs.taskIndices(of: tasks).flatMap { job, _ in
      cluster.state.jobs[job].unstartedEnds.runs.filter { $0.value.reason == .dependencyFailed }
        .map { cluster.state.jobs[job].run($0.indices) }
    }
  }

  /// Rejects a series that reads deleted data of another job, unless that job is part of the series.
  private func checkInputs(of series: [TaskRange]) throws(Refusal) {
    let jobs = cluster.state.jobs
    let heads = Set(jobs.taskIndices(of: series).map { jobs[$0.job].head })
    var seen: Set<TemplateNumber> = []
    for (job, _, template) in cluster.state.pieces(of: series) where seen.insert(template).inserted {
      for input in cluster.state.templates[template.index].inputs where !DataName.isObject(input) {
        let fileID = JobID(DataName.set(of: input, in: jobs[jobs[job].head].spec.fileID))
        let problem: String
        let hint: String
        if let source = jobs[files: fileID] {
          guard jobs[source].spec.files.isDeleted, !heads.contains(source), jobs.reusers(of: source).isEmpty
          else { continue }
          problem = "it reads files of job \"\(jobs[source].spec.id)\", which were deleted"
          hint = "make them again with `reeve retry --completed \(state.fullName(ofJob: source))`"
        } else {
          let isForgotten = jobs.removed.forgottenSets[fileID].map { job < $0 } ?? false
          guard isForgotten || fileID.isNumber || fileID.isFileID else { continue }
          problem = "the job of its input \(input.quoted) was forgotten or has expired"
          hint = "submit both jobs again"
        }
        let message = "job \"\(jobs[job].spec.id)\" can't be retried, because \(problem)"
        throw Refusal(.conflict, field: "job", message, hint: hint)
      }
    }
  }

  /// Deletes the outputs of completed tasks. Those beyond the budget go when their tasks complete again.
  mutating func withdrawOutputs(of tasks: [TaskRange]) {
    var budget = WorkBudget()
    for task in cluster.state.outputs.tasks(in: tasks.distinct) {
      guard let outputs = cluster.state.outputs[task],
        budget.spend(steps: LaunchCost.fileSteps * outputs.files.count + 4 * outputs.wireBytesMax)
      else { return }
      withdraw(outputs.files, of: cluster.state.jobs.job(of: task))
    }
  }
}
