import ReeveModel

// Values that tasks set for other tasks.
extension ClusterState {
  /// Selects the files of a task, and the values that other tasks refer to.
  ///
  /// An open job keeps all outputs, because tasks added later may refer to any of them.
  func referencedOutputs(_ outputs: TaskOutputs, of taskIndex: Int, in job: JobNumber) -> TaskOutputs {
    if mayBeAddedTo(job) { return outputs }
    return outputs.only(jobs[job].references.keys(of: jobs[job].layout.entry(at: taskIndex)))
  }

  /// The repeats that the tasks of a job have caused.
  func repeatCounts(of head: JobNumber) -> RepeatCounts {
    var counts = RepeatCounts(requeued: Int(jobs[head].requeues))
    for row in repeats.isEmpty ? [] : Self.rows(of: jobs.tasks(of: [head]), in: repeats) {
      counts.lost += Int(row.value.losses)
      counts.outdated += Int(row.value.outdatedTasks)
    }
    return counts
  }

  private func mayBeAddedTo(_ job: JobNumber) -> Bool {
    jobs[job].framework == .batch && jobs[job].isOfOpenJob
  }
}

/// Collects the outputs that launched tasks refer to. Values that all tasks of an array share are looked up
/// once.
struct ReferredValues {
  private var job = JobNumber(0)
  private var entry = 0
  /// Value of each reference of `entry`. `nil`: each task of the array has its own.
  private var sharedOutputs: [ReferredOutput?] = []
  private var binder = InputBinder()
  private var steps = 0

  /// Returns the work since the last call.
  mutating func takeSteps() -> Int {
    defer {
      steps = 0
      binder.steps = 0
    }
    return steps + binder.steps
  }

  mutating func lookUpLaunch(of taskIndex: Int, in job: JobNumber, _ state: ClusterState) -> LaunchLookup {
    var launch = LaunchLookup(values: values(of: taskIndex, in: job, state))
    binder.bindInputs(of: taskIndex, in: job, state, into: &launch)
    launch.values += state.slurmValues(of: taskIndex, in: job)
    return launch
  }

  /// The inputs of a task without its patterns. The result is invalid if the budget runs out.
  mutating func namedInputs(
    of taskIndex: Int,
    in job: JobNumber,
    _ state: ClusterState,
    _ budget: inout WorkBudget
  ) -> [DataName] {
    let inputs = state.templates[state.jobs.template(at: taskIndex, of: job).index].inputs
    guard !budget.isExhausted, budget.spend(items: 4 * inputs.count, steps: inputs.byteCount + takeSteps())
    else { return [] }
    let placeholders = state.jobs[job].spec.placeholders(
      at: taskIndex,
      state.jobs[job].layout,
      values: values(of: taskIndex, in: job, state)
    )
    return (try? placeholders.names(ofInputs: inputs, in: state.jobs[job].spec.fileID)) ?? []
  }

  /// Values for a task's placeholders, such as `%{fetch.rows}`. The values of an array's tasks are joined by
  /// spaces in index order.
  mutating func values(of taskIndex: Int, in job: JobNumber, _ state: ClusterState) -> [ReferredOutput] {
    let entry = state.jobs[job].layout.entry(at: taskIndex)
    let references = state.jobs[job].references[entry]
    guard !references.isEmpty else { return [] }
    var shared = WorkBudget()
    var own = WorkBudget()
    defer { steps += WorkBudget.itemSteps * references.count + shared.spent + own.spent }
    if job != self.job || entry != self.entry {
      self.job = job
      self.entry = entry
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
      let external = jobs[job].spec.externalDependencies[i]
      let source = ExternalTarget(jobs[job].layout.indices(ofEntry: Int(external.entry)), of: job)
      let dependency = EachDependency(source: source, target: target, kind: external.kind)
      return element.map { jobs.target(of: source.indices.lowerBound + $0, along: dependency) }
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
