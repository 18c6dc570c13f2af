import ReeveModel

/// Clients that subscribed to jobs or tasks, and the changes since their last notification.
struct Subscriptions: Sendable {
  private var jobWatchers: [JobNumber: [RequestNumber]] = [:]
  private var taskFollowers: [TaskNumber: [RequestNumber]] = [:]
  /// Task that each request follows.
  private var followedTasks: [RequestNumber: TaskNumber] = [:]
  private var changedJobs: Set<JobNumber> = []
  private var changedTasks: [TaskNumber] = []
  /// Jobs still watched by each request.
  private var watchedJobs: [RequestNumber: Set<JobNumber>] = [:]
  private var nextProgress = Instant(microseconds: 0)
  private var isProgressDue = false

  var watchesAny: Bool { !jobWatchers.isEmpty || !taskFollowers.isEmpty }
  var nextDeadline: Instant? { isProgressDue ? nextProgress : nil }

  /// Subscribes a request to jobs.
  /// - Returns: `false` if no job is named, so that nothing can change.
  mutating func watch(
    _ ids: [JobID],
    for request: RequestNumber,
    in jobs: JobTable
  ) throws(Refusal) -> Bool {
    var numbers: Set<JobNumber> = []
    for id in ids {
      guard let number = jobs[id] else {
        throw Refusal(
          .notFound,
          field: "job",
          "job \"\(id)\" not found",
          hint: "list all jobs with `reeve ps --all`"
        )
      }
      numbers.insert(number)
    }
    guard !numbers.isEmpty else { return false }
    watchedJobs[request] = numbers
    for job in numbers {
      jobWatchers[job, default: []].append(request)
      changedJobs.insert(job)
    }
    return true
  }

  mutating func follow(_ task: TaskNumber, for request: RequestNumber) {
    taskFollowers[task, default: []].append(request)
    followedTasks[request] = task
  }

  mutating func changed(_ job: JobNumber) { if jobWatchers[job] != nil { changedJobs.insert(job) } }

  mutating func changed(_ task: TaskNumber, of job: JobNumber) {
    changed(job)
    if !taskFollowers.isEmpty, taskFollowers[task] != nil { changedTasks.append(task) }
  }

  mutating func changed(_ run: TaskRange, of job: JobNumber) {
    changed(job)
    changedTasks += taskFollowers.tasks(in: run)
  }

  mutating func takeChangedTasks() -> [(TaskNumber, [RequestNumber])] {
    defer { changedTasks.removeAll(keepingCapacity: true) }
    // A task that changed several times in one turn is reported once.
    return Set(changedTasks).sorted().map { ($0, taskFollowers[$0] ?? []) }
  }

  mutating func endFollow(_ task: TaskNumber) {
    for request in taskFollowers.removeValue(forKey: task) ?? [] { followedTasks[request] = nil }
  }

  /// Takes the jobs to report now. Ended jobs are reported at once, others after `interval`.
  mutating func takeChangedJobs(
    at now: Instant,
    interval: TimeSpan,
    in table: JobTable
  ) -> [(JobNumber, [RequestNumber])] {
    isProgressDue = false
    guard !changedJobs.isEmpty else { return [] }
    let isDue = now >= nextProgress
    let jobs = changedJobs.filter { isDue || table.ended($0) != .none }.sorted()
    changedJobs.subtract(jobs)
    if isDue, !jobs.isEmpty { nextProgress = now + interval }
    isProgressDue = !changedJobs.isEmpty
    return jobs.map { ($0, jobWatchers[$0] ?? []) }
  }

  /// Ends the subscription of a request to a job.
  /// - Returns: Whether it was the request's last job.
  mutating func endWatch(_ job: JobNumber, for request: RequestNumber) -> Bool {
    watchedJobs[request]?.remove(job)
    jobWatchers[job]?.removeAll { $0 == request }
    if jobWatchers[job]?.isEmpty == true { jobWatchers[job] = nil }
    guard watchedJobs[request]?.isEmpty == true else { return false }
    watchedJobs[request] = nil
    return true
  }

  /// Drops the changes of removed jobs, whose subscribers have left.
  mutating func forget(_ jobs: [JobNumber], _ tasks: [TaskRange]) {
    changedJobs.subtract(jobs)
    changedTasks.removeAll(where: tasks.hasTask)
  }

  mutating func close(_ request: RequestNumber) {
    for job in watchedJobs.removeValue(forKey: request) ?? [] {
      jobWatchers[job]?.removeAll { $0 == request }
      if jobWatchers[job]?.isEmpty == true { jobWatchers[job] = nil }
    }
    if let task = followedTasks.removeValue(forKey: request) {
      taskFollowers[task]?.removeAll { $0 == request }
      if taskFollowers[task]?.isEmpty == true { taskFollowers[task] = nil }
    }
  }
}
