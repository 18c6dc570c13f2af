import ReeveModel

/// The keys of the jobs that an event names and that the state lacks.
struct MissingJobs {
  private let jobs: JobTable
  private(set) var keys: [ArchiveKey] = []

  init(in jobs: JobTable) { self.jobs = jobs }

  /// The names under which the archive finds a job.
  static func names(of spec: JobSpec) -> [String] {
    let ids: [JobID] = [spec.id, spec.qualifiedID, spec.fileID, spec.fileID.qualified(by: spec.user)]
    var names = Set(ids.map { $0.text })
    names.insert("files \(spec.fileID)")
    if !spec.key.isEmpty { names.insert("key \(spec.key)") }
    return names.sorted()
  }

  mutating func add(_ job: JobNumber) { if job.index > 0, !jobs.has(job) { keys.append(.number(job)) } }

  mutating func add(_ task: TaskNumber) { if jobs.number(of: task) == nil { keys.append(.task(task)) } }

  mutating func add(_ id: JobID?) {
    if let id, !id.text.isEmpty, jobs[id] == nil { keys.append(.name(id.text)) }
  }

  mutating func add(key: String) {
    if !key.isEmpty, jobs.ids.job(withKey: key) == nil { keys.append(.name("key \(key)")) }
  }

  mutating func add(_ selector: TaskSelector) {
    guard jobs[JobID(selector.job)] == nil else { return }
    add(JobID(selector.job))
    add(TaskSelector.indexed(selector.job).map { JobID($0.name) })
  }

  /// Adds an ID from a user's submission.
  mutating func add(_ id: JobID, of user: String) {
    guard !id.text.isEmpty, !id.isAbsolute else { return add(id) }
    guard jobs[id.qualified(by: user)] == nil else { return }
    keys += [.name(id.qualified(by: user).text), .name("files \(id)")]
  }

  private mutating func add(dependency id: JobID, of user: String) {
    add(id, of: user)
    if let indexed = TaskSelector.indexed(id.text) { add(JobID(indexed.name), of: user) }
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
