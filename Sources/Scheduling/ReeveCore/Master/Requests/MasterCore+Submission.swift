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
    var spec = try withID(spec)
    var warnings = spec.optionWarnings(in: optionContext(of: spec.user, at: now)) + spec.valueWarnings
    applyDefaults(to: &spec)
    try resolveInputSets(of: &spec)
    try state.checkOwner(of: spec)
    if let head = cluster.state.jobs[spec.id, of: spec.user], cluster.state.jobs[head].framework != .batch {
      throw isOfFramework(spec.id)
    }
    let isResumption = spec.hasFiles && !isRepeatedCall(spec)
    if isResumption { try prepareResumption(&spec) }
    spec.role = try cluster.state.role(ofSubmitted: spec, isResumption: isResumption)
    let duplicate = isResumption ? false : try isDuplicate(spec)
    if !duplicate {
      warnings += try cluster.state.messages.checkRule(of: spec)
      let job = try admitted(spec, journalHasSpace: journalHasSpace, at: now)
      if settings.knowsShares { warnings += try cluster.checkForeignInputs(of: spec) }
      if !isDryRun { acceptJob(job, at: now, into: &effects) }
    }
    var submission = Submission(id: spec.id, tasks: spec.count, isDuplicate: duplicate)
    submission.warnings = warnings + cluster.preferenceWarnings(for: spec) + cluster.unitWarnings(for: spec)
    submission.warnings += cluster.state.dependencyWarnings(for: spec)
    return submission
  }

  private func optionContext(of user: String, at now: Now) -> OptionContext {
    let (policy, limits) = (cluster.state.policy, cluster.state.limits)
    var context = OptionContext()
    context.policyName = policy.order.word
    (context.looksAtPriorities, context.looksAtDeadlines) = (policy.uses(.priority), policy.uses(.deadline))
    context.submitted = now.machineWall
    guard !limits.records.isEmpty else { return context }
    context.priorityMax = limits.limits(of: limits[user]).priority ?? .max
    context.hasDefaultTime = limits.defaultTime(of: user) != nil
    context.defaultMemory = limits.defaultMemory(of: user)
    return context
  }

  /// Gives a job without a chosen ID its number. A repeated call gets the number of the first one.
  private func withID(_ spec: JobSpec) throws(Refusal) -> JobSpec {
    let existing = cluster.state.jobs.ids.job(withKey: spec.key)
    let existingID = existing.map { cluster.state.jobs[$0].spec.id }
    if let existing, cluster.state.jobs[existing].spec.user != spec.user {
      throw Refusal(
        .denied,
        field: "key",
        "another user has used the key",
        hint: "use a new key for each job"
      )
    }
    guard spec.id.text.isEmpty else {
      guard let existingID, existingID != spec.id, spec.addition.isEmpty else { return spec }
      throw Refusal(
        .conflict,
        field: "key",
        "the key was already used for job \(existingID.text.quoted)",
        hint: "use a new key for each job"
      )
    }
    var spec = spec
    spec.id = existingID ?? cluster.state.jobs.ids.next
    // The user can only mean an earlier job. Otherwise the job would wait for itself.
    if let external = spec.externalDependencies.first(where: { $0.job == spec.id && !$0.kind.isLenient }) {
      throw Refusal(
        .unknownDependency,
        field: "tasks[\(external.entry)].after",
        "job \(spec.id.text.quoted) not found",
        hint: "submit that job first, or list all jobs with `reeve ps --all`"
      )
    }
    return spec
  }

  /// Whether a known job was submitted by the same call, whose answer was lost.
  private func isRepeatedCall(_ spec: JobSpec) -> Bool {
    guard !spec.key.isEmpty, let head = cluster.state.jobs[spec.id, of: spec.user] else { return false }
    return cluster.state.jobs[head].spec.key == spec.key
  }

  private func admitted(_ spec: JobSpec, journalHasSpace: Bool, at now: Now) throws(Refusal) -> SubmittedJob {
    if let refusal = leadership.isDiskLow || !journalHasSpace ? Self.diskLow : neverFits(spec) {
      throw refusal
    }
    if settings.knowsShares, let refusal = cluster.unknownInput(of: spec) { throw refusal }
    let spec = try cluster.state.settlingDependencies(of: spec)
    try admit(spec)
    var job = try submitted(checkingSecrets(of: spec), at: now.wall)
    // Tasks of frameworks don't get this, because they must keep the shape of their offer.
    job.needsTimeLeft = needsTimeLeft(spec)
    return job
  }

  private mutating func acceptJob(_ job: SubmittedJob, at now: Now, into effects: inout [MasterEffect]) {
    commit(.jobSubmitted(job), into: &effects)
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

  /// Whether the same request has succeeded before. Any other request with a used ID is rejected.
  ///
  /// An equal job isn't enough, because the files that it reads may have changed.
  func isDuplicate(_ spec: JobSpec) throws(Refusal) -> Bool {
    guard spec.addition.isEmpty else { return try knownPart(spec) }
    guard let number = cluster.state.jobs[spec.id, of: spec.user] else { return false }
    guard isRepeatedCall(spec) else {
      throw Refusal(
        .conflict,
        field: "id",
        "job \"\(spec.id)\" already exists",
        hint: "choose another ID, or \(nextStep(with: number))"
      )
    }
    guard cluster.state.jobs[number].spec.isSame(as: spec) else { throw .reusedRequestID }
    return true
  }

  /// The advice for a user who has submitted a job with the ID of this one.
  private func nextStep(with number: JobNumber) -> String {
    let job = cluster.state.jobs[number]
    let id = job.spec.id
    if !cluster.state.jobs.isOver(number) { return "wait for this job with `reeve wait \(id)`" }
    if job.spec.files.isDeleted || job.spec.isOpen {
      return "free this one with `reeve delete --forget \(id)`"
    }
    return "run only the failed and changed tasks with --resume \(id)"
  }

  /// Whether the same tasks were added to an open job before. Different tasks with this name are rejected.
  private func knownPart(_ spec: JobSpec) throws(Refusal) -> Bool {
    guard let head = cluster.state.jobs[spec.id, of: spec.user] else {
      throw cluster.state.noJob(spec.id.text)
    }
    guard let openJob = cluster.state.jobs.open(head) else {
      throw Refusal(
        .conflict,
        field: "job",
        "job \"\(spec.id)\" isn't open",
        hint: "submit a job with --open to add tasks later"
      )
    }
    if let part = openJob.part(named: spec.addition) {
      if cluster.state.jobs[part].spec.isSame(as: spec) { return true }
      throw Refusal(
        .conflict,
        field: "addition",
        "other tasks were already added to job \"\(spec.id)\" as \(spec.addition.quoted)",
        hint: "choose another name for these tasks"
      )
    }
    guard openJob.isOpen else {
      throw Refusal(
        .conflict,
        field: "job",
        "job \"\(spec.id)\" is closed",
        hint: "submit the tasks as a new job"
      )
    }
    if let duplicateName = takenName(among: spec, openJob) {
      throw Refusal(
        .duplicate,
        field: "tasks[\(duplicateName)].id",
        "task \(spec.taskNames[duplicateName].quoted) already exists in job \"\(spec.id)\"",
        hint: "choose another ID"
      )
    }
    return false
  }

  /// First entry whose name is taken in an open job. Names of an array's tasks count, too.
  private func takenName(among spec: JobSpec, _ openJob: OpenJob) -> Int? {
    (0..<spec.entryCount).first { entry in
      let name = spec.taskNames[entry]
      if openJob.location(ofEntry: name) != nil { return true }
      if let (stem, number) = JobSpec.numbered(name), let entryLocation = openJob.location(ofEntry: stem),
        cluster.state.jobs[entryLocation.part].spec.array(ofEntry: entryLocation.entry)?.element(
          ofIndex: number
        ) != nil
      {
        return true
      }
      return spec.array(ofEntry: entry).map { openJob.hasEntry(calledLikeATaskOf: $0, named: name) } ?? false
    }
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
    guard let memoryLimit = template.memoryMax else { return nil }
    var shape = template.shape
    shape.resources.memory = memoryLimit
    var refusal = neverFits(shape, field: field, &nodes)
    refusal?.field = "\(field).memory.max"
    return refusal
  }
}
