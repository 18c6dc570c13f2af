import ReeveModel

extension MasterCore {
  mutating func reply(
    to query: Query,
    for request: RequestNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    enqueueReadyTasks(at: now)
    if leadership.isLeading, query.needsShares {
      allocator.weighAccounts(includesAll: true, cluster, &queue, frameworks)
    }
    effects.append(.answered(request, answer(query, at: now)))
  }

  func answer(_ query: Query, at now: Now) -> Answer {
    switch query {
    case .jobs(let filter): listJobs(filter, at: now)
    case .tasks(let filter): listTasks(filter, at: now)
    case .spans(let query): .spans(spans(for: query, at: now))
    case .queue(let limit): listQueue(limit, at: now)
    case .nodes: .nodes(nodeViews(withImages: false))
    case .images: .nodes(nodeViews(withImages: true))
    case .nodeLoads: .nodes(cluster.addingLoads(to: nodeViews(withImages: false)))
    case .sharingNodes: .share(.shares(cluster.sharingNodes))
    case .racks: .racks(cluster.rackViews)
    case .policy: .policy(cluster.state.policy)
    case .explain(let selector): explain(selector, at: now)
    case .explainTask(let task) where cluster.state.state(of: task) == nil:
      .refused(Refusal(.notFound, field: "task", "the task's job was forgotten meanwhile"))
    case .explainTask(let task): .explained(withPriority(explain(task, at: now)))
    case .waitingJobs(let job, let limit, let onlyStuck):
      waitingJobs(job, limit: limit, onlyStuck: onlyStuck, at: now)
    case .frameworks: .frameworks(frameworkViews(at: now.boot))
    case .offers: .offers(allocation.offerViews(at: now.boot))
    case .roles: .roles(allocation.roleViews(with: usage, at: now.boot))
    case .users: .users(userViews(named: nil, at: now))
    case .user(let name): .users(userViews(named: name, at: now))
    case .schedules(let key, let limit, let runs):
      .schedules(scheduleViews(from: key, limit: limit, runs: runs))
    case .overview: .overview(overview(at: now.wall))
    case .usage(let includesRunning):
      .usage(includesRunning ? state.ledger(withRunningAttemptsAt: now.wall) : state.ledger)
    case .pools: .pools(membership.scaler.view(at: now))
    case .channels: .channels(cluster.state.messages.channels)
    case .messages(let filter): .messages(cluster.state.messages.messages(matching: filter))
    case .fileNeeds(let jobs, let withInputs):
      .fileNeeds(
        state.fileNeeds(of: jobs, withInputs: withInputs, keptFor: settings.keepFinished, at: now.wall)
      )
    }
  }

  // Limits for one page, so that a single query doesn't delay others. A page takes at most 2 ms.
  private static let examinedMax = 100_000
  /// The work of a list of jobs. Passing over a job is one step.
  private static let jobStepsMax = 50_000
  private static let progressSteps = 10
  private static let jobsMax = 5_000
  private static let tasksMax = 5_000
  private static let detailedMax = 500

  private func listJobs(_ filter: Query.JobFilter, at now: Now) -> Answer {
    if let id = filter.job {
      guard let number = cluster.state.jobs[id] else { return .refused(cluster.state.noJob(id.text)) }
      return .jobs([progress(of: number)], next: 0)
    }
    let limit = min(max(1, filter.limit), Self.jobsMax)
    let recentSince = WallTime(microseconds: now.wall.microseconds - settings.recent.microseconds)
    guard !filter.isBySize else {
      let sizes = cluster.jobsBySize.lazy.filter {
        state.jobs.mayMatch($0.job, filter, recentSince: recentSince)
      }
      return .jobs(sizes.prefix(limit).map { progress(of: $0.job, holding: $0.held) }, next: 0)
    }
    var budget = WorkBudget(steps: Self.jobStepsMax)
    var matchingJobs: [JobProgress] = []
    var last = JobNumber(0)
    for number in state.jobs.candidates(for: filter) {
      guard matchingJobs.count < limit, budget.spend(steps: 1) else {
        return .jobs(matchingJobs, next: UInt64(last.rawValue))
      }
      last = number
      guard state.jobs.mayMatch(number, filter, recentSince: recentSince) else { continue }
      budget.spend(steps: Self.progressSteps)
      let progress = progress(of: number)
      if filter.state == nil || filter.state == progress.shown { matchingJobs.append(progress) }
    }
    return .jobs(matchingJobs, next: 0)
  }

  private func progress(of number: JobNumber, holding held: ResourceSet) -> JobProgress {
    var progress = progress(of: number)
    progress.occupancy = Occupancy(reserved: held, of: cluster.total)
    return progress
  }

  func progress(of number: JobNumber) -> JobProgress {
    let job = cluster.state.jobs[number]
    var progress = JobProgress(
      id: job.spec.id,
      name: job.spec.name,
      user: job.spec.user,
      labels: job.spec.labels,
      submitted: job.submitted,
      ended: cluster.state.jobs.ended(number),
      counts: cluster.state.jobs.counts(of: number)
    )
    if progress.ended != .none {
      progress.reasons = cluster.state.jobs.reasons(of: number)
      progress.reuser = cluster.state.jobs.reusers(of: number).last.map { cluster.state.jobs[$0].spec.id }
      let until = progress.ended.microseconds + settings.keepFinished.microseconds
      if !job.spec.files.isDeleted { progress.keptUntil = WallTime(microseconds: min(until, Limits.bytes)) }
    }
    progress.number = number
    progress.serial = job.serial
    progress.comment = job.spec.notes.comment
    progress.role = cluster.state.role(ofJob: number)
    progress.locality = job.locality
    progress.usage = job.usage
    progress.repeats = cluster.state.repeatCounts(of: number)
    progress.dataWarnings = cluster.state.pinnedVersions[number]?.warnings ?? []
    progress.isOpen = cluster.state.jobs.open(number)?.isOpen ?? false
    progress.isStopped = cluster.state.jobs.open(number)?.isStopped ?? false
    if cluster.state.jobs.open(number)?.isCompleted == true { progress.outcome = .completed }
    if job.framework != .batch {
      progress.framework = cluster.state.frameworks[job.framework].info.id
      let end = cluster.state.frameworks[job.framework].end
      progress.outcome = end?.outcome
      progress.work = end?.progress ?? frameworks.progress[job.framework]
    }
    if progress.counts[.cancelled] > 0, !cluster.state.cancellations.isEmpty {
      progress.cancelledBy = cluster.state.cancellations.users(of: cluster.state.jobs.parts(of: number))
    }
    if progress.counts[.failed] > 0 {
      progress.dependencyFailures = state.jobs.dependencyFailures(of: number)
    }
    for run in cluster.state.writes.marked.runs(in: .whole(number), cluster.state.jobs) {
      progress.hitByPowerCut += run.taskIndices.count
    }
    if progress.counts.total == 1, progress.ended != .none, progress.outcome == nil {
      let parts = cluster.state.jobs.parts(of: number).map { cluster.state.jobs[$0] }
      let last = parts.first { $0.count == 1 }?.lastEnd ?? LastEnd()
      progress.reason = last.reason
      progress.status = last.status
    }
    return progress
  }

  private func listTasks(_ filter: Query.TaskFilter, at now: Now) -> Answer {
    let viewsMax = filter.details ? Self.detailedMax : Self.tasksMax
    var page = TaskPage(after: filter.after, limit: min(max(1, filter.limit), viewsMax))
    do throws(Refusal) {
      if filter.onlyActive {
        let active = runs(try cluster.state.select(filter.selector).get()) { state, _ in state.hasAttempt }
        return .tasks(views(of: Array(active.tasks.prefix(filter.limit))), next: 0)
      }
      if let node = filter.node {
        try cluster.state.select(filter.selector, on: node, onto: &page)
      } else {
        try cluster.state.select(filter.selector, onto: &page)
      }
    } catch { return .refused(error) }
    var shownTasks = ShownTasks(page.runs.taskCount, reasons: pendingReasons(at: now))
    for run in page.runs {
      let tasks = (run.first.rawValue..<run.end.rawValue).lazy.map { TaskNumber($0) }
      let job = cluster.state.jobs.job(of: run.first)
      show(tasks, of: cluster.state.jobs[job], details: filter.details, in: &shownTasks)
      if shownTasks.isFull, let last = shownTasks.views.last {
        return .tasks(shownTasks.views, next: last.number.rawValue)
      }
    }
    return .tasks(shownTasks.views, next: page.next)
  }

  private func listQueue(_ limit: Int, at now: Now) -> Answer {
    let limit = min(max(1, limit), 10_000)
    var shownTasks = ShownTasks(limit, reasons: pendingReasons(at: now))
    // The queue can contain any number of held or cancelled tasks.
    var scanBudget = Self.examinedMax
    // A task whose priority was changed and restored is in the queue twice.
    var seenTasks: Set<TaskNumber> = []
    for (run, shape) in queue.ready.first(limit) {
      guard scanBudget > 0, shownTasks.views.count < limit, !shownTasks.isFull else { break }
      let readiness = queue.readiness(as: shape, in: cluster)
      var ready: [TaskNumber] = []
      for number in run.first.rawValue..<run.first.rawValue + UInt64(run.count) {
        if scanBudget == 0 || shownTasks.views.count + ready.count == limit { break }
        scanBudget -= 1
        if readiness.isReady(TaskNumber(number), run), seenTasks.insert(TaskNumber(number)).inserted {
          ready.append(TaskNumber(number))
        }
      }
      show(ready, of: cluster.state.jobs[run.job], details: false, in: &shownTasks)
    }
    return .tasks(shownTasks.views, next: 0)
  }

  func view(of task: TaskNumber, in job: JobNumber, details: Bool) -> TaskView {
    let job = cluster.state.jobs[job]
    let taskIndex = job.taskIndex(task)
    var view = state.commonView(of: job.template(at: taskIndex), in: job)
    var lookup = details ? DetailLookup() : nil
    fill(&view, taskIndex, of: job, &lookup)
    return view
  }

  private func show(
    _ tasks: some Sequence<TaskNumber>,
    of job: Job,
    details: Bool,
    in shownTasks: inout ShownTasks
  ) {
    // The template of the previous task. Adjacent tasks mostly share one.
    var templateView: (template: TemplateNumber, view: TaskView)?
    var lookup = details ? DetailLookup() : nil
    for task in tasks {
      if shownTasks.isFull { return }
      let taskIndex = job.taskIndex(task)
      let template = job.template(at: taskIndex)
      if let templateView, templateView.template == template {
        shownTasks.views.append(templateView.view)
      } else {
        let view = state.commonView(of: template, in: job)
        templateView = (template, view)
        shownTasks.views.append(view)
        shownTasks.countCommon(of: view)
      }
      if !state.limits.sizes.isEmpty, let size = state.limits.sizes[task] {
        shownTasks.views[shownTasks.views.count - 1].resources = size.resources
      }
      fill(&shownTasks.views[shownTasks.views.count - 1], taskIndex, of: job, &lookup)
      shownTasks.addReason(at: taskIndex, of: job)
      shownTasks.countDetails(steps: lookup?.steps ?? 0)
    }
  }

  /// Adds the values of one task. `lookup` is `nil` if its details aren't requested.
  private func fill(_ view: inout TaskView, _ taskIndex: Int, of job: Job, _ lookup: inout DetailLookup?) {
    view.number = job.task(taskIndex)
    view.name = job.name(at: taskIndex)
    view.state = job.states[taskIndex]
    if job.spec.hasFiles { fillOrigin(of: &view, taskIndex, in: job.spec) }
    if let array = job.layout.array(at: taskIndex) {
      let element = taskIndex - job.layout.arrays[array].start
      view.index = job.spec.arrays[array].index(element)
      if let value = job.spec.arrays[array].value(at: element) { view.shortValue = TaskView.shortened(value) }
    }
    if job.isForSlurm { cluster.state.nameOutputFiles(of: &view) }
    view.priority = job.priority(at: taskIndex)
    view.isHeld = job.states.isHeld(taskIndex)
    view.isHitByPowerCut = cluster.state.writes.marked.has(taskIndex, of: job.number)
    view.isInBackOff = view.state == .queued && queue.backoffs.contains(view.number)
    if !view.state.isTerminal {
      fillAttempt(of: &view)
    } else if let unstartedEnds = job.unstartedEnds[taskIndex] {
      view.reason = unstartedEnds.reason
      view.ended = unstartedEnds.at
    }
    guard lookup != nil else { return }
    view.details = details(of: job, taskIndex)
    lookup?.complete(&view, taskIndex, of: job.number, in: cluster.state)
  }

  private func fillAttempt(of view: inout TaskView) {
    if let retryState = cluster.state.retryStates[view.number] {
      view.attempts = Int(retryState.attempts)
      view.reason = retryState.reason
      view.status = retryState.status
    }
    guard view.state.hasAttempt, let activeTask = cluster.state.active[view.number] else { return }
    view.attempt = activeTask.attempt
    view.attempts += 1
    view.started = activeTask.started
    view.awaitsNode = cluster.state.awaited[view.number] != nil
    view.rack = cluster.state.registry[activeTask.rack].name
    if cluster.state.registry.has(activeTask.node) {
      view.node = cluster.state.registry[activeTask.node].name
    }
    cluster.addWait(of: activeTask, to: &view)
  }

  private func nodeViews(withImages: Bool) -> [NodeView] {
    let allocation = allocation
    return cluster.nodeViews.map { view in
      var view = view
      if !withImages { view.status.images = nil }
      view.windows = cluster.state.registry.windows[view.status.number] ?? []
      view.plannedFor = allocation.plannedOwner(of: view.status.number)
      return view
    }
  }
}

extension Query {
  /// Whether the answer may depend on the current shares. Their computation visits all users.
  var needsShares: Bool {
    switch self {
    case .jobs, .tasks, .spans, .waitingJobs, .overview, .nodes, .racks, .policy, .fileNeeds, .sharingNodes:
      false
    default: true
    }
  }
}
