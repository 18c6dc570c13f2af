package import ReeveModel

/// All jobs, by number and by ID.
///
/// Jobs are numbered from 1. Each addition to an open job has its own number.
package struct JobTable: Equatable, Sendable {
  package private(set) var jobs: [Job] = []
  package private(set) var ids = JobIDs()
  /// Jobs that are or were open, by the number of their first part.
  private var openJobs: [JobNumber: OpenJob] = [:]
  /// Number of tasks in all jobs.
  package private(set) var taskCount = 0
  /// Tasks of all jobs in each state.
  package private(set) var counts = TaskCounts()
  /// Number of unfinished jobs that were never open.
  private var unfinishedCount = 0
  private(set) var users = UserTable()
  /// User of each job.
  private var owners: [UserNumber] = []

  package var next: JobNumber { JobNumber(UInt32(jobs.count) + 1) }
  package var nextTask: TaskNumber { TaskNumber(UInt64(taskCount) + 1) }

  package subscript(number: JobNumber) -> Job {
    // The span avoids a copy.
    @inline(__always) _read { yield jobs.span[number.index - 1] }
    @inline(__always) _modify {
      let previousCounts = jobs[number.index - 1].counts
      yield &jobs[number.index - 1]
      recount(number, since: previousCounts)
    }
  }

  @inline(__always) private mutating func recount(_ part: JobNumber, since previousCounts: TaskCounts) {
    let newCounts = jobs[part.index - 1].counts
    guard newCounts != previousCounts else { return }
    counts -= previousCounts
    counts += newCounts
    if jobs[part.index - 1].isOfOpenJob {
      let head = self[part].head
      openJobs[head]?.counts -= previousCounts
      openJobs[head]?.counts += newCounts
    } else {
      unfinishedCount += (newCounts.unfinished > 0 ? 1 : 0) - (previousCounts.unfinished > 0 ? 1 : 0)
    }
  }

  /// Faster version of `Job.template(at:)`. Calling a method of a job in this table would copy the job.
  func template(at taskIndex: Int, of job: JobNumber) -> TemplateNumber {
    guard self[job].memorySteps.isEmpty else { return self[job].template(at: taskIndex) }
    let entry = self[job].layout.entry(at: taskIndex)
    return TemplateNumber(self[job].firstTemplate.rawValue + self[job].spec.taskTemplates[entry])
  }

  /// Moves one task to another state. The subscript does the same, but compares all counts after each change.
  mutating func move(_ taskIndex: Int, of job: JobNumber, to next: TaskState) {
    let previousState = jobs[job.index - 1].move(taskIndex, to: next)
    counts[previousState] -= 1
    counts[next] += 1
    if jobs[job.index - 1].isOfOpenJob {
      let head = self[job].head
      openJobs[head]?.counts[previousState] -= 1
      openJobs[head]?.counts[next] += 1
    } else if previousState.isTerminal != next.isTerminal {
      let unfinished = jobs[job.index - 1].counts.unfinished
      if next.isTerminal, unfinished == 0 { unfinishedCount -= 1 }
      if previousState.isTerminal, unfinished == 1 { unfinishedCount += 1 }
    }
  }

  mutating func setHeld(_ isHeld: Bool, _ run: TaskRange) {
    let job = job(of: run.first)
    let taskIndices = self[job].taskIndices(run)
    self[job].setHeld(isHeld, taskIndices)
  }

  mutating func noteLastEnd(_ end: LastEnd, of job: JobNumber) { jobs[job.index - 1].lastEnd = end }

  mutating func addLocality(of end: TaskEnd, to job: JobNumber) {
    guard let counts = end.locality else { return }
    let head = self[job].head
    jobs[head.index - 1].locality += counts
  }

  /// Number of jobs. An open job counts once.
  var headCount: Int { ids.count }

  /// Number of jobs that aren't over.
  var openCount: Int { unfinishedCount + openJobs.values.count { !$0.isOver } }

  /// Job with an ID. For an open job, this is its first part.
  package subscript(id: JobID) -> JobNumber? { ids[id] }

  /// Job of a task. `nil`: no task has this number.
  package func number(of task: TaskNumber) -> JobNumber? {
    task.rawValue >= 1 && task < nextTask ? job(of: task) : nil
  }

  /// Job of an existing task.
  /// - Parameters:
  ///   - task: number of the task.
  ///   - guess: job to try first, because neighbouring tasks mostly share a job.
  /// - Returns: The number of its job.
  @inline(__always) func job(of task: TaskNumber, guess: JobNumber = JobNumber(0)) -> JobNumber {
    if guess.rawValue > 0, self[guess].has(task) { return guess }
    return JobNumber(UInt32(jobs.partitioningIndex { $0.firstTask > task }))
  }

  /// Job of an existing template. A job without templates has the same first template as the next job.
  func job(of template: TemplateNumber) -> JobNumber {
    JobNumber(UInt32(jobs.partitioningIndex { $0.firstTemplate > template }))
  }

  /// Converts task numbers to indices in their jobs. Consecutive ranges of one job are grouped.
  func taskIndices(of runs: [TaskRange]) -> [(job: JobNumber, taskIndices: [Range<Int>])] {
    var indicesByJob: [(job: JobNumber, taskIndices: [Range<Int>])] = []
    for run in runs {
      let job = job(of: run.first, guess: indicesByJob.last?.job ?? JobNumber(0))
      if indicesByJob.last?.job != job { indicesByJob.append((job, [])) }
      indicesByJob[indicesByJob.count - 1].taskIndices.append(self[job].taskIndices(run))
    }
    return indicesByJob
  }

  /// Adds a job.
  /// - Returns: `false` if its ID, or its name within an open job, is already used.
  @discardableResult mutating func append(_ job: Job) -> Bool {
    precondition(job.number == next, "job \(job.number) does not follow \(jobs.count)")
    jobs.append(job)
    owners.append(users.number(of: job.spec.user))
    taskCount += job.count
    counts += job.counts
    if !job.isOfOpenJob, job.counts.unfinished > 0 { unfinishedCount += 1 }
    if job.isOfOpenJob {
      guard openJobs[job.head, default: OpenJob()].append(job) else { return false }
    }
    return job.head != job.number || ids.append(job.spec, job.number)
  }

  /// Makes a new job share its inherited variables in memory with the user's previous job, if they are equal.
  mutating func shareEnvironment(of job: SubmittedJob) -> SubmittedJob {
    guard job.spec.templates.contains(where: { !$0.inheritedEnvironment.isEmpty }) else { return job }
    let user = users.number(of: job.spec.user)
    var job = job
    for i in job.spec.templates.indices {
      job.spec.templates[i].shareEnvironment(with: &users[user].environment)
    }
    return job
  }

  func user(of job: JobNumber) -> UserNumber { owners[job.index - 1] }

  /// Adds the resources of new attempts to those of the job's user.
  mutating func hold(_ resources: ResourceSet, times count: Int, of job: JobNumber) {
    users[user(of: job)].used.add(resources, times: count)
  }

  mutating func release(_ resources: ResourceSet, of job: JobNumber) {
    users[user(of: job)].used -= resources
  }

  /// Allocates memory for `count` jobs in total.
  mutating func reserveCapacity(_ count: Int) {
    jobs.reserveCapacity(count)
    ids.reserveCapacity(count)
  }

  /// Numbers new jobs after the last ID that a snapshot says was assigned.
  mutating func resumeIDs(after last: UInt64) { ids.resume(after: last) }
}

// Whole jobs, identified by their first part.
extension JobTable {
  package func open(_ head: JobNumber) -> OpenJob? { openJobs[head] }

  /// Parts of a job by number. A job that was never open is its only part.
  package func parts(of head: JobNumber) -> [JobNumber] { openJobs[head]?.parts ?? [head] }

  /// Arrays in all parts of a job.
  func arrays(of head: JobNumber) -> [(part: JobNumber, array: Int)] {
    parts(of: head).flatMap { part in self[part].spec.arrays.indices.map { (part, $0) } }
  }

  package func counts(of head: JobNumber) -> TaskCounts { openJobs[head]?.counts ?? self[head].counts }

  package func ended(_ head: JobNumber) -> WallTime { openJobs[head]?.ended ?? self[head].ended }

  /// Whether all tasks have ended and no more can be added.
  package func isOver(_ head: JobNumber) -> Bool {
    openJobs[head]?.isOver ?? (self[head].counts.unfinished == 0)
  }

  /// Results of a job's tasks. An open job that was stopped counts as one more cancelled task.
  func outcomes(of head: JobNumber) -> DependencyOutcome {
    var outcomes = DependencyOutcome(counts(of: head))
    if let openJob = openJobs[head], openJob.isStopped { outcomes.count(.cancelled, 1) }
    outcomes.excuseSkipped(isOver: isOver(head))
    return outcomes
  }

  mutating func close(_ head: JobNumber, _ reason: FailureReason, at wall: WallTime) {
    openJobs[head]?.close(reason, at: wall)
    noteEnd(of: head)
  }

  /// Sets the end of an open job if it is over. Called when a part ends or the job is closed.
  mutating func noteEnd(of part: JobNumber) {
    let head = self[part].head
    guard let openJob = openJobs[head], openJob.isOver else { return }
    let endedAt = openJob.parts.reduce(openJob.closed) { max($0, self[$1].ended) }
    openJobs[head]?.ended = endedAt
  }

  mutating func reopen(_ job: JobNumber, _ indexRanges: [Range<Int>]) {
    self[job].reopen(indexRanges)
    let head = self[job].head
    openJobs[head]?.ended = .none
  }
}
