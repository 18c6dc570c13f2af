import ReeveModel

// Tasks that depend on files that a power cut may have destroyed.
extension ClusterState {
  /// Whether any node has had a power cut. Otherwise no dependency needs a check.
  var hasPowerCuts: Bool { !writes.lost.isEmpty }

  mutating func settle(_ reported: NodeWrites?, of node: NodeNumber) {
    for head in writes.settle(reported, of: node, in: jobs) { dropOutputs(ofJobWith: head) }
  }

  /// The tasks among `runs` that must not start because of a power cut.
  ///
  /// A dependency is marked, or a user has retried it since, and it hasn't completed again.
  func doomedByPowerCut(among runs: [TaskRange]) -> [TaskRange] {
    guard hasPowerCuts else { return [] }
    return tasks(among: runs) { dependency, place, job in
      dependency.condition == .succeeded && !isMet(.succeeded, by: dependency.target)
        || !sources(among: writes.marked, in: dependency.target, of: place, in: job).isEmpty
    }
  }

  /// The tasks among `runs` that may read files of the given tasks.
  func dependents(among runs: [TaskRange], of others: NodesOfTasks) -> [TaskRange] {
    guard !others.isEmpty else { return [] }
    return tasks(among: runs) { !sources(among: others, in: $0.target, of: $1, in: $2).isEmpty }
  }

  /// The tasks in some states, from all jobs that depend on the jobs of the given tasks.
  func candidates(after others: NodesOfTasks, where isWanted: (TaskState, _ isHeld: Bool) -> Bool)
    -> [TaskRange]
  {
    jobsWaiting(for: others.jobs).flatMap { jobs[$0].runs(in: 0..<jobs[$0].count, where: isWanted) }
  }

  /// The unfinished jobs with dependencies on these jobs, sorted.
  func jobsWaiting(for targets: [JobNumber]) -> [JobNumber] {
    var found = Set(targets.filter { jobs[$0].hasDependents })
    for job in Set(targets + targets.map { jobs[$0].head }) {
      found.formUnion(externalDependents[job]?.jobs ?? [])
    }
    return found.filter { jobs[$0].counts.unfinished > 0 }.sorted()
  }

  /// The first of the given tasks whose files a task may read.
  func firstSource(among others: NodesOfTasks, of place: Int, in job: JobNumber) -> NodesOfTasks.EndedRun? {
    for dependency in targets(of: place, in: job) {
      if let run = sources(among: others, in: dependency.target, of: place, in: job).first { return run }
    }
    return nil
  }

  /// Says why a task isn't run after a power cut, and what to do.
  func powerCutMessage(of place: Int, in job: JobNumber) -> String {
    func selector(_ place: Int, _ job: JobNumber) -> String {
      "\(jobs[job].spec.id)/\(jobs[job].name(at: place))"
    }
    let retry = "`reeve retry \(selector(place, job).shellWord)`"
    guard let source = firstSource(among: writes.marked, of: place, in: job) else {
      return "A power cut had hit a dependency, which has been retried since. Repeat this task with \(retry)."
    }
    let name = selector(source.places.lowerBound, source.job)
    let advice =
      mayRepeat(source.job, for: job) ? "Repeat both tasks with \(retry)." : "Its owner must repeat it first."
    return
      "Files of \(name) may be lost, because node \(registry[source.node].name.quoted) had a power cut or "
      + "a crash soon after that task ended. \(advice)"
  }

  /// The marked tasks that must run again before these tasks can, directly or indirectly.
  func markedSources(of runs: [TaskRange]) -> [TaskRange] {
    guard !writes.marked.isEmpty else { return [] }
    var (found, next): ([TaskRange], [TaskRange]) = ([], runs)
    while !next.isEmpty {
      var more: [TaskRange] = []
      _ = tasks(among: next) { dependency, place, job in
        for run in sources(among: writes.marked, in: dependency.target, of: place, in: job)
        where mayRepeat(run.job, for: job) {
          more.append(jobs[run.job].run(run.places))
        }
        return false
      }
      next = more.distinct.subtracting(found)
      found = (found + next).distinct
    }
    return found
  }

  /// Whether a retry in one job may repeat tasks of another. It needs the same owner.
  private func mayRepeat(_ source: JobNumber, for job: JobNumber) -> Bool {
    jobs[source].framework == .batch && jobs[jobs[source].head].spec.user == jobs[jobs[job].head].spec.user
  }

  /// Those of the given tasks in a target whose unsynced files a task may read.
  ///
  /// Cancelled tasks promise no files. Declared outputs are durable, so their readers don't count either.
  private func sources(
    among others: NodesOfTasks,
    in target: ExternalTarget,
    of place: Int,
    in job: JobNumber
  )
    -> [NodesOfTasks.EndedRun]
  {
    var found: [NodesOfTasks.EndedRun] = []
    for run in others.runs(in: target, jobs) {
      let readsOutputs = readsData(of: run.job, at: place, in: job)
      jobs[run.job].forEachRun(in: run.places) { state, _, places in
        var start = places.lowerBound
        while state != .cancelled, start < places.upperBound {
          let end = jobs[run.job].end(ofTasksLike: start, before: places.upperBound)
          let hasOutputs = !templates[jobs.template(at: start, of: run.job).index].outputs.isEmpty
          if !(readsOutputs && hasOutputs && state == .succeeded) {
            found.append(NodesOfTasks.EndedRun(job: run.job, places: start..<end, node: run.node))
          }
          start = end
        }
      }
    }
    return found
  }

  /// Whether a task declares an input from the data set of a job.
  private func readsData(of source: JobNumber, at place: Int, in job: JobNumber) -> Bool {
    templates[jobs.template(at: place, of: job).index].inputs.contains { input in
      let set = input.firstIndex(of: ":").map { input[..<$0] } ?? ""
      return set.isEmpty ? jobs[source].head == jobs[job].head : set == jobs[source].spec.id.text
    }
  }

  /// The tasks among `runs` with a dependency that passes a test. An array is tested once, except for `each`.
  private func tasks(among runs: [TaskRange], where test: (TaskDependency, Int, JobNumber) -> Bool)
    -> [TaskRange]
  {
    var found: [TaskRange] = []
    for (job, ranges) in jobs.places(of: runs) where jobs[job].spec.hasDependencies {
      let layout = jobs[job].layout
      var common: (entry: Int, passes: Bool, hasEach: Bool) = (-1, false, false)
      for var rest in ranges {
        while let first = rest.first {
          let entry = layout.entry(at: first)
          if entry != common.entry {
            let all = targets(of: first, in: job)
            common = (entry, all.contains { !$0.isEach && test($0, first, job) }, all.contains { $0.isEach })
          }
          let places = layout.indices(ofEntry: entry).clamped(to: rest)
          if common.passes { found.append(jobs[job].run(places), joining: first > 0) }
          for place in common.hasEach && !common.passes ? places : 0..<0
          where targets(of: place, in: job).contains(where: { $0.isEach && test($0, place, job) }) {
            found.append(jobs[job].run(place..<place + 1), joining: place > 0)
          }
          rest = places.upperBound..<rest.upperBound
        }
      }
    }
    return found
  }
}
