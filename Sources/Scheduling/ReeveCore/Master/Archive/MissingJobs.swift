import ReeveModel

/// The keys of the jobs that an event names and that the state lacks.
struct MissingJobs {
  private let jobs: JobTable
  private(set) var keys: [ArchiveKey] = []
  /// Each missing ID, with the names of which its job would have one.
  private var ids: [(id: JobID, names: [String])] = []

  init(in jobs: JobTable) { self.jobs = jobs }

  /// The names under which the archive finds a job.
  static func names(of job: ArchivedJob) -> [String] {
    let spec = job.parts[0].job.spec
    let ids: [JobID] = [spec.id, spec.qualifiedID, spec.fileID, spec.fileID.qualified(by: spec.user)]
    var names = Set(ids.map { $0.text })
    names.insert(String(job.parts[0].job.serial))
    names.formUnion(job.parts.flatMap { SerialPatterns.covering($0.job.taskSerials) })
    names.insert("files \(spec.fileID)")
    if !spec.key.isEmpty { names.insert("key \(spec.key)") }
    return names.sorted()
  }

  mutating func add(_ job: JobNumber) { if job.index > 0, !jobs.has(job) { keys.append(.number(job)) } }

  mutating func add(_ task: TaskNumber) { if jobs.number(of: task) == nil { keys.append(.task(task)) } }

  mutating func add(_ id: JobID?) { if let id { add(anyOf: [id], of: nil) } }

  mutating func add(key: String) {
    if !key.isEmpty, jobs.ids.job(withKey: key) == nil { keys.append(.name("key \(key)")) }
  }

  mutating func add(_ selector: TaskSelector) {
    guard jobs[JobID(selector.job)] == nil else { return }
    add(dependency: JobID(selector.job), of: nil)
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
      keys.append(.name(name.text))
      if owner != nil { keys.append(.name("files \(id)")) }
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

  mutating func add(inputs: [String], of user: String) {
    for set in Set(inputs.filter { !DataName.isObject($0) }.map { DataName.set(of: $0, in: JobID("")) })
      .sorted() where !DataName.isUploadSet(set)
    {
      add(JobID(set), of: user)
    }
  }

  mutating func add(_ spec: JobSpec) {
    add(spec.id, of: spec.user)
    if spec.addition.isEmpty { add(key: spec.key) }
    if spec.hasFiles { add(spec.files.source) }
    for id in Set(spec.externalDependencies.map { $0.job }).sorted() {
      add(dependency: id, of: spec.user)
    }
    add(inputs: spec.templates.flatMap { $0.inputs }, of: spec.user)
  }

  /// Adds the dependencies and inputs of jobs that run again. Dependencies that a power cut has hit may, too.
  mutating func addSources(of tasks: [TaskRange], marked: NodesOfTasks) {
    let jobs = jobs
    var (unvisited, seenJobs) = (jobs.taskIndices(of: tasks).map { jobs[$0.job].head }, Set<JobNumber>())
    while let head = unvisited.popLast() {
      guard seenJobs.insert(head).inserted else { continue }
      for part in jobs.parts(of: head) {
        add(inputs: jobs[part].spec.templates.flatMap { $0.inputs }, of: jobs[head].spec.user)
        for (target, dependency) in zip(jobs[part].externalTargets, jobs[part].spec.externalDependencies) {
          if jobs.has(target.job) {
            if !marked.runs(in: target, jobs).isEmpty { unvisited.append(jobs[target.job].head) }
          } else {
            add(target.job)
            // A later part of an open job has no row of its own, but such a job keeps its ID.
            add(dependency: dependency.job, of: jobs[head].spec.user)
          }
        }
      }
    }
  }
}
