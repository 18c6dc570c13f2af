import ReeveModel

// Priority inheritance.
extension MasterCore {
  /// Updates inherited priorities after a journal entry that may have changed them.
  mutating func noteUrgency(_ entry: JournalEntry) {
    // Most entries don't affect priorities.
    switch entry {
    case .jobSubmitted, .jobAmended, .calledOff, .prioritySet, .seriesBegan, .retried, .lost, .returned: break
    default: return
    }
    guard cluster.state.policy.looksAtPriorities else { return }
    let changedTasks: [TaskRange]
    switch entry {
    case .jobSubmitted(let job):
      // The job's own tasks are already being queued. A second entry would count them twice.
      changedTasks = queue.factors.priorities.add(job.number, in: cluster.state).filter {
        $0.first < job.firstTask
      }
    case .jobAmended(let amendment):
      changedTasks = queue.factors.priorities.refresh(afterAmending: amendment.job, in: cluster.state)
    case .calledOff(let runs, _, _): changedTasks = queue.factors.priorities.remove(runs, in: cluster.state)
    case .prioritySet(let runs, _), .seriesBegan(let runs):
      let jobs = cluster.state.jobs.taskIndices(of: runs).map(\.job).filter(cluster.state.hasEdges)
      changedTasks = jobs.isEmpty ? [] : queue.factors.priorities.refresh(Set(jobs), in: cluster.state)
    case .retried(let ends): changedTasks = passOnPriorities(ofRequeued: ends.map(\.task))
    case .lost(let attempts, _), .returned(let attempts):
      changedTasks = passOnPriorities(ofRequeued: attempts.map(\.task))
    default: return
    }
    guard !changedTasks.isEmpty else { return }
    queue.pending += changedTasks
    for run in changedTasks { sendUrgency(of: run) }
  }

  /// A requeued task is blocked if a dependency has been reopened during its attempt.
  /// - Returns: Tasks whose priority changed.
  private mutating func passOnPriorities(ofRequeued tasks: [TaskNumber]) -> [TaskRange] {
    var jobs: Set<JobNumber> = []
    for task in tasks where cluster.state.state(of: task) == .blocked {
      jobs.insert(cluster.state.jobs.job(of: task))
    }
    return jobs.isEmpty ? [] : queue.factors.priorities.refresh(jobs, in: cluster.state)
  }

  /// Sends the new priority of attempts to their racks, and recalls waiting tasks.
  ///
  /// Racks order and preempt tasks by priority. The recalled tasks are sent again in their new order.
  private mutating func sendUrgency(of run: TaskRange) {
    let job = cluster.state.jobs.job(of: run.first)
    guard cluster.state.jobs[job].counts[.assigned] + cluster.state.jobs[job].counts[.running] > 0 else {
      return
    }
    let active = cluster.state.jobs[job].runs(in: cluster.state.jobs[job].taskIndices(run)) { state, _ in
      state.hasAttempt
    }
    for number in active.flatMap({ $0.first.rawValue..<$0.end.rawValue }) {
      guard let activeTask = cluster.state.active[TaskNumber(number)] else { continue }
      sendKnownAttempts(TaskNumber(number), activeTask, to: activeTask.rack)
      let taskIndex = cluster.state.jobs[job].taskIndex(TaskNumber(number))
      let template = cluster.state.launchTemplate(
        of: TaskNumber(number),
        at: taskIndex,
        in: job,
        queue.suspicion
      )
      guard !activeTask.hasStarted, !cluster.state.isActiveGang(TaskNumber(number)),
        let shape = cluster.shapes.existingNumber(cluster.state.shape(of: template))
      else {
        continue
      }
      cluster.define(shape, on: activeTask.rack)
      cluster.racks.recallAll(of: shape, on: activeTask.rack)
    }
  }

  /// Task that a priority is inherited from. `nil`: the priority is the task's own.
  func prioritySource(at taskIndex: Int, of job: Job) -> TaskView.PrioritySource? {
    guard queue.factors.priorities.has(job.number), !job.states[taskIndex].isTerminal,
      let value = queue.factors.priorities.value(at: taskIndex, of: job)
    else { return nil }
    let task = queue.factors.priorities.source(of: value, at: taskIndex, of: job, in: cluster.state)
    guard cluster.state.jobs.number(of: task) != nil else { return nil }
    return TaskView.PrioritySource(priority: value.priority, task: cluster.state.fullName(of: task))
  }

  /// Reports the priorities of active attempts to their racks, except 0.
  mutating func sendPriorities() {
    for (task, activeTask) in cluster.state.active.sorted(by: { $0.key < $1.key }) {
      let taskIndex = cluster.state.jobs[activeTask.job].taskIndex(task)
      if allocator.rackPriority(of: task, at: taskIndex, in: activeTask.job, cluster, queue) != 0 {
        sendKnownAttempts(task, activeTask, to: activeTask.rack)
      }
    }
  }
}

extension ClusterState {
  /// Whether tasks of a job have dependencies or dependents.
  fileprivate func hasEdges(_ job: JobNumber) -> Bool {
    jobs[job].spec.hasDependencies || externalDependents[job] != nil
      || externalDependents[jobs[job].head] != nil
  }
}
