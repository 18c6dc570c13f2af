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
    for index in 0..<random.within(2...8) {
      let spec = slurmJob(index, after: targets)
      time = time + random.skewedSpan(.zero, .seconds(20))
      let job = FirstSubmission(spec: spec, time: time, client: client, requestIndex: clients[client].count)
      clients[client].append(Client.PlannedRequest(request: .submit(spec), time: time, mayBeRefused: true))
      for feature in [WorkloadFeature.drains, .cancelsJob, .asksWhy] where random.chance(0.2) {
        add(feature, to: job, mustEnd: false)
      }
      targets += [spec, spec, spec]
    }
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
    let areAlternatives = random.chance(0.4)
    for _ in 0..<random.below(4) {
      let target = random.pick(targets)
      var kind = DependencyKind(random.pick(DependencyKind.Condition.allCases))
      kind.isAlternative = areAlternatives
      kind.isLenient = random.chance(0.7)
      let task = random.chance(0.3) ? target.taskName(at: 0, TaskLayout(of: target)) : ""
      spec.externalDependencies.append(
        ExternalDependency(entry: 0, job: target.qualifiedID, task: task, kind)
      )
    }
    return spec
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
