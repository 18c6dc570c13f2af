import ReeveModel

// The keys of additions that have left an open job.
extension MissingJobs {
  static func traits(of additions: ArchivedJob) -> Set<AdditionTrait> {
    var traits: Set<AdditionTrait> = []
    for part in additions.movedParts {
      let spec = part.job.spec
      traits.insert(.name(spec.addition))
      for entry in 0..<spec.entryCount {
        traits.insert(.entry(spec.taskNames[entry]))
        if let (stem, _) = JobSpec.numbered(spec.taskNames[entry]) { traits.insert(.stem(stem)) }
      }
      if !part.unstartedEnds.isEmpty { traits.insert(.hasUnrunTasks) }
    }
    let records = additions.outputs.rows + additions.outputs.blocks.flatMap(\.rows)
    for file in records.lazy.flatMap(\.value.files) { traits.formUnion([.path(file.path), .hasFiles]) }
    return traits
  }

  /// Rejects an event whose result depends on an addition that an incomplete archive may have lost.
  ///
  /// The names in an accept pass. Its offers keep a repeat from running, and the framework can go on.
  static func checkNoAddition(among keys: [ArchiveKey], isAccept: Bool) throws(Refusal) {
    if keys.contains(where: { $0.isForAdditions && !(isAccept && $0.isNameOfAddition) }) {
      throw Refusal(
        .unavailable,
        field: "archive",
        "the leader's archive is incomplete, so it may lack earlier tasks of the open job",
        hint: "submit a new job; an operator can start a healthy master, or run `reeve store accept-loss`"
      )
    }
  }

  private func lacksAdditions(_ head: JobNumber) -> Bool { !jobs.archivedAdditions(of: head).isEmpty }

  /// Adds the entry with a name, and the array whose tasks the name could mean.
  mutating func add(task name: String, of head: JobNumber) {
    guard lacksAdditions(head) else { return }
    for entry in [name, TaskSelector.indexed(name)?.name].compactMap(\.self) {
      guard entries.find(entry, in: head, of: jobs) == nil else { return }
      additionKeys.append(.trait(.entry(entry), of: head))
    }
  }

  /// Adds the addition that a new one may repeat, and the entries whose names it may take.
  mutating func add(addition spec: JobSpec, to head: JobNumber) {
    guard lacksAdditions(head), jobs.open(head)?.part(named: spec.addition) == nil else { return }
    additionKeys.append(.trait(.name(spec.addition), of: head))
    for entry in 0..<spec.entryCount { add(task: spec.taskNames[entry], of: head) }
    for array in spec.arrays {
      additionKeys.append(.trait(.stem(spec.taskNames[Int(array.entry)]), of: head))
    }
  }

  /// Adds all writers of some inputs, so that the producer of each is certain.
  mutating func addWriters(of inputs: [String], in head: JobNumber) {
    guard lacksAdditions(head) else { return }
    for input in inputs.sorted() {
      guard let name = try? DataName(parsing: input, of: jobs[head].spec.fileID) else { continue }
      additionKeys.append(.trait(name.fixedPath.map(AdditionTrait.path) ?? .hasFiles, of: head))
    }
  }

  mutating func add(_ request: FrameworkRequest, to head: JobNumber) {
    let user = jobs[head].spec.user
    switch request {
    case .accept(_, var spec, _, _):
      spec.id = jobs[head].spec.id
      add(inputs: spec.expandedInputs, of: user, in: head)
      add(addition: spec, to: head)
    case .kill(let names), .reconcile(let names):
      for name in names.prefix(MasterCore.namesMax) { add(task: name, of: head) }
    case .message(let name, _): add(task: name, of: head)
    default: add(inputs: request.inputs, of: user, in: head)
    }
  }

  /// Adds the additions that a retry selects without a name, or that never ran because of a named task.
  mutating func addRetried(_ selector: TaskSelector, alsoCompleted: Bool) {
    let id = JobID(selector.job)
    let arrayJob = TaskSelector.indexed(id.text).flatMap { jobs[JobID($0.name)] }
    guard let head = jobs[id] ?? arrayJob ?? jobs.task(numbered: id).map({ jobs[$0.part].head }),
      lacksAdditions(head), jobs[head].framework == .batch
    else { return }
    guard selector.task == nil, jobs[id] != nil else {
      return additionKeys.append(.trait(.hasUnrunTasks, of: head))
    }
    var filter = PartFilter()
    filter.skipsCompleted = !alsoCompleted
    filter.limit = nil
    additionKeys.append(.additions(filter, of: head))
  }

  /// Adds the job or the additions with the next page of tasks.
  mutating func add(_ filter: Query.TaskFilter) {
    add(filter.selector)
    guard filter.selector.task == nil, filter.node == nil, !filter.onlyActive else { return }
    guard let head = jobs[JobID(filter.selector.job)] else { return addLabelled(filter) }
    let states = TaskState.allCases.filter { filter.selector.state ?? $0.shown == $0.shown }
    guard states.contains(where: { jobs.archivedAdditions(of: head).tasks[$0] > 0 }) else { return }
    var page = PartFilter()
    page.after = TaskNumber(filter.after)
    page.skipsCompleted = !states.contains(.succeeded)
    page.limit = min(max(1, filter.limit), PartFilter.pageParts)
    additionKeys.append(.additions(page, of: head))
  }

  mutating func add(_ filter: PartFilter, of id: JobID) {
    guard let head = jobs[id] else { return add(id) }
    if lacksAdditions(head) { additionKeys.append(.additions(filter, of: head)) }
  }
}

extension ArchiveKey {
  fileprivate var isNameOfAddition: Bool {
    switch self {
    case .trait(.name, _), .trait(.entry, _), .trait(.stem, _): true
    default: false
    }
  }

  var isForAdditions: Bool {
    switch self {
    case .trait, .additions: true
    case .number, .task, .name, .page: false
    }
  }
}
