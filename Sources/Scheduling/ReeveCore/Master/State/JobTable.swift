package import ReeveModel

/// The jobs that aren't archived, by number and by ID.
///
/// Jobs are numbered from 1. Each addition to an open job has its own number.
package struct JobTable: Equatable, Sendable {
  private var rows = SparseArray<Job>(from: 1)
  package private(set) var ids = JobIDs()
  /// Jobs that are or were open, by the number of their first part.
  private var openJobs: [JobNumber: OpenJob] = [:]
  /// The jobs that have reused results of each job.
  private var successors: [JobNumber: [JobNumber]] = [:]
  /// Number of tasks in all jobs.
  package private(set) var taskCount = 0
  /// Tasks of all jobs in each state.
  package private(set) var counts = TaskCounts()
  /// The failed tasks of all jobs that never ran because of a dependency.
  private(set) var dependencyFailures = 0
  /// Tasks that have ended without success. A retry doesn't lower these counts.
  var unsuccessful: [FailureReason: Int] = [:]
  /// Number of unfinished jobs that were never open.
  private(set) var unfinishedCount = 0
  /// The first parts of all jobs that aren't pending, and of open ones. Their lists needn't pass over the queue.
  private(set) var begun = JobSet()
  private(set) var users = UserTable()
  /// User of each job.
  private var owners = SparseArray<UserNumber>(from: 1)
  /// Jobs of the templates that were derived from others. Their numbers lie between those of later jobs.
  private var jobsOfResized: [TemplateNumber: JobNumber] = [:]
  /// The memory of each part.
  private var sizes = SparseArray<StoredBytes>(from: 1)
  private(set) var stored = StoredBytes()
  var removed = RemovedJobs()
  package private(set) var nextTask = TaskNumber(1)

  /// In the order of their numbers.
  package var jobs: ChunkedArray<Job> { @inline(__always) _read { yield rows.values } }
  package var next: JobNumber { JobNumber(UInt32(rows.end)) }
  /// Whether jobs were removed, or lost by a restore.
  package var hasGaps: Bool { removed.jobs > 0 || nextTask.index != taskCount + 1 }

  package func has(_ job: JobNumber) -> Bool { rows.has(job.index) }

  /// The index in `jobs` of the first job with later tasks than this one.
  func index(after task: TaskNumber) -> Int {
    jobs.partitioningIndex { $0.task($0.count).rawValue - 1 > task.rawValue }
  }

  package subscript(number: JobNumber) -> Job {
    @inline(__always) _read { yield rows[number.index] }
    @inline(__always) _modify {
      let previousCounts = rows[number.index].counts
      yield &rows[number.index]
      recount(number, since: previousCounts)
    }
  }

  @inline(__always) private mutating func recount(_ part: JobNumber, since previousCounts: TaskCounts) {
    let newCounts = rows[part.index].counts
    guard newCounts != previousCounts else { return }
    counts -= previousCounts
    counts += newCounts
    if rows[part.index].isOfOpenJob {
      let head = self[part].head
      openJobs[head]?.counts -= previousCounts
      openJobs[head]?.counts += newCounts
    } else {
      unfinishedCount += (newCounts.unfinished > 0 ? 1 : 0) - (previousCounts.unfinished > 0 ? 1 : 0)
      begun.set(part, isMember: newCounts.hasBegun)
    }
    countUnfinished(newCounts.unfinished - previousCounts.unfinished, of: part)
  }

  /// Updates the sums of a job's user, after the job's number of unfinished tasks has changed.
  private mutating func countUnfinished(_ change: Int, of job: JobNumber) {
    guard change != 0 else { return }
    let user = user(of: job)
    let unfinished = rows[job.index].counts.unfinished
    users[user].unfinishedCount += change
    guard unfinished == 0 || unfinished == change else { return }
    addBytes(0, to: job)
    if self[job].isAddition { addBytes(0, to: self[job].head) }
  }

  /// The memory of a whole job, or of one addition.
  func storedBytes(of job: JobNumber) -> Int { parts(of: job).reduce(0) { $0 + sizes[$1.index].total } }

  /// Changes the size of a part, and counts all of it as finished or unfinished.
  mutating func addBytes(_ bytes: Int, to part: JobNumber) {
    let total = sizes[part.index].total + bytes
    var change = isOver(part) ? StoredBytes(finished: total) : StoredBytes(unfinished: total)
    change.add(sizes[part.index], times: -1)
    sizes[part.index].add(change)
    users[user(of: part)].stored.add(change)
    stored.add(change)
  }

  /// Faster version of `Job.template(at:)`. Calling a method of a job in this table would copy the job.
  func template(at taskIndex: Int, of job: JobNumber) -> TemplateNumber {
    if !self[job].resized.isEmpty, let template = self[job].resized[taskIndex] { return template }
    let entry = self[job].layout.entry(at: taskIndex)
    return TemplateNumber(self[job].firstTemplate.rawValue + self[job].spec.taskTemplates[entry])
  }

  /// Faster version of `Job.priority(at:)`.
  func priority(at taskIndex: Int, of job: JobNumber) -> Int32 {
    if !self[job].priorities.isEmpty, let priority = self[job].priorities[taskIndex] { return priority }
    let template = self[job].spec.taskTemplates[self[job].layout.entry(at: taskIndex)]
    return self[job].spec.templates[Int(template)].priority
  }

  /// Moves one task to another state. The subscript does the same, but compares all counts after each change.
  mutating func move(_ taskIndex: Int, of job: JobNumber, to next: TaskState) {
    let previousState = rows[job.index].move(taskIndex, to: next)
    counts[previousState] -= 1
    counts[next] += 1
    if rows[job.index].isOfOpenJob {
      let head = self[job].head
      openJobs[head]?.counts[previousState] -= 1
      openJobs[head]?.counts[next] += 1
    } else {
      let newCounts = rows[job.index].counts
      if newCounts.running + newCounts.ended <= 1 { begun.set(job, isMember: newCounts.hasBegun) }
      if !previousState.isTerminal, next.isTerminal, newCounts.unfinished == 0 { unfinishedCount -= 1 }
      if previousState.isTerminal, !next.isTerminal, newCounts.unfinished == 1 { unfinishedCount += 1 }
    }
    if previousState.isTerminal != next.isTerminal { countUnfinished(next.isTerminal ? -1 : 1, of: job) }
  }

  mutating func setHeld(_ isHeld: Bool, _ run: TaskRange) {
    let job = job(of: run.first)
    let taskIndices = self[job].taskIndices(run)
    self[job].setHeld(isHeld, taskIndices)
  }

  mutating func noteUnstartedEnds(_ indexRanges: [Range<Int>], _ end: UnstartedEnd, of job: JobNumber) {
    rows[job.index].noteUnstartedEnds(indexRanges, end)
    for range in indexRanges where !range.isEmpty {
      unsuccessful[end.reason, default: 0] += range.count
      if end.reason == .dependencyFailed { dependencyFailures += range.count }
    }
  }

  mutating func noteLastEnd(_ end: LastEnd, of job: JobNumber, at wall: WallTime) {
    rows[job.index].lastEnd = end
    if rows[job.index].latestEndTime < wall { rows[job.index].latestEndTime = wall }
  }

  mutating func addLocality(of end: TaskEnd, to job: JobNumber) {
    guard let counts = end.countedLocality else { return }
    let head = self[job].head
    rows[head.index].locality += counts
  }

  /// Number of jobs. An open job counts once.
  var headCount: Int { ids.count }

  /// Number of jobs that aren't over.
  var openCount: Int { unfinishedCount + openJobs.values.count { !$0.isOver } }

  /// The first parts of the unfinished jobs that have additions, in any order.
  var unfinishedOpenJobs: [JobNumber] {
    openJobs.filter { !$0.value.isOver && $0.value.parts.count > 1 }.map(\.key)
  }

  /// The jobs that reuse results of a job, and aren't deleted.
  func reusers(of job: JobNumber) -> [JobNumber] {
    successors[job]?.filter { !self[$0].spec.files.isDeleted } ?? []
  }

  /// Gives a job its serial as its ID, because a new job takes over the old one.
  mutating func renumber(_ job: JobNumber) {
    let spec = self[job].spec
    ids.remove(spec, job)
    let id = JobID(String(self[job].serial))
    for part in parts(of: job) { rows[part.index].rename(to: id) }
    ids.append(rows[job.index].spec, job)
  }

  /// Job of a task. `nil`: no task has this number.
  package func number(of task: TaskNumber) -> JobNumber? {
    let i = jobs.partitioningIndex { $0.firstTask > task }
    return i > 0 && task < nextTask && jobs[i - 1].has(task) ? jobs[i - 1].number : nil
  }

  /// Job of an existing task.
  /// - Parameters:
  ///   - task: number of the task.
  ///   - guess: job to try first, because neighbouring tasks mostly share a job.
  /// - Returns: The number of its job.
  @inline(__always) func job(of task: TaskNumber, guess: JobNumber = JobNumber(0)) -> JobNumber {
    if guess.rawValue > 0, self[guess].has(task) { return guess }
    return jobs[jobs.partitioningIndex { $0.firstTask > task } - 1].number
  }

  /// Job of an existing template. A job without templates has the same first template as the next job.
  func job(of template: TemplateNumber) -> JobNumber {
    if !jobsOfResized.isEmpty, let job = jobsOfResized[template] { return job }
    return jobs[jobs.partitioningIndex { $0.firstTemplate > template } - 1].number
  }

  mutating func add(_ template: ResizedTemplate, bytes: Int) {
    let owner = job(of: template.base)
    jobsOfResized[template.number] = owner
    addBytes(bytes, to: owner)
  }

  /// Adds a job.
  /// - Returns: `false` if its ID, or its name within an open job, is already used.
  @discardableResult mutating func append(_ job: Job) -> Bool {
    precondition(job.number == next, "job \(job.number) is not \(next)")
    rows.append(job)
    sizes.append(StoredBytes())
    owners.append(users.number(of: job.spec.user))
    nextTask = job.task(job.count)
    ids.resume(after: job.lastSerial)
    return register(job)
  }

  /// Adds a stored job to the sums and indices.
  private mutating func register(_ job: Job) -> Bool {
    taskCount += job.count
    for id in job.spec.files.keptIDs {
      if let source = self[files: id] { successors[source, default: []].append(job.number) }
    }
    counts += job.counts
    countUnfinished(job.counts.unfinished, of: job.number)
    dependencyFailures += job.dependencyFailures
    if !job.isOfOpenJob, job.counts.unfinished > 0 { unfinishedCount += 1 }
    if job.isOfOpenJob {
      guard openJobs[job.head, default: OpenJob()].append(job) else { return false }
    }
    addBytes(job.definitionBytes, to: job.number)
    guard job.head == job.number else { return true }
    begun.set(job.number, isMember: job.isOfOpenJob || job.counts.hasBegun)
    let other = self[job.spec.id, of: job.spec.user]
    if let other, other != job.number, self[other].spec.id == job.spec.id { return false }
    ids.append(job.spec, job.number)
    return true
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

  func user(of job: JobNumber) -> UserNumber { owners[job.index] }

  /// Counts attempts for the job's user, and those among them that haven't started. Negative numbers subtract.
  mutating func addAttempts(_ count: Int, unstarted: Int, of resources: ResourceSet, in job: JobNumber) {
    let user = user(of: job)
    users[user].used.add(resources, times: count)
    users[user].attemptCount += count
    guard let role = queueRole(of: job) else { return }
    users[user].addAttempts(count, unstarted: unstarted, of: resources, in: role)
  }

  mutating func add(_ growth: Resources, hasGPUs: Bool, to job: JobNumber) {
    let role = queueRole(of: job)
    users[user(of: job)].add(growth, hasGPUs: hasGPUs, in: role)
  }

  /// The role of a job in the queue. `nil`: the job belongs to a framework.
  @inline(__always) func queueRole(of job: JobNumber) -> String? {
    guard rows[job.index].framework == .batch else { return nil }
    let role = rows[job.index].spec.role
    return role.isEmpty ? Role.batchName : role
  }

  /// Allocates memory for the IDs of `count` jobs in total.
  mutating func reserveCapacity(_ count: Int) { ids.reserveCapacity(count) }

  /// Numbers new jobs after the last ID that a snapshot says was assigned.
  mutating func resumeIDs(after last: UInt64) { ids.resume(after: last) }
}

// Whole jobs, identified by their first part. The number of an addition stands for that part alone.
extension JobTable {
  package func open(_ head: JobNumber) -> OpenJob? { openJobs[head] }

  /// The parts of a job in memory, by number. A job that was never open is its only part.
  package func parts(of head: JobNumber) -> [JobNumber] { openJobs[head]?.parts ?? [head] }

  package func counts(of head: JobNumber) -> TaskCounts { openJobs[head]?.counts ?? self[head].counts }

  package func ended(_ head: JobNumber) -> WallTime { openJobs[head]?.ended ?? self[head].ended }

  func archivedAdditions(of head: JobNumber) -> ArchivedAdditions {
    openJobs[head]?.archived ?? ArchivedAdditions()
  }

  /// Restores the sums of a job's archived additions.
  mutating func setArchivedAdditions(_ additions: ArchivedAdditions, of head: JobNumber) {
    openJobs[head]?.setArchived(additions)
  }

  /// Whether all tasks have ended and no more can be added.
  package func isOver(_ head: JobNumber) -> Bool {
    openJobs[head]?.isOver ?? (self[head].counts.unfinished == 0)
  }

  mutating func close(_ head: JobNumber, _ reason: FailureReason, at wall: WallTime) {
    openJobs[head]?.close(reason, at: wall)
    addBytes(0, to: head)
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
    dependencyFailures -= self[job].dependencyFailures
    self[job].reopen(indexRanges)
    dependencyFailures += self[job].dependencyFailures
    let head = self[job].head
    openJobs[head]?.ended = .none
  }
}

// Gaps in the numbers.
extension JobTable {
  /// Raises the next numbers.
  mutating func skip(to job: JobNumber, _ task: TaskNumber) {
    rows.skip(to: job.index)
    owners.skip(to: job.index)
    sizes.skip(to: job.index)
    nextTask = max(nextTask, task)
  }

  /// The jobs whose results a job reuses, and those that reuse its results.
  func relatives(of job: JobNumber) -> [JobNumber] {
    self[job].spec.files.keptIDs.compactMap { self[files: $0] } + (successors[job] ?? [])
  }

  /// The unfinished jobs that have relatives.
  var unfinishedRelatives: [JobNumber] { successors.flatMap { [$0.key] + $0.value }.filter { !isOver($0) } }

  /// Removes finished jobs with all their parts, and ended additions of other jobs.
  mutating func remove(_ leaving: [JobNumber]) {
    let numbers = Set(leaving.flatMap { parts(of: $0) })
    let heads = leaving.filter { !self[$0].isAddition }
    for job in leaving { precondition(isOver(job), "job \(job) is removed before its end") }
    for part in numbers { addBytes(-sizes[part.index].total, to: part) }
    let additions = leaving.map { self[$0] }.filter(\.isAddition)
    for (head, parts) in Dictionary(grouping: additions, by: \.head) { openJobs[head]?.archive(parts) }
    for head in heads {
      for relative in relatives(of: head) {
        let others = successors[relative]?.filter { $0 != head } ?? []
        successors[relative] = others.isEmpty ? nil : others
      }
      ids.remove(rows[head.index].spec, head)
      begun.set(head, isMember: false)
      openJobs[head] = nil
      successors[head] = nil
    }
    removed.jobs += heads.count
    for job in numbers.map({ self[$0] }) {
      taskCount -= job.count
      counts -= job.counts
      dependencyFailures -= job.dependencyFailures
      removed.tasks += job.counts
      removed.dependencyFailures += job.dependencyFailures
    }
    jobsOfResized = jobsOfResized.filter { !numbers.contains($0.value) }
    rows.remove(numbers.map { $0.index })
    owners.remove(numbers.map { $0.index })
    sizes.remove(numbers.map { $0.index })
  }

  /// Adds the parts of a removed job again, or removed additions of a present one.
  mutating func insert(_ parts: [Job]) {
    let numbers = parts.map { $0.number.index }
    let userNumbers = parts.map { users.number(of: $0.spec.user) }
    rows.insert(parts, at: numbers)
    owners.insert(userNumbers, at: numbers)
    sizes.insert(numbers.map { _ in StoredBytes() }, at: numbers)
    let areAdditions = parts[0].isAddition
    if !areAdditions { removed.jobs -= 1 }
    for job in parts {
      if areAdditions { openJobs[job.head]?.discount(job) }
      _ = register(job)
      // A query inserts archived jobs into an empty table.
      nextTask = max(nextTask, job.task(job.count))
      removed.tasks -= job.counts
      removed.dependencyFailures -= job.dependencyFailures
    }
  }
}
