import ReeveModel

/// The tasks that have written each path of each job. It is a part of the `OutputTable`.
struct WriterIndex: Equatable, Sendable {
  private var tasks: [JobNumber: [String: [TaskNumber]]] = [:]

  /// The writers in ascending order.
  subscript(path: String, in head: JobNumber) -> [TaskNumber] { tasks[head]?[path] ?? [] }

  func has(_ head: JobNumber) -> Bool { tasks[head] != nil }

  func paths(in head: JobNumber) -> some Collection<String> { (tasks[head] ?? [:]).keys }

  mutating func insert(_ task: TaskNumber, for path: String, in head: JobNumber) {
    let index = self[path, in: head].partitioningIndex { $0 >= task }
    tasks[head, default: [:]][path, default: []].insert(task, at: index)
  }

  mutating func remove(_ task: TaskNumber, for path: String, in head: JobNumber) {
    let index = self[path, in: head].partitioningIndex { $0 >= task }
    tasks[head]?[path]?.remove(at: index)
    if tasks[head]?[path]?.isEmpty == true { tasks[head]?[path] = nil }
    if tasks[head]?.isEmpty == true { tasks[head] = nil }
  }
}

extension ClusterState {
  /// The job whose tasks write a data set. `nil`: it is a shared directory, or the master doesn't have its job.
  func head(ofSet set: String) -> JobNumber? { jobs[files: JobID(set)] }

  /// The current file that a name without an origin means in its whole job. `nil`: there is none, or several.
  func soleFile(named name: DataName) -> NumberedTask<WrittenFile>? {
    guard name.origin == .none, let head = head(ofSet: name.set) else { return nil }
    let tasks = outputs.writers(of: name.path, in: head, limit: 2)
    guard tasks.count == 1, let file = outputs[tasks[0]]?.file(at: name.path), !file.isOutdated else {
      return nil
    }
    return NumberedTask(task: tasks[0], value: file)
  }

  /// Binds a name that no task reads, such as one that a framework wants to locate.
  func bind(_ name: DataName) -> DataName {
    soleFile(named: name).map { name.bound(to: $0.value.origin) } ?? name
  }

  /// Whether the launches of a job need values or files of other tasks.
  func needsLookups(_ job: JobNumber) -> Bool {
    jobs[job].isPaced || jobs[job].isForSlurm || readsResults(job)
  }

  /// Whether the tasks of a job may read values or files of other tasks.
  func readsResults(_ job: JobNumber) -> Bool {
    !jobs[job].references.isEmpty
      || !jobs[job].inputSets.isEmpty && jobs[job].inputSets.contains { head(ofSet: $0) != nil }
  }

  /// Whether a launch may need `firstValidCheckpoint`. Dependents of readers need no inputs for that.
  func mayHaveOutdatedCheckpoint(_ template: TemplateNumber) -> Bool {
    (!repeats.isEmpty || term > Term(1)) && templates[template.submitted.index].checkpoint != nil
  }

  /// The first attempt from whose checkpoints a task may continue.
  ///
  /// Nodes name all other files by attempts, but checkpoints by tasks. One from before the job's term belongs to
  /// a lost job with the same number.
  func firstValidCheckpoint(of taskIndex: Int, in job: JobNumber) -> AttemptID {
    if let first = repeats[jobs[job].task(taskIndex)]?.firstValidCheckpoint, first != .none { return first }
    guard jobs[job].term > Term(1), mayHaveOutdatedCheckpoint(jobs.template(at: taskIndex, of: job)) else {
      return .none
    }
    return AttemptID(term: jobs[job].term, number: 1)
  }
}

extension JobSpec {
  /// The data sets of those inputs that tasks may have written, sorted.
  var inputSets: [String] {
    let fileID = fileID
    var sets: Set<String> = []
    for i in templates.indices {
      for input in templates[i].inputs where !DataName.isObject(input) {
        sets.insert(DataName.set(of: input, in: fileID))
      }
    }
    return sets.filter { !DataName.isUploadSet($0) }.sorted()
  }

  /// With up to this many dependencies, the search for a task's producers costs less than its start.
  private static let cheapDependenciesMax = 64

  /// Whether a `ProducerSearch` may visit many tasks or dependencies for each task.
  var hasCostlyProducers: Bool {
    hasOptionalDependencies
      || arrays.contains {
        dependencyRange(Int($0.entry)).count + outerRange(Int($0.entry)).count > Self.cheapDependenciesMax
      }
  }
}
