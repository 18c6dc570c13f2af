import ReeveCore
import ReeveModel

/// An event of the simulation that checkers see.
///
/// The enum is indirect, because each checker would otherwise copy a whole `ClusterState`.
indirect enum SimulationEvent: Sendable {
  /// The master has recorded an entry, which isn't durable yet.
  case recorded(JournalEntry)
  /// The next entry of the journal is durable. Checkers see it before the ledger applies it.
  case durable(JournalEntry)
  /// The master has recorded an assignment in a turn without closed nodes.
  case assignedWithoutReservations(first: AttemptID)
  /// A new master has replayed the journal.
  case replayed(ClusterState)
  case crashed
  /// An effect has left the master, so that other processes know of it.
  case left(MasterEffect)
  case obeyed(agent: Int, Generation)
  /// An agent sends its registration.
  case stated(agent: Int, NodeRegistration)
  /// An attempt starts. `under`: the generation of the rack scheduler that launched it.
  case spawned(agent: Int, AgentEffect.Spawn, under: Generation, used: Resources, total: Resources)
  /// The first member of a gang runs the command.
  case commandStarted(GangLaunch)
  /// The command of an attempt has done all its work, before any signal.
  case finishedWork(AttemptID)
  /// An attempt is told to end, and the reason is recorded.
  case signalled(AttemptID, FailureReason)
  /// The whole process tree of an attempt is gone, and its result is recorded.
  case exited(agent: Int, TaskEnd)
  /// An agent deletes a result.
  case forgotten(agent: Int, AttemptID)
  /// An agent has copied the files of all its attempts, except the running ones.
  case filesSaved(agent: Int, running: [AttemptID])
  case nodeDied(agent: Int, wiped: Bool)
  /// A power cut has destroyed the files of these attempts.
  case filesLost(agent: Int, [AttemptID])
  /// A provider has announced that it will take a machine away.
  case interrupted(agent: Int)
  /// A rack scheduler declares a node lost.
  ///
  /// `silentFor`: the time without a message from the node, as far as the rack scheduler was running. `nil`:
  /// there was no message. `stops`: how often the rack scheduler was stopped in that time.
  case declaredLost(NodeNumber, by: Int, silentFor: TimeSpan?, stops: Int)
  /// A client sends a request. All its tries have the same key.
  case requested(UInt64, Request)
  /// The master has answered a cancel of these tasks.
  case cancelAcknowledged([TaskSelector])
  /// A try of a command has made changes. They follow `offset` other entries of the current turn.
  case commandApplied(UInt64, offset: Int, result: Int)
  case commandAnswered(UInt64, result: Int)
}

/// A violation of an invariant.
struct Finding: Sendable, CustomStringConvertible {
  var invariant: String
  var violation: String
  var time: Instant

  var description: String { "at \(time.seconds) s, against \"\(invariant)\": \(violation)" }
}

/// Checks an invariant.
protocol Checker: Sendable {
  /// The invariant as a sentence.
  static var invariant: String { get }

  /// Returns a sentence for each violation. `ledger` contains the durable entries before this event.
  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String]

  /// Returns the violations at the end of a master's turn. This is no event, because that would copy the core.
  mutating func inspect(_ core: MasterCore, at now: Now) -> [String]
}

extension Checker {
  func inspect(_ core: MasterCore, at now: Now) -> [String] { [] }
}

/// All checkers, with the ledger that they use.
struct InvariantChecks: Sendable {
  var findings: [Finding] = []
  var tally = CoverageTally()
  private(set) var ledger = ReferenceLedger()
  private var checkers: [any Checker]
  private var hasLedger = true

  init(_ options: SimulationOptions) {
    checkers = [
      Attempts(), SingleEndCheck(), Dependencies(), PolicyOrder(), UserOrder(), LimitCheck(),
      Cancellation(), SingleEffectCheck(),
      CapacityCheck(),
      Launches(), Matching(),
      References(), ConsistentInputs(),
      Claims(), RacksApart(),
      TrueEnds(),
      Reasons(),
      OrderedEnds(), Losses(), Overlaps(), FailureDetectorCheck(nodeTimeout: options.master.nodeTimeout),
      CompletionCheck(), SingleRunCheck(),
      WallTimes(), UsageSums(), UniqueNumbers(),
      Shown(), Outboxes(), Fences(),
      Replay(interval: options.checksEachStep ? 1 : 64),
    ]
    if options.hasPools { checkers += [MachineOrders(), Shrinking(), InterruptionCheck()] as [any Checker] }
    if options.hasGangs { checkers = [GangMembers(), GangStops(), GangResults(), GangOrders()] + checkers }
    if options.hasSchedules { checkers.append(ScheduleCheck()) }
    if options.hasArchive { checkers.append(ArchiveCheck()) }
    guard options.hasPowerCuts else { return }
    // Power cuts delay and stop dependents, and replace results, which these checkers don't expect.
    checkers.removeAll { $0 is PolicyOrder || $0 is UserOrder || $0 is Cancellation || $0 is TrueEnds }
    checkers.append(LostFiles())
    checkers.append(RemadeOutputs())
  }

  /// Keeps only the checkers that need no ledger, because the journal has lost durable entries.
  mutating func abandonLedger() {
    hasLedger = false
    checkers.removeAll { !($0 is UniqueNumbers || $0 is CapacityCheck) }
  }

  mutating func observe(_ event: SimulationEvent, at time: Instant) {
    ledger.now = time
    for i in checkers.indices {
      guard record(checkers[i].observe(event, ledger), of: i) else { return }
    }
    guard hasLedger, case .durable(let entry) = event else { return }
    count(entry)
    tally.countGangs(in: entry, ledger)
    ledger.apply(entry)
  }

  mutating func inspect(_ core: MasterCore, clock: Now, at time: Instant) {
    ledger.now = time
    for i in checkers.indices {
      guard record(checkers[i].inspect(core, at: clock), of: i) else { return }
    }
  }

  /// - Returns: whether all invariants still hold. Later checkers may rely on the earlier ones.
  private mutating func record(_ violations: [String], of checker: Int) -> Bool {
    for violation in violations {
      let invariant = type(of: checkers[checker]).invariant
      findings.append(Finding(invariant: invariant, violation: violation, time: ledger.now))
    }
    return findings.isEmpty
  }
}

extension InvariantChecks {
  /// Counts the events that the next durable entry stands for.
  private mutating func count(_ entry: JournalEntry) {
    switch entry {
    case .jobSubmitted(let job):
      tally[.submitted] += job.spec.count
      if !job.spec.addition.isEmpty { tally[.added] += 1 }
    case .jobClosed: tally[.closed] += 1
    case .returned(let attempts): tally[.returned] += attempts.count
    case .lost(let attempts, _): tally[.lost] += attempts.count
    case .rackGranted: tally[.generations] += 1
    case .endOrdered(let tasks, .cancelled): for task in tasks { countCancel(of: task) }
    case .endOrdered: break
    case .ended(let ends): for end in ends { count(end) }
    case .calledOff(let runs, let reason, _):
      for task in ledger.tasks(in: runs) { count(task, calledOffFor: reason) }
    case .retried(let ends):
      tally[.retried] += ends.count { !$0.reason.isEviction }
      tally[.attemptInterrupted] += ends.count { $0.reason == .interrupted }
      tally[.requeued] += ends.count { $0.reason == .requeued }
      tally[.preempted] += ends.count { $0.reason == .preempted }
    case .held(let runs): tally[.held] += runs.taskCount
    case .seriesBegan(let runs): tally[.reopened] += runs.taskCount
    case .resized(let runs, _): tally[.requestChanged] += runs.taskCount
    case .repeatsCounted(let rows): tally[.outputRemade] += rows.count { $0.value.losses > 0 }
    case .prioritySet(let runs, _): tally[.prioritised] += runs.taskCount
    case .policySet: tally[.policySet] += 1
    case .jobsArchived(let jobs): tally[.archived] += jobs.count
    case .scheduleChanged(let change):
      guard case .ran(_, let run, _) = change else { break }
      tally[run.outcome == .submitted ? .runSubmitted : run.outcome == .missed ? .runMissed : .runSkipped] +=
        1
    case .jobUnarchived: tally[.unarchived] += 1
    case .released, .jobsForgotten, .gangAssigned, .membersStarted, .membersEnded: break
    case .nodeAwaited(let attempts): tally[.awaitedNode] += attempts.count
    case .nodeReturned(let tasks): tally[.nodeReturned] += tasks.count
    case .resumed(let starts): tally[.resumed] += starts.count
    case .nodeDrained: tally[.drained] += 1
    case .assigned(_, _, let tasks):
      for task in tasks { for edge in ledger.tasks[task.index - 1].edges { tally.count(met: edge.kind) } }
      guard ledger.policy.looksAtPriorities else { return }
      let urgencies = ledger.urgencies
      if !ledger.tasksAtLimit.isEmpty { tally[.passedLimitedUser] += 1 }
      tally[.inherited] += tasks.count { urgencies[$0.index - 1] > ledger.tasks[$0.index - 1].priority }
    case .termBegan, .started, .nodePlaced, .nodeMarked, .nodeResumed, .windowsSet, .filesDeleted,
      .jobAmended,
      .filesRecorded,
      .dataSetsPinned, .dataSetRecorded,
      .nodeKept, .nodeReset, .versionSet,
      .nodeForgotten,
      .frameworkSubscribed,
      .frameworkRemoved, .endsAcknowledged, .roleForgotten, .limitChanged, .accessChanged, .commanded,
      .receiptIssued,
      .poolChanged, .messagesChanged,
      .writesSettled:
      break
    case .roleSet: tally[.roleSet] += 1
    }
  }

  private mutating func count(_ end: TaskEnd) {
    switch end.reason {
    case .none: tally[.succeeded] += 1
    case .cancelled: tally[.cancelled] += 1
    default: tally[.failed] += 1
    }
    if end.reason == .timedOut { tally[.timedOut] += 1 }
    if end.reason == .dataMissing { tally[.dataMissing] += 1 }
    // The attempt has ended by itself, but the cancel was journaled first.
    if end.reason == .cancelled, end.detail == nil { tally[.cancelRacedEnd] += 1 }
  }

  private mutating func count(_ task: TaskNumber, calledOffFor reason: FailureReason) {
    tally[reason.outcome == .failed ? .failed : .cancelled] += 1
    switch reason {
    case .dependencyFailed: tally[.dependencyFailed] += 1
    case .jobStopped: tally[.jobStopped] += 1
    case .notNeeded: tally[.skipped] += 1
    case .cancelled: countCancel(of: task)
    default: break
    }
  }

  private mutating func countCancel(of task: TaskNumber) {
    switch ledger.task(task)?.state {
    case .blocked: tally[.cancelledBlocked] += 1
    case .queued: tally[.cancelledQueued] += 1
    case .assigned: tally[.cancelledAssigned] += 1
    case .running: tally[.cancelledRunning] += 1
    default: break
    }
  }
}
