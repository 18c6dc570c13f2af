import ReeveModel

// Adds attempts to the ledger, and to the sum of their job.
extension ClusterState {
  /// Attempts of one template on one day. They are added together, because the ledger compares names.
  private struct UsageRun {
    let job: JobNumber
    let template: TemplateNumber
    let day: Int64
    /// The mean amounts beyond the request.
    let excess: UsageSum.ResourceTime
    var seconds = 0.0
    var wastedSeconds = 0.0
    var usedCPU = 0.0
    var usedMemory = 0.0
    var busyGPUSeconds = 0.0
    var idleGPUSeconds = 0.0
  }

  /// A node's clock may be this far off. A time beyond that shows that the clock was set during the attempt.
  fileprivate static var skewMicroseconds: Int64 { 7 * UsagePeriod.dayMicroseconds }

  /// An attempt joins one of this many latest runs, so that the tasks of an array share their days.
  private static var joinedRunsMax: Int { 32 }

  /// Counts attempts. `body` ends one, and returns it.
  @inline(__always) mutating func endAttempts(
    _ ends: [TaskEnd],
    _ body: (inout ClusterState, TaskEnd) -> ActiveTask
  ) {
    var runs: [UsageRun] = []
    // The span avoids a copy of each element.
    let ends = ends.span
    for i in ends.indices {
      let size: AttemptSize? = limits.sizes.isEmpty ? nil : limits.sizes[ends[i].task]
      let attempt = body(&self, ends[i])
      addUsage(of: ends[i], attempt, size: size, to: &runs)
    }
    record(runs)
  }

  /// The ledger with the requests of the running attempts so far. Their measured usage arrives with their end.
  func ledger(withRunningAttemptsAt now: WallTime) -> UsageLedger {
    var runs: [UsageRun] = []
    for task in active.keys.sorted() {
      guard let attempt = active[task] else { continue }
      let end = TaskEnd(
        attempt: attempt.attempt,
        task: task,
        reason: .none,
        started: attempt.started,
        ended: now
      )
      addUsage(of: end, attempt, size: limits.sizes[task], to: &runs)
    }
    var current = ledger
    for run in runs { add(sum(of: run), of: run, to: &current) }
    return current
  }

  /// Counts the current attempt of a task as lost. The factor -1 takes this back.
  mutating func countLoss(
    of task: TaskNumber,
    from started: WallTime,
    to lost: WallTime,
    times factor: Double
  ) {
    guard let attempt = active[task] else { return }
    let end = TaskEnd(attempt: attempt.attempt, task: task, reason: .nodeLost, started: started, ended: lost)
    var runs: [UsageRun] = []
    addUsage(of: end, attempt, size: limits.sizes[task], times: factor, to: &runs)
    record(runs)
  }

  /// Divides an attempt among its days.
  private func addUsage(
    of end: TaskEnd,
    _ attempt: ActiveTask,
    size: AttemptSize?,
    times factor: Double = 1,
    to runs: inout [UsageRun]
  ) {
    guard end.started > .none, end.ended > end.started else { return }
    let submitted = jobs[attempt.job].submitted.microseconds
    let dayLength = UsagePeriod.dayMicroseconds
    var last = max(end.ended.microseconds, submitted)
    let longest = min(last - max(0, submitted - Self.skewMicroseconds), Limits.timeLimit.microseconds)
    let length = min(end.ended.microseconds - end.started.microseconds, longest)
    let first = last - length
    var memory = Double(end.usage.memoryPeak)
    if holdings[attempt.template.index].isGang, let members = end.detail?.members {
      memory = members.reduce(0) { $0 + Double($1.usage.memoryPeak) }
    }
    let excess =
      size?.meanExcess(over: holdings[attempt.template.index].resources.standard, until: end)
      ?? UsageSum.ResourceTime()
    while last > first {
      let day = (last - 1) / dayLength
      let known = runs.suffix(Self.joinedRunsMax).lastIndex {
        $0.template == attempt.template && $0.day == day && $0.excess == excess
      }
      let i = known ?? runs.count
      if known == nil {
        runs.append(UsageRun(job: attempt.job, template: attempt.template, day: day, excess: excess))
      }
      let seconds = factor * Double(last - max(first, day * dayLength)) / 1e6
      runs[i].seconds += seconds
      if end.reason != .none, end.reason.outcome == .failed { runs[i].wastedSeconds += seconds }
      runs[i].usedCPU += seconds * Double(end.usage.cpu.microseconds) / Double(length)
      runs[i].usedMemory += seconds * memory
      if let load = end.detail?.gpuUse?.load {
        runs[i].busyGPUSeconds += seconds * load
        runs[i].idleGPUSeconds += seconds * (1 - load)
      }
      last = day * dayLength
    }
  }

  private mutating func record(_ runs: [UsageRun]) {
    // The ledger leaves the state meanwhile. Otherwise each change would copy it.
    var changed = UsageLedger()
    swap(&changed, &ledger)
    for run in runs {
      let sum = sum(of: run)
      jobs[jobs[run.job].head].usage.add(sum)
      add(sum, of: run, to: &changed)
    }
    ledger = changed
  }

  private func sum(of run: UsageRun) -> UsageSum {
    var rate = UsageSum.ResourceTime(holdings[run.template.index].resources)
    rate.add(run.excess, times: 1)
    var sum = UsageSum()
    sum.seconds = run.seconds
    sum.usedCPU = run.usedCPU
    sum.usedMemory = run.usedMemory
    sum.usedGPU = rate.gpu * run.busyGPUSeconds
    sum.idleGPU = rate.gpu * run.idleGPUSeconds
    sum.requested.add(rate, times: run.seconds)
    sum.wasted.add(rate, times: run.wastedSeconds)
    return sum
  }

  private func add(_ sum: UsageSum, of run: UsageRun, to ledger: inout UsageLedger) {
    let head = jobs[run.job].head
    let taskLabels = templates[run.template.index].labels
    let jobLabels = jobs[head].spec.labels.filter { label in !taskLabels.contains { $0.name == label.name } }
    ledger.add(
      sum,
      on: Int(run.day),
      user: jobs[head].spec.user,
      role: role(ofJob: head),
      labels: taskLabels + jobLabels
    )
  }
}

extension TaskEnd {
  /// Replaces an end that is missing or far in the future. Otherwise a node's clock could bill years.
  mutating func correctTimes(at now: WallTime) {
    if ended == .none { ended = now }
    guard ended.microseconds > now.microseconds + ClusterState.skewMicroseconds else { return }
    started = min(started, now)
    ended = now
  }
}
