import ReeveModel

/// The changes that an update makes to a job and to the templates of its tasks.
struct UpdatePlan {
  let job: JobNumber
  private(set) var change = ResourceChange()
  /// The tasks that get `change`.
  private(set) var pending: [TaskRange] = []
  /// The tasks that get only its variables.
  private(set) var running: [TaskRange] = []
  private(set) var amendment: JobAmendment?
  /// An upper bound of the memory for new texts and dependencies.
  private(set) var addedBytes = 0

  var changeOfRunning: ResourceChange {
    var partial = ResourceChange()
    partial.variables = change.variables.filter { $0.name != SlurmVariable.partition.rawValue }
    return partial
  }

  /// `tasks` are unfinished, and there is at least one.
  init(_ update: SettingsChange, of tasks: [TaskRange], in cluster: Cluster) throws(Refusal) {
    let jobs = cluster.state.jobs
    let parts = jobs.taskIndices(of: tasks)
    job = parts[0].job
    guard parts.count == 1, !jobs[job].isOfOpenJob else {
      throw Self.conflict("selectors", "only the tasks of one closed job can be updated together")
    }
    func selected(where isWanted: (TaskState) -> Bool) -> [TaskRange] {
      parts[0].1.flatMap { jobs[parts[0].job].runs(in: $0) { state, _ in isWanted(state) } }
    }
    // A rack may start an assigned task at any moment.
    let waiting = selected { $0 == .blocked || $0 == .queued }
    if update.affectsStart, waiting.isEmpty || !selected(where: { $0 == .assigned }).isEmpty {
      throw Self.conflict("selectors", "job \"\(jobs[job].spec.id)\" is no longer pending")
    }
    let isWholeJob = tasks.taskCount == jobs[job].counts.unfinished
    try planAmendment(update, isWholeJob: isWholeJob, in: cluster.state)
    if jobs[job].isForSlurm { change.variables = update.variables }
    change.beginTime = update.beginTime
    change.constraints =
      update.excludedNodes.map { [AttributeConstraint("node", in: $0, isNegated: true)] } ?? []
    if let partition = update.partition {
      change.constraints.append(try cluster.constraint(forPartition: partition))
    }
    if !change.isEmpty { pending = waiting }
    if !changeOfRunning.isEmpty { running = selected { $0.hasAttempt } }
  }

  private mutating func planAmendment(_ update: SettingsChange, isWholeJob: Bool, in state: ClusterState)
    throws(Refusal)
  {
    let renames = update.name != nil || update.comment != nil
    if !state.jobs[job].isForSlurm, update.account != nil || update.qos != nil || renames && !isWholeJob {
      throw Self.conflict(
        "selectors",
        "only the tasks of a script for Slurm have their own name, account or QOS"
      )
    }
    if update.dependencies != nil, !isWholeJob {
      throw Self.conflict("dependencies", "the tasks of an array share their dependencies")
    }
    let isArray = state.jobs[job].spec.arrays.count == 1 && state.jobs[job].framework == .batch
    if update.parallel != nil, !isWholeJob || !isArray {
      throw Self.conflict("max_parallel", "only a whole job with one array has a limit for parallel tasks")
    }
    addedBytes = update.variables.reduce(0) { $0 + $1.value.utf8.count }
    guard isWholeJob, renames || update.dependencies != nil || update.parallel != nil else { return }
    amendment = try state.amendment(of: job, by: update)
    amendment?.parallel = update.parallel
    var spec = state.jobs[job].spec
    amendment?.apply(to: &spec)
    if update.parallel != nil { try spec.validateWork() }
    addedBytes += max(0, spec.storedBytes - state.jobs[job].spec.storedBytes)
  }

  private static func conflict(_ field: String, _ problem: String) -> Refusal {
    Refusal(.conflict, field: field, problem, hint: "name a whole job that is pending")
  }
}
