import ReeveModel

// Values that tasks set for other tasks.
extension ClusterState {
  /// Selects the outputs of a task that other tasks refer to.
  ///
  /// An open job keeps all outputs, because tasks added later may refer to any of them.
  func referencedOutputs(_ outputs: TaskOutputs, of taskIndex: Int, in job: JobNumber) -> TaskOutputs {
    if mayBeAddedTo(job) { return outputs }
    return outputs.only(jobs[job].references.keys(of: jobs[job].layout.entry(at: taskIndex)))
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
      let entries = mayBeAddedTo(part) ? Array(0..<jobs[part].spec.entryCount) : jobs[part].references.entries
      for entry in entries {
        for taskIndex in jobs[part].layout.indices(ofEntry: entry) {
          outputs[jobs[part].task(taskIndex)] = nil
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

  /// Values for a task's placeholders, such as `%{fetch.rows}`. The values of an array's tasks are joined by
  /// spaces in index order.
  mutating func values(of taskIndex: Int, in job: JobNumber, _ state: ClusterState) -> [ReferredOutput] {
    let entry = state.jobs[job].layout.entry(at: taskIndex)
    let references = state.jobs[job].references[entry]
    guard !references.isEmpty else { return [] }
    if job != self.job || entry != self.entry {
      (self.job, self.entry) = (job, entry)
      sharedOutputs = references.map { reference in
        state.target(of: reference, in: job).map { state.value(of: reference, from: $0) }
      }
    }
    let element = taskIndex - state.jobs[job].layout.indices(ofEntry: entry).lowerBound
    let values = zip(references, sharedOutputs).compactMap { reference, sharedOutput in
      sharedOutput
        ?? state.target(of: reference, in: job, element).map { state.value(of: reference, from: $0) }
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
  fileprivate func target(
    of reference: OutputReferences.Reference,
    in job: JobNumber,
    _ element: Int? = nil
  ) -> ExternalTarget? {
    switch reference.source {
    case .tasks(let taskIndices): return ExternalTarget(taskIndices, of: job)
    case .sameElement(let first):
      return element.map { ExternalTarget(first + $0..<first + $0 + 1, of: job) }
    case .external(let i):
      let target = jobs[job].externalTargets[i]
      guard jobs[job].spec.externalDependencies[i].kind.isEach else { return target }
      return element.map { ExternalTarget(job: target.job, first: target.first + UInt32($0), count: 1) }
    }
  }

  fileprivate func value(
    of reference: OutputReferences.Reference,
    from target: ExternalTarget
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
