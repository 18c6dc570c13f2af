import ReeveModel

// The features that users of Slurm bring along.
extension Workload {
  /// Adds a user whose jobs have Slurm's kinds of dependencies. All users then requeue some of their tasks.
  mutating func addSlurmUser() {
    var targets = submissions.map(\.spec)
    clients.append([])
    let client = clients.count - 1
    if random.chance(0.3) {
      let policy = Request.order(.policy(PolicySetting(.priority, preempts: true)), [])
      clients[client].append(Client.PlannedRequest(request: policy, time: Instant(microseconds: 0)))
    }
    var time = Instant(microseconds: 0)
    var jobs: [FirstSubmission] = []
    for index in 0..<random.within(2...8) {
      let spec = slurmJob(index, after: targets)
      time = time + random.skewedSpan(.zero, .seconds(20))
      let job = FirstSubmission(spec: spec, time: time, client: client, requestIndex: clients[client].count)
      clients[client].append(Client.PlannedRequest(request: .submit(spec), time: time, mayBeRefused: true))
      for feature in [WorkloadFeature.drains, .cancelsJob, .asksWhy] where random.chance(0.2) {
        add(feature, to: job, mustEnd: false)
      }
      targets += [spec, spec, spec]
      jobs.append(job)
    }
    for job in jobs where random.chance(0.3) { update(job, among: jobs) }
    for job in submissions where random.chance(0.4) { requeue(job) }
  }

  /// The first submission of each job that has an ID.
  private var submissions: [FirstSubmission] {
    var ids: Set<JobID> = [JobID("")]
    return clients.indices.flatMap { client in
      clients[client].enumerated().compactMap { index, planned in
        guard case .submit(let spec) = planned.request, ids.insert(spec.id).inserted else { return nil }
        return FirstSubmission(spec: spec, time: planned.time, client: client, requestIndex: index)
      }
    }
  }

  private mutating func slurmJob(_ index: Int, after targets: [JobSpec]) -> JobSpec {
    var spec = JobSpec(id: JobID("slurm\(index)"), name: "script", user: "slurm")
    var template = part(random.within(1...4), of: random.pick(nodes), priority: Self.slurmPriority)
    template.onNodeLoss = random.pick([.requeue, .fail])
    let behaviour = Behaviour(
      milliseconds: Int64(random.within(1...10_000)),
      status: random.pick([0, 0, 1]),
      statusAfterSIGTERM: 0
    )
    spec.append(template, [behaviour])
    spec.isSingleton = random.chance(0.3)
    if random.chance(0.5) {
      let run = TaskArray.IndexRun(
        first: random.pick([0, 1, 2]),
        step: random.pick([1, 2]),
        count: random.pick([1, 3, 4])
      )
      spec.arrays = [TaskArray(entry: 0, runs: [run], parallel: random.pick([0, 0, 1]))]
      if let target = targets.last(where: { $0.user == spec.user && !$0.arrays.isEmpty }) {
        var kind = DependencyKind(isEach: true)
        kind.followsSlurm = true
        spec.externalDependencies = [ExternalDependency(entry: 0, job: target.qualifiedID, kind)]
        return spec
      }
    }
    let areAlternatives = random.chance(0.4)
    for _ in 0..<random.below(4) {
      let target = random.pick(targets)
      var kind = DependencyKind(random.pick(DependencyKind.Condition.allCases))
      kind.isAlternative = areAlternatives
      kind.followsSlurm = random.chance(0.7)
      let task = random.chance(0.3) ? target.taskName(at: 0, TaskLayout(of: target)) : ""
      spec.externalDependencies.append(
        ExternalDependency(entry: 0, job: target.qualifiedID, task: task, kind)
      )
    }
    return spec
  }

  /// Renames a job, or lets it wait for any other one.
  private mutating func update(_ job: FirstSubmission, among jobs: [FirstSubmission]) {
    var update = SettingsChange()
    let other = random.pick(jobs)
    // An earlier singleton that waits for a later one would never start.
    if other.requestIndex > job.requestIndex && jobs.contains(where: \.spec.isSingleton) || random.chance(0.3)
    {
      update.name = random.pick(["script", "other"])
    } else {
      update.dependencies = [
        ExternalDependency(entry: 0, job: other.spec.qualifiedID, DependencyKind(.ended))
      ]
      update.isSingleton = job.spec.isSingleton
    }
    addChange(.update(update), of: TaskSelector(job: job.spec.id), job, within: .seconds(5))
    clients[job.client][clients[job.client].count - 1].mayBeRefused = true
  }

  /// No task has a lower one. The ledger doesn't know how long a priority passes over these dependencies.
  private static let slurmPriority = -3

  private mutating func requeue(_ job: FirstSubmission) {
    let task = job.spec.taskName(at: random.below(job.spec.count), TaskLayout(of: job.spec))
    let selector = TaskSelector(job: job.spec.id, task: random.chance(0.5) ? task : nil)
    // Only a cancel ends some jobs, so their new series would last forever.
    let mayNeverFit =
      job.spec.mayWaitForNodes || job.spec.templates.contains { $0.resources == Self.tooLarge }
    let endsByItself = job.spec.user == "slurm" || !isEndless(job.spec) && !mayNeverFit
    let command = OperatorCommand.requeue(alsoEnded: endsByItself && random.chance(0.3))
    addChange(command, of: selector, job, within: .seconds(20))
  }
}
