extension JobSpec {
  func validateArrays() throws(Refusal) {
    var next: UInt32 = 0
    for array in arrays {
      guard array.entry >= next, Int(array.entry) < entryCount else {
        throw Refusal(
          .invalid,
          field: "tasks",
          "the array at entry \(array.entry) is out of order or out of range (the job has "
            + "\(entryCount) entries)"
        )
      }
      next = array.entry + 1
      try validate(array, at: "tasks[\(array.entry)]")
    }
    try refuseNamesOfElements()
  }

  private func validate(_ array: TaskArray, at path: String) throws(Refusal) {
    let field = "\(path).array"
    guard !array.runs.isEmpty, array.runs.allSatisfy({ $0.count > 0 && $0.step > 0 }) else {
      throw Refusal(.invalid, field: field, "the array has no indices", hint: "use a range such as 0-999")
    }
    for run in array.runs where run.last > UInt64(Limits.arrayIndex) {
      throw Refusal(
        .invalid,
        field: field,
        "index \(run.last) is too large",
        hint: "use at most \(Limits.arrayIndex)"
      )
    }
    for (a, b) in zip(array.runs, array.runs.dropFirst()) where UInt64(b.first) <= a.last {
      throw Refusal(
        .duplicate,
        field: field,
        "index \(b.first) is within or before the range \(a.first)-\(a.last)",
        hint: "list each index once, in ascending order"
      )
    }
    if array.grid != nil, !array.values.isEmpty {
      throw Refusal(
        .invalid,
        field: "\(path).grid",
        "the array has both a grid and values",
        hint: "make the values an axis"
      )
    }
    if array.valueCount > 0, array.valueCount != array.count {
      throw Refusal(
        .invalid,
        field: "\(path).\(array.grid == nil ? "values" : "grid")",
        "the array has \(array.valueCount) values for \(array.count) tasks",
        hint: "give one value for each task"
      )
    }
    if let long = (0..<array.values.count).first(where: {
      array.values.range($0).count > Limits.argumentBytes
    }) {
      throw tooLong(array.values.range(long).count, noun: "value", field: "\(path).values")
    }
    if let value = array.values.firstNotUTF8 {
      throw notUTF8(array.values[value], noun: "value", field: "\(path).values")
    }
    if let index = array.values.bytes.firstIndex(of: 0) {
      let value = array.values.ends.firstIndex { $0 > index } ?? 0
      try refuseNUL(array.values[value], noun: "value", field: "\(path).values")
    }
  }

  /// Rejects an entry `tile.3` if `tile` is an array with the index 3.
  private func refuseNamesOfElements() throws(Refusal) {
    guard !arrays.isEmpty, entryCount > arrays.count else { return }
    var byName: [String: TaskArray] = [:]
    for array in arrays { byName[taskNames[Int(array.entry)]] = array }
    for entry in 0..<entryCount {
      let name = taskNames[entry]
      if let (stem, index) = Self.numbered(name), byName[stem]?.element(ofIndex: index) != nil {
        throw Refusal(
          .duplicate,
          field: "tasks[\(entry)].id",
          "task ID \(name.quoted) is already used by the array \(stem.quoted)",
          hint: "choose another ID"
        )
      }
    }
  }

  func validateOuterDependencies() throws(Refusal) {
    var last: UInt32 = 0
    let targetsInJob = ownTargets()
    for (i, external) in externalDependencies.enumerated() {
      let field = "tasks[\(external.entry)].after"
      guard Int(external.entry) < entryCount, external.entry >= last else {
        throw Refusal(
          .invalid,
          field: field,
          "the dependencies on other jobs are out of order or belong to no task"
        )
      }
      last = external.entry
      if !external.isOwn { try external.job.validateReference(field: field) }
      if !external.task.isEmpty, !TaskName.isValid(external.task) {
        throw TaskName.refusal(external.task, field: field)
      }
      guard isOwn(external) else { continue }
      if external.task.isEmpty {
        throw Refusal(
          .cycle,
          field: field,
          "the task depends on its own job \(id.text.quoted)",
          hint: "name a task of the job instead"
        )
      }
      // Tasks of earlier additions are known only to the master.
      if targetsInJob[i] == nil, addition.isEmpty {
        throw Refusal(
          .unknownDependency,
          field: field,
          "task \(external.task.quoted) not found in this job",
          hint: "use the ID of one of its tasks"
        )
      }
    }
  }

  /// Each change of one target visits all dependencies of such a job.
  private static let reevaluatedMax = 1_000

  func validateOuterKinds() throws(Refusal) {
    for external in externalDependencies where external.kind.needsOtherJob {
      let kind = external.kind
      let field = "tasks[\(external.entry)].after"
      let subject = "the dependency on \(external.description.quoted)"
      if isOwn(external) {
        throw Refusal(
          .invalid,
          field: field,
          "\(subject) has a setting that needs another job",
          hint: "within a job, wait for succeeded, failed or ended"
        )
      }
      guard kind.isReevaluated else { continue }
      if kind.isEach {
        throw Refusal(
          .invalid,
          field: field,
          "\(subject) pairs tasks, so it can't be an alternative or wait for a start",
          hint: "wait for the whole job"
        )
      }
      if externalDependencies.count > Self.reevaluatedMax {
        throw Refusal(
          .tooLarge,
          field: field,
          "with alternatives or starts, a job can depend on at most \(Self.reevaluatedMax) others",
          hint: "use fewer of them"
        )
      }
    }
  }

  package func isOwn(_ external: ExternalDependency) -> Bool { external.isOwn || external.job == id }

  /// For each external dependency: the task indices in this submission. `nil`: it refers to other tasks.
  package func ownTargets() -> [Range<Int>?] {
    guard externalDependencies.contains(where: isOwn) else {
      return Array(repeating: nil, count: externalDependencies.count)
    }
    let index = NameIndex(of: taskNames)
    let layout = TaskLayout(of: self)
    return externalDependencies.map { isOwn($0) ? indices(named: $0.task, layout, index) : nil }
  }

  /// Turns dependencies on own array tasks into normal ones, to find all cycles.
  func withOwnDependencies() -> JobSpec {
    let targets = ownTargets()
    guard targets.contains(where: { $0 != nil }) else { return self }
    let layout = TaskLayout(of: self)
    var graph = self
    graph.dependencies = []
    graph.dependencyEnds = []
    graph.dependencyKinds = []
    for entry in 0..<entryCount {
      graph.dependencies += dependencies[dependencyRange(entry)]
      for target in outerRange(entry).compactMap({ targets[$0] }) {
        graph.dependencies.append(UInt32(layout.entry(at: target.lowerBound)))
      }
      graph.dependencyEnds.append(UInt32(graph.dependencies.count))
    }
    return graph
  }

  /// Checks the kind of a dependency. `each` needs two arrays of the same size.
  func validateEach(_ edge: Int, from entry: Int) throws(Refusal) {
    if dependencyKinds[edge] & ~3 == 0, dependencyKinds[edge] < 3 { return }
    let field = "tasks[\(entry)].after"
    guard let kind = DependencyKind(code: dependencyKinds[edge]), !kind.needsOtherJob else {
      throw Refusal(.invalid, field: field, "unknown dependency kind \(dependencyKinds[edge])")
    }
    guard kind.isEach else { return }
    let sizes = [entry, Int(dependencies[edge])].map { array(ofEntry: $0)?.count }
    if let ownSize = sizes[0], let other = sizes[1], ownSize == other { return }
    throw Refusal(
      .invalid,
      field: field,
      "\(taskNames[entry].quoted) can't depend on \(taskNames[Int(dependencies[edge])].quoted) task "
        + "by task (sizes: \(sizes.map { $0.map { "\($0)" } ?? "no array" }.joined(separator: " and ")))",
      hint: "use two arrays of the same size"
    )
  }
}
