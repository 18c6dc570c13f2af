import ReeveModel

/// The keys of the jobs that an event names and that the state lacks.
struct MissingJobs {
  let jobs: JobTable
  private var jobKeys: [ArchiveKey] = []
  /// The keys of additions that have left jobs of the state.
  var additionKeys: [ArchiveKey] = []
  var entries = EntryFinder()
  /// Each missing ID, with the names of which its job would have one.
  private var ids: [(id: JobID, names: [String])] = []

  init(in jobs: JobTable) { self.jobs = jobs }

  var keys: [ArchiveKey] { jobKeys + additionKeys }

  /// The names under which the archive finds a job.
  static func names(of job: ArchivedJob) -> [String] {
    let serials = job.parts.flatMap { SerialPatterns.covering($0.job.taskSerials) }
    let labels = job.parts.flatMap { $0.job.spec.labels + $0.job.spec.templates.flatMap(\.labels) }
    var names = Set(serials + labels.map(name(of:)))
    guard !job.isAddition else { return names.union(traits(of: job).map { $0.text(in: job.head) }).sorted() }
    let spec = job.parts[0].job.spec
    let ids: [JobID] = [spec.id, spec.qualifiedID, spec.fileID, spec.fileID.qualified(by: spec.user)]
    names.formUnion(ids.map { $0.text })
    names.insert(String(job.parts[0].job.serial))
    names.insert("files \(spec.fileID)")
    if !spec.key.isEmpty { names.insert("key \(spec.key)") }
    return names.sorted()
  }

  private static func name(of label: TaskTemplate.Variable) -> String { "label \(label.name)=\(label.value)" }

  /// Adds the jobs with the next ended tasks that a label selects.
  mutating func addLabelled(_ filter: Query.TaskFilter) {
    guard let label = filter.selector.label, filter.selector.job.isEmpty, jobs.hasGaps,
      filter.selector.state != TaskState.queued.shown, filter.selector.state != TaskState.running.shown
    else { return }
    jobKeys.append(.page(named: Self.name(of: label), after: TaskNumber(filter.after)))
  }

  mutating func add(_ job: JobNumber) { if job.index > 0, !jobs.has(job) { jobKeys.append(.number(job)) } }

  mutating func add(_ task: TaskNumber) { if jobs.number(of: task) == nil { jobKeys.append(.task(task)) } }

  mutating func add(_ id: JobID?) { if let id { add(anyOf: [id], of: nil) } }

  mutating func add(key: String) {
    if !key.isEmpty, jobs.ids.job(withKey: key) == nil { jobKeys.append(.name("key \(key)")) }
  }

  mutating func add(_ selector: TaskSelector) {
    guard let head = jobs[JobID(selector.job)] else { return add(dependency: JobID(selector.job), of: nil) }
    if let name = selector.task { add(task: name, of: head) }
  }

  /// Adds an ID from a user's submission.
  mutating func add(_ id: JobID, of user: String) { add(anyOf: [id], of: user) }

  private mutating func add(dependency id: JobID, of user: String?) {
    add(anyOf: TaskSelector.indexed(id.text).map { [id, JobID($0.name)] } ?? [id], of: user)
  }

  /// Adds the readings of one reference. `user` owns its job. `nil`: any user.
  private mutating func add(anyOf readings: [JobID], of user: String?) {
    var names: [String] = []
    for id in readings where !id.text.isEmpty {
      let owner = id.isAbsolute ? nil : user
      let name = owner.map { id.qualified(by: $0) } ?? id
      guard jobs[name] == nil, jobs.task(numbered: name) == nil else { continue }
      names.append(name.text)
      jobKeys.append(.name(name.text))
      if owner != nil { jobKeys.append(.name("files \(id)")) }
    }
    if names.count == readings.count { ids.append((readings[0], names)) }
  }

  /// Rejects an event whose result depends on a job that an incomplete archive may have lost.
  ///
  /// An unknown key of a submission passes, because each new job has one.
  func checkFound(among found: [ArchivedJob], searched: Set<ArchiveKey>, isQuery: Bool) throws(Refusal) {
    let names = Set(found.flatMap { Self.names(of: $0) })
    let numbers = Set(found.map { $0.number })
    let problem: String
    if let unknown = ids.first(where: {
      $0.names.allSatisfy {
        searched.contains(.name($0)) && names.isDisjoint(with: SerialPatterns.matching($0))
      }
    }) {
      problem = "can't tell whether job \(unknown.id.text.quoted) exists"
    } else if !isQuery,
      let job = found.first(where: { $0.relatives.contains { !numbers.contains($0) && !jobs.has($0) } })
    {
      problem = "lacks a job that shares results with job \"\(job.parts[0].job.spec.id)\""
    } else {
      return
    }
    throw Refusal(
      .unavailable,
      field: "archive",
      "the leader's archive is incomplete, so it \(problem)",
      hint:
        "submit new jobs without an ID; an operator can start a healthy master, or run `reeve store accept-loss`"
    )
  }

  /// `own` is the open job whose new tasks have these inputs.
  mutating func add(inputs: [String], of user: String, in own: JobNumber? = nil) {
    let inputsBySet = Dictionary(grouping: Set(inputs).filter { !DataName.isObject($0) }) {
      DataName.set(of: $0, in: JobID(""))
    }
    for (set, inputs) in inputsBySet.sorted(by: { $0.key < $1.key }) where !DataName.isUploadSet(set) {
      add(JobID(set), of: user)
      let source = set.isEmpty ? own : jobs[JobID(set), of: user] ?? jobs[files: JobID(set)]
      if let source { addWriters(of: inputs, in: source) }
    }
  }

  mutating func add(_ spec: JobSpec) {
    add(spec.id, of: spec.user)
    let head = spec.addition.isEmpty ? nil : jobs[spec.id, of: spec.user]
    if let head { add(addition: spec, to: head) }
    if spec.addition.isEmpty { add(key: spec.key) }
    if spec.hasFiles { add(spec.files.source) }
    for id in Set(spec.externalDependencies.map { $0.job }).sorted() {
      add(dependency: id, of: spec.user)
    }
    for dependency in spec.externalDependencies where !dependency.task.isEmpty {
      guard let target = dependency.isOwn ? head : jobs[dependency.job, of: spec.user] else { continue }
      add(task: dependency.task, of: target)
    }
    add(inputs: spec.expandedInputs, of: spec.user, in: head)
  }

  mutating func add(targetsOf dependencies: [ExternalDependency]) {
    for id in Set(dependencies.map(\.job)).sorted() { add(dependency: id, of: nil) }
  }

  /// Adds all that a retry needs: the tasks that may run again, with their dependencies and inputs.
  mutating func addSeries(_ command: OperatorCommand, of selectors: [TaskSelector], in state: ClusterState) {
    let jobs = jobs
    var repeatsCompleted = true
    if case .retry(_, let alsoCompleted, _) = command { repeatsCompleted = alsoCompleted }
    for selector in selectors { addRetried(selector, alsoCompleted: repeatsCompleted) }
    var names = EntryFinder()
    let tasks: [TaskRange] = selectors.flatMap { (try? state.select($0, &names).get()) ?? [] }
    let selected = Set(jobs.taskIndices(of: tasks).map(\.job))
    let marked = Set(state.writes.marked.jobs)
    var unvisited = Set(selected.map { jobs[$0].head }).sorted()
    var seenJobs: Set<JobNumber> = []
    while let head = unvisited.popLast() {
      guard seenJobs.insert(head).inserted else { continue }
      for part in jobs.parts(of: head) {
        add(inputs: jobs[part].spec.expandedInputs, of: jobs[head].spec.user, in: head)
        // The targets of all parts would bring back the whole history of an open job.
        let hasCompleted = jobs[part].counts[.succeeded] == jobs[part].count
        let isRetried = selected.contains(part) && (repeatsCompleted || !hasCompleted)
        guard isRetried || marked.contains(part) || !jobs[part].unstartedEnds.isEmpty else { continue }
        unvisited += addTargets(of: jobs[part], marked: state.writes.marked)
      }
    }
  }

  /// - Returns: The jobs of present targets that a power cut has hit. They may run again, too.
  private mutating func addTargets(of part: Job, marked: NodesOfTasks) -> [JobNumber] {
    var heads: [JobNumber] = []
    for target in part.externalTargets {
      add(target.job)
      guard jobs.has(target.job), !marked.runs(in: target, jobs).isEmpty else { continue }
      heads.append(jobs[target.job].head)
    }
    // An addition that has left with its job has no row of its own, but such a job keeps its ID.
    for (target, dependency) in zip(part.externalTargets, part.spec.externalDependencies)
    where !jobs.has(target.job) {
      add(dependency: dependency.job, of: part.spec.user)
    }
    return heads
  }
}
