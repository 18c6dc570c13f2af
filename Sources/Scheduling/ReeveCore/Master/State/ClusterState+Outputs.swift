import ReeveModel

// Values that tasks set for other tasks.
extension ClusterState {
  /// Selects the outputs of a task that other tasks refer to.
  ///
  /// An open job keeps all outputs, because tasks added later may refer to any of them.
  func referencedOutputs(_ outputs: TaskOutputs, of taskIndex: Int, in job: JobNumber) -> TaskOutputs {
    if mayBeAddedTo(job) { return outputs }
    let keys = jobs[job].references.keys(of: jobs[job].layout.entry(at: taskIndex))
    // The matches of its patterns tell whether the task has made a file that is lost later.
    return outputs.only(jobs[job].hasDependents ? keys.union([TaskOutputs.filesKey]) : keys)
  }

  /// Outdates the files of an earlier round. If the task has completed again, it also forgets the values.
  mutating func replaceResult(with end: TaskEnd) {
    let task = end.task
    outdateOutputs(of: task, after: end)
    guard end.reason == .none else { return }
    let nextAttempt = firstFreeAttempt
    setOutputs(nil, of: task)
    lostOutputs[task]?.remadeBefore = nextAttempt
  }

  /// Finds a completed task whose values were deleted, although tasks of a new round refer to them.
  /// - Parameter round: distinct ranges.
  /// - Returns: `nil` if all values exist, or are set again in the round.
  func sourceWithoutValues(for round: [TaskRange]) -> TaskNumber? {
    var seenTargets: Set<ExternalTarget> = []
    // Beyond the budget, the launch of a task reports unknown paths.
    var budget = WorkBudget()
    for (job, ranges) in jobs.taskIndices(of: round) where !jobs[job].references.isEmpty {
      var (lastEntry, needs) = (-1, [(OutputReferences.Source, Bool)]())
      for taskIndex in ranges.joined() where jobs[job].states[taskIndex] == .succeeded {
        let entry = jobs[job].layout.entry(at: taskIndex)
        let element = taskIndex - jobs[job].layout.indices(ofEntry: entry).lowerBound
        if entry == lastEntry {
          // Only the targets of `each` dependencies differ within an array.
          var sources: Set<OutputReferences.Source> = []
          needs.removeAll { target(of: $0.0, in: job) != nil || !sources.insert($0.0).inserted }
        } else {
          needs = jobs[job].references[entry].map { ($0.source, false) }
          needs += (jobs[job].references.producers[entry] ?? []).map { ($0.source, true) }
        }
        lastEntry = entry
        for (source, needsPaths) in needs {
          guard let target = target(of: source, in: job, element), seenTargets.insert(target).inserted else {
            continue
          }
          for index in target.indices where jobs[target.job].states[index] == .succeeded {
            let task = jobs[target.job].task(index)
            guard outputs[task] == nil, !round.hasTask(task) else { continue }
            if !needsPaths || !budget.isExhausted && outputPaths(of: index, in: target.job, &budget) == nil {
              return task
            }
          }
        }
      }
    }
    return nil
  }

  private func mayBeAddedTo(_ job: JobNumber) -> Bool {
    jobs[job].framework == .batch && jobs[job].isOfOpenJob
  }

  /// Deletes the outputs of a job that is over, if all its tasks succeeded. Otherwise a retried task may need
  /// them.
  mutating func dropOutputs(ofJobWith part: JobNumber) {
    let head = jobs[part].head
    guard !outputs.isEmpty, jobs.isOver(head), !writes.needsValues(of: head),
      jobs.counts(of: head)[.succeeded] == jobs.counts(of: head).total
    else { return }
    for part in jobs.parts(of: head) {
      let entries =
        mayBeAddedTo(part) || jobs[part].hasDependents
        ? Array(0..<jobs[part].spec.entryCount) : jobs[part].references.entries
      for entry in entries {
        for taskIndex in jobs[part].layout.indices(ofEntry: entry) {
          setOutputs(nil, of: jobs[part].task(taskIndex))
        }
      }
    }
  }
}

/// Collects the outputs that launched tasks refer to. Values that all tasks of an array share are looked up
/// once.
struct ReferredValues {
  private var job = JobNumber(0)
  private var entry = 0
  /// Value of each reference of `entry`. `nil`: each task of the array has its own.
  private var sharedOutputs: [ReferredOutput?] = []
  private var matchedInputs = MatchedInputs()
  private var steps = 0

  /// Returns the work since the last call.
  mutating func takeSteps() -> Int {
    defer { (steps, matchedInputs.steps) = (0, 0) }
    return steps + matchedInputs.steps
  }

  /// The values for a task's placeholders, followed by the files that its patterns select.
  mutating func launchValues(of taskIndex: Int, in job: JobNumber, _ state: ClusterState) -> [ReferredOutput]
  {
    let values = values(of: taskIndex, in: job, state)
    return matchedInputs.list(of: taskIndex, in: job, values: values, state).map { values + [$0] } ?? values
  }

  /// Values for a task's placeholders, such as `%{fetch.rows}`. The values of an array's tasks are joined by
  /// spaces in index order.
  mutating func values(of taskIndex: Int, in job: JobNumber, _ state: ClusterState) -> [ReferredOutput] {
    let entry = state.jobs[job].layout.entry(at: taskIndex)
    let references = state.jobs[job].references[entry]
    guard !references.isEmpty else { return [] }
    var (shared, own) = (WorkBudget(), WorkBudget())
    defer { steps += WorkBudget.itemSteps * references.count + shared.spent + own.spent }
    if job != self.job || entry != self.entry {
      (self.job, self.entry) = (job, entry)
      sharedOutputs = references.map { reference in
        state.target(of: reference.source, in: job).map { state.value(of: reference, from: $0, &shared) }
      }
    }
    let element = taskIndex - state.jobs[job].layout.indices(ofEntry: entry).lowerBound
    let values = zip(references, sharedOutputs).compactMap { reference, sharedOutput in
      sharedOutput
        ?? state.target(of: reference.source, in: job, element).map {
          state.value(of: reference, from: $0, &own)
        }
    }
    return Self.bounded(values)
  }

  /// Replaces values that exceed `Limits.referredBytes` in total by a problem. Arguments of programs and
  /// messages have a maximum size.
  private static func bounded(_ values: [ReferredOutput]) -> [ReferredOutput] {
    let bytes = values.reduce(0) { $0 + $1.value.utf8.count }
    guard bytes > Limits.referredBytes, let first = values.first else { return values }
    let problem =
      "The values that the task refers to have \(bytes) bytes, but the limit for arguments is "
      + "\(Limits.referredBytes). Pass them in files."
    return [ReferredOutput(name: first.name, problem: problem)]
  }
}

extension ClusterState {
  /// Tasks whose outputs a reference reads. `nil`: they depend on `element`, which is missing.
  func target(
    of source: OutputReferences.Source,
    in job: JobNumber,
    _ element: Int? = nil
  ) -> ExternalTarget? {
    switch source {
    case .tasks(let taskIndices): return ExternalTarget(taskIndices, of: job)
    case .sameElement(let first):
      return element.map { ExternalTarget(first + $0..<first + $0 + 1, of: job) }
    case .external(let i):
      let target = jobs[job].externalTargets[i]
      guard jobs.has(target.job) else { return nil }
      guard jobs[job].spec.externalDependencies[i].kind.isEach else { return target }
      return element.map { ExternalTarget(job: target.job, first: target.first + UInt32($0), count: 1) }
    }
  }

  fileprivate func value(
    of reference: OutputReferences.Reference,
    from target: ExternalTarget,
    _ budget: inout WorkBudget
  ) -> ReferredOutput {
    var values: [String] = []
    var bytes = 0
    for taskIndex in target.indices {
      guard let value = outputs[jobs[target.job].task(taskIndex)]?[reference.key] else {
        let task = jobs[target.job].name(at: taskIndex).quoted
        return ReferredOutput(
          name: reference.name,
          problem: "The task refers to %{\(reference.name)}, but task \(task) didn't set "
            + "\(reference.key.quoted)."
        )
      }
      guard budget.spend(items: 1, steps: value.utf8.count) else {
        return ReferredOutput(
          name: reference.name,
          problem: "The task refers to too many values. Pass them in files."
        )
      }
      values.append(value)
      bytes += value.utf8.count + 1
      // Stops early, because longer arguments can't be used.
      guard bytes <= Limits.argumentBytes else {
        return ReferredOutput(
          name: reference.name,
          problem:
            "The values of %{\(reference.name)} exceed the limit of \(Limits.argumentBytes) bytes "
            + "for one argument. Pass them in files."
        )
      }
    }
    return ReferredOutput(name: reference.name, value: values.joined(separator: " "))
  }
}

extension JobTable {
  /// Whether a task has completed, possibly in an earlier round. Its dependents may still need those values.
  func mayHaveValues(_ task: TaskNumber) -> Bool {
    guard let job = number(of: task) else { return false }
    return self[job].states[self[job].taskIndex(task)] == .succeeded || self[job].hasRetriedEndedTasks
  }
}
