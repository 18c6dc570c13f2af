import ReeveModel

// Priority inheritance.
extension MasterCore {
  /// Updates inherited priorities after a journal entry that may have changed them.
  mutating func noteUrgency(_ entry: JournalEntry) {
    // Most entries don't affect priorities.
    switch entry {
    case .jobSubmitted, .calledOff, .prioritySet, .roundBegan: break
    default: return
    }
    guard cluster.state.policy.looksAtPriorities else { return }
    let changed: [TaskRange]
    switch entry {
    case .jobSubmitted(let job):
      // The job's own tasks are already being queued. A second entry would count them twice.
      changed = queue.factors.priorities.add(job.number, in: cluster.state).filter {
        $0.first < job.firstTask
      }
    case .calledOff(let runs, _, _): changed = queue.factors.priorities.remove(runs, in: cluster.state)
    case .prioritySet(let runs, _), .roundBegan(let runs):
      let jobs = cluster.state.jobs.places(of: runs).map(\.job).filter(cluster.state.hasEdges)
      changed = jobs.isEmpty ? [] : queue.factors.priorities.refresh(Set(jobs), in: cluster.state)
    default: return
    }
    guard !changed.isEmpty else { return }
    queue.pending += changed
    for run in changed { sendUrgency(of: run) }
  }

  /// Sends the new priority of attempts to their racks, and recalls waiting tasks.
  ///
  /// Racks order and preempt tasks by priority. The recalled tasks are sent again in their new order.
  private mutating func sendUrgency(of run: TaskRange) {
    let job = cluster.state.jobs.job(of: run.first)
    guard cluster.state.jobs[job].counts[.assigned] + cluster.state.jobs[job].counts[.running] > 0 else {
      return
    }
    let active = cluster.state.jobs[job].runs(in: cluster.state.jobs[job].places(run)) { state, _ in
      state.hasAttempt
    }
    for number in active.flatMap({ $0.first.rawValue..<$0.end.rawValue }) {
      guard let known = cluster.state.active[TaskNumber(number)] else { continue }
      sendKnownAttempts(TaskNumber(number), known, to: known.rack)
      let place = cluster.state.jobs[job].place(TaskNumber(number))
      let template = cluster.state.launchTemplate(of: TaskNumber(number), at: place, in: job, queue.suspicion)
      guard !known.hasStarted, let shape = cluster.shapes.known(cluster.state.shape(of: template)) else {
        continue
      }
      cluster.define(shape, on: known.rack)
      cluster.racks.recallAll(of: shape, on: known.rack)
    }
  }

  /// Priority of a task: its own, or a higher one that it inherits.
  func urgency(at place: Int, of job: JobNumber) -> Int32 {
    cluster.state.urgency(at: place, of: job, queue.factors.priorities)
  }

  /// Task that a priority is inherited from. `nil`: the priority is the task's own.
  func prioritySource(at place: Int, of job: Job) -> TaskView.PrioritySource? {
    guard queue.factors.priorities.has(job.number), !job.states[place].isTerminal,
      let value = queue.factors.priorities.value(at: place, of: job)
    else { return nil }
    let task = queue.factors.priorities.source(of: value, at: place, of: job, in: cluster.state)
    let source = cluster.state.jobs[cluster.state.jobs.job(of: task)]
    let name = source.name(at: source.place(task))
    return TaskView.PrioritySource(priority: value.priority, task: "\(source.spec.id)/\(name)")
  }
}

extension ClusterState {
  /// Whether tasks of a job have dependencies or dependents.
  fileprivate func hasEdges(_ job: JobNumber) -> Bool {
    jobs[job].spec.hasDependencies || externalDependents[job] != nil
      || externalDependents[jobs[job].head] != nil
  }
}
