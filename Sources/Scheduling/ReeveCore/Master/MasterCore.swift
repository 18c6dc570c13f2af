package import ReeveModel

/// Shares the cluster between frameworks and chooses a rack for each task.
///
/// `cluster.state` changes only by journal entries, so that replaying the journal gives the same state again.
/// Everything else is reported again by racks and clients, or is derived from the state.
package struct MasterCore: Core {
  var cluster: Cluster
  var queue: SchedulingQueue
  var frameworks = FrameworkSessions()
  var allocator: Allocator
  var membership = Membership()
  var data = DataLocality()
  var timers = ScheduleTimers()
  var subscriptions = Subscriptions()
  var usage = UsageRecorder()
  var composer = MessageComposer()
  var deliveries = DeliveryQueue()
  var leadership = Leadership()
  let settings: Settings

  package struct Settings: Sendable {
    /// A task fails when it loses its node this many times. The last attempt before that has a node for
    /// itself.
    package var lossesMax = Limits.defaultNodeLosses
    /// A node is lost after this silence.
    package var nodeTimeout = Limits.defaultNodeTimeout
    /// Files are kept for this time after the end of their job.
    package var keepFinished = Limits.defaultFileRetention
    /// Whether machines of pools copy their files and checkpoints to an object storage.
    package var hasStorage = false
    /// The shortest interval between two progress reports of an unfinished job.
    package var progressInterval = TimeSpan.milliseconds(100)
    /// The maximum number of task ranges that enter the queue in one turn. Each takes about 0.5 µs.
    package var piecesMax = 10_000
    /// The shortest interval between two recalls of waiting tasks from a rack.
    package var recallInterval = TimeSpan.milliseconds(100)
    /// The longest delay of an acknowledgement. Other commands to the rack take it along earlier.
    package var acknowledgeWithin = TimeSpan.milliseconds(20)
    /// A rack without a rack scheduler is assigned to a standby after this time.
    package var rackLostAfter = TimeSpan.seconds(3)
    /// The longest wait of a node lookup for a rack scheduler. It must be shorter than the timeout of the
    /// request.
    package var placeWait = TimeSpan.seconds(4)
    /// The extra time for racks and frameworks to notice a take-over, because the former leader may have
    /// fallen silent. For racks, it ends when the first standby rack scheduler connects.
    package var takeOverGrace = TimeSpan.seconds(7)
    /// A turn with a longer delay shows that the master itself was suspended.
    package var lateTurn = TimeSpan.seconds(1)
    /// An unanswered offer expires after this time.
    package var offerExpiry = TimeSpan.seconds(30)
    /// The longest time for which a framework may keep an offer that others need.
    package var answerTimeMax = Limits.defaultAnswerTimeMax
    /// The pause of a demand after a declined or expired offer. It doubles with each further one, up to
    /// `declinePauseMax`.
    package var declinePause = TimeSpan.milliseconds(100)
    package var declinePauseMax = TimeSpan.seconds(5)
    /// A request that has waited for this time gets reservations against other frameworks.
    package var claimAfter = TimeSpan.seconds(1)
    /// The head of the queue preempts other tasks after this wait, if the policy allows preemption. Resources
    /// that become free sooner cost no work.
    package var preemptAfter = TimeSpan.milliseconds(20)
    /// A rack whose preemption for a shape failed isn't asked again for this time.
    package var preemptionRetryDelay = TimeSpan.seconds(1)
    /// A task that has been preempted this many times is spared.
    package var preemptionsMax: UInt8 = 3
    /// A request below its role's guarantee reclaims resources after it has waited for this time.
    package var reclaimAfter = TimeSpan.seconds(5)
    /// The maximum number of nodes per rack, for nodes that name no rack.
    package var rackSize = Limits.defaultRackSize
    /// The maximum number of racks. Nodes that name a new rack create it.
    package var racksMax = 1_000
    /// Lists without ended jobs still include those that ended within this time.
    package var recent = TimeSpan.seconds(3_600)
    /// Finished jobs beyond this amount move to the archive.
    package var finishedMax = FinishedJobs(jobs: 10_000, tasks: 1_000_000, bytes: 128 << 20)
    /// Unused shapes stay up to this size, because later jobs often need them again.
    package var idleShapeBytesMax = 1 << 20
    /// Whether agents register their shares, so that unknown ones can be rejected.
    package var knowsDataSets = false
    package var budgets = AllocationBudgets()
    package init() {}
  }

  /// - Parameters:
  ///   - settings: limits and intervals.
  ///   - state: the content of a snapshot. Pass later journal entries to `replay`. Everything else is derived
  ///     when the master becomes the leader.
  package init(settings: Settings = Settings(), restoring state: ClusterState = ClusterState()) {
    self.settings = settings
    cluster = Cluster(restoring: state)
    queue = SchedulingQueue(lossesMax: settings.lossesMax)
    allocator = Allocator(settings: settings)
  }

  package var state: ClusterState { _read { yield cluster.state } }

  /// Applies a journal entry, before the event `leading`.
  package mutating func replay(_ entry: JournalEntry) {
    precondition(!leadership.isLeading, "replay into a core that decides")
    cluster.apply(entry, queued: &queue.pending)
    queue.pending.removeAll(keepingCapacity: true)
  }

  package mutating func handle(_ event: MasterEvent, at now: Now, into effects: inout [MasterEffect]) {
    extendDeadlinesIfLate(at: now.boot)
    guard !cluster.state.jobs.removed.isEmpty || !cluster.archive.lookups.isEmpty else {
      return dispatch(event, at: now, into: &effects)
    }
    handleAfterLookup(event, at: now, into: &effects)
  }

  /// Handles an event that needs no more jobs from the archive.
  mutating func dispatch(_ event: MasterEvent, at now: Now, into effects: inout [MasterEffect]) {
    if !event.onlyReads { allocator.noteChange() }
    switch event {
    case .leading(let term): lead(term, at: now, into: &effects)
    case .rackConnected(let session, let hello): connect(hello, on: session, at: now, into: &effects)
    case .rackRegistered(let session, let report):
      handle(registration: report, on: session, at: now, into: &effects)
    case .rackReported(let session, let report): handle(report, on: session, at: now, into: &effects)
    case .rackDisconnected(let session, let silence):
      disconnectRack(session, silentFor: silence, at: now.boot, into: &effects)
    case .rackUnreachable(let node, let address, let reached):
      noteUnreachable(address, from: node, reached: reached, at: now, into: &effects)
    case .nodeLocated(let request, let node, let rack, let credential, let isVirtual):
      locate(
        node,
        rack: rack,
        credential: credential,
        isVirtual: isVirtual,
        for: request,
        at: now,
        into: &effects
      )
    case .holdersSought(let request, let task, let node):
      effects.append(.holdersFound(request, holders(of: task, for: node)))
    case .callerSeen(let caller): noteLevel(of: caller, at: now, into: &effects)
    case .submitted(let request, let spec, let journalHasSpace):
      submit(spec, for: request, journalHasSpace: journalHasSpace, at: now, into: &effects)
    case .scheduleDue(let key): settle(key, at: now, into: &effects)
    case .ordered(let request, let command, let selectors, let user):
      apply(command, selectors, by: user, for: request, at: now, into: &effects)
    case .forgetRequested(let request, let node, let user):
      forget(node, by: user, for: request, at: now, into: &effects)
    case .accessRequested(let request, let access, let user):
      handle(access, by: user, for: request, at: now, into: &effects)
    case .asked(let request, let query): reply(to: query, for: request, at: now, into: &effects)
    case .dataSetRequested(let number, let request):
      resolve(request, for: number, at: now.boot, into: &effects)
    case .dataSetScanned(let request, let scan, let set, let node):
      record(scan, of: set, on: node, for: request, into: &effects)
    case .copiesWanted(let request, let selection): effects.append(.copied(request, copies(selection)))
    case .viewsWanted(let request, let tasks):
      effects.append(.answered(request, .tasks(views(of: tasks), next: 0)))
    case .ownersWanted(let request, let jobs):
      effects.append(.answered(request, .jobs(state.owners(of: jobs), next: 0)))
    case .attemptOwnerWanted(let request, let attempt):
      effects.append(.answered(request, .jobs(state.owners(of: attempt), next: 0)))
    case .restricted(let event): handle(restricted: event, at: now, into: &effects)
    case .once(let id, let event): handle(once: event, as: id, at: now, into: &effects)
    case .receiptWanted(let request, let id, let outcome):
      findReceipt(id, issuing: outcome, for: request, at: now, into: &effects)
    case .watchOpened(let request, let jobs): openWatch(jobs, for: request, into: &effects)
    case .followOpened(let request, let selector): openFollow(selector, for: request, into: &effects)
    case .frameworkSubscribed(let session, let info, let job):
      subscribe(info, resuming: job, on: session, at: now, into: &effects)
    case .frameworkSaid(let session, let number, let request):
      handle(request, number, on: session, at: now, into: &effects)
    case .frameworkDisconnected(let session): disconnectFramework(session, at: now.boot, into: &effects)
    case .diskChanged(let isLow): noteDisk(isLow: isLow)
    case .archived(let isStored): finishMove(isStored: isStored, at: now, into: &effects)
    case .lookedUp(let number, let result, let isComplete):
      continueLookup(number, with: result, isComplete: isComplete, at: now, into: &effects)
    case .providerReplied(let reply): notifyScaler(.replied(reply), at: now, into: &effects)
    case .filesSaved(let request, let problem):
      membership.observer.saves.record(request, problem: problem, at: now.boot)
    case .deliveryEnded(let message, let failure):
      commit(.messagesChanged(deliveries.finish(message, failure, at: now.boot)), into: &effects)
    case .closed(let request): subscriptions.close(request)
    }
  }

  private mutating func noteDisk(isLow: Bool) {
    leadership.isDiskLow = isLow
    cluster.archive.needsReview = true
  }

  package mutating func decide(at now: Now, into effects: inout [MasterEffect]) {
    guard leadership.isLeading else { return }
    allocator.beginTurn(at: now.boot, otherDeadlines: [backlogDeadline, frameworkDeadline])
    extendDeadlinesIfLate(at: now.boot)
    reassignOrphanedRacks(at: now, into: &effects)
    answerPendingNodeLookups(at: now, into: &effects)
    balanceRacks(at: now, into: &effects)
    balanceNodes(into: &effects)
    reviewFaults(at: now, into: &effects)
    followDrains(at: now, into: &effects)
    forgetInterruptedNodes(at: now, into: &effects)
    removeExpiredFrameworks(at: now, into: &effects)
    reviewAbsentNodes(at: now.boot)
    startDueRuns(at: now, into: &effects)
    enqueueReadyTasks(at: now)
    failDoomedTasks(at: now.wall, into: &effects)
    finishFileSearches(at: now.boot, into: &effects)
    paceFrameworks()
    // Allocation waits until all ready tasks are queued. Otherwise tasks of lower rank could start first.
    if !leadership.isDiskLow, queue.pending.isEmpty { allocate(at: now, into: &effects) }
    scale(at: now, into: &effects)
    if usage.isSampleDue(at: now.boot) { usage.sample(allocation, at: now.boot) }
    for rack in cluster.state.registry.rackList { sendCommands(to: rack, at: now, into: &effects) }
    notifyFrameworks(into: &effects)
    sendInverseOffers(at: now, into: &effects)
    notifySubscribers(at: now, into: &effects)
    archiveSurplusJobs(at: now.boot, into: &effects)
    sweepShapes(at: now, into: &effects)
    leadership.endTurn(at: now, every: settings.lateTurn)
    leadership.expectTurn(at: nextDeadline)
  }

  /// Gives absent peers the time in which this master was suspended or busy. It couldn't notice their return.
  private mutating func extendDeadlinesIfLate(at now: Instant) {
    let gap = leadership.clock.gap(at: now, tolerance: settings.lateTurn)
    guard gap > .zero else { return }
    leadership.expectTurn(at: nil)
    cluster.racks.extendDeadlines(by: gap)
    frameworks.extendDeadlines(by: gap)
    queue.powerCuts.extendDeadlines(by: gap)
  }

  package var nextDeadline: Instant? {
    let now = leadership.decidedAt
    guard queue.pending.isEmpty else { return now + .microseconds(1) }
    if allocator.nextRound == now { return now }
    let deadlines = [
      subscriptions.nextDeadline, backlogDeadline, acknowledgeDeadline, queue.backoffs.nextDeadline,
      queue.beginTimes.nextDeadline, (nextReassignment?.due).map(leadership.clock.step), frameworkDeadline,
      allocator.nextDeadline, queue.powerCuts.nextDeadline, cluster.archive.nextDeadline,
      membership.nextEviction, membership.windows.nextDeadline, membership.nextLookupDeadline,
      timers.nextDeadline, membership.blame.nextDeadline, queue.shareWaits.nextDeadline,
      membership.scaler.nextDeadline, composer.nextDeadline, deliveries.nextDeadline,
    ]
    var earliest: Instant?
    for case let deadline? in deadlines where deadline > now {
      earliest = min(earliest ?? deadline, deadline)
    }
    return earliest
  }

  private var acknowledgeDeadline: Instant? {
    cluster.racks.rows.lazy.filter(\.isSynchronized).compactMap(\.acknowledgementsDue).min()
  }

  /// Changes the state and journals the change. This is the only way to change it while leading.
  mutating func commit(_ entry: JournalEntry, into effects: inout [MasterEffect]) {
    usage.recordEntry(entry, before: cluster.state)
    cluster.apply(entry, queued: &queue.pending)
    noteUrgency(entry)
    allocator.noteChange()
    cluster.archive.needsReview = true
    frameworks.evictions.recordEntry(entry, in: cluster.state.registry)
    effects.append(.record(entry))
  }

  private mutating func lead(_ term: Term, at now: Now, into effects: inout [MasterEffect]) {
    let isNewCluster = cluster.state.term == Term(0)
    commit(.termBegan(term), into: &effects)
    if isNewCluster { commit(.policySet(.ofNewCluster), into: &effects) }
    leadership.begin(at: now.wall)
    notifyScaler(.leading(term, cluster.state.pools.table), at: now, into: &effects)
    cluster.racks.grow(
      to: cluster.state.registry.racks.count,
      disconnectedSince: now.boot + settings.takeOverGrace
    )
    frameworks.match(cluster.state.frameworks, disconnectedSince: now.boot + settings.takeOverGrace)
    closeJobsOfRemoved(at: now, into: &effects)
    noteUnacknowledged()
    for key in state.schedules.keys { timers.update(key, in: cluster.state.schedules) }
    for bar in state.limits.bars.all { membership.blame.schedule(bar, at: now.boot) }
    rebuildQueue(at: now)
    // The journal groups an end with the ends of dependent tasks, but a group has a limit. This adds the
    // missing ones.
    for i in cluster.state.jobs.jobs.indices where cluster.state.jobs.jobs[i].counts[.blocked] > 0 {
      endUnmeetable(in: cluster.state.jobs.jobs[i].number, at: now.wall, into: &effects)
    }
    for task in cluster.state.gangs.keys.sorted() { advanceGang(task, at: now, into: &effects) }
    loseRemovedMembers(at: now, into: &effects)
  }
}
