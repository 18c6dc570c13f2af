import ReeveModel

extension MasterCore {
  /// Records a changed task for its subscribers and its framework.
  mutating func markChanged(_ task: TaskNumber) {
    guard subscriptions.watchesAny || frameworks.hasOthers else { return }
    let job = cluster.state.jobs.job(of: task)
    if cluster.state.jobs[job].framework != .batch {
      frameworks[cluster.state.jobs[job].framework].recordChangedTask(task)
    }
    if subscriptions.watchesAny { subscriptions.changed(task, of: cluster.state.jobs[job].head) }
  }

  /// Records a changed job for its subscribers.
  mutating func markJobChanged(_ head: JobNumber) { subscriptions.changed(head) }

  mutating func markChanged(_ runs: [TaskRange]) {
    guard subscriptions.watchesAny || frameworks.hasOthers else { return }
    for run in runs {
      let job = cluster.state.jobs.job(of: run.first)
      if cluster.state.jobs[job].framework != .batch {
        for number in run.first.rawValue..<run.end.rawValue {
          frameworks[cluster.state.jobs[job].framework].recordChangedTask(TaskNumber(number))
        }
      }
      if subscriptions.watchesAny { subscriptions.changed(run, of: cluster.state.jobs[job].head) }
    }
  }

  mutating func openWatch(_ jobs: [JobID], for request: RequestNumber, into effects: inout [MasterEffect]) {
    do throws(Refusal) {
      let isOpen = try subscriptions.watch(jobs, for: request, in: cluster.state.jobs)
      if !isOpen { effects.append(.watchEnded(request, nil)) }
    } catch { effects.append(.watchEnded(request, error)) }
  }

  mutating func openFollow(
    _ selector: TaskSelector,
    for request: RequestNumber,
    into effects: inout [MasterEffect]
  ) {
    switch cluster.state.select(selector) {
    case .failure(let refusal): effects.append(.followRefused(request, refusal))
    case .success(let runs):
      guard runs.taskCount == 1 else {
        return effects.append(.followRefused(request, cluster.state.severalTasks(selector, runs)))
      }
      let task = runs[0].first
      if !notifyFollowers(of: task, [request], into: &effects) { subscriptions.follow(task, for: request) }
    }
  }

  mutating func notifySubscribers(at now: Now, into effects: inout [MasterEffect]) {
    sendMessages(at: now, into: &effects)
    guard subscriptions.watchesAny else { return }
    for (task, requests) in subscriptions.takeChangedTasks() {
      if notifyFollowers(of: task, requests, into: &effects) { subscriptions.endFollow(task) }
    }
    let changedJobs = subscriptions.takeChangedJobs(
      at: now.boot,
      interval: settings.progressInterval,
      in: cluster.state.jobs
    )
    for (job, requests) in changedJobs {
      let progress = progress(of: job)
      for request in requests {
        effects.append(.progress(request, progress))
        if progress.ended != .none, subscriptions.endWatch(job, for: request) {
          effects.append(.watchEnded(request, nil))
        }
      }
    }
  }

  /// - Returns: Whether the task has ended, so that no change follows.
  private func notifyFollowers(
    of task: TaskNumber,
    _ requests: [RequestNumber],
    into effects: inout [MasterEffect]
  ) -> Bool {
    let view = view(of: task, in: cluster.state.jobs.job(of: task), details: true)
    for request in requests { effects.append(.followed(request, view)) }
    return view.state.isTerminal
  }
}
