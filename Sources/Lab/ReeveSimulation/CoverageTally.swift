import ReeveModel

/// An event that a simulation counts, apart from faults. A run with too few of them proves nothing.
package enum CoverageMark: Int, Sendable, CaseIterable {
  // Tasks.
  case submitted
  case succeeded
  case failed
  case cancelled
  case timedOut
  case dependencyFailed
  case skipped
  // Retried failures, tasks of stopped jobs, and new series.
  case retried
  case jobStopped
  case reopened
  // Additions to open jobs, and closed jobs.
  case added
  case closed
  // Other commands of users.
  case held
  case prioritised
  /// Tasks that started earlier, because a more urgent task depends on them.
  case inherited
  case policySet
  case roleSet
  /// Assignments while a user was at a limit.
  case passedLimitedUser
  /// Nodes that were taken out of service.
  case drained
  /// Ticks of agents inside a maintenance window.
  case insideWindow
  /// Nodes that became unhealthy, and healthy again.
  case unwell
  case wellAgain
  /// Attempts that a black hole made fail, and nodes that racks distrusted, and trusted again.
  case swallowed
  case doubted
  case trustedAgain
  case preempted
  // Preemptions in settled clusters that had a choice of racks, and that started their task.
  case victimsComparedOverRacks
  case preemptorStarted
  // Inspections of waiting tasks: no node fitted, or one was idle for a confirmed reason.
  case fittedNowhere
  case idleForReservation
  case idleForQuota
  case idleForDelay
  // Tasks that started after others had passed them, without and with an endless task in their way.
  case passedTaskStarted
  case passedBesideEndless
  case hundredsOfShapes
  // Turns of the master after a round that has reached one of its budgets.
  case startedInShortRound
  case passSliced
  case lanesSkipped
  case nodesSampled
  case searchesUsedUp
  case gpuShapesUsedUp
  /// Attempts that got more memory while they ran, and those that had too little.
  case resized
  case ranOutOfMemory
  // The master's answers to running tasks that ask for other CPUs.
  case resizeAdmitted
  case resizeDenied
  // Attempts that were lost or returned, and turns of agents in which launches waited for resources.
  case lost
  case returned
  case waited
  // Attempts with constraints, and nodes whose attributes changed.
  case constrained
  /// Attempts with custom resources or an exclusive node.
  case claimed
  case turned
  // Attempts whose tasks waited for a lost node, and attempts that returned with it.
  case awaitedNode
  case nodeReturned
  /// Attempts that returned with their lost node, after their tasks had been queued again.
  case resumed
  // Attempts that read data, files that nodes fetched or failed to fetch, and tasks without their inputs.
  case readData
  case fetched
  case fetchFailed
  case dataMissing
  /// Completed tasks that ran again, because one of their outputs was lost.
  case outputRemade
  /// Pending or retried tasks that got other resources.
  case requestChanged
  // Processes that died.
  case masterDied
  case rackDied
  case agentDied
  case machineDied
  case answerLost
  // Jobs that were submitted again, unchanged and changed, and cancels by the state of the task.
  case sameJobAgain
  case otherJobAgain
  case cancelledBlocked
  case cancelledQueued
  case cancelledAssigned
  case cancelledRunning
  case cancelledEnded
  /// A cancelled task that had ended by itself.
  case cancelRacedEnd
  // Programs that exited with 0 after SIGTERM, by its cause.
  case endedWellWhenTold
  case endedWellWhenEvicted
  case endedWellAtTimeLimit
  case endedWellAtShutdown
  /// A task that may not run again had to leave its node.
  case singleRunEvicted
  /// Attempts that a user has stopped in order to run their tasks again.
  case requeued
  // Tasks that were assigned with Slurm's kinds of dependencies.
  case afterStart
  case afterUnsuccessful
  case afterAlternative
  case afterSameIndex
  case prologFailed
  /// The epilog of an attempt that was lost under an earlier agent.
  case epilogRecovered
  // Searches for shared files that found them on other nodes, in other versions, or only in part.
  case readRemoteDataSet
  case sharedVersionsDiffer
  case dataSetIncomplete
  // Fencing tokens.
  case terms
  case generations
  /// Racks that standby processes adopted, and gave up again.
  case racksAdopted
  case racksLetGo
  /// Nodes whose rack has moved away from a rack scheduler that they couldn't reach.
  case leftUnreachableScheduler
  // Frameworks: offered slices, the outcome of offers, and reopened streams.
  case offered
  case offeredPinned
  case offeredUnits
  case inverseOffered
  /// Frameworks that got the ID of an ended one.
  case idReused
  case declined
  case rescinded
  case acceptRefused
  case resubscribed
  case frameworkDied
  /// Agents that obeyed a higher generation, and agents that left a rack scheduler with an old one.
  case movedOver
  case leftOlder
  /// Messages that arrived after their process had closed the session.
  case lateBytes
  case lateMessages
  case snapshots
  case restartsFromSnapshot
  case tornGroups
  // Jobs that moved to the archive, and that returned.
  case archived
  case unarchived
  // Runs of schedules.
  case runSubmitted
  case runSkipped
  case runMissed
  // Faults of masters with their own disks.
  case leaderDiskFull
  case archiveDamaged
  case returnedAfterTrim
  case handOvers

  package var name: String { "\(self)" }
}

/// The number of events and faults in a simulation, by kind.
package struct CoverageTally: Sendable, Equatable {
  private var occurrences = [Int](repeating: 0, count: CoverageMark.allCases.count)
  private var faults = [Int](repeating: 0, count: Fault.allCases.count)
  private var poolMarkCounts = [Int](repeating: 0, count: PoolMark.allCases.count)
  private var gangMarkCounts = [Int](repeating: 0, count: GangMark.allCases.count)

  package init() {}

  package subscript(_ mark: CoverageMark) -> Int {
    get { occurrences[mark.rawValue] }
    set { occurrences[mark.rawValue] = newValue }
  }

  package subscript(_ fault: Fault) -> Int {
    get { faults[fault.rawValue] }
    set { faults[fault.rawValue] = newValue }
  }

  package subscript(_ mark: PoolMark) -> Int {
    get { poolMarkCounts[mark.rawValue] }
    set { poolMarkCounts[mark.rawValue] = newValue }
  }

  package subscript(_ mark: GangMark) -> Int {
    get { gangMarkCounts[mark.rawValue] }
    set { gangMarkCounts[mark.rawValue] = newValue }
  }

  mutating func countOrderlyExit(after reason: FailureReason) {
    switch reason {
    case .preempted, .interrupted: self[.endedWellWhenEvicted] += 1
    case .timedOut: self[.endedWellAtTimeLimit] += 1
    case .nodeLost: self[.endedWellAtShutdown] += 1
    default: self[.endedWellWhenTold] += 1
    }
  }

  mutating func count(met kind: DependencyKind) {
    if kind.condition == .started { self[.afterStart] += 1 }
    if kind.condition == .unsuccessful { self[.afterUnsuccessful] += 1 }
    if kind.isAlternative { self[.afterAlternative] += 1 }
    if kind.isEach, kind.followsSlurm { self[.afterSameIndex] += 1 }
  }

  package var ended: Int { self[.succeeded] + self[.failed] + self[.cancelled] }

  package static func += (a: inout CoverageTally, b: CoverageTally) {
    for i in a.occurrences.indices { a.occurrences[i] += b.occurrences[i] }
    for i in a.faults.indices { a.faults[i] += b.faults[i] }
    for i in a.poolMarkCounts.indices { a.poolMarkCounts[i] += b.poolMarkCounts[i] }
    for i in a.gangMarkCounts.indices { a.gangMarkCounts[i] += b.gangMarkCounts[i] }
  }
}
