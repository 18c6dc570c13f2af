import ReeveCore
import ReeveModel

/// Bugs between the cores that test the checkers. The checkers must find each of them.
package enum PlantedBug: String, Sendable, CaseIterable {
  /// Effects leave before their entries are durable.
  case acknowledgesEarly
  /// A result is lost between rack and master.
  case dropsEnd
  /// Returned attempts aren't reported.
  case forgetsReturned
  /// The end of an old attempt counts as that of the task's current one.
  case acceptsOldEnd
  /// A failure is reported as a success.
  case embellishesEnd
  /// A node starts a launch twice.
  case launchesTwice
  /// The journal contains a result twice.
  case recordsEndTwice
  /// The journal lacks an entry that was reported as durable.
  case losesRecord
  /// Acknowledgements do not reach the nodes.
  case dropsAcknowledgement
  /// Kill commands don't reach the nodes.
  case dropsKill
  /// An agent deletes results as soon as it has reported them.
  case forgetsEarly
  /// Jobs are shown with too much progress.
  case showsTooMuch
  /// A repeated submission is acknowledged before the first one is durable.
  case answersDuplicateEarly
  /// A program that exits with 0 after SIGTERM counts as a success.
  case takesTermForSuccess
  /// A program that exits with 0 during the shutdown of its machine counts as a success.
  case takesShutdownForSuccess
  /// The master doesn't learn that a task may not run again.
  case repeatsAllTasks
  /// Agents don't learn that a prolog or an epilog has failed.
  case hidesHookFailure
  /// A job begins to read a shared directory although a node with some of its files is missing.
  case ignoresDataSetGaps
  /// A rack scheduler that was suspended checks its timeouts before its messages.
  case timersBeforeMailbox
  /// A rack registers without waiting for the nodes in the node registry.
  case ignoresRoster
  /// A restarted agent has forgotten the generation that it obeyed.
  case forgetsGeneration
  /// Results that no longer count aren't acknowledged.
  case dropsMootAcknowledgement
  /// A restarted agent releases the resources of unacknowledged results a second time.
  case returnsCapacityTwice
  /// Attempt IDs don't contain the term, and are reused in the next one.
  case repeatsAttemptIDs
  /// A new leader has forgotten all cancels.
  case forgetsCancel
  /// Messages of an old session count as messages of the newest.
  case obeysOldSession
  /// Snapshots contain entries that aren't durable.
  case snapshotsUndurable
  /// A master counts as healthy although its archive has lost a job.
  case hidesArchiveDamage
  /// A master counts as healthy although the journal was trimmed while it was away.
  case trustsOutdatedArchive
  /// Racks don't receive constraints.
  case ignoresConstraints
  /// A restarted agent has forgotten who owns its custom resources.
  case forgetsUnits
  /// Dependents of a requeued task aren't launched.
  case requeueLosesDependants
  /// Racks don't learn that a reservation has ended.
  case dropsReleases
  /// Nodes start tasks without their inputs.
  case startsWithoutInputs
  /// Agents don't receive the results of health checks.
  case hidesIllness
  /// Agents don't learn of maintenance windows, so that only the leader stops their tasks.
  case dropsWindows
  /// Updates to frameworks are lost, although the stream stays open.
  case losesUpdates
  /// The master doesn't get the keys of submissions, so it can't recognise a repeated call.
  case losesKeys
  /// A new leader doesn't recognise the commands that earlier ones have applied.
  case forgetsReceipts
  /// A new leader continues schedules from its own time.
  case restartsSchedules
  /// Offers show no free CPUs on nodes that have a task.
  case hidesFreeCPUs
  /// Racks don't report victims whose lowest priority is even.
  case hidesVictims
  /// The master doesn't learn that a preemption has freed a node.
  case dropsGrants
  /// Offers show all nodes as on trial, so that the master reserves none.
  case preventsReservations
  /// After one slice of planning, the master only runs short rounds.
  case stopsPlanning
  /// The master gives a user a weight that no operator has set.
  case favoursUser
  /// An agent doesn't notice that its machine has lost power.
  case hidesPowerCut
  /// A damaged journal is cut without skipping numbers.
  case reusesNumbers
  /// The master doesn't learn that a member was returned, so that the others keep their nodes.
  case keepsPartialGang
  /// The command of a gang starts before the other members.
  case skipsBarrier
  /// The end of a member doesn't stop the others.
  case sparesMembers
  /// Kill commands for members aren't repeated after a registration.
  case killsMembersOnce
  /// A failed command decides the result before its lost member is noticed.
  case endsGangEarly
  /// Tasks run beyond the time limits on which a plan relies.
  case overrunsPlan

  var needsGangs: Bool {
    [.keepsPartialGang, .skipsBarrier, .sparesMembers, .killsMembersOnce, .endsGangEarly, .overrunsPlan]
      .contains(self)
  }

  /// The invariant that must find the bug. `nil`: any.
  var invariant: String? {
    switch self {
    case .takesTermForSuccess: OrderedEnds.invariant
    case .takesShutdownForSuccess: CompletionCheck.invariant
    case .repeatsAllTasks: SingleRunCheck.invariant
    case .hidesHookFailure: SimulatedHooks.invariant
    case .ignoresDataSetGaps: SimulatedDataSet.invariant
    case .hidesFreeCPUs: IdleNodeCheck.invariant
    case .hidesArchiveDamage, .trustsOutdatedArchive: Replicas.invariant
    case .dropsWindows: WindowCheck.invariant
    case .hidesVictims: PreemptionCheck.victimInvariant
    case .dropsGrants: PreemptionCheck.startInvariant
    case .stopsPlanning: PassingCheck.invariant
    case .preventsReservations: PassingCheck.invariant
    case .forgetsReceipts: SingleEffectCheck.invariant
    case .restartsSchedules: ScheduleCheck.invariant
    case .favoursUser: UserOrder.invariant
    case .hidesPowerCut: LostFiles.invariant
    case .reusesNumbers: UniqueNumbers.invariant
    case .skipsBarrier: GangMembers.invariant
    case .sparesMembers, .killsMembersOnce: GangProgressCheck.stopInvariant
    case .endsGangEarly: GangResults.invariant
    case .overrunsPlan: GangProgressCheck.planInvariant
    default: nil
    }
  }
}
