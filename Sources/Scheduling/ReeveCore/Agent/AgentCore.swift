package import ReeveModel

/// Decides which attempts a node starts and stops, and keeps each result until the master has stored it.
package struct AgentCore: Core {
  package typealias Event = AgentEvent
  package typealias Effect = AgentEffect

  let settings: AgentSettings
  var identity: AgentIdentity
  var rack: RackSchedulerSession
  var attempts: AttemptTable
  var queue = LaunchQueue()
  var outbox: StatusUpdateQueue
  var record = HealthTracker()
  var checkpoints = CheckpointSchedule()
  var files: AgentFiles
  /// `nil`: the node has neither a prolog nor an epilog.
  var hooks: HookTable?
  var turn = Turn()

  /// Effects that the events of a turn have caused. They leave together at its end.
  struct Turn: Sendable {
    var spawns: [AgentEffect.Spawn] = []
    var dropped: [DataName] = []
    var fetches: [AgentEffect] = []
    var kills: [KillCommand] = []
    var forgotten: [AttemptID] = []
    var messages: [TaskMessage] = []
  }

  /// Creates the core of an agent that has just started.
  ///
  /// It continues with the attempts that the supervisor still runs, and with the unacknowledged results.
  /// `start` counts the starts under this incarnation.
  package init(
    name: String,
    address: String,
    incarnation: UInt64,
    start: UInt32 = 1,
    total: Resources,
    attributes: [TaskTemplate.Variable] = [],
    units: [CustomResourceAmount] = [],
    obeyed: Generation = .none,
    windows: [Range<WallTime>] = [],
    running: [RecoveredAttempt] = [],
    ends: [TaskEnd] = [],
    data: [HeldData] = [],
    images: [CachedImage] = [],
    settings: AgentSettings = AgentSettings(),
    at now: Now
  ) {
    self.settings = settings
    identity = AgentIdentity(
      name: name,
      address: address,
      incarnation: incarnation,
      attributes: attributes,
      drivers: DriverTable(settings.drivers.names),
      serial: UInt64(start) << 32,
      timeLeft: settings.workEnd.map { TimeLeftReporter(workEnd: $0, at: now.boot) }
    )
    rack = RackSchedulerSession(obeyed: obeyed)
    record.maintenance.windows = windows
    attempts = AttemptTable(total: total, units: units)
    outbox = StatusUpdateQueue(ends)
    files = AgentFiles(DataCache(data, cacheBytes: settings.cacheBytes), ImageCache(images))
    for recovered in running {
      attempts.recover(recovered, at: now)
      if let imageUse = recovered.image { files.images.pin(imageUse, for: recovered.start.attempt) }
      if recovered.kill == .none { scheduleCheckpoints(of: recovered.start.attempt, at: now.boot) }
    }
  }

  /// The highest generation that the node has ever obeyed. The agent's runtime stores it on disk.
  package var obeyed: Generation { rack.obeyed }

  /// Whether the node accepts tasks, and the reason if it doesn't.
  package var health: NodeHealth { record.health }

  var isDiskFull: Bool { record.isFailing(.disk) }

  /// Whether launches wait for free resources.
  package var hasWaiting: Bool { !queue.isEmpty }

  package mutating func handle(_ event: AgentEvent, at now: Now, into effects: inout [AgentEffect]) {
    switch event {
    case .placed(let number): adoptNodeNumber(number, at: now, into: &effects)
    case .rackConnected(let session):
      rack.open(session)
      sendRegistration(at: now, into: &effects)
    case .rackWelcomed(let session, let generation):
      if session == rack.session { handleWelcome(session, generation, into: &effects) }
    case .rackOrdered(let session, let commands):
      guard session == rack.session, rack.isWelcomed else { return }
      if let windows = commands.windows { adopt(windows, into: &effects) }
      apply(commands, at: now)
      for sent in commands.signals where attempts[sent.attempt] != nil {
        effects.append(.signal(sent.attempt, sent.signal))
      }
    case .rackDisconnected(let session):
      if session == rack.session { rack.close() }
    case .started(let attempt, let wall): recordStart(attempt, wall, at: now.boot)
    case .gone(let attempt): freeResources(of: attempt, at: now)
    case .ended(let end): recordEnd(end, at: now)
    case .stored(let data): for heldData in data { stored(heldData) }
    case .fetched(let item): fetched(item)
    case .fetchFailed(let item, let address, let problem, let isBusy):
      files.staging.failed(item.name, at: address, problem, isBusy: isBusy, at: now.boot)
    case .objectsFound(let attempt, let result): finishObjectSearch(result, for: attempt, at: now)
    case .sharedFound(let attempt, let result): finishDataSetSearch(result, for: attempt, at: now)
    case .dataSetScanned(let set, let index): files.shares.record(index, of: set)
    case .foundInStorage(let items): for item in items { files.staging.foundInStorage(item) }
    case .storageFailed(let names, let problem): files.staging.storageFailed(names, problem)
    case .dataLost(let names): lost(names, at: now.boot)
    case .inputsLost(let spawn): prepareAgain(spawn, at: now)
    case .checkpointAsked(let attempt): checkpoints.saveNow(attempt, at: now.boot)
    case .checkpointMade(let attempt): checkpoints.saved(attempt, at: now.boot)
    case .resizeAsked(let request): resize(request, at: now, into: &effects)
    case .usesMemory(let attempt, let bytes): growMemory(to: attempt, using: bytes, into: &effects)
    case .served(let bytes): files.cache.served(bytes)
    case .checked(let check, let problem): checked(check, problem)
    case .used(let usage): used(usage)
    case .diskMeasured(let sample): measured(sample, at: now)
    case .driver(let event): handleDriverEvent(event, at: now)
    case .hookEnded(let attempt, let outcome): hookEnded(attempt, outcome, at: now)
    case .interrupted(let cause, let time): interrupt(cause, within: time, at: now)
    case .interruptionWithdrawn: withdrawInterruption()
    case .handedOver: handedOver()
    case .synced(let storedRecord): synced(storedRecord)
    case .leaving:
      rack.close()
      files.writes?.close()
    }
  }

  package mutating func decide(at now: Now, into effects: inout [AgentEffect]) {
    followMaintenance(at: now, into: &effects)
    for name in queue.takeOverdue(at: now.boot) { outbox.refuse(name) }
    startWaiting(at: now)
    if !files.staging.isEmpty || !files.pacer.isEmpty { fetchInputs(at: now) }
    for attempt in attempts.takeOverdue(at: now.boot) {
      turn.kills.append(KillCommand(attempt: attempt, reason: .timedOut))
    }
    // Spawns come first, because a kill command may have followed the launch of its attempt.
    if !turn.spawns.isEmpty { effects.append(.spawn(turn.spawns)) }
    if !turn.dropped.isEmpty { effects.append(.dropData(turn.dropped)) }
    effects += turn.fetches
    if !turn.messages.isEmpty { effects.append(.notify(turn.messages)) }
    for command in turn.kills { end(command, at: now.boot, into: &effects) }
    followInterruption(at: now.boot, into: &effects)
    makeCheckpoints(at: now.boot, into: &effects)
    // Warnings come after kills, because stopped attempts need none.
    for warning in attempts.takeWarnings(at: now.boot) {
      effects.append(warn(warning.attempt, with: warning.signal))
    }
    if !turn.forgotten.isEmpty { effects.append(.forget(turn.forgotten)) }
    while let effect = hooks?.takeNext() { effects.append(.hook(effect)) }
    turn = Turn()
    reportTimeLeft(at: now.boot)
    syncWrites(at: now.boot, into: &effects)
    sendDueReport(at: now.boot, into: &effects)
    assert(violations().isEmpty, "\(violations())")
  }

  package var nextDeadline: Instant? {
    [
      attempts.nextDeadline, checkpoints.nextDeadline, queue.nextDeadline, record.interruption?.nextDeadline,
      rack.isSynchronized ? reportDue : nil, identity.timeLeft?.nextDeadline,
      files.staging.nextDeadline, files.pacer.nextDeadline(staged: files.staging.inputCounts),
      files.writes?.nextDeadline, record.maintenance.nextDeadline,
    ].compactMap(\.self).min()
  }

  /// Describes each inconsistency of this core. Empty: there is none.
  package func violations() -> [String] {
    var violations = attempts.violations() + checkpoints.violations() + files.cache.violations()
    violations += files.staging.violations()
    for end in outbox.registration(node: NodeNumber(0)) where attempts[end.attempt] != nil {
      violations.append("attempt \(end.attempt) has ended and still holds resources")
    }
    if let need = queue.need, attempts.hasRoom(for: need) {
      violations.append("a launch waits for \(need.template.resources), which is free")
    }
    if !health.isHealthy, !queue.isEmpty {
      violations.append("\(queue.count) launches wait on a node that is unwell")
    }
    return violations
  }
}

// Sessions and commands of the rack scheduler.
extension AgentCore {
  private mutating func adoptNodeNumber(_ number: NodeNumber, at now: Now, into effects: inout [AgentEffect])
  {
    let previousNode = identity.node
    identity.node = number
    if let session = rack.session, rack.isSynchronized, previousNode != number {
      rack.close()
      return effects.append(
        .disconnect(session, "the node has the new number \(number) and must register again")
      )
    }
    if !rack.isSynchronized { sendRegistration(at: now, into: &effects) }
  }

  /// Sends a registration once there is a session and the node has its number.
  private mutating func sendRegistration(at now: Now, into effects: inout [AgentEffect]) {
    guard let session = rack.session, let node = identity.node else { return }
    rack.synchronized()
    // Registrations don't contain launches that haven't started, so that the rack sends them again.
    queue.removeAll()
    unprepareAll()
    _ = outbox.takeReport(at: nil)
    files.beginSession()
    identity.serial += 1
    var registration = NodeRegistration(
      node: node,
      name: identity.name,
      incarnation: identity.incarnation,
      serial: identity.serial,
      address: identity.address,
      total: attempts.total,
      attributes: identity.announced,
      units: attempts.units.total,
      running: attempts.registration(node: node),
      ends: outbox.registration(node: node),
      obeyed: rack.obeyed,
      health: health
    )
    registration.knowsWindows = !record.maintenance.windows.isEmpty
    registration.writes = files.writes?.record.writes
    omitWithdrawn(from: &registration)
    effects.append(.state(session, registration))
    for end in hooks?.ends ?? [] where attempts[end.attempt] != nil { outbox.announce(end, at: now.boot) }
    if attempts.usableDisk != attempts.total.disk { outbox.enqueue(usableDisk: attempts.usableDisk) }
  }

  private mutating func handleWelcome(
    _ session: SessionNumber,
    _ generation: Generation,
    into effects: inout [AgentEffect]
  ) {
    let previousGeneration = rack.obeyed
    guard !rack.welcome(generation) else {
      if generation > previousGeneration { effects.append(.obey(generation)) }
      return
    }
    effects.append(
      .disconnect(session, "generation \(generation) was replaced by generation \(rack.obeyed)")
    )
    rack.close()
  }

  private mutating func apply(_ commands: NodeCommands, at now: Now) {
    if let promises = commands.promisedMemory { rack.promisedMemory = promises }
    if !commands.data.isEmpty { apply(commands.data, at: now) }
    if commands.recordedPowerCut != .none { acknowledgePowerCut(commands.recordedPowerCut) }
    for template in commands.launches.newTemplates { rack.add(template) }
    for i in commands.launches.launches.indices { launch(i, of: commands.launches, at: now) }
    // The launches above were placed before the drain.
    if commands.confirmsDrain { endHookFailures { _ in true } }
    if let task = commands.excusedTask { endHookFailures { $0.task == task } }
    for killCommand in commands.kills { kill(killCommand, at: now) }
    for attempt in commands.recalled { _ = handBack(attempt, at: now) }
    if !commands.kills.isEmpty || !commands.recalled.isEmpty { stopUnwantedFetches() }
    for attempt in commands.acknowledged where outbox.acknowledge(attempt) { turn.forgotten.append(attempt) }
    turn.messages += commands.messages.all.filter { attempts[$0.attempt] != nil }
  }

  private mutating func launch(_ launchIndex: Int, of batch: LaunchBatch, at now: Now) {
    let launch = batch.launches[launchIndex]
    guard attempts[launch.attempt] == nil, !outbox.has(launch.attempt), !queue.has(launch.attempt) else {
      hooks?.takenBack.remove(launch.attempt)
      return
    }
    guard health.isHealthy, let sharedTemplate = rack.templates[launch.template],
      attempts.mayFit(sharedTemplate)
    else {
      return outbox.refuse(TaskAttempt(attempt: launch.attempt, task: launch.task))
    }
    let member = batch.gangs.isEmpty ? nil : batch.member(launch.attempt)
    var spawn = AgentEffect.Spawn(
      attempt: launch.attempt,
      task: launch.task,
      name: batch.names[launchIndex],
      shared: member.map { sharedTemplate.forMember($0) } ?? sharedTemplate,
      arguments: batch.arguments[launchIndex],
      index: launch.index,
      value: launch.index == nil || batch.values.isEmpty ? nil : batch.values[launchIndex],
      outputs: batch.outputs(of: launchIndex)
    )
    spawn.member = member
    if queue.isEmpty, attempts.hasRoom(for: sharedTemplate) {
      start(spawn, at: now)
    } else {
      queue.append(spawn, until: now.boot + settings.launchesWait)
    }
  }

  /// Starts waiting launches in their order, as long as the first one fits.
  mutating func startWaiting(at now: Now) {
    while let need = queue.need, attempts.hasRoom(for: need), let spawn = queue.popFirst() {
      start(spawn, at: now)
    }
  }

  private mutating func start(_ spawn: consuming AgentEffect.Spawn, at now: Now) {
    let sharedTemplate = spawn.shared
    guard record.maintenance.windows.isEmpty || record.maintenance.admits(sharedTemplate.template, at: now)
    else { return outbox.refuse(TaskAttempt(attempt: spawn.attempt, task: spawn.task)) }
    spawn.units = attempts.hold(
      spawn.attempt,
      AttemptTable.Attempt(
        task: spawn.task,
        resources: sharedTemplate.template.resources,
        memoryMax: sharedTemplate.template.memoryMax,
        timeLimit: sharedTemplate.template.timeLimit,
        grace: sharedTemplate.template.grace,
        warning: sharedTemplate.template.warning,
        checkpoint: sharedTemplate.checkpoint,
        started: now.wall
      ),
      asking: sharedTemplate.template.placement
    )
    if let member = spawn.member { attempts.markMember(spawn.attempt, rank: member.rank) }
    if !spawn.units.isEmpty, let device = attempts.units.sharedGPU(of: spawn.attempt) {
      outbox.enqueue(SharedGPUGrant(attempt: spawn.attempt, device: device))
    }
    if hooks?.beginProlog(of: spawn, at: now.boot) == nil { prepare(spawn, at: now) }
  }

  /// Stops an attempt. A launch that hasn't started is returned to the rack instead.
  mutating func kill(_ command: KillCommand, at now: Now) {
    turn.fetches += files.staging.stopTransfers(for: command.attempt).map { .stopFetch($0) }
    if !handBack(command.attempt, at: now) { turn.kills.append(command) }
  }

  /// Returns a launch that hasn't started to the rack.
  /// - Returns: whether there was such a launch.
  private mutating func handBack(_ attempt: AttemptID, at now: Now) -> Bool {
    if let task = queue.remove(attempt) {
      outbox.refuse(TaskAttempt(attempt: attempt, task: task))
    } else if !unprepare(attempt) {
      return false
    }
    startWaiting(at: now)
    return true
  }

  /// Sends a report if one is due. If there is too much news about data, it sends several.
  private mutating func sendDueReport(at now: Instant, into effects: inout [AgentEffect]) {
    guard let session = rack.session, rack.isSynchronized, let dueAt = reportDue, dueAt <= now else { return }
    var report = outbox.takeReport(at: now)
    report.data = files.takeReport(at: now)
    report.waits = takeWaits(at: now)
    effects.append(.report(session, report))
    searchStorage(for: report.data.missingInputs, at: now, into: &effects)
    while files.cache.hasChanges {
      var newReport = NodeReport()
      files.cache.takeChanges(into: &newReport.data)
      effects.append(.report(session, newReport))
    }
  }

  /// The time at which the next report is due.
  ///
  /// Ends wait only while at least as many launches are queued here. When the rack hears of the free
  /// resources, enough of these launches are then left to use the node. A small report waits until a
  /// third as many are left, if these still fill the node four times.
  private var reportDue: Instant? {
    let ends = outbox.unreportedEnds
    let reserve = ends < 32 ? min(ends, max(ends / 3, 4 * attempts.count)) : ends
    let hasEnoughQueued = !queue.isEmpty && queue.count >= reserve
    let updatesDue = outbox.reportDue(
      startsWait: hasEnoughQueued ? settings.batchInterval : settings.startsWait,
      startsInterval: settings.startsInterval,
      endsWait: hasEnoughQueued ? settings.batchInterval : .zero
    )
    let data = files.reportDue(figuresInterval: settings.dataFiguresInterval)
    return [updatesDue, data, hooks?.waits.reportDue].compactMap(\.self).min()
  }
}
