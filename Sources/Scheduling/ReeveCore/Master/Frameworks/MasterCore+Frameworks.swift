import ReeveModel

// Sessions and requests of frameworks.
extension MasterCore {
  mutating func subscribe(
    _ info: FrameworkInfo,
    resuming job: JobID?,
    on session: SessionNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    var info = info
    do throws(Refusal) {
      let existingNumber = cluster.state.frameworks[info.qualifiedID].flatMap {
        cluster.state.frameworks[$0].isRemoved ? nil : $0
      }
      if let job, job != existingNumber.map(jobID(of:)) {
        throw Refusal(
          .conflict,
          field: "framework",
          "framework \"\(info.id)\" was removed while it was disconnected",
          hint: "start it again; `reeve ps --all` lists its earlier job"
        )
      }
      if info.role.isEmpty {
        let earlier = existingNumber.map { cluster.state.frameworks[$0].info.role }
        info.role = RoleAccess(of: info.user, in: cluster.state).defaultRole(
          continuing: earlier,
          isFramework: true
        )
      }
      // A lowered limit must not end a framework that only reconnects.
      if job == nil { try AnswerTimer.check(info.answerTime, limit: settings.answerTimeMax) }
      try admit(info, replacing: existingNumber)
      let number: FrameworkNumber
      if let existingNumber {
        number = existingNumber
        resubscribe(info, existingNumber, into: &effects)
      } else {
        number = try registerFramework(info, at: now, into: &effects)
      }
      frameworks.match(cluster.state.frameworks, disconnectedSince: now.boot)
      allocator.takeOffersBack(from: number, &cluster, &frameworks)
      frameworks[number].lacksRole = cluster.state.roleRefusal(of: number) != nil
      frameworks[number].timer.declare(info.answerTime, limit: settings.answerTimeMax)
      if let olderSession = frameworks.open(session, number) {
        effects.append(.refuseFramework(olderSession, Self.superseded(info.id)))
      }
      let welcome = FrameworkWelcome(
        framework: info.id,
        job: jobID(of: number),
        term: cluster.state.term,
        isResumed: existingNumber != nil
      )
      effects.append(.welcomed(session, welcome))
    } catch { effects.append(.refuseFramework(session, error)) }
  }

  /// The name that tells the job of a framework from earlier ones: its ID, or its serial if that ID was used before.
  func jobID(of framework: FrameworkNumber) -> JobID {
    let spec = cluster.state.jobs[cluster.state.frameworks[framework].job].spec
    return spec.fileID.isNumber ? spec.fileID : spec.id
  }

  /// The reference by which selectors find the job of a framework.
  func jobReference(of framework: FrameworkNumber) -> JobID {
    cluster.state.jobs[cluster.state.frameworks[framework].job].spec.qualifiedID
  }

  private mutating func resubscribe(
    _ info: FrameworkInfo,
    _ number: FrameworkNumber,
    into effects: inout [MasterEffect]
  ) {
    let row = cluster.state.frameworks[number]
    guard row.info != info else { return }
    let framework = SubscribedFramework(
      number: number,
      job: row.job,
      jobID: jobID(of: number),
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
    let isReused = cluster.state.frameworks[info.qualifiedID] != nil
    if let job = cluster.state.jobs[info.qualifiedID], cluster.state.jobs[job].framework == .batch {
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
      jobID: isReused ? cluster.state.jobs.ids.next : info.id,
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
    allocator.takeOffersBack(from: number, &cluster, &frameworks)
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
      if let reply = try handle(request, number, of: framework, at: now, into: &effects) {
        effects.append(.replied(number, .success(reply)))
      }
      if case .tearDown = request {
        effects.append(.refuseFramework(session, Self.tornDown(cluster.state.frameworks[framework].info.id)))
      }
    } catch { effects.append(.replied(number, .failure(error))) }
  }

  /// - Returns: `nil` if the reply follows later.
  private mutating func handle(
    _ request: FrameworkRequest,
    _ number: RequestNumber,
    of framework: FrameworkNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> FrameworkReply? {
    var reply = FrameworkReply()
    switch request {
    case .demand(let shapes):
      try demand(shapes, by: framework, at: now.boot, into: &effects)
      reply.count = shapes.count
    case .accept(let offers, let spec, let journalHasSpace, let defaults):
      recordAnswer(to: offers, isAccept: true, by: framework, at: now.boot)
      reply.count = spec.count
      reply.usedSlices = try accept(
        offers,
        spec,
        defaults,
        journalHasSpace: journalHasSpace,
        by: framework,
        at: now,
        into: &effects
      )
    case .decline(let offers, let duration):
      recordAnswer(to: offers, isAccept: false, by: framework, at: now.boot)
      reply.count = allocator.decline(
        offers,
        by: framework,
        for: duration,
        at: now.boot,
        &cluster,
        &frameworks
      )
    case .kill(let tasks): reply.count = try kill(tasks, of: framework, at: now, into: &effects)
    case .acknowledge(let updates): acknowledge(updates, by: framework, into: &effects)
    case .reconcile(let tasks): reply.count = try reconcile(tasks, of: framework, into: &effects)
    case .message(let task, let line): reply.count = try message(line, to: task, of: framework)
    case .locate(let inputs):
      try locate(inputs, for: number, of: framework, at: now.boot)
      return nil
    case .progress(let progress):
      frameworks.progress[framework] = progress
      markJobChanged(cluster.state.frameworks[framework].job)
    case .tearDown(let outcome):
      let counts = cluster.state.jobs.counts(of: cluster.state.frameworks[framework].job)
      remove(framework, as: outcome ?? (counts[.failed] > 0 ? .failed : .completed), at: now, into: &effects)
      reply.count = counts.unfinished
    }
    return reply
  }

  private mutating func recordAnswer(
    to ids: [OfferID],
    isAccept: Bool,
    by framework: FrameworkNumber,
    at now: Instant
  ) {
    guard ids.contains(where: { allocator.offer($0)?.framework == framework }) else {
      return frameworks[framework].timer.recordLateAnswer(isAccept: isAccept)
    }
    frameworks[framework].timer.recordAnswer(at: now)
  }

  private static func tornDown(_ id: JobID) -> Refusal {
    Refusal(.conflict, field: "framework", "framework \"\(id)\" was torn down at its own request")
  }

  /// Removes frameworks that have been disconnected for longer than their fail-over time.
  mutating func removeExpiredFrameworks(at now: Now, into effects: inout [MasterEffect]) {
    guard frameworks.hasOthers else { return }
    for number in cluster.state.frameworks.live where leaves(number).map({ $0 <= now.boot }) ?? false {
      // Only a framework without a fail-over time can finish by closing its session.
      let isUnfinished =
        cluster.state.frameworks[number].info.failover > .zero
        || frameworks.progress[number]?.isUnfinished ?? false
      remove(number, as: isUnfinished ? .cancelled : nil, at: now, into: &effects)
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
    as outcome: FrameworkEnd.Outcome?,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    allocator.takeOffersBack(from: number, &cluster, &frameworks)
    allocator.dropReservations(&cluster, &frameworks) { $0.framework == number }
    if let session = frameworks[number].session { _ = frameworks.close(session, at: now.boot) }
    // The order matters for a crash in between. It leaves either a working framework, or a job that the next
    // leader closes.
    _ = end(runs(ofFramework: number), .cancelled, at: now.wall, into: &effects)
    let result = FrameworkEnd(outcome: outcome, progress: frameworks.progress.removeValue(forKey: number))
    commit(.frameworkRemoved(number, result), into: &effects)
    closeJob(of: cluster.state.frameworks[number], at: now, into: &effects)
  }

  private mutating func closeJob(
    of framework: FrameworkTable.RegisteredFramework,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    let isStopped = framework.end?.outcome ?? .completed != .completed
    _ = close(framework.job, isStopped ? .cancelled : .none, at: now.wall, into: &effects)
  }

  /// Closes the jobs of removed frameworks that a crash has left open. Called when leading begins.
  mutating func closeJobsOfRemoved(at now: Now, into effects: inout [MasterEffect]) {
    for row in cluster.state.frameworks.rows.values where row.isRemoved {
      closeJob(of: row, at: now, into: &effects)
    }
  }

  /// The tasks of a framework in memory, as ranges.
  func runs(ofFramework number: FrameworkNumber) -> [TaskRange] {
    state.jobs.tasks(of: [state.frameworks[number].job])
  }

  /// The next deadline of a framework or an offer.
  var frameworkDeadline: Instant? {
    guard frameworks.hasOthers else { return nil }
    let liveFrameworks = cluster.state.frameworks.live
    return [
      liveFrameworks.compactMap { leaves($0) }.min(),
      liveFrameworks.compactMap { frameworks[$0].nextTurn(after: leadership.decidedAt) }.min(),
      allocator.offersDeadline(frameworks), data.searches.nextDeadline,
    ].compactMap { $0 }.filter { $0 > leadership.decidedAt }.min()
  }
}
