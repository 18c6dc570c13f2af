package import ReeveModel

/// Reason why a snapshot can't be restored.
///
/// Damaged files are detected earlier, so this is a bug in the program that wrote the snapshot or in this
/// one.
package struct SnapshotFlaw: Error, Equatable, Sendable, CustomStringConvertible {
  package let description: String
  init(_ description: String) { self.description = description }
}

/// Rebuilds the state of the master from the parts of a snapshot.
///
/// Every part is checked. Otherwise a wrong value could crash the master later or falsify its totals.
package struct Restoration: Sendable {
  private var head: SnapshotHead?
  private var jobs = JobTable()
  private var templates = SparseArray<TaskTemplate>()
  /// The derived templates that follow later jobs.
  private var resizedTemplates: ArraySlice<ResizedTemplate> = []
  private var registry = NodeRegistry()
  private var active: [TaskNumber: ActiveTask] = [:]
  private var gangs: [TaskNumber: GangRecord] = [:]
  private var retryStates: [TaskNumber: RetryState] = [:]
  private var unitGrants: [TaskNumber: TaskStart] = [:]
  private var awaited: [TaskNumber: NodeNumber] = [:]
  private var outputs = OutputRecords()
  private var frameworks = FrameworkTable()
  private var cancellations = CancellationTable()
  private var receipts = ReceiptTable()
  private var messages = MessageTable()
  private var dataSetPins: [DataSetPins] = []
  private var inventories = InventoryTable()
  private var pools = PoolState()
  private var writes = WriteTable()
  private var schedules = ScheduleTable()
  private var closedJobs: [(JobNumber, FailureReason, WallTime)] = []

  package init() {}

  package mutating func restore(_ part: SnapshotPart) throws(SnapshotFlaw) {
    switch part {
    case .head(let head): try restore(head)
    case .jobs(let jobs):
      // The span avoids copies and reference counting.
      let jobs = jobs.span
      for i in jobs.indices { try restore(jobs[i]) }
    case .active(let rows): for row in rows { try restore(row) }
    case .gang(let task, let gang): try restore(gang, of: task)
    case .setbacks(let rows): for row in rows { try restore(row) }
    case .unitGrants(let starts): for start in starts { try restore(start) }
    case .awaited(let rows): for row in rows { try restore(row) }
    case .unacknowledged(let rows): for row in rows { try restore(row) }
    case .outputs(let records): try restore(records)
    case .cancellations(let records): for record in records { try restore(record) }
    case .receipts(let rows): for row in rows { receipts.add(row) }
    case .messages(let change): messages.apply(change)
    case .dataSetPins(let pins):
      guard jobs.has(pins.job) else {
        throw SnapshotFlaw("it has shared files of the unknown job \(pins.job)")
      }
      dataSetPins.append(pins)
    case .dataSetRecord(let record):
      guard registry.has(record.node) else {
        throw SnapshotFlaw("it has a share of the unknown node \(record.node)")
      }
      inventories.apply(record)
    case .schedules(let changes): for change in changes { try schedules.restore(change) }
    case .pools(let snapshot): try restore(snapshot)
    case .writes(let rows): for row in rows { try restore(row) }
    }
  }

  /// Returns the state, and the time of its last journal entry. Must be called last.
  package mutating func finish() throws(SnapshotFlaw) -> (state: ClusterState, wall: WallTime) {
    guard let head else { throw SnapshotFlaw("the header is missing") }
    guard jobs.jobs.count == head.jobCount, jobs.taskCount == head.taskCount, active.count == head.activeCount
    else {
      throw SnapshotFlaw(
        "it has \(jobs.jobs.count) jobs, \(jobs.taskCount) tasks and \(active.count) active tasks, "
          + "but its header says \(head.jobCount), \(head.taskCount) and \(head.activeCount)"
      )
    }
    guard resizedTemplates.isEmpty, head.repeats.allSatisfy({ jobs.number(of: $0.task) != nil }) else {
      throw SnapshotFlaw("its header refers to unknown templates or tasks")
    }
    guard jobs.next <= head.nextJob, jobs.nextTask <= head.nextTask, templates.end <= head.nextTemplate.index,
      frameworks.next <= head.nextFramework
    else { throw SnapshotFlaw("it has higher numbers than its header allows") }
    if let job = messages.jobEvents.first(where: { !jobs.has($0.job) })?.job {
      throw SnapshotFlaw("it has an event of the unknown job \(job)")
    }
    jobs.skip(to: head.nextJob, head.nextTask)
    templates.skip(to: head.nextTemplate.index)
    frameworks.skip(to: head.nextFramework)
    for (job, reason, wall) in closedJobs { jobs.close(job, reason, at: wall) }
    frameworks.settle()
    var state = ClusterState(
      head,
      jobs: jobs,
      active: active,
      retryStates: retryStates,
      awaited: awaited,
      outputs: outputs,
      templates: templates,
      registry: registry,
      frameworks: frameworks
    )
    state.cancellations = cancellations
    state.receipts = receipts
    state.messages = messages
    state.gangs = gangs
    state.unitGrants = unitGrants
    for pins in dataSetPins { state.pin(pins) }
    state.inventories = inventories
    state.pools = pools
    state.writes = writes
    state.schedules = schedules
    state.restoreLimits(head.limits)
    try check(state)
    return (state, head.wall)
  }

  private mutating func restore(_ start: TaskStart) throws(SnapshotFlaw) {
    guard active[start.task]?.attempt == start.attempt,
      unitGrants.updateValue(start, forKey: start.task) == nil
    else { throw SnapshotFlaw("the units of task \(start.task) don't fit its attempt") }
  }

  private mutating func restore(_ snapshot: PoolSnapshot) throws(SnapshotFlaw) {
    pools = PoolState(snapshot)
    if let job = pools.files.jobs.first(where: { !jobs.has($0) }) {
      throw SnapshotFlaw("a node has files of the unknown job \(job)")
    }
    let names = snapshot.machines.map(\.pool) + snapshot.orders.map(\.pool)
    if let name = names.first(where: { pools.table[$0] == nil }) {
      throw SnapshotFlaw("it has machines of the unknown pool \(name.quoted)")
    }
  }

  private mutating func restore(_ head: SnapshotHead) throws(SnapshotFlaw) {
    guard self.head == nil else { throw SnapshotFlaw("it has two headers") }
    guard head.term.rawValue < 1 << 24, head.nextAttempt >= 1, head.nextAttempt < 1 << 40 else {
      throw SnapshotFlaw("attempt \(head.term).\(head.nextAttempt) is out of range")
    }
    guard head.lastJobID >> Limits.numberBits == 0 else {
      throw SnapshotFlaw("job ID \(head.lastJobID) is out of range")
    }
    for rack in head.racks {
      guard rack.rack == registry.nextRack, registry.rack(named: rack.name) == nil else {
        throw SnapshotFlaw("rack \(rack.rack) \"\(rack.name)\" does not follow \(registry.racks.count)")
      }
      registry.grant(rack)
    }
    for node in head.nodes {
      guard node.node.number == registry.nextNode, registry.node(named: node.node.name) == nil,
        isRack(node.rack)
      else {
        throw SnapshotFlaw("node \(node.node.number) \"\(node.node.name)\" of rack \(node.rack) does not fit")
      }
      registry.place(node.node, in: node.rack)
      registry.mark(node.node.number, lost: node.isLost, before: node.lostBefore)
      if node.isReturning { registry.place(node.node, in: node.rack) }
      registry.noteMove(of: node.node.number, before: node.movedBefore)
      registry.reset(node.node.number, incarnation: node.incarnation, before: node.resetBefore)
      registry.drain(node.node.number, node.drain)
      registry.setWindows(node.windows, of: node.node.number)
      registry.setKept(node.node.number, node.isKept)
      if node.isForgotten { registry.forget(node.node.number) }
    }
    for savedFramework in head.frameworks {
      guard savedFramework.framework.number >= frameworks.next,
        frameworks[savedFramework.framework.info.qualifiedID].map({ frameworks[$0].isRemoved }) ?? true
      else {
        throw SnapshotFlaw(
          "framework \(savedFramework.framework.number) does not follow \(frameworks.rows.end - 1)"
        )
      }
      frameworks.restore(savedFramework)
    }
    for role in head.roles { frameworks.set(role) }
    self.head = head
    resizedTemplates = head.resizedTemplates[...]
    jobs.resumeIDs(after: head.lastJobID)
    jobs.removed = head.removed
    jobs.unsuccessful = head.unsuccessful
    jobs.reserveCapacity(min(head.jobCount, Self.reservedMax))
    active.reserveCapacity(min(head.activeCount, Self.reservedMax))
  }

  private mutating func restore(_ record: CommandRecord) throws(SnapshotFlaw) {
    for range in record.cancelled {
      guard range.count > 0, let job = jobs.number(of: range.first),
        jobs[job].taskIndex(range.first) + Int(range.count) <= jobs[job].count
      else { throw SnapshotFlaw("the \(range.count) cancelled tasks from \(range.first) aren't in one job") }
      cancellations.set(record.user, of: [range], in: jobs)
    }
  }

  private mutating func restore(_ row: SnapshotWrites) throws(SnapshotFlaw) {
    guard (1..<registry.nodes.count + 1).contains(row.node.index), row.lost != nil || row.marked.isEmpty
    else {
      throw SnapshotFlaw("node \(row.node) can't have unsynced or lost files")
    }
    for range in row.unsynced.flatMap(\.tasks) + row.marked {
      guard range.count > 0, let job = jobs.number(of: range.first),
        jobs[job].taskIndex(range.first) + Int(range.count) <= jobs[job].count
      else { throw SnapshotFlaw("the \(range.count) ended tasks from \(range.first) aren't in one job") }
    }
    writes.restore(row, in: jobs)
  }

  /// Upper bound for preallocation. Otherwise a wrong count in the head could exhaust the memory.
  private static let reservedMax = 4 << 20

  private mutating func restore(_ savedJob: SnapshotJob) throws(SnapshotFlaw) {
    let job = jobs.shareEnvironment(of: savedJob.job)
    restoreResizedTemplates(before: job.firstTemplate.index)
    guard head != nil, active.isEmpty, job.number >= jobs.next, job.firstTask >= jobs.nextTask,
      job.firstTemplate.index >= templates.end, let head = head(of: job),
      job.externalTargets.count == job.spec.externalDependencies.count,
      zip(job.spec.externalDependencies, job.spec.externalDependencies.dropFirst()).allSatisfy({
        $0.entry <= $1.entry
      }),
      job.spec.isOpen || savedJob.closed == .none && savedJob.archivedAdditions.isEmpty
    else { throw SnapshotFlaw("job \(job.number) \"\(job.spec.id)\" does not follow \(jobs.next.index - 1)") }
    jobs.skip(to: job.number, job.firstTask)
    templates.skip(to: job.firstTemplate.index)
    var newJob = Job(job, head: head, framework: frameworks.framework(ofJob: head))
    guard newJob.restore(savedJob) else {
      throw SnapshotFlaw(
        "job \(job.number) doesn't have \(newJob.count) tasks, or has results of other tasks"
      )
    }
    for (external, target) in zip(job.spec.externalDependencies, job.externalTargets) {
      guard isTarget(target, of: newJob, external) else {
        throw SnapshotFlaw("job \(job.number) cannot wait for \(target.count) tasks of job \(target.job)")
      }
    }
    guard (newJob.counts.unfinished == 0) == (newJob.ended != .none) else {
      throw SnapshotFlaw(
        "job \(job.number) ended at \(newJob.ended) with \(newJob.counts.unfinished) unfinished tasks"
      )
    }
    guard jobs.append(newJob) else { throw SnapshotFlaw("duplicate job ID \"\(job.spec.id)\"") }
    jobs.setArchivedAdditions(savedJob.archivedAdditions, of: job.number)
    if savedJob.closed != .none { closedJobs.append((job.number, savedJob.closedFor, savedJob.closed)) }
    templates.append(contentsOf: job.templates)
    if jobs.jobs.count == self.head?.jobCount { restoreResizedTemplates(before: .max) }
  }

  /// Only the next job tells which derived templates precede it, because it may have no templates itself.
  private mutating func restoreResizedTemplates(before end: Int) {
    while let row = resizedTemplates.first, row.number.index < end, row.number.index >= templates.end,
      templates.has(row.base.index)
    {
      templates.skip(to: row.number.index)
      templates.append(templates[row.base.index].resized(by: row.change))
      jobs.add(resizedTemplates.removeFirst(), bytes: templates[row.number.index].resizedBytes)
    }
  }

  private func isTemplate(_ template: TemplateNumber, of job: JobNumber) -> Bool {
    templates.has(template.index) && jobs.job(of: template) == job
  }

  /// First part of the job that a part belongs to. `nil`: the job doesn't exist or was never open.
  private func head(of job: SubmittedJob) -> JobNumber? {
    if job.spec.addition.isEmpty { return job.number }
    return jobs[job.spec.id, of: job.spec.user].flatMap { jobs.open($0) == nil ? nil : $0 }
  }

  /// Whether a target fits its dependency, has left, or is restored later.
  private func isTarget(_ target: ExternalTarget, of job: Job, _ external: ExternalDependency) -> Bool {
    guard target.job.rawValue >= 1, Int(external.entry) < job.spec.entryCount else { return false }
    guard target.job == job.number || jobs.has(target.job) else { return true }
    let layout = target.job == job.number ? job.layout : jobs[target.job].layout
    guard target.indices.upperBound <= layout.count else { return false }
    if target.isWhole {
      return !external.kind.isEach && target.job < job.number && jobs[target.job].head == target.job
    }
    let entry = layout.indices(ofEntry: layout.entry(at: target.indices.lowerBound))
    guard external.kind.isEach else { return target.count == 1 || target.indices == entry }
    let hasSameSize = job.layout.indices(ofEntry: Int(external.entry)).count == entry.count
    return target.indices == entry && (hasSameSize || external.kind.followsSlurm)
  }

  private mutating func restore(_ row: NumberedTask<ActiveTask>) throws(SnapshotFlaw) {
    let task = row.task
    let attempt = row.value
    guard let head, let job = jobs.number(of: task), job == attempt.job, active[task] == nil,
      isRack(attempt.rack), attempt.attempt < AttemptID(term: head.term, number: head.nextAttempt),
      isTemplate(attempt.template, of: job),
      jobs[job].states[jobs[job].taskIndex(task)] == (attempt.hasStarted ? .running : .assigned),
      !attempt.hasStarted || attempt.node.index <= registry.nodes.count
    else { throw SnapshotFlaw("task \(task) cannot have attempt \(attempt.attempt) on rack \(attempt.rack)") }
    active[task] = attempt
    let holding = NodeRegistry.Holding(of: templates[attempt.template.index])
    registry[attempt.rack].hold(holding, hasStarted: attempt.hasStarted)
    frameworks.hold(holding.resources, times: 1, jobs[job].framework)
    jobs.addAttempts(1, unstarted: attempt.hasStarted ? 0 : 1, of: holding.resources, in: job)
  }

  private mutating func restore(_ gang: GangRecord, of task: TaskNumber) throws(SnapshotFlaw) {
    guard let attempt = active[task], attempt.attempt == gang.first, gangs[task] == nil,
      templates[attempt.template.index].nodes == gang.members.count,
      gang.nodes.allSatisfy({ registry.has($0) || registry.wasRemoved($0) })
    else { throw SnapshotFlaw("task \(task) can't have these \(gang.members.count) members") }
    gangs[task] = gang
  }

  private mutating func restore(_ row: NumberedTask<RetryState>) throws(SnapshotFlaw) {
    guard let job = jobs.number(of: row.task), !jobs[job].states[jobs[job].taskIndex(row.task)].isTerminal,
      retryStates[row.task] == nil
    else { throw SnapshotFlaw("task \(row.task) can't have a retry state") }
    retryStates[row.task] = row.value
  }

  private mutating func restore(_ row: NumberedTask<NodeNumber>) throws(SnapshotFlaw) {
    guard active[row.task] != nil, awaited[row.task] == nil,
      row.value == NodeNumber(0) || registry.has(row.value)
    else { throw SnapshotFlaw("task \(row.task) cannot wait for node \(row.value)") }
    awaited[row.task] = row.value
  }

  private mutating func restore(_ row: NumberedTask<UnacknowledgedEnd>) throws(SnapshotFlaw) {
    guard let job = jobs.number(of: row.task), jobs[job].framework != .batch,
      jobs[job].states[jobs[job].taskIndex(row.task)].isTerminal, frameworks.unacknowledged[row.task] == nil
    else { throw SnapshotFlaw("task \(row.task) has no result that a framework waits for") }
    frameworks.noteEnd(row.task, row.value, of: jobs[job].framework)
  }

  private mutating func restore(_ records: OutputRecords) throws(SnapshotFlaw) {
    if let task = jobs.taskWithWrongOutputs(in: records) {
      throw SnapshotFlaw("task \(task) can't have output values")
    }
    guard outputs.append(records) else {
      throw SnapshotFlaw("its outputs repeat a task, or are out of order")
    }
  }

  private func isRack(_ rack: RackNumber) -> Bool { rack.index >= 1 && rack.index <= registry.racks.count }

  /// Checks that the number of attempts is right, and that blocked tasks have unmet dependencies.
  private func check(_ state: ClusterState) throws(SnapshotFlaw) {
    var held = 0
    for i in state.jobs.jobs.indices {
      for run in jobs.jobs[i].resized.runs where !isTemplate(run.value, of: jobs.jobs[i].number) {
        throw SnapshotFlaw("job \(jobs.jobs[i].number) can't have template \(run.value)")
      }
      held += state.jobs.jobs[i].counts[.assigned] + state.jobs.jobs[i].counts[.running]
      if state.jobs.jobs[i].counts[.blocked] > 0 { try checkBlocked(state.jobs.jobs[i], state) }
    }
    guard held == active.count else {
      throw SnapshotFlaw("\(held) tasks have an attempt, but \(active.count) attempts are listed")
    }
  }

  private func checkBlocked(_ job: Job, _ state: ClusterState) throws(SnapshotFlaw) {
    for entry in 0..<job.spec.entryCount {
      let ready = state.readyTasks(in: job.layout.indices(ofEntry: entry), of: job.number, .blocked)
      if let taskIndex = ready.first?.lowerBound {
        throw SnapshotFlaw("task \(job.task(taskIndex)) is blocked without a dependency")
      }
    }
  }
}
