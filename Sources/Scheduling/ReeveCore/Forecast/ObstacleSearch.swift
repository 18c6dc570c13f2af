import ReeveModel

/// Finds out why tasks still wait at the end of a forecast.
struct ObstacleSearch {
  enum Stop { case budget, horizon, idle }

  /// Whether the master could use all of its nodes.
  var isComplete = true
  private var cluster: Cluster
  /// The attempts without a run time, the largest first.
  private let endless: [(task: TaskNumber, job: JobNumber, node: Int?, hasGPUs: Bool)]
  private let started: [TaskNumber: Forecast.Row]
  private let stop: Stop
  private let now: Now
  private var suitability = SuitabilityCache()
  private var estimates: [TaskNumber: Forecast.Estimate] = [:]
  private var budget = WorkBudget()

  init(
    in cluster: Cluster,
    endless: [(task: TaskNumber, attempt: ActiveTask)],
    started: [TaskNumber: Forecast.Row],
    stop: Stop,
    at now: Now
  ) {
    self.cluster = cluster
    self.started = started
    self.stop = stop
    self.now = now
    let sized = endless.map {
      (task: $0.task, attempt: $0.attempt, size: cluster.state.holdings[$0.attempt.template.index].resources)
    }
    self.endless = sized.sorted {
      ($1.size.standard.cpuMillis, $0.task) < ($0.size.standard.cpuMillis, $1.task)
    }.map {
      (
        $0.task, $0.attempt.job, cluster.nodes.index(of: $0.attempt.node, in: $0.attempt.rack),
        $0.size.hasGPUs
      )
    }
  }

  /// The tasks that wait. `made` is the time of the snapshot.
  mutating func waitingRows(since made: WallTime) -> [Forecast.Row] {
    var rows: [Forecast.Row] = []
    for job in cluster.state.jobs.jobs where job.counts.unfinished > 0 {
      job.forEachRun(in: 0..<job.count) { state, _, indices in
        var rest = indices
        while !state.isTerminal, state != .running, let first = rest.first {
          var end = rest.upperBound
          var estimate = Forecast.Estimate.notBefore(stop == .budget ? now.wall : made)
          if !budget.isExhausted {
            end = min(end, job.layout.indices(ofEntry: job.layout.entry(at: first)).upperBound)
            end = state == .assigned ? first + 1 : job.end(ofTasksLike: first, before: end)
            estimate = self.estimate(of: job.task(first)) ?? .notBefore(made)
          }
          rows.append(
            Forecast.Row(tasks: job.run(first..<end), span: Forecast.Span(start: estimate, end: estimate))
          )
          // The master hasn't heard of this start yet.
          if state == .assigned, end == first + 1, started[job.task(first)] != nil { rows.removeLast() }
          rest = end..<rest.upperBound
        }
      }
    }
    return rows
  }

  /// Follows the dependencies of a task to one that waits for something else. `nil`: it waits for absent nodes.
  private mutating func estimate(of task: TaskNumber) -> Forecast.Estimate? {
    var path = [task]
    var last = task
    while budget.spend(items: 16), estimates[last] == nil, let ancestor = unfinishedDependency(of: last) {
      path.append(ancestor)
      last = ancestor
    }
    guard !budget.isExhausted, let estimate = estimates[last] ?? obstacle(of: last) else { return nil }
    for task in path { estimates[task] = estimate }
    return estimate
  }

  private mutating func unfinishedDependency(of task: TaskNumber) -> TaskNumber? {
    let job = cluster.state.jobs[cluster.state.jobs.job(of: task)]
    let index = job.taskIndex(task)
    let entry = job.layout.entry(at: index)
    let run = job.states.run(in: index..<index + 1)
    guard run.state == .blocked, !run.isHeld else { return nil }
    var targets = job.eachDependencies(ofEntry: entry).map { cluster.state.jobs.target(of: index, along: $0) }
    if let other = cluster.state.singletons.obstacle(to: job.number, in: cluster.state.jobs) {
      targets.append(.whole(other))
    }
    for edge in job.spec.dependencyRange(entry) where !job.spec.dependencyKind(edge).isEach {
      targets.append(
        ExternalTarget(job.layout.indices(ofEntry: Int(job.spec.dependencies[edge])), of: job.number)
      )
    }
    for i in job.spec.outerRange(entry) {
      let kind = job.spec.externalDependencies[i].kind
      let target = job.externalTargets[i]
      if !kind.isEach, !cluster.state.isMet(kind.condition, by: target) { targets.append(target) }
    }
    budget.spend(items: targets.count)
    for target in targets where cluster.state.jobs.has(target.job) {
      for part in target.isWhole ? cluster.state.jobs.parts(of: target.job) : [target.job] {
        let indices = target.isWhole ? 0..<cluster.state.jobs[part].count : target.indices
        budget.spend(items: 1, steps: indices.count / 16)
        if let first = cluster.state.jobs[part].firstUnfinished(in: indices) {
          return cluster.state.jobs[part].task(first)
        }
      }
    }
    return nil
  }

  private mutating func obstacle(of task: TaskNumber) -> Forecast.Estimate? {
    let job = cluster.state.jobs.job(of: task)
    let index = cluster.state.jobs[job].taskIndex(task)
    let run = cluster.state.jobs[job].states.run(in: index..<index + 1)
    if cluster.state.active[task] != nil {
      guard let end = started[task]?.span.end else { return stop == .budget ? .notBefore(now.wall) : nil }
      return max(end, .notBefore(now.wall))
    }
    let template = cluster.state.templates[cluster.state.template(of: task).index]
    let shape = template.shape
    if run.isHeld || cluster.exceedsLimit(task, in: job) { return .never }
    // A task that is still blocked waits for the closing of a job.
    guard run.state == .queued, isComplete else { return nil }
    if let begin = template.beginTime, now.machineWall < begin { return .notBefore(begin) }
    if cluster.state.pools.table.canRun(shape) { return nil }
    // The copy can't know when nodes accept this user again.
    if cluster.state.barConstraint(of: cluster.state.template(of: task)) != nil { return nil }
    let number = cluster.shapes.number(of: shape)
    let suitable = suitability.suitableNodes(for: number, in: cluster).members()
    budget.spend(steps: 4 * cluster.nodes.rows.count)
    if suitable.count < shape.nodes, cluster.state.registry.windows.isEmpty { return .never }
    guard stop != .budget else { return .notBefore(now.wall) }
    return blocker(of: shape, in: job, on: suitable).map { .unknown($0) }
      ?? (stop == .idle ? .never : .notBefore(now.wall))
  }

  private mutating func blocker(of shape: Shape, in job: JobNumber, on suitable: [Int]) -> TaskNumber? {
    budget.spend(steps: 4 * endless.count)
    let needs = TaskNeeds(shape.resources, shape.placement)
    let jobs = cluster.state.jobs
    let full = Set(suitable.filter { cluster.nodes.rooms[$0].count(of: needs) == 0 })
    guard suitable.count - full.count < shape.nodes else {
      // There is room, so a limit or a reservation keeps the task back.
      let related =
        endless.first { $0.job == job } ?? endless.first { jobs.user(of: $0.job) == jobs.user(of: job) }
      return (related ?? endless.first)?.task
    }
    let inTheWay = endless.lazy.filter { full.contains($0.node ?? -1) }
    let needsGPUs = shape.amounts.hasGPUs
    return (inTheWay.first { $0.hasGPUs || !needsGPUs } ?? inTheWay.first)?.task
  }
}
