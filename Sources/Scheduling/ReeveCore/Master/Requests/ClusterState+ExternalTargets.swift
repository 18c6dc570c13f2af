import ReeveModel

// Targets of external dependencies.
extension ClusterState {
  /// Finds the tasks that the external dependencies of a submission refer to.
  func externalTargets(of spec: JobSpec) throws(Refusal) -> [ExternalTarget] {
    guard !spec.externalDependencies.isEmpty else { return [] }
    var finder = TargetFinder(jobs: jobs, spec: spec)
    var targets: [ExternalTarget] = []
    let layout = TaskLayout(of: spec)
    for (i, external) in spec.externalDependencies.enumerated() {
      let target = try finder.target(of: external, i)
      if external.kind.isEach, !external.kind.followsSlurm {
        try validateEach(external, target, of: spec, layout)
      }
      if external.kind.condition == .started, !target.isWhole, target.count > 1 {
        throw Refusal(
          .invalid,
          field: "tasks[\(external.entry)].after",
          "can't wait for the start of the array \(external.description.quoted)",
          hint: "name its job, or one of its tasks"
        )
      }
      targets.append(target)
    }
    if !spec.addition.isEmpty { try refuseCircle(of: spec, targets) }
    return targets
  }

  /// Rejects cycles: tasks of an open job can't depend on tasks that wait for the whole job.
  private func refuseCircle(of spec: JobSpec, _ targets: [ExternalTarget]) throws(Refusal) {
    guard let head = jobs[spec.id, of: spec.user],
      externalDependents[head]?.wholeEdges.isEmpty == false,
      // Dependencies within the job can't create a cycle, because there was none before.
      targets.contains(where: { $0.job < jobs.next && jobs[$0.job].head != head })
    else { return }
    let waiting = WaitingEntries(forAllOf: head, in: self)
    for (external, target) in zip(spec.externalDependencies, targets)
    where waiting.has(target, in: self) {
      throw Refusal(
        .cycle,
        field: "tasks[\(external.entry)].after",
        "dependency cycle: the task depends on \(external.description.quoted), which depends on the "
          + "whole job \(spec.id.text.quoted)",
        hint: "remove this dependency"
      )
    }
  }

  private func validateEach(
    _ external: ExternalDependency,
    _ target: ExternalTarget,
    of spec: JobSpec,
    _ ownLayout: TaskLayout
  )
    throws(Refusal)
  {
    let layout =
      target.job < jobs.next ? jobs[target.job].layout : ownLayout
    let count =
      target.isWhole ? 0 : layout.array(at: target.indices.lowerBound).map { layout.arrays[$0].count }
    let arraySize = spec.array(ofEntry: Int(external.entry))?.count
    if let arraySize, arraySize == count, arraySize == Int(target.count) { return }
    let sizes = [arraySize, count].map { $0.map { "\($0)" } ?? "no array" }.joined(separator: " and ")
    throw Refusal(
      .invalid,
      field: "tasks[\(external.entry)].after",
      "\(spec.taskNames[Int(external.entry)].quoted) can't depend on \(external.description.quoted) "
        + "task by task (sizes: \(sizes))",
      hint: "use two arrays of the same size"
    )
  }
}

/// Entries that wait for a whole job, directly or indirectly.
private struct WaitingEntries {
  private struct WaitingEntry: Hashable {
    var job: JobNumber
    var entry: Int
  }

  private var collectedEntries: Set<WaitingEntry> = []
  private var heads: Set<JobNumber> = []

  init(forAllOf head: JobNumber, in state: ClusterState) {
    var next = (state.externalDependents[head]?.wholeEdges ?? []).map {
      WaitingEntry(job: $0.job, entry: $0.entry)
    }
    while let entry = next.popLast() {
      guard collectedEntries.insert(entry).inserted else { continue }
      let job = state.jobs[entry.job]
      let row = job.dependents(ofEntry: entry.entry)
      next += (row.eachEdges + row.wholeEdges).map { WaitingEntry(job: entry.job, entry: Int($0.entry)) }
      let taskIndices = job.layout.indices(ofEntry: entry.entry)
      var edges: [ExternalEdge] = []
      if heads.insert(job.head).inserted { edges += state.externalDependents[job.head]?.wholeEdges ?? [] }
      state.externalDependents[entry.job]?.forEachTask(in: taskIndices) { edges += $0 }
      state.externalDependents[entry.job]?.forEachArray(of: taskIndices, job.layout) {
        edges += $1.eachEdges + $1.wholeEdges
      }
      next += edges.map { WaitingEntry(job: $0.job, entry: $0.entry) }
    }
  }

  func has(_ target: ExternalTarget, in state: ClusterState) -> Bool {
    guard target.job < state.jobs.next else { return false }
    if target.isWhole { return heads.contains(target.job) }
    let entry = state.jobs[target.job].layout.entry(at: target.indices.lowerBound)
    return collectedEntries.contains(WaitingEntry(job: target.job, entry: entry))
  }
}

/// Finds the targets that external dependencies name.
struct TargetFinder {
  let jobs: JobTable
  let spec: JobSpec
  private let targetsInJob: [Range<Int>?]
  private var names = EntryFinder()

  init(jobs: JobTable, spec: JobSpec) {
    self.jobs = jobs
    self.spec = spec
    targetsInJob = spec.ownTargets()
  }

  /// Target of the dependency with index `dependencyIndex`.
  mutating func target(of external: ExternalDependency, _ dependencyIndex: Int) throws(Refusal)
    -> ExternalTarget
  {
    if let taskIndices = targetsInJob[dependencyIndex] { return ExternalTarget(taskIndices, of: jobs.next) }
    let (head, name) = try job(of: external)
    if name.isEmpty, !external.kind.isEach { return .whole(head) }
    if name.isEmpty { return try onlyArray(of: head, external) }
    if let entryLocation = names.find(name, in: head, of: jobs) {
      return ExternalTarget(
        jobs[entryLocation.part].layout.indices(ofEntry: entryLocation.entry),
        of: entryLocation.part
      )
    }
    if let (stem, number) = JobSpec.numbered(name), let entryLocation = names.find(stem, in: head, of: jobs),
      let element = jobs[entryLocation.part].spec.array(ofEntry: entryLocation.entry)?.element(
        ofIndex: number
      )
    {
      let start = jobs[entryLocation.part].layout.indices(ofEntry: entryLocation.entry).lowerBound
      return ExternalTarget(start + element..<start + element + 1, of: entryLocation.part)
    }
    throw Refusal(
      .unknownDependency,
      field: "tasks[\(external.entry)].after",
      "task \(name.quoted) not found in job \(jobs[head].spec.id.text.quoted)",
      hint:
        "list its tasks with `reeve ps \(external.job.isAbsolute ? jobs[head].spec.qualifiedID : jobs[head].spec.id)`"
    )
  }

  /// Job and task that a dependency names. If no job is called `nightly.17`, this is a task of the only array
  /// in `nightly`.
  private mutating func job(of external: ExternalDependency) throws(Refusal) -> (JobNumber, String) {
    let id = external.isOwn ? spec.id : external.job
    if let head = jobs[id, of: spec.user] {
      if id == spec.id || spec.addition.isEmpty || head != jobs[spec.id, of: spec.user] {
        return (head, external.task)
      }
      throw Refusal(
        .cycle,
        field: "tasks[\(external.entry)].after",
        "the task depends on its own job \(id.text.quoted)",
        hint: "name a task of the job instead"
      )
    }
    if external.task.isEmpty, let (part, taskIndex) = jobs.task(numbered: id) {
      return (jobs[part].head, jobs[part].name(at: taskIndex))
    }
    if external.task.isEmpty, let indexed = TaskSelector.indexed(id.text),
      let head = jobs[JobID(indexed.name), of: spec.user],
      let name = try name(of: indexed, in: head, external)
    {
      return (head, name)
    }
    throw Refusal(
      .unknownDependency,
      field: "tasks[\(external.entry)].after",
      "job \(id.text.quoted) not found",
      hint: jobs[id].map { "for the job of another user, write \(jobs[$0].spec.qualifiedID)" }
        ?? jobs.arrayHint(for: id.text) ?? "submit that job first, or list all jobs with `reeve ps --all`"
    )
  }

  /// The name of the task that `12.3` or `12_3` means. `nil`: the job has no single task at these positions.
  private mutating func name(
    of indexed: TaskSelector.Indexed,
    in head: JobNumber,
    _ external: ExternalDependency
  )
    throws(Refusal) -> String?
  {
    guard indexed.ranges.count == 1, let range = indexed.ranges.first, range.count == 1 else { return nil }
    guard indexed.followsSlurm || external.kind.followsSlurm, jobs[head].hasSeveralEntries else {
      let part = try arrayPart(of: head, external)
      return "\(jobs[part].spec.taskNames[jobs[part].layout.arrays[0].entry]).\(range.lowerBound)"
    }
    try chargeSearch(of: head, external)
    return jobs.tasks(at: [range], in: head).first.map { jobs[$0.job].name(at: $0.taskIndices[0].lowerBound) }
  }

  private mutating func chargeSearch(of head: JobNumber, _ external: ExternalDependency) throws(Refusal) {
    guard names.budget.spend(items: jobs.parts(of: head).count) else {
      throw Refusal(
        tooMany: "dependencies",
        field: "tasks[\(external.entry)].after",
        hint: "name each array as JOB/ARRAY"
      )
    }
  }

  private mutating func onlyArray(of head: JobNumber, _ external: ExternalDependency) throws(Refusal)
    -> ExternalTarget
  {
    let part = try arrayPart(of: head, external)
    let array = jobs[part].layout.arrays[0]
    return ExternalTarget(array.start..<array.end, of: part)
  }

  /// Part of a job that contains its only array.
  private mutating func arrayPart(of head: JobNumber, _ external: ExternalDependency) throws(Refusal)
    -> JobNumber
  {
    try chargeSearch(of: head, external)
    let arrays = jobs.arrays(of: head)
    if arrays.count == 1 { return arrays[0].part }
    let id = jobs[head].spec.id
    throw Refusal(
      .unknownDependency,
      field: "tasks[\(external.entry)].after",
      arrays.isEmpty
        ? "job \(id.text.quoted) has no array"
        : "job \(id.text.quoted) has several arrays",
      hint: arrays.isEmpty ? "depend on the whole job instead" : "name one as \(id)/ARRAY"
    )
  }
}

/// Finds entries of jobs by name. After several lookups in a job, its names are indexed.
struct EntryFinder {
  /// The work of all selectors or dependencies of a request.
  var budget = WorkBudget()
  private var searchCounts: [JobNumber: Int] = [:]
  private var entries: [JobNumber: [String: OpenJob.Location]] = [:]
  private static let indexedFrom = 8

  /// - Returns: `nil` if no part of the job has an entry with this name.
  mutating func find(_ name: String, in head: JobNumber, of jobs: JobTable) -> OpenJob.Location? {
    if let openJob = jobs.open(head), openJob.isOpen { return openJob.location(ofEntry: name) }
    if let entriesByName = entries[head] { return entriesByName[name] }
    searchCounts[head, default: 0] += 1
    guard searchCounts[head, default: 0] > Self.indexedFrom else {
      for part in jobs.parts(of: head) {
        if let entry = jobs[part].spec.entry(named: name) {
          return OpenJob.Location(part: part, entry: entry)
        }
      }
      return nil
    }
    var index: [String: OpenJob.Location] = [:]
    for part in jobs.parts(of: head) {
      for entry in 0..<jobs[part].spec.entryCount {
        index[jobs[part].spec.taskNames[entry]] = OpenJob.Location(part: part, entry: entry)
      }
    }
    entries[head] = index
    return index[name]
  }
}
