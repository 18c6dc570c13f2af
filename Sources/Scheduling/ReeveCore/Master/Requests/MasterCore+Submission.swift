import ReeveModel

extension MasterCore {
  mutating func submit(
    _ spec: JobSpec,
    for request: RequestNumber,
    journalHasSpace: Bool,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    do throws(Refusal) {
      let spec = try state.checkingOverlap(of: spec)
      let submission = try submit(spec, journalHasSpace: journalHasSpace, at: now, into: &effects)
      effects.append(.submitted(request, .success(submission)))
    } catch { effects.append(.submitted(request, .failure(error))) }
  }

  /// With `isDryRun`, the job is only checked.
  mutating func submit(
    _ spec: JobSpec,
    journalHasSpace: Bool = true,
    isDryRun: Bool = false,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Submission {
    var spec = try cluster.state.withID(spec)
    var warnings = spec.optionWarnings(in: optionContext(of: spec.user, at: now)) + spec.valueWarnings
    applyDefaults(to: &spec)
    let isRepeated =
      spec.addition.isEmpty ? state.isRepeatedCall(spec) : state.addition(namedLike: spec) != nil
    if !isRepeated { warnings += try cluster.complete(&spec) }
    try resolveInputSets(of: &spec)
    try state.checkOwner(of: spec)
    if let head = cluster.state.jobs[spec.id, of: spec.user], cluster.state.jobs[head].framework != .batch {
      throw isOfFramework(spec.id)
    }
    let isResumption = spec.hasFiles && !cluster.state.isRepeatedCall(spec)
    if isResumption { try cluster.state.prepareResumption(&spec) }
    spec.role = try cluster.state.role(ofSubmitted: spec, isResumption: isResumption)
    let duplicate = isResumption ? false : try cluster.state.isDuplicate(spec)
    if !duplicate {
      warnings += try cluster.state.messages.checkRule(of: spec)
      let resolved = try state.resolvingSlurmDependencies(of: spec)
      if let unknown = resolved.unknown { warnings.append(unknown.unknownTargetWarning) }
      let job = try admitted(resolved.spec, journalHasSpace: journalHasSpace, at: now)
      if settings.knowsDataSets { warnings += try cluster.checkForeignInputs(of: spec) }
      if !isDryRun { try acceptJob(job, at: now, into: &effects) }
    }
    var submission = Submission(id: spec.id, tasks: spec.count, isDuplicate: duplicate)
    submission.warnings = warnings + cluster.preferenceWarnings(for: spec) + cluster.unitWarnings(for: spec)
    return submission
  }

  private func optionContext(of user: String, at now: Now) -> OptionContext {
    let policy = cluster.state.policy
    let limits = cluster.state.limits
    var context = OptionContext()
    context.policyName = policy.order.word
    context.looksAtPriorities = policy.uses(.priority)
    context.looksAtDeadlines = policy.uses(.deadline)
    context.submitted = now.machineWall
    guard !limits.records.isEmpty else { return context }
    context.priorityMax = limits.limits(of: limits[user]).priority ?? .max
    context.hasDefaultTime = limits.defaultTime(of: user) != nil
    context.defaultMemory = limits.defaultMemory(of: user)
    return context
  }

  private func admitted(_ spec: JobSpec, journalHasSpace: Bool, at now: Now) throws(Refusal) -> SubmittedJob {
    if let refusal = leadership.isDiskLow || !journalHasSpace ? Self.diskLow : neverFits(spec) {
      throw refusal
    }
    if settings.knowsDataSets, let refusal = cluster.unknownInput(of: spec) { throw refusal }
    try admit(spec)
    var job = try submitted(checkingSecrets(of: spec), at: now.wall)
    // Tasks of frameworks don't get this, because they must keep the shape of their offer.
    job.needsTimeLeft = needsTimeLeft(spec)
    return job
  }

  private mutating func acceptJob(_ job: SubmittedJob, at now: Now, into effects: inout [MasterEffect])
    throws(Refusal)
  {
    if state.limits.records[job.spec.user]?.isOrdinary == true {
      try usage.serials.charge(job.spec, at: now.boot)
    }
    commit(.jobSubmitted(job), into: &effects)
    // Reused tasks may have unsynced files on a node that is away.
    if job.spec.hasFiles { queue.powerCuts.needsReview = true }
    // Subscribers of an open job are notified about added tasks.
    markJobChanged(cluster.state.jobs[job.number].head)
    if !job.spec.externalDependencies.isEmpty || job.spec.hasFiles && job.spec.hasDependencies {
      endUnmeetable(in: job.number, at: now.wall, into: &effects)
    }
  }

  /// Template numbers have 31 bits. The rest of them is left for resized tasks.
  private static let numbersMax = 2_000_000_000

  /// Numbers a job that is about to be added.
  func submitted(
    _ spec: JobSpec,
    constraints: [AttributeConstraint] = [],
    at wall: WallTime
  ) throws(Refusal) -> SubmittedJob {
    guard
      max(cluster.state.jobs.next.index, cluster.state.templates.end + spec.templates.count) < Self.numbersMax
    else {
      throw Refusal(
        .tooLarge,
        field: "job",
        "the cluster has used all its \(Self.numbersMax) numbers for jobs or task settings",
        hint: "ask an operator to start a new cluster"
      )
    }
    return SubmittedJob(
      number: cluster.state.jobs.next,
      firstTask: cluster.state.jobs.nextTask,
      firstTemplate: cluster.state.nextTemplate,
      submitted: wall,
      spec: spec,
      externalTargets: try cluster.state.externalTargets(of: spec),
      constraints: constraints
    )
  }

  func isOfFramework(_ id: JobID) -> Refusal {
    Refusal(
      .conflict,
      field: "job",
      "job \"\(id)\" belongs to a framework, so only the framework can add tasks",
      hint: "choose another ID, or end the framework with `reeve cancel \(id)`"
    )
  }

  static let diskLow = Refusal(
    .unavailable,
    field: "disk",
    "the master's disk or its etcd is nearly full, so no jobs are accepted or started",
    hint: "free space in the master's data directory or in etcd, and try again; running tasks continue"
  )

  /// Finds a task that fits no node. `nil`: all tasks fit, or no node is known yet.
  private func neverFits(_ spec: JobSpec) -> Refusal? {
    guard !spec.mayWaitForNodes else { return nil }
    var nodes = NodeFeasibility(of: cluster)
    let templates = needsTimeLeft(spec) ? spec.templates.map(\.needingTimeLeft) : spec.templates
    // Only a refusal needs the task's index, whose search can examine all tasks.
    for (templateIndex, template) in templates.enumerated()
    where neverFits(template, field: "", &nodes) != nil {
      let task = spec.taskTemplates.firstIndex(of: UInt32(templateIndex)) ?? 0
      guard var refusal = neverFits(template, field: "tasks[\(task)]", &nodes) else { continue }
      refusal.hint += "; to wait for such a node, use --allow-pending"
      return refusal
    }
    return nil
  }

  /// Checks the shape of a template, and its maximum memory after retries.
  private func neverFits(_ template: TaskTemplate, field: String, _ nodes: inout NodeFeasibility) -> Refusal?
  {
    if let refusal = neverFits(template.shape, field: field, &nodes) {
      guard let container = template.container else { return refusal }
      let field = "\(field).\(container.constraintKey)"
      if let refusal = poolLacks(container.constraint, of: template.shape, field: field) { return refusal }
      return (nodes.haveAllReported ? nodes.lacksDriver(for: container.constraint, field: field) : nil)
        ?? refusal
    }
    guard template.memoryMax != nil else { return nil }
    var refusal = neverFits(template.grownShape, field: field, &nodes)
    refusal?.field = "\(field).memory.max"
    return refusal
  }
}
