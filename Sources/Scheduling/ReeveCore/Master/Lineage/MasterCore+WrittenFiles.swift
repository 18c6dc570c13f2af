import ReeveModel

// Records the files of tasks, and repeats the readers of those that change.
//
// The repeats are journaled before the change. If the leader fails in between, the node reports the change again.
extension MasterCore {
  /// Lets other tasks read files of a running attempt.
  mutating func publish(
    _ files: [WrittenFile],
    of task: TaskNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) {
    let job = cluster.state.jobs.job(of: task)
    guard queue.pacer.pauseEnd(for: job, in: cluster.state.jobs, at: now.boot) == nil else {
      throw Refusal(.rateLimited, "the master is busy with the files of this user", hint: "try again")
    }
    let recordedBytes = cluster.state.outputs[task]?.wireBytesMax ?? 0
    let user = cluster.state.jobs.user(of: job)
    queue.pacer.charge(LaunchCost.fileSteps * files.count + 2 * recordedBytes, to: user, at: now.boot)
    var outputs = TaskOutputs()
    outputs.set(files: files)
    let change = ResultChange(to: outputs, isResult: false, of: task, in: cluster.state)
    let otherFiles =
      cluster.state.outputs[task]?.files.filter { !$0.isOutdated && outputs.file(at: $0.path) == nil } ?? []
    try WrittenFile.checkSize(of: (otherFiles + outputs.files).map { $0.path })
    try admit(bytes: outputs.storedBytes, of: cluster.state.jobs[change.job].spec.user)
    guard change.isHarmless || cluster.state.active[task]?.killReason == FailureReason.none else {
      throw Refusal(.conflict, "the task is being stopped, so it can't replace a file")
    }
    let versions = readVersions(of: task, at: now)
    if let conflict = versions.conflict(in: cluster.state) { throw Refusal(.conflict, conflict) }
    var lineage = change.lineage
    lineage.set(sources: versions.sources, of: task)
    var outdated = OutdatedTasks()
    defer { queue.pacer.charge(outdated.steps, to: user, at: now.boot) }
    if !change.isHarmless { try outdated.add(change, in: cluster.state) }
    restart(outdated, at: now, into: &effects)
    commit(.filesRecorded(task, change.files, lineage), into: &effects)
    withdraw(change.replacedFiles, of: job)
    releaseReaders(of: task)
  }

  /// Completes the files of successful ends, and repeats the tasks that have read other results.
  ///
  /// If one of those can't run again, the end becomes a failure. So does the end of a reader of two versions, whose
  /// input has arrived after its launch.
  mutating func reviewResults(_ ends: inout [TaskEnd], at now: Now, into effects: inout [MasterEffect]) {
    // Each user has own budgets, so that none can use up those of another.
    var outdated: [UserNumber: OutdatedTasks] = [:]
    for i in ends.indices where ends[i].reason == .none {
      let versions = readVersions(of: ends[i].task, at: now)
      if let conflict = versions.conflict(in: cluster.state) {
        ends[i].discardResults(
          .dependencyFailed,
          "The command succeeded, but its results don't count. \(conflict)"
        )
        continue
      }
      guard ends[i].detail?.outputs.isEmpty == false || cluster.state.outputs[ends[i].task] != nil else {
        continue
      }
      var detail = ends[i].detail ?? TaskEnd.Detail()
      let change = ResultChange(to: detail.outputs, isResult: true, of: ends[i].task, in: cluster.state)
      do throws(Refusal) {
        if !change.isHarmless {
          try outdated[cluster.state.jobs.user(of: change.job), default: OutdatedTasks()].add(
            change,
            in: cluster.state
          )
        }
        detail.outputs.set(files: change.files)
        detail.outputs.lineage = change.lineage
        detail.outputs.lineage.set(sources: versions.sources, of: ends[i].task)
        ends[i].detail = detail
        withdraw(change.replacedFiles, of: change.job)
      } catch {
        ends[i].discardResults(
          .dataMissing,
          "The command succeeded, but its results don't count: \(error.text)."
        )
      }
    }
    guard !outdated.isEmpty else { return }
    for (user, tasks) in outdated.sorted(by: { $0.key < $1.key }) {
      queue.pacer.charge(tasks.steps, to: user, at: now.boot)
      restart(tasks, at: now, into: &effects)
    }
    for i in ends.indices where cluster.state.active[ends[i].task]?.killReason == .inputChanged {
      ends[i].override(by: .inputChanged)
    }
  }

  /// The versions that the current attempt of a task has read.
  private mutating func readVersions(of task: TaskNumber, at now: Now) -> ReadVersions {
    let job = cluster.state.jobs.job(of: task)
    guard cluster.state.readsResults(job) else { return ReadVersions() }
    let lookup = queue.pacer.lookUp(
      cluster.state.jobs[job].taskIndex(task),
      in: job,
      nodes: 0,
      cluster.state,
      at: now.boot
    )
    return queue.pacer.versions(of: lookup.files, readBy: task, cluster.state, at: now.boot)
  }

  /// Reopens the ended tasks, and stops the attempts of the others.
  private mutating func restart(_ outdated: OutdatedTasks, at now: Now, into effects: inout [MasterEffect]) {
    let stopped = runs(outdated.tasks) { state, _ in !state.isTerminal }.tasks.filter { task in
      cluster.state.active[task].map { $0.killReason == .none || $0.killReason == .requeued }
        ?? (cluster.state.retryStates[task] != nil)
    }
    orderEnd(of: stopped, .inputChanged, into: &effects)
    let reopened = OutdatedTasks.reopened(among: outdated.tasks, in: cluster.state)
    let records = outdated.records(keeping: reopened, in: cluster.state)
    if !reopened.isEmpty { beginSeries(of: reopened, at: now.wall, into: &effects) }
    if !records.isEmpty { commit(.repeatsCounted(records), into: &effects) }
  }

  /// Looks up the values and the files of a launch.
  mutating func launchValues(
    of taskIndex: Int,
    in job: JobNumber,
    nodes: Int = 1,
    at now: Now,
    into effects: inout [MasterEffect]
  ) -> [ReferredOutput] {
    let lookup = queue.pacer.lookUp(taskIndex, in: job, nodes: nodes, cluster.state, at: now.boot)
    record(lookup.readFiles, into: &effects)
    guard lookup.values.allSatisfy(\.problem.isEmpty) else { return lookup.values }
    // The node waits for the new version of an outdated file.
    let task = cluster.state.jobs[job].task(taskIndex)
    let files = lookup.files.filter { !$0.value.isOutdated }
    let versions = queue.pacer.versions(of: files, readBy: task, cluster.state, at: now.boot)
    if let conflict = versions.conflict(in: cluster.state) {
      return lookup.values.filter { $0.name != InputBinding.key } + [
        ReferredOutput(name: InputBinding.key, problem: conflict)
      ]
    }
    let first = max(cluster.state.firstValidCheckpoint(of: taskIndex, in: job), versions.lastChange)
    guard first != .none, cluster.state.templates[cluster.state.template(of: task).index].checkpoint != nil
    else {
      return lookup.values
    }
    return lookup.values + [ReferredOutput(name: RepeatRecord.checkpointKey, value: first.description)]
  }

  /// Binds the inputs that nodes wait for, because no task had written them at their launch.
  mutating func bind(_ soughtNames: [DataName], for rack: RackNumber, into effects: inout [MasterEffect]) {
    var readFiles: [TaskNumber: [WrittenFile]] = [:]
    for name in soughtNames {
      guard let file = cluster.state.soleFile(named: name) else { continue }
      if let read = file.value.adding(reader: WrittenFile.anyReader) {
        readFiles[file.task, default: []].append(read)
      }
      cluster.racks.send(bound: name.bound(to: file.value.origin), to: rack)
    }
    record(readFiles, into: &effects)
  }

  private mutating func record(_ files: [TaskNumber: [WrittenFile]], into effects: inout [MasterEffect]) {
    for (task, files) in files.sorted(by: { $0.key < $1.key }) {
      commit(.filesRecorded(task, files, nil), into: &effects)
    }
  }

  /// Frees the space of files. Copies on absent nodes do no harm, because no launch names them any more.
  mutating func withdraw(_ files: [WrittenFile], of job: JobNumber) {
    guard !files.isEmpty else { return }
    let fileID = cluster.state.jobs[job].spec.fileID
    let names = files.compactMap { $0.name(in: fileID) }
    for rack in cluster.state.registry.rackList where cluster.racks[rack].isSynchronized {
      cluster.racks.withdraw(names, on: rack)
    }
  }
}

extension TaskEnd {
  fileprivate mutating func discardResults(_ failure: FailureReason, _ message: String) {
    var discarded = detail ?? Detail()
    discarded.outputs = TaskOutputs()
    discarded.message = message
    reason = failure
    detail = discarded
  }
}
