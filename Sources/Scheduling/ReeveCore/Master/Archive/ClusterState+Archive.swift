package import ReeveModel

// Finished jobs leave the state and return with their old numbers.
//
// The targets of an unfinished job are always in the state. Those of a finished job may be missing.
extension ClusterState {
  /// Describes a finished job for the archive. A replay calls this before it applies `jobsArchived`.
  package func archiveRow(of head: JobNumber) -> ArchiveRow {
    var progress = MasterCore(restoring: self).progress(of: head)
    progress.keptUntil = .none
    let job = archivedJob(head)
    return ArchiveRow(
      job: job,
      progress: progress,
      names: MissingJobs.names(of: job),
      lastUse: jobs.lastUse(of: head),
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

  func archivedJob(_ head: JobNumber) -> ArchivedJob {
    let (parts, tasks) = (jobs.parts(of: head), jobs.tasks(of: [head]))
    var job = ArchivedJob(parts: parts.map { snapshot(of: jobs[$0]) })
    if jobs[head].framework != .batch { job.framework = snapshot(of: jobs[head].framework) }
    job.relatives = jobs.relatives(of: head)
    if parts.contains(where: { !jobs[$0].resized.isEmpty }) {
      job.resizedTemplates = resizedTemplates.rows.filter { jobs[jobs.job(of: $0.number)].head == head }
    }
    job.outputs = outputs.records(of: tasks)
    job.repeats = Self.rows(of: tasks, in: repeats)
    job.dataSetPins = pinnedVersions[head]?.parts(of: head) ?? []
    job.cancellations = cancellations.records(of: parts, in: jobs)
    job.writes = writes.marked.runs(in: .whole(head), jobs).map {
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
    let (heads, next) = (heads.filter { jobs.has($0) }, jobs.next)
    for fileID in heads.map({ jobs[$0].spec.fileID }) where !fileID.isNumber && !fileID.isFileID {
      jobs.removed.forgottenSets[fileID] = next
    }
    remove(heads)
  }

  /// Rejects the repeat of a submission whose job an incomplete archive hasn't found.
  func checkIsNotLost(_ spec: JobSpec, among found: [ArchivedJob]) throws(Refusal) {
    guard jobs.ids.job(withKey: spec.key) == nil,
      !found.contains(where: { $0.parts[0].job.spec.key == spec.key }),
      receipts.receipt(for: spec.receiptID) != nil
    else { return }
    throw Refusal(
      .unavailable,
      field: "archive",
      "the leader's archive is incomplete, and lacks the finished job of this request ID",
      hint: "try again when a healthy master leads"
    )
  }

  mutating func remove(_ heads: [JobNumber]) {
    let (parts, tasks) = (Set(heads.flatMap { jobs.parts(of: $0) }), jobs.tasks(of: heads))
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
    jobs.remove(heads)
    if hasEdges { rebuildExternalEdges(after: parts) }
  }

  /// Whether the numbers and the ID of a job are free. An archive from another history may have other jobs.
  func canInsert(_ job: ArchivedJob) -> Bool {
    let spec = job.parts[0].job.spec
    return jobs[spec.id, of: spec.user].map { jobs[$0].spec.id } != spec.id
      && job.parts.allSatisfy { $0.job.number < jobs.next && !jobs.has($0.job.number) }
  }

  mutating func insert(_ archived: ArchivedJob) {
    if let framework = archived.framework { frameworks.insert(framework) }
    let framework = frameworks.framework(ofJob: archived.number)
    var (parts, byNumber) = ([Job](), [Int: TaskTemplate]())
    for saved in archived.parts {
      var part = Job(saved.job, head: archived.number, framework: framework)
      _ = part.restore(saved)
      parts.append(part)
      for (number, template) in zip(part.templateIndices, saved.job.templates) { byNumber[number] = template }
    }
    jobs.insert(parts)
    let first = archived.parts[0]
    if first.closed != .none { jobs.close(archived.number, first.closedFor, at: first.closed) }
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

  private mutating func rebuildExternalEdges(after changedJobs: Set<JobNumber>) {
    externalDependents = [:]
    for i in jobs.jobs.indices where jobs.jobs[i].spec.hasDependencies {
      let (job, targets) = (jobs.jobs[i].number, jobs.jobs[i].externalTargets)
      if !targets.isEmpty { noteExternalDependencies(of: jobs[job]) }
      if changedJobs.contains(job) || targets.contains(where: { changedJobs.contains($0.job) }) {
        recountUnmet(of: job)
      }
    }
  }
}

extension Job {
  /// The numbers of the submitted templates.
  fileprivate var templateIndices: Range<Int> {
    firstTemplate.index..<firstTemplate.index + spec.templates.count
  }
}

extension JobTable {
  /// The numbers of the tasks of each job.
  package var taskRanges: [Range<UInt64>] { jobs.map { $0.firstTask.rawValue..<$0.task($0.count).rawValue } }

  /// All tasks of some jobs, as distinct ranges.
  func tasks(of heads: [JobNumber]) -> [TaskRange] {
    let numbers: [JobNumber] = heads.flatMap { parts(of: $0) }.sorted()
    return numbers.map { self[$0].run(0..<self[$0].count) }.filter { $0.count > 0 }
  }

  /// A job and all jobs that share reused results with it, directly or indirectly. They move together.
  func family(of head: JobNumber) -> [JobNumber] {
    var (members, unvisited): (Set<JobNumber>, [JobNumber]) = ([head], [head])
    while let next = unvisited.popLast() {
      unvisited += relatives(of: next).filter { members.insert($0).inserted }
    }
    return members.sorted()
  }

  /// Rejects forgetting jobs that other jobs need.
  func checkUnneeded(_ heads: [JobNumber]) throws(Refusal) {
    let awaited = awaitedJobs
    for head in heads {
      let problem = "job \"\(self[head].spec.id)\" can't be forgotten, because"
      guard awaited[head] == nil else {
        throw Refusal(
          .conflict,
          field: "job",
          "\(problem) unfinished jobs depend on it",
          hint: "wait for them, or cancel them first"
        )
      }
      guard let reuser = reusers(of: head).last(where: { !heads.contains($0) }) else {
        continue
      }
      let id = self[reuser].spec.id
      throw Refusal(
        .conflict,
        field: "job",
        "\(problem) job \"\(id)\" reuses its results",
        hint: "delete job \(id) first"
      )
    }
  }

  /// The jobs that unfinished jobs depend on, each with the user of one of these. Its own user takes precedence.
  var awaitedJobs: [JobNumber: UserNumber] {
    var waitingUsers: [JobNumber: UserNumber] = [:]
    for i in jobs.indices where !jobs[i].externalTargets.isEmpty && !isOver(jobs[i].head) {
      for target in jobs[i].externalTargets {
        let head = self[target.job].head
        if waitingUsers[head] != user(of: head) { waitingUsers[head] = user(of: jobs[i].head) }
      }
    }
    return waitingUsers
  }
}

extension JobSpec {
  /// Names the receipt of an archived job. Its user has a suffix, so that jobs displace no receipts of commands.
  fileprivate var receiptID: CommandID {
    CommandID(user: user + "\njobs", key: DataName.dataSetKey("", key), fingerprint: 0)
  }
}
