import ReeveModel

// Adds ended attempts to the ledger, and to the sum of their job.
extension ClusterState {
  /// Consecutive attempts of one template on one day. They are added together, because the ledger compares names.
  private struct UsageRun {
    var job = JobNumber(0)
    var template = TemplateNumber(0)
    var day: Int64 = 0
    /// The mean amounts beyond the request.
    var excess = UsageSum.ResourceTime()
    var seconds = 0.0
    var wastedSeconds = 0.0
    var usedCPU = 0.0
    var usedMemory = 0.0
    var busyGPUSeconds = 0.0
    var idleGPUSeconds = 0.0
  }

  /// A node's clock may be this far off. A time beyond that shows that the clock was set during the attempt.
  fileprivate static var skewMicroseconds: Int64 { 7 * UsagePeriod.dayMicroseconds }

  /// Counts attempts. `body` ends one, and returns it.
  @inline(__always) mutating func endAttempts(
    _ ends: [TaskEnd],
    _ body: (inout ClusterState, TaskEnd) -> ActiveTask
  ) {
    var run = UsageRun()
    // The span avoids a copy of each element.
    let ends = ends.span
    for i in ends.indices {
      let size: AttemptSize? = limits.sizes.isEmpty ? nil : limits.sizes[ends[i].task]
      let attempt = body(&self, ends[i])
      if let size {
        let request = holdings[attempt.template.index].resources.standard
        var resized = UsageRun(excess: size.meanExcess(over: request, until: ends[i]))
        addUsage(of: ends[i], attempt, times: 1, to: &resized)
        record(resized)
      } else {
        addUsage(of: ends[i], attempt, times: 1, to: &run)
      }
    }
    record(run)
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
    var run = UsageRun()
    if let size = limits.sizes[task] {
      run.excess = size.meanExcess(over: holdings[attempt.template.index].resources.standard, until: end)
    }
    addUsage(of: end, attempt, times: factor, to: &run)
    record(run)
  }

  /// Divides an attempt among its days.
  private mutating func addUsage(
    of end: TaskEnd,
    _ attempt: ActiveTask,
    times factor: Double,
    to run: inout UsageRun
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
    while last > first {
      let day = (last - 1) / dayLength
      if run.job != attempt.job || run.template != attempt.template || run.day != day {
        record(run)
        run = UsageRun(job: attempt.job, template: attempt.template, day: day, excess: run.excess)
      }
      let seconds = factor * Double(last - max(first, day * dayLength)) / 1e6
      run.seconds += seconds
      if end.reason != .none, end.reason.outcome == .failed { run.wastedSeconds += seconds }
      run.usedCPU += seconds * Double(end.usage.cpu.microseconds) / Double(length)
      run.usedMemory += seconds * memory
      if let load = end.detail?.gpuUse?.load {
        run.busyGPUSeconds += seconds * load
        run.idleGPUSeconds += seconds * (1 - load)
      }
      last = day * dayLength
    }
  }

  private mutating func record(_ run: UsageRun) {
    guard run.seconds != 0 else { return }
    let head = jobs[run.job].head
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
    jobs[head].usage.add(sum)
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
