import ReeveModel

// Tasks that depend on files that a power cut may have destroyed.
extension ClusterState {
  /// Whether any node has had a power cut. Otherwise no dependency needs a check.
  var hasPowerCuts: Bool { !writes.lost.isEmpty }

  /// The tasks among `runs` that must not start because of a power cut.
  ///
  /// A dependency is marked, or a user has retried it since, and it hasn't completed again.
  /// A dependency that only remakes a lost output dooms nothing.
  func doomedByPowerCut(among runs: [TaskRange]) -> [TaskRange] {
    guard hasPowerCuts else { return [] }
    return tasks(among: runs) { dependency, taskIndex, job in
      dependency.condition == .succeeded && !isMet(.succeeded, by: dependency.target)
        && !repeats.contains {
          $0.value.hasRepeats && jobs[jobs.job(of: $0.key)].head == jobs[dependency.target.job].head
        }
        || !sources(among: writes.marked, in: dependency.target, of: taskIndex, in: job).isEmpty
    }
  }

  /// The tasks among `runs` that may read files of the given tasks.
  func dependents(among runs: [TaskRange], of sourceTasks: NodesOfTasks) -> [TaskRange] {
    guard !sourceTasks.isEmpty else { return [] }
    return tasks(among: runs) { !sources(among: sourceTasks, in: $0.target, of: $1, in: $2).isEmpty }
  }

  /// The tasks in some states, from all jobs that depend on the jobs of the given tasks.
  func candidates(after sourceTasks: NodesOfTasks, where isWanted: (TaskState, _ isHeld: Bool) -> Bool)
    -> [TaskRange]
  {
    jobsWaiting(for: sourceTasks.jobs).flatMap { jobs[$0].runs(in: 0..<jobs[$0].count, where: isWanted) }
  }

  /// The unfinished jobs with dependencies on these jobs, sorted.
  func jobsWaiting(for targets: [JobNumber]) -> [JobNumber] {
    jobsDepending(on: targets).filter { jobs[$0].counts.unfinished > 0 }
  }

  private func jobsDepending(on targets: [JobNumber]) -> [JobNumber] {
    var upstreamJobs = Set(targets.filter { jobs[$0].hasDependents })
    for job in Set(targets + targets.map { jobs[$0].head }) {
      upstreamJobs.formUnion(externalDependents[job]?.jobs ?? [])
    }
    return upstreamJobs.sorted()
  }

  /// The completed dependents of the given tasks, without the jobs that ended before an attempt.
  func completedDependents(of sourceTasks: NodesOfTasks, since first: AttemptID) -> [TaskRange] {
    let completed = jobsDepending(on: sourceTasks.jobs)
      .filter { mayHaveRun(jobs[$0].head, since: first) }
      .flatMap { jobs[$0].runs(in: 0..<jobs[$0].count) { state, _ in state == .succeeded } }
    return dependents(among: completed, of: sourceTasks).distinct
  }

  private func mayHaveRun(_ head: JobNumber, since first: AttemptID) -> Bool {
    !jobs.isOver(head) || jobs[head].attemptAfterEnd > first
  }

  /// The jobs that may have used results of some jobs since an attempt, also indirectly, or of their own tasks.
  func jobsToRevoke(after sources: Set<JobNumber>, since first: AttemptID) -> Set<JobNumber> {
    var users: [JobNumber: [JobNumber]] = [:]
    for job in jobs.jobs where mayHaveRun(job.head, since: first) {
      let own = job.spec.dependencies.isEmpty ? [] : [job.head]
      for source in own + awaitedJobs(by: job) + jobsRead(by: job) + jobs.relatives(of: job.number) {
        users[source, default: []].append(job.head)
      }
    }
    var found: Set<JobNumber> = []
    var unvisited = Array(sources)
    while let next = unvisited.popLast() {
      unvisited += users[next, default: []].filter { found.insert($0).inserted }
    }
    return found
  }

  func awaitedJobs(by part: Job) -> [JobNumber] {
    part.externalTargets.filter { jobs.has($0.job) }.map { jobs[$0.job].head }
  }

  func jobsRead(by part: Job) -> [JobNumber] { part.inputSets.compactMap(head(ofSet:)) }

  /// The completed tasks among `runs`, with their completed dependents in the same job.
  func completedTasks(from runs: [TaskRange]) -> [TaskRange] {
    func completed(_ indices: Range<Int>, _ job: JobNumber) -> [TaskRange] {
      jobs[job].runs(in: indices) { state, _ in state == .succeeded }
    }
    let tasks = jobs.taskIndices(of: runs.distinct).flatMap { job, ranges in
      ranges.flatMap { completed($0, job) }
    }
    let search = DependentSearch(after: tasks, in: self) { indices, job in
      completed(indices, job).map { jobs[job].taskIndices($0) }
    }
    return (tasks + search.ranges(in: self)).distinct
  }

  /// The tasks among `runs` whose jobs can begin a new series.
  func revocableTasks(among runs: [TaskRange]) -> [TaskRange] {
    runs.filter { jobs[jobs.job(of: $0.first)].framework == .batch }.distinct
  }

  /// The started tasks that read files of some producers, also without a dependency. Beyond the budget, all may.
  func startedReaders(of producers: [TaskRange]) -> [TaskRange] {
    let readTasks = outputs.tasks(in: producers).filter { task in
      outputs[task]?.files.contains { !$0.distantReaders.isEmpty } == true
    }
    let dataSets = Set(readTasks.map { jobs[jobs.job(of: $0)].spec.fileID.text })
    guard !dataSets.isEmpty else { return [] }
    var budget = WorkBudget()
    var values = ReferredValues()
    var readers: [TaskRange] = []
    for job in jobs.jobs where job.inputSets.contains(where: dataSets.contains) {
      for task in job.runs(in: 0..<job.count, where: { state, _ in state == .succeeded || state.hasAttempt })
        .tasks
      {
        let taskIndex = job.taskIndex(task)
        if budget.spend(items: 1, steps: values.takeSteps()) {
          let files = values.lookUpLaunch(of: taskIndex, in: job.number, self).files
          guard files.contains(where: { producers.hasTask($0.task) }) else { continue }
        }
        readers.append(job.run(taskIndex..<taskIndex + 1), joining: taskIndex > 0)
      }
    }
    return readers
  }

  /// The first of the given tasks whose files a task may read.
  func firstSource(among sourceTasks: NodesOfTasks, of taskIndex: Int, in job: JobNumber) -> NodesOfTasks
    .EndedRun?
  {
    for dependency in targets(of: taskIndex, in: job) {
      if let run = sources(among: sourceTasks, in: dependency.target, of: taskIndex, in: job).first {
        return run
      }
    }
    return nil
  }

  /// Says why a task isn't run after a power cut, and what to do.
  func powerCutMessage(of taskIndex: Int, in job: JobNumber) -> String {
    func selector(_ taskIndex: Int, _ job: JobNumber) -> String {
      fullName(of: jobs[job].task(taskIndex))
    }
    let retry = "`reeve retry \(selector(taskIndex, job).shellWord)`"
    guard let source = firstSource(among: writes.marked, of: taskIndex, in: job) else {
      return
        "A power cut had hit a dependency. If that has failed, retry it. Then repeat this task with \(retry)."
    }
    let name = selector(source.taskIndices.lowerBound, source.job)
    let advice =
      mayRepeat(source.job, for: job) ? "Repeat both tasks with \(retry)." : "Its owner must repeat it first."
    return
      "Files of \(name) may be lost, because node \(registry[source.node].name.quoted) had a power cut or "
      + "a crash soon after that task ended. \(advice)"
  }

  /// The marked tasks that must run again before these tasks can, directly or indirectly.
  func markedSources(of runs: [TaskRange]) -> [TaskRange] {
    guard !writes.marked.isEmpty else { return [] }
    var sourceRanges: [TaskRange] = []
    var next: [TaskRange] = runs
    while !next.isEmpty {
      var newSources: [TaskRange] = []
      _ = tasks(among: next) { dependency, taskIndex, job in
        for run in sources(among: writes.marked, in: dependency.target, of: taskIndex, in: job)
        where mayRepeat(run.job, for: job) {
          newSources.append(jobs[run.job].run(run.taskIndices))
        }
        return false
      }
      next = newSources.distinct.subtracting(sourceRanges)
      sourceRanges = (sourceRanges + next).distinct
    }
    return sourceRanges
  }

  /// Whether a retry in one job may repeat tasks of another. It needs the same owner.
  private func mayRepeat(_ source: JobNumber, for job: JobNumber) -> Bool {
    jobs[source].framework == .batch && jobs[jobs[source].head].spec.user == jobs[jobs[job].head].spec.user
  }

  /// Those of the given tasks in a target whose unsynced files a task may read.
  ///
  /// Cancelled tasks promise no files. Declared outputs are durable, so their readers don't count either.
  private func sources(
    among sourceTasks: NodesOfTasks,
    in target: ExternalTarget,
    of taskIndex: Int,
    in job: JobNumber
  )
    -> [NodesOfTasks.EndedRun]
  {
    var endedRanges: [NodesOfTasks.EndedRun] = []
    for run in sourceTasks.runs(in: target, jobs) {
      let readsOutputs = readsData(of: run.job, at: taskIndex, in: job)
      jobs[run.job].forEachRun(in: run.taskIndices) { state, _, taskIndices in
        var start = taskIndices.lowerBound
        while state != .cancelled, start < taskIndices.upperBound {
          let end = jobs[run.job].end(ofTasksLike: start, before: taskIndices.upperBound)
          let hasOutputs = !templates[jobs.template(at: start, of: run.job).index].outputs.isEmpty
          if !(readsOutputs && hasOutputs && state == .succeeded) {
            endedRanges.append(NodesOfTasks.EndedRun(job: run.job, taskIndices: start..<end, node: run.node))
          }
          start = end
        }
      }
    }
    return endedRanges
  }

  /// Whether a task declares an input from the data set of a job.
  private func readsData(of source: JobNumber, at taskIndex: Int, in job: JobNumber) -> Bool {
    templates[jobs.template(at: taskIndex, of: job).index].inputs.contains { input in
      let set = input.firstIndex(of: ":").map { input[..<$0] } ?? ""
      return set.isEmpty ? jobs[source].head == jobs[job].head : set == jobs[source].spec.fileID.text
    }
  }

  /// The tasks among `runs` with a dependency that passes a test. An array is tested once, except for `each`.
  private func tasks(among runs: [TaskRange], where test: (TaskDependency, Int, JobNumber) -> Bool)
    -> [TaskRange]
  {
    var matchingTasks: [TaskRange] = []
    for (job, ranges) in jobs.taskIndices(of: runs) where jobs[job].spec.hasDependencies {
      let layout = jobs[job].layout
      var entryResult: (entry: Int, passes: Bool) = (-1, false)
      for var remainingIndices in ranges {
        while let first = remainingIndices.first {
          let entry = layout.entry(at: first)
          if entry != entryResult.entry {
            entryResult = (entry, targets(of: first, in: job).contains { !$0.isEach && test($0, first, job) })
          }
          let taskIndices = layout.indices(ofEntry: entry).clamped(to: remainingIndices)
          if entryResult.passes { matchingTasks.append(jobs[job].run(taskIndices), joining: first > 0) }
          let dependencies = jobs[job].eachDependencies(ofEntry: entry).filter { jobs.has($0.target.job) }
          for taskIndex in dependencies.isEmpty || entryResult.passes ? 0..<0 : taskIndices
          where dependencies.contains(where: {
            test((jobs.target(of: taskIndex, along: $0), $0.condition, true), taskIndex, job)
          }) {
            matchingTasks.append(jobs[job].run(taskIndex..<taskIndex + 1), joining: taskIndex > 0)
          }
          remainingIndices = taskIndices.upperBound..<remainingIndices.upperBound
        }
      }
    }
    return matchingTasks
  }
}
