import ReeveModel

/// Collects the tasks that must run again because results have changed: their readers, and all that depend on these.
///
/// Spark rolls back the stages after an indeterminate one in the same way. Finished jobs keep their results.
struct OutdatedTasks {
  /// Distinct ranges of tasks that have ended, have an attempt, or may continue an earlier one.
  private(set) var tasks: [TaskRange] = []
  /// For each changed task, the number of those that lose a result or an attempt.
  private(set) var counts: [TaskNumber: Int] = [:]
  /// Beyond this budget, a change is rejected.
  private var budget = WorkBudget()
  /// Beyond this one, a task counts as a reader if its template may name a changed file.
  private var exactBudget = WorkBudget()

  var steps: Int { budget.spent + exactBudget.spent }

  /// Adds the tasks that a change outdates.
  /// - Throws: a refusal if one of them can't run again. The change must not count then.
  mutating func add(_ change: ResultChange, in state: ClusterState) throws(Refusal) {
    let known = (tasks + [TaskRange(first: change.task, count: 1)]).distinct
    budget.spend(steps: 16 * known.count)
    let readers = readers(of: change, among: candidates(for: change, in: state).subtracting(known), in: state)
    let dependents = DependentSearch(after: readers, in: state) { indices, job in
      affectedTasks(in: state.jobs[job].run(indices), state).map { state.jobs[job].taskIndices($0) }
    }
    let outdated = (readers + dependents.ranges(in: state)).distinct.subtracting(known)
    let id = state.fullName(ofJob: change.job)
    let resuming = "submit the job again with --resume \(id.shellWord)"
    guard !budget.isExhausted else {
      throw change.refusal("too many tasks may have read them", hint: resuming, state)
    }
    guard !outdated.isEmpty else { return }
    guard state.repeats[change.task]?.changes ?? 0 < RepeatRecord.changesMax else {
      throw change.refusal(
        "its readers were already repeated \(RepeatRecord.changesMax) times",
        hint: resuming,
        state
      )
    }
    if let (task, reason) = Self.obstacle(among: outdated, in: state) {
      throw change.refusal(
        "\(state.fullName(of: task)) has used the earlier ones and \(reason)",
        hint: resuming,
        state
      )
    }
    tasks = (tasks + outdated).distinct
    let count = (outdated.flatMap(state.tasksWithWork) + Self.reopened(among: outdated, in: state)).distinct
      .taskCount
    if count > 0 { counts[change.task] = count }
  }

  /// The records after the repeat. They include those of the reopened tasks, because a series resets them.
  func records(keeping reopened: [TaskRange], in state: ClusterState) -> [NumberedTask<RepeatRecord>] {
    var records: [TaskNumber: RepeatRecord] = [:]
    func change(_ task: TaskNumber, _ body: (inout RepeatRecord) -> Void) {
      body(&records[task, default: state.repeats[task] ?? RepeatRecord()])
    }
    for row in ClusterState.rows(of: reopened, in: state.repeats) { records[row.task] = row.value }
    for (task, count) in counts {
      change(task) {
        let attempt = state.active[task]?.attempt ?? .none
        if $0.lastChange != attempt || $0.changes == 0 {
          $0.changes = $0.changes + 1
          $0.lastChange = attempt
        }
        $0.outdatedTasks += UInt64(count)
      }
    }
    for (job, indices, template) in state.pieces(of: tasks)
    where state.templates[template.index].checkpoint != nil {
      for taskIndex in indices {
        change(state.jobs[job].task(taskIndex)) { $0.firstValidCheckpoint = state.firstFreeAttempt }
      }
    }
    return records.map { NumberedTask(task: $0.key, value: $0.value) }.sorted { $0.task < $1.task }
  }

  /// The affected tasks of unfinished jobs that depend directly on the changed task, or may be its distant readers.
  private mutating func candidates(for change: ResultChange, in state: ClusterState) -> [TaskRange] {
    guard !budget.isExhausted else { return [] }
    let taskIndex = state.jobs[change.job].taskIndex(change.task)
    let head = state.jobs[change.job].head
    let edges =
      state.edges(to: taskIndex..<taskIndex + 1, of: change.job, withWholeEntry: true)
      + (state.externalDependents[head]?.wholeEdges ?? [])
    var ranges = edges.flatMap { edge in
      state.jobs.tasks(waitingFor: taskIndex..<taskIndex + 1, along: edge).map {
        state.jobs[edge.job].run($0)
      }
    }
    for reader in change.distantReaders
    where reader != WrittenFile.anyReader && state.jobs.number(of: reader) != nil {
      ranges.append(TaskRange(first: reader, count: 1))
    }
    if change.distantReaders.contains(WrittenFile.anyReader) {
      let dataSet = state.jobs[head].spec.fileID.text
      for i in state.jobs.jobs.indices
      where budget.spend(steps: 4) && state.jobs.jobs[i].inputSets.contains(dataSet) {
        ranges.append(state.jobs.jobs[i].run(0..<state.jobs.jobs[i].count))
      }
    }
    return ranges.distinct.flatMap { affectedTasks(in: $0, state) }
  }

  /// The tasks that may have run. Failed and skipped ones count too, because other inputs can change their outcome.
  private mutating func affectedTasks(in range: TaskRange, _ state: ClusterState) -> [TaskRange] {
    let job = state.jobs.job(of: range.first)
    let searchSteps = Int(range.count) / 64 + 4 * min(Int(range.count), state.retryStates.count)
    guard budget.spend(steps: 16 + searchSteps), !state.jobs.isOver(state.jobs[job].head) else { return [] }
    let ranges = state.tasksWithWork(in: range)
    budget.spend(items: ranges.count)
    let retried = state.retryStates.tasks(in: range).filter { state.retryStates[$0]?.mayHaveRun == true }
    var others: [TaskRange] = []
    for (_, indices, template) in state.pieces(of: [range]) where budget.spend(steps: 8) {
      others += state.jobs[job].runs(in: indices) { state, _ in state == .skipped || state == .failed }
      // Each task that may have a checkpoint gets a record.
      if state.templates[template.index].checkpoint != nil, budget.spend(items: 8 * indices.count) {
        others.append(state.jobs[job].run(indices))
      }
    }
    return (ranges + others + retried.map { TaskRange(first: $0, count: 1) }).distinct
  }

  private mutating func readers(
    of change: ResultChange,
    among candidates: [TaskRange],
    in state: ClusterState
  ) -> [TaskRange] {
    var readers: [TaskRange] = []
    let paths = change.paths.sorted()
    let dataSet = state.jobs[change.job].spec.fileID.text
    for (job, indices, template) in state.pieces(of: candidates) where budget.spend(items: 1) {
      let mayReadFiles = state.templates[template.index].inputs.contains { input in
        guard budget.spend(steps: 32),
          let name = try? DataName(parsing: input, of: state.jobs[job].spec.fileID), name.set == dataSet
        else { return false }
        guard input.utf8.contains(UInt8(ascii: "%")) else { return change.paths.contains(name.path) }
        return paths.contains { budget.isExhausted || PathPattern.mayOverlap(name.path, $0, &budget) }
      }
      guard mayReadFiles || change.isDifferentRepeat && !state.jobs[job].references.isEmpty else { continue }
      var values = ReferredValues()
      for taskIndex in indices where budget.spend(steps: 8) {
        guard
          change.isDifferentRepeat && refers(taskIndex, of: job, to: change.task, state)
            || mayReadFiles && readsFile(taskIndex, of: job, from: change, &values, state)
        else { continue }
        readers.append(state.jobs[job].run(taskIndex..<taskIndex + 1), joining: taskIndex > 0)
      }
    }
    return readers
  }

  /// Whether a task uses values of a producer, or selects among its outputs with a pattern.
  private mutating func refers(
    _ taskIndex: Int,
    of job: JobNumber,
    to producer: TaskNumber,
    _ state: ClusterState
  ) -> Bool {
    let entry = state.jobs[job].layout.entry(at: taskIndex)
    let element = taskIndex - state.jobs[job].layout.indices(ofEntry: entry).lowerBound
    func isProducer(_ source: OutputReferences.Source) -> Bool {
      guard budget.spend(steps: 8), let target = state.target(of: source, in: job, element) else {
        return false
      }
      return target.indices.contains(state.jobs[target.job].taskIndex(producer))
    }
    return state.jobs[job].references[entry].contains { isProducer($0.source) }
      || state.jobs[job].references.producers[entry]?.contains { isProducer($0.source) } == true
  }

  /// Whether a task names a changed path, and has no nearer producer for it.
  private mutating func readsFile(
    _ taskIndex: Int,
    of job: JobNumber,
    from change: ResultChange,
    _ values: inout ReferredValues,
    _ state: ClusterState
  ) -> Bool {
    let names = values.namedInputs(of: taskIndex, in: job, state, &exactBudget)
    guard !exactBudget.isExhausted else { return true }
    let head = state.jobs[change.job].head
    let dataSet = state.jobs[change.job].spec.fileID.text
    let paths = names.filter { $0.set == dataSet && change.paths.contains($0.path) }.map { $0.path }
    guard !paths.isEmpty else { return false }
    let search = ProducerSearch(for: taskIndex, in: job, state, &exactBudget)
    return paths.contains {
      search.dependencies(for: $0, in: head, state, &exactBudget).hasTask(change.task)
        || search.producer(of: $0, in: head, state, &exactBudget).isDistant
    }
  }

  /// The ended tasks that begin a new series.
  static func reopened(among tasks: [TaskRange], in state: ClusterState) -> [TaskRange] {
    state.pieces(of: tasks).flatMap { job, indices, template in
      let mayRunTwice = Self.obstacle(to: template, of: job, in: state) == nil
      return state.jobs[job].runs(in: indices) { state, _ in
        state == .succeeded || state == .skipped || state == .failed && mayRunTwice
      }.subtracting(state.unrunTasksWithoutCounterpart(in: job))
    }
  }

  /// The first task that would have to start over and can't, with the reason.
  private static func obstacle(among tasks: [TaskRange], in state: ClusterState) -> (TaskNumber, String)? {
    for (job, indices, template) in state.pieces(of: tasks) {
      guard let reason = obstacle(to: template, of: job, in: state),
        let range = state.tasksWithWork(in: state.jobs[job].run(indices)).first
      else { continue }
      return (range.first, reason)
    }
    return nil
  }

  private static func obstacle(to template: TemplateNumber, of job: JobNumber, in state: ClusterState)
    -> String?
  {
    guard state.templates[template.index].mayRunAgain else { return "must not run twice (onNodeLoss: fail)" }
    return state.jobs[job].framework == .batch ? nil : "belongs to a framework"
  }
}

extension ClusterState {
  /// The tasks of a range that have completed or have an attempt.
  fileprivate func tasksWithWork(in range: TaskRange) -> [TaskRange] {
    let job = jobs.job(of: range.first)
    return jobs[job].runs(in: jobs[job].taskIndices(range)) { state, _ in
      state == .succeeded || state.hasAttempt
    }
  }
}

extension ResultChange {
  fileprivate func refusal(_ obstacle: String, hint: String, _ state: ClusterState) -> Refusal {
    let name = state.fullName(of: task)
    guard let rival else {
      return Refusal(
        .conflict,
        "the results of \(name) differ from those of its earlier run, but \(obstacle)",
        hint: hint
      )
    }
    return Refusal(
      .conflict,
      "\(rival.value.quoted) is ambiguous for its readers, because \(state.fullName(of: rival.task).quoted) and \(name.quoted) both write it",
      hint: "name the files apart, for example with %{task}"
    )
  }
}
