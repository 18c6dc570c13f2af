import ReeveModel

// Sessions and requests of frameworks.
extension MasterCore {
  mutating func subscribe(
    _ info: FrameworkInfo,
    on session: SessionNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    do throws(Refusal) {
      try checkOwner(of: info.id, is: info.user, field: "framework")
      let existingNumber = cluster.state.frameworks[info.id]
      let number: FrameworkNumber
      if let existingNumber {
        number = existingNumber
        try resubscribe(info, existingNumber, into: &effects)
      } else {
        number = try registerFramework(info, at: now, into: &effects)
      }
      frameworks.grow(to: cluster.state.frameworks.rows.count, disconnectedSince: now.boot)
      takeOffersBack(from: number)
      if let olderSession = frameworks.open(session, number) {
        effects.append(.refuseFramework(olderSession, Self.superseded(info.id)))
      }
      let welcome = FrameworkWelcome(
        framework: info.id,
        term: cluster.state.term,
        isResumed: existingNumber != nil
      )
      effects.append(.welcomed(session, welcome))
    } catch { effects.append(.refuseFramework(session, error)) }
  }

  private mutating func resubscribe(
    _ info: FrameworkInfo,
    _ number: FrameworkNumber,
    into effects: inout [MasterEffect]
  ) throws(Refusal) {
    let row = cluster.state.frameworks[number]
    guard !row.isRemoved else {
      throw Refusal(
        .conflict,
        field: "framework",
        "framework \"\(info.id)\" was removed, and its ID can't be reused",
        hint: "subscribe with another ID; its tasks are in job \"\(info.id)\""
      )
    }
    guard row.info != info else { return }
    let framework = SubscribedFramework(
      number: number,
      job: row.job,
      info: info,
      submitted: cluster.state.jobs[row.job].submitted
    )
    commit(.frameworkSubscribed(framework), into: &effects)
    if row.info.role != info.role { sendRole(of: number) }
  }

  /// Reports a framework's new role to all racks, for running attempts and for later launches.
  private mutating func sendRole(of framework: FrameworkNumber) {
    for rack in cluster.state.registry.rackList { cluster.racks[rack].forgetSentTemplates() }
    let attempts = cluster.state.active.filter { cluster.state.jobs[$0.value.job].framework == framework }
    for (task, active) in attempts.sorted(by: { $0.key < $1.key }) {
      sendKnownAttempts(task, active, to: active.rack)
    }
  }

  private mutating func registerFramework(
    _ info: FrameworkInfo,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> FrameworkNumber {
    guard cluster.state.jobs[info.id] == nil else {
      throw Refusal(
        .conflict,
        field: "framework",
        "job \"\(info.id)\" already exists, so a framework can't use this ID",
        hint: "choose another ID"
      )
    }
    try info.id.validateChoice(field: "framework")
    guard !leadership.isDiskLow else { throw Self.diskLow }
    let number = cluster.state.frameworks.next
    let framework = SubscribedFramework(
      number: number,
      job: cluster.state.jobs.next,
      info: info,
      submitted: now.wall
    )
    commit(.frameworkSubscribed(framework), into: &effects)
    return number
  }

  private static func superseded(_ id: JobID) -> Refusal {
    Refusal(.conflict, field: "framework", "framework \"\(id)\" has opened a newer stream")
  }

  private static let notSubscribed = Refusal(
    .conflict,
    field: "framework",
    "the framework isn't subscribed on this stream",
    hint: "subscribe on a new stream"
  )

  mutating func disconnectFramework(
    _ session: SessionNumber,
    at now: Instant,
    into effects: inout [MasterEffect]
  ) {
    guard let number = frameworks.close(session, at: now) else { return }
    takeOffersBack(from: number)
  }

  /// Handles a request of a framework. Requests on a replaced session are refused.
  mutating func handle(
    _ request: FrameworkRequest,
    _ number: RequestNumber,
    on session: SessionNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    do throws(Refusal) {
      guard let framework = frameworks.framework(of: session) else { throw Self.notSubscribed }
      let count = try handle(request, of: framework, at: now, into: &effects)
      effects.append(.replied(number, .success(count)))
      if case .tearDown = request {
        effects.append(.refuseFramework(session, Self.tornDown(cluster.state.frameworks[framework].info.id)))
      }
    } catch { effects.append(.replied(number, .failure(error))) }
  }

  private mutating func handle(
    _ request: FrameworkRequest,
    of framework: FrameworkNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    switch request {
    case .demand(let shapes):
      try demand(shapes, by: framework, at: now.boot, into: &effects)
      return shapes.count
    case .accept(let offers, let spec, let journalHasSpace):
      return try accept(
        offers,
        spec,
        journalHasSpace: journalHasSpace,
        by: framework,
        at: now,
        into: &effects
      )
    case .decline(let offers): return try decline(offers, by: framework, at: now.boot)
    case .kill(let tasks): return try kill(tasks, of: framework, at: now, into: &effects)
    case .acknowledge(let updates):
      acknowledge(updates, by: framework, into: &effects)
      return 0
    case .reconcile(let tasks): return try reconcile(tasks, of: framework, into: &effects)
    case .message(let task, let line): return try message(line, to: task, of: framework)
    case .tearDown:
      let count = cluster.state.jobs.counts(of: cluster.state.frameworks[framework].job).unfinished
      remove(framework, at: now, into: &effects)
      return count
    }
  }

  private static func tornDown(_ id: JobID) -> Refusal {
    Refusal(.conflict, field: "framework", "framework \"\(id)\" was torn down at its own request")
  }

  /// Removes frameworks that have been disconnected for longer than their fail-over time.
  mutating func removeExpiredFrameworks(at now: Now, into effects: inout [MasterEffect]) {
    guard frameworks.hasOthers else { return }
    for number in cluster.state.frameworks.live where leaves(number).map({ $0 <= now.boot }) ?? false {
      remove(number, at: now, into: &effects)
    }
  }

  /// The time at which a disconnected framework is removed.
  func leaves(_ number: FrameworkNumber) -> Instant? {
    guard number != .batch, !cluster.state.frameworks[number].isRemoved else { return nil }
    return frameworks[number].disconnectedSince.map { $0 + cluster.state.frameworks[number].info.failover }
  }

  /// Removes a framework, cancels its tasks and closes its job.
  mutating func remove(
    _ number: FrameworkNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    takeOffersBack(from: number)
    dropReservations { $0.framework == number }
    if let session = frameworks[number].session { _ = frameworks.close(session, at: now.boot) }
    // The order matters for a crash in between. It leaves either a working framework, or a job that the next
    // leader closes.
    _ = end(runs(ofFramework: number), .cancelled, at: now.wall, into: &effects)
    commit(.frameworkRemoved(number), into: &effects)
    _ = close(cluster.state.frameworks[number].job, .none, at: now.wall, into: &effects)
  }

  /// Closes the jobs of removed frameworks that a crash has left open. Called when leading begins.
  mutating func closeJobsOfRemoved(at now: Now, into effects: inout [MasterEffect]) {
    for row in cluster.state.frameworks.rows where row.isRemoved {
      _ = close(row.job, .none, at: now.wall, into: &effects)
    }
  }

  /// All tasks of a framework, as ranges.
  func runs(ofFramework number: FrameworkNumber) -> [TaskRange] {
    cluster.state.jobs.parts(of: cluster.state.frameworks[number].job)
      .filter { cluster.state.jobs[$0].count > 0 }
      .map { cluster.state.jobs[$0].run(0..<cluster.state.jobs[$0].count) }
  }

  /// The next deadline of a framework or an offer.
  var frameworkDeadline: Instant? {
    guard frameworks.hasOthers else { return nil }
    let liveFrameworks = cluster.state.frameworks.live
    return [
      liveFrameworks.compactMap(leaves).min(), liveFrameworks.compactMap { frameworks[$0].nextTurn }.min(),
      allocator.offersDeadline,
    ].compactMap { $0 }.min()
  }
}

// Updates of tasks.
extension MasterCore {
  /// The maximum number of tasks or updates that a framework may name in one message.
  package static let namesMax = 10_000

  /// Sends all results again that frameworks haven't acknowledged. Called when leading begins.
  mutating func noteUnacknowledged() {
    for task in cluster.state.frameworks.unacknowledged.keys.sorted() { markChanged(task) }
  }

  mutating func notifyFrameworks(into effects: inout [MasterEffect]) {
    guard frameworks.hasOthers else { return }
    for number in cluster.state.frameworks.live where number != .batch {
      guard let session = frameworks[number].session else { continue }
      let changedTasks = frameworks[number].takeChanged(in: cluster.state.term)
      guard !changedTasks.isEmpty else { continue }
      effects.append(.updated(session, changedTasks.map { update($0.task, $0.id) }))
    }
  }

  private func update(_ task: TaskNumber, _ id: UInt64) -> TaskUpdate {
    let job = cluster.state.jobs.job(of: task)
    let taskIndex = cluster.state.jobs[job].taskIndex(task)
    var update = TaskUpdate(
      id: id,
      task: cluster.state.jobs[job].name(at: taskIndex),
      state: cluster.state.jobs[job].states[taskIndex]
    )
    var node = NodeNumber(0)
    if let end = cluster.state.frameworks.unacknowledged[task] {
      (update.reason, update.status, update.attempt, node) = (end.reason, end.status, end.attempt, end.node)
    } else if let active = cluster.state.active[task] {
      (update.attempt, node) = (active.attempt, active.node)
    } else if let retryState = cluster.state.retryStates[task] {
      (update.reason, update.status) = (retryState.reason, retryState.status)
    }
    if cluster.state.registry.has(node) { update.node = cluster.state.registry[node].name }
    return update
  }

  private mutating func acknowledge(
    _ updates: [UInt64],
    by framework: FrameworkNumber,
    into effects: inout [MasterEffect]
  ) {
    let endedTasks = frameworks[framework].acknowledge(updates).filter {
      cluster.state.frameworks.unacknowledged[$0] != nil
    }
    if !endedTasks.isEmpty { commit(.endsAcknowledged(endedTasks.sorted()), into: &effects) }
  }

  /// Sends the latest state of the named tasks again. No names: of all tasks that haven't ended or have an
  /// unacknowledged result.
  private mutating func reconcile(
    _ names: [String],
    of framework: FrameworkNumber,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let tasks: [TaskNumber]
    if names.isEmpty {
      let unfinishedRanges = runs(ofFramework: framework).flatMap { run in
        let job = cluster.state.jobs.job(of: run.first)
        return cluster.state.jobs[job].runs(in: cluster.state.jobs[job].taskIndices(run)) { state, _ in
          !state.isTerminal
        }
      }
      let endedTasks = cluster.state.frameworks.unacknowledged.keys.filter {
        cluster.state.jobs[cluster.state.jobs.job(of: $0)].framework == framework
      }
      tasks =
        unfinishedRanges.flatMap { run in (run.first.rawValue..<run.end.rawValue).map { TaskNumber($0) } }
        + endedTasks.sorted()
    } else {
      tasks = try self.tasks(names, of: framework, into: &effects)
    }
    for task in tasks { frameworks[framework].recordChangedTask(task) }
    return tasks.count
  }

  private mutating func kill(
    _ names: [String],
    of framework: FrameworkNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let tasks = try self.tasks(names, of: framework, into: &effects)
    // The framework doesn't seem to know the results of ended tasks. Send them again.
    for task in tasks where cluster.state.state(of: task)?.isTerminal ?? false {
      frameworks[framework].recordChangedTask(task)
    }
    return end(tasks.map { TaskRange(first: $0, count: 1) }, .cancelled, at: now.wall, into: &effects)
  }

  /// Finds tasks of a framework by name, each once. The framework gets an update without a state for unknown
  /// names.
  private func tasks(
    _ names: [String],
    of framework: FrameworkNumber,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> [TaskNumber] {
    guard names.count <= Self.namesMax else {
      throw Refusal(
        .tooLarge,
        field: "tasks",
        "the message names \(names.count) tasks, but the limit is \(Self.namesMax)",
        hint: "split it into several messages"
      )
    }
    let job = cluster.state.frameworks[framework].info.id.text
    var matchingTasks: Set<TaskNumber> = []
    var unknownTasks: [TaskUpdate] = []
    var finder = EntryFinder()
    for name in names {
      if case .success(let runs) = select(TaskSelector(job: job, task: name), &finder), !runs.isEmpty {
        for run in runs {
          matchingTasks.formUnion((run.first.rawValue..<run.end.rawValue).map { TaskNumber($0) })
        }
      } else {
        unknownTasks.append(TaskUpdate(id: 0, task: name, state: nil))
      }
    }
    if !unknownTasks.isEmpty, let session = frameworks[framework].session {
      effects.append(.updated(session, unknownTasks))
    }
    return matchingTasks.sorted()
  }
}
