import ReeveModel

// Properties of tasks that decide their position in the queue.
extension ClusterState {
  /// Properties of a task that queue policies compare.
  func candidate(_ task: TaskNumber, in job: JobNumber, _ factors: RankFactors) -> Candidate {
    let taskIndex = jobs[job].taskIndex(task)
    let priority = urgency(at: taskIndex, of: job, factors.priorities)
    return candidate(jobs.template(at: taskIndex, of: job), priority: priority, in: job, factors.estimates)
  }

  /// Priority of a task: its own, or a higher one inherited from a task that waits for it.
  func urgency(at taskIndex: Int, of job: JobNumber, _ inherited: InheritedPriorities) -> Int32 {
    let priority = jobs.priority(at: taskIndex, of: job)
    guard inherited.has(job) else { return priority }
    return max(priority, inherited.priority(at: taskIndex, of: job, jobs[job].layout) ?? priority)
  }

  /// Properties shared by tasks with the same template and priority.
  func candidate(
    _ template: TemplateNumber,
    priority: Int32,
    in job: JobNumber,
    _ estimates: RuntimeEstimates
  ) -> Candidate {
    let sharedTemplate = templates[template.index]
    // Without estimates, no policy reads the run time.
    let observedRunTime =
      estimates.isEmpty ? nil : estimates[kind(of: template)] ?? runTimes[kind(of: template)]
    let submitted = jobs[job].submitted
    return Candidate(
      priority: priority,
      submitted: submitted,
      resources: sharedTemplate.resources,
      estimate: TaskDuration(limit: sharedTemplate.timeLimit, observed: observedRunTime).estimate,
      deadline: sharedTemplate.deadline.map {
        WallTime(microseconds: submitted.microseconds + $0.microseconds)
      },
      labels: sharedTemplate.labels,
      jobLabels: jobs[job].spec.labels
    )
  }

  /// Queued tasks of a template, without held ones.
  ///
  /// `tasks` is the range to search. `nil`: the whole job, which takes long if each task has its own template.
  func queuedTasks(of template: TemplateNumber, in tasks: TaskRange? = nil) -> [TaskRange] {
    guard templates.has(template.index) else { return [] }
    let job = jobs.job(of: template)
    var queuedRanges: [TaskRange] = []
    for run in jobs[job].runs(
      in: tasks.map { jobs[job].taskIndices($0) } ?? 0..<jobs[job].count,
      where: { state, isHeld in state == .queued && !isHeld }
    ) {
      let taskIndices = jobs[job].taskIndices(run)
      var taskIndex = taskIndices.lowerBound
      while taskIndex < taskIndices.upperBound {
        let end = jobs[job].end(ofTasksLike: taskIndex, before: taskIndices.upperBound)
        if jobs.template(at: taskIndex, of: job) == template {
          queuedRanges.append(jobs[job].run(taskIndex..<end), joining: true)
        }
        taskIndex = end
      }
    }
    return queuedRanges
  }
}
