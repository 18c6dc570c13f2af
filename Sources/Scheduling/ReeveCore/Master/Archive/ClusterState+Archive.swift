package import ReeveModel

// Finished jobs and ended additions leave the state, and return with their old numbers.
//
// A dependency keeps the outcome of a target that has left.
extension ClusterState {
  /// Describes a finished job or an ended addition for the archive. A replay calls this before it applies `jobsArchived`.
  package func archiveRow(of number: JobNumber) -> ArchiveRow {
    var progress =
      jobs[number].isAddition
      ? jobs[number].additionProgress : MasterCore(restoring: self).progress(of: number)
    progress.keptUntil = .none
    let job = archivedJob(number)
    return ArchiveRow(
      job: job,
      progress: progress,
      names: MissingJobs.names(of: job),
      lastUse: jobs.lastUse(of: number),
      ownerBytesMax: limits.limits(of: limits[progress.user]).archivedBytes ?? .max
    )
  }

  /// Describes an archived job again, from its record and those of its relatives.
  package static func archiveRow(of job: ArchivedJob, relatives: [ArchivedJob]) -> ArchiveRow {
    var state = ClusterState()
    for member in (relatives + [job]).sorted(by: { $0.number < $1.number }) { state.insert(member) }
    var row = state.archiveRow(of: job.number)
    row.job = job
    return row
  }

  func archivedJob(_ number: JobNumber) -> ArchivedJob {
    let parts = jobs.parts(of: number)
    let tasks = jobs.tasks(of: [number])
    var job = ArchivedJob(parts: parts.map { snapshot(of: jobs[$0]) })
    if jobs[number].isAddition {
      job.parts.insert(jobs[jobs[number].head].outline, at: 0)
      job.isAddition = true
    }
    if jobs[number].framework != .batch { job.framework = snapshot(of: jobs[number].framework) }
    job.relatives = jobs.relatives(of: number)
    if parts.contains(where: { !jobs[$0].resized.isEmpty }) {
      let owners = Set(parts)
      job.resizedTemplates = resizedTemplates.rows.filter { owners.contains(jobs.job(of: $0.number)) }
    }
    job.outputs = outputs.records(of: tasks)
    job.repeats = Self.rows(of: tasks, in: repeats)
    job.dataSetPins = pinnedVersions[number]?.parts(of: number) ?? []
    job.cancellations = cancellations.records(of: parts, in: jobs)
    job.writes = writes.marked.runs(in: .whole(number), jobs).map {
      SnapshotWrites(node: $0.node, unsynced: [], lost: nil, marked: [jobs[$0.job].run($0.taskIndices)])
    }
    return job
  }

  /// Visits the tasks or the table, whichever is smaller.
  static func rows<Value>(of tasks: [TaskRange], in table: [TaskNumber: Value]) -> [NumberedTask<
    Value
  >] {
    let numbers = tasks.taskCount < table.count ? tasks.tasks : table.keys.filter(tasks.hasTask).sorted()
    return numbers.compactMap { task in table[task].map { NumberedTask(task: task, value: $0) } }
  }

  /// Removes jobs for good. Some may be in the archive.
  mutating func forgetJobs(_ heads: [JobNumber]) {
    let heads = heads.filter { jobs.has($0) }
    let next = jobs.next
    for fileID in heads.map({ jobs[$0].spec.fileID }) where !fileID.isNumber && !fileID.isFileID {
      jobs.removed.forgottenSets[fileID] = next
    }
    remove(heads)
  }

  /// Rejects the repeat of a submission whose job an incomplete archive hasn't found.
  func checkIsNotLost(_ spec: JobSpec, among found: [ArchivedJob]) throws(Refusal) {
    if jobs.ids.job(withKey: spec.key) == nil,
      !found.contains(where: { $0.parts[0].job.spec.key == spec.key }),
      receipts.receipt(for: spec.receiptID) != nil
    {
      throw Refusal(
        .unavailable,
        field: "archive",
        "the leader's archive is incomplete, and lacks the finished job of this request ID",
        hint: "try again when a healthy master leads"
      )
    }
  }

  /// Removes whole jobs, and additions of other jobs.
  mutating func remove(_ leaving: [JobNumber]) {
    let parts = Set(leaving.flatMap { jobs.parts(of: $0) })
    let tasks = jobs.tasks(of: leaving)
    let heads = leaving.filter { !jobs[$0].isAddition }
    keepOutcomes(of: parts)
    removeOutputs(of: tasks)
    for row in Self.rows(of: tasks, in: repeats) { repeats[row.task] = nil }
    for head in heads { pinnedVersions[head] = nil }
    // If the archive loses a job, this receipt keeps a repeat of its submission from running again.
    for head in heads where !jobs[head].spec.key.isEmpty {
      receipts.add(makeReceipt(for: jobs[head].spec.receiptID, .count(0), at: jobs[head].submitted))
    }
    cancellations.set(nil, of: tasks, in: jobs)
    writes.reopen(tasks, in: jobs)
    pools.files.release(heads)
    frameworks.forget(heads.map { jobs[$0].framework }.filter { $0 != .batch })
    var numbers: [Int] = parts.flatMap { jobs[$0].templateIndices }
    let rows = resizedTemplates.rows
    resizedTemplates = ResizedTemplates()
    for row in rows {
      if parts.contains(jobs.job(of: row.number)) {
        numbers.append(row.number.index)
      } else {
        resizedTemplates.add(row)
      }
    }
    templates.remove(numbers)
    kinds.remove(numbers)
    holdings.remove(numbers)
    let hasEdges = parts.contains { externalDependents[$0] != nil || !jobs[$0].externalTargets.isEmpty }
    singletons.remove(heads, in: jobs)
    jobs.remove(leaving)
    if hasEdges { rebuildExternalEdges(after: parts) }
  }

  /// Gives the dependencies on some parts their verdicts.
  private mutating func keepOutcomes(of parts: Set<JobNumber>) {
    let dependents = Set(parts.flatMap { externalDependents[$0]?.jobs ?? [] })
    for job in dependents.subtracting(parts) {
      let dependencies = jobs[job].spec.externalDependencies
      for (i, target) in jobs[job].externalTargets.enumerated()
      where parts.contains(target.job) {
        let outcome = lastVerdict(on: dependencies[i].kind, by: target)
        jobs[job].externalTargets[i].verdict = outcome
      }
    }
  }

  /// Whether the numbers and the ID of a job are free. An archive from another history may have other jobs.
  func canInsert(_ job: ArchivedJob) -> Bool {
    let spec = job.parts[0].job.spec
    // An import can bring back a lost row whose name was used again.
    let isNameFree =
      job.isAddition
      ? job.movedParts.allSatisfy { jobs.open(job.head)?.part(named: $0.job.spec.addition) == nil }
      : jobs[spec.id, of: spec.user].map { jobs[$0].spec.id } != spec.id
    return isNameFree
      && job.movedParts.allSatisfy { $0.job.number < jobs.next && !jobs.has($0.job.number) }
  }

  /// Adds a job again. If the state lacks the job of additions, as in a query, they come with its outline.
  mutating func insert(_ archived: ArchivedJob) {
    let isNewJob = !jobs.has(archived.head)
    if isNewJob, let framework = archived.framework { frameworks.insert(framework) }
    let framework = frameworks.framework(ofJob: archived.head)
    var parts = [Job]()
    var byNumber = [Int: TaskTemplate]()
    for saved in archived.parts.dropFirst(isNewJob ? 0 : 1) {
      var part = Job(saved.job, head: archived.head, framework: framework)
      _ = part.restore(saved)
      if !isNewJob, part.spec.id != jobs[archived.head].spec.id {
        part.rename(to: jobs[archived.head].spec.id)
      }
      parts.append(part)
      for (number, template) in zip(part.templateIndices, saved.job.templates) { byNumber[number] = template }
    }
    jobs.insert(parts)
    singletons.add(archived.head, in: jobs)
    let first = archived.parts[0]
    if isNewJob { jobs.setArchivedAdditions(first.archivedAdditions, of: archived.head) }
    if first.closed != .none { jobs.close(archived.head, first.closedFor, at: first.closed) }
    for row in archived.resizedTemplates {
      byNumber[row.number.index] = byNumber[row.base.index]?.resized(by: row.change)
      jobs.add(row, bytes: byNumber[row.number.index]?.resizedBytes ?? 0)
    }
    resizedTemplates.insert(archived.resizedTemplates)
    let numbers = byNumber.keys.sorted()
    templates.insert(numbers.compactMap { byNumber[$0] }, at: numbers)
    kinds.insert(numbers.map { computedKind(ofTemplate: $0) }, at: numbers)
    holdings.insert(numbers.map { computedHolding(ofTemplate: $0) }, at: numbers)
    insertOutputs(archived.outputs)
    for row in archived.repeats { repeats[row.task] = row.value }
    for pins in archived.dataSetPins { pin(pins) }
    for record in archived.cancellations { cancellations.set(record.user, of: record.cancelled, in: jobs) }
    for row in archived.writes { writes.mark(row.marked, on: row.node, in: jobs) }
    rebuildExternalEdges(after: Set(parts.map { $0.number }))
  }

  mutating func rebuildExternalEdges(after changedJobs: Set<JobNumber>) {
    externalDependents = [:]
    for i in jobs.jobs.indices where jobs.jobs[i].spec.hasDependencies {
      let job = jobs.jobs[i].number
      let targets = jobs.jobs[i].externalTargets
      for (j, target) in targets.enumerated() where target.verdict != .none && jobs.has(target.job) {
        jobs[job].externalTargets[j].verdict = .none
      }
      if !targets.isEmpty { noteExternalDependencies(of: jobs[job]) }
      if changedJobs.contains(job) || targets.contains(where: { changedJobs.contains($0.job) }) {
        recountUnmet(of: job)
      }
    }
  }
}

extension Job {
  /// The numbers of the submitted templates.
  var templateIndices: Range<Int> {
    firstTemplate.index..<firstTemplate.index + spec.templates.count
  }

  /// The first part of an open job without its tasks, and without anything that changes.
  fileprivate var outline: SnapshotJob {
    var outline = JobSpec(id: spec.id, name: spec.name, user: spec.user, labels: spec.labels)
    outline.isOpen = true
    outline.role = spec.role
    outline.files.id = spec.files.id
    outline.notes.comment = spec.notes.comment
    let job = SubmittedJob(
      number: number,
      firstTask: firstTask,
      firstTemplate: firstTemplate,
      submitted: submitted,
      spec: outline,
      serial: serial
    )
    return SnapshotJob(job: job, ended: submitted, states: TaskStates(.queued, count: 0))
  }

  /// No list shows an addition, so its row needs little.
  fileprivate var additionProgress: JobProgress {
    JobProgress(id: spec.id, user: spec.user, submitted: submitted, ended: ended, counts: counts)
  }
}

extension JobTable {
  /// The numbers of the tasks of each job.
  package var taskRanges: [Range<UInt64>] { jobs.map { $0.firstTask.rawValue..<$0.task($0.count).rawValue } }

  /// Whether a part can leave without its job. The parts of a finished job leave together.
  func isEndedAddition(_ part: JobNumber) -> Bool {
    self[part].isAddition && isOver(part) && !isOver(self[part].head)
  }

  /// Whether a number stands for a finished job, or for an addition that can leave without its job.
  func hasEnded(_ number: JobNumber) -> Bool {
    self[number].isAddition ? isEndedAddition(number) : isOver(number)
  }

  /// The tasks of some jobs or additions in memory, as distinct ranges.
  func tasks(of heads: [JobNumber]) -> [TaskRange] {
    let numbers: [JobNumber] = heads.flatMap { parts(of: $0) }.sorted()
    return numbers.map { self[$0].tasks }.filter { $0.count > 0 }
  }

  /// A job and all jobs that share reused results with it, directly or indirectly. They move together.
  func family(of head: JobNumber) -> [JobNumber] {
    var members: Set<JobNumber> = [head]
    var unvisited: [JobNumber] = [head]
    while let next = unvisited.popLast() {
      unvisited += relatives(of: next).filter { members.insert($0).inserted }
    }
    return members.sorted()
  }

  /// Rejects forgetting jobs whose results other jobs reuse.
  func checkUnreused(_ heads: [JobNumber]) throws(Refusal) {
    for head in heads {
      if let reuser = reusers(of: head).last(where: { !heads.contains($0) }) {
        let id = self[reuser].spec.id
        throw Refusal(
          .conflict,
          field: "job",
          "job \"\(self[head].spec.id)\" can't be forgotten, because job \"\(id)\" reuses its results",
          hint: "delete job \(id) first"
        )
      }
    }
  }
}

extension JobSpec {
  /// Names the receipt of an archived job. Its user has a suffix, so that jobs displace no receipts of commands.
  fileprivate var receiptID: CommandID {
    CommandID(user: user + "\njobs", key: DataName.dataSetKey("", key), fingerprint: 0)
  }
}
