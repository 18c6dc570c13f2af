import ReeveCore
import ReeveModel

// The effects of planted bugs. They change messages between cores, but never a core itself.
extension World {
  func isPlanted(_ bug: PlantedBug) -> Bool { options.bug == bug }

  /// Whether the bug occurs now. This is rare, so that the simulation continues until the consequences show.
  mutating func triggersBug(_ bug: PlantedBug) -> Bool { isPlanted(bug) && random.chance(0.1) }

  mutating func planted(_ entry: JournalEntry) -> [JournalEntry] {
    switch entry {
    case .ended where triggersBug(.recordsEndTwice): [entry, entry]
    case .started where triggersBug(.losesRecord), .ended where triggersBug(.losesRecord): []
    default: [entry]
    }
  }

  /// Plants bugs in a submission.
  func planted(_ spec: JobSpec) -> JobSpec {
    var spec = spec
    if isPlanted(.losesKeys), spec.id.text.isEmpty { spec.key = "" }
    if isPlanted(.repeatsAllTasks) { spec.templates.mutateEach { $0.onNodeLoss = .requeue } }
    return spec
  }

  /// Plants bugs in an operator's command.
  func planted(_ command: OperatorCommand) -> OperatorCommand {
    guard isPlanted(.favoursUser), case .policy(var policy) = command, policy.criteria == .plain,
      policy.order == .priority || policy.order == .fair
    else { return command }
    policy.criteria.shares = [PriorityCriteria.UserShare(user: "rival0", share: 100)]
    return .policy(policy)
  }

  /// Plants bugs in a rack's report to the master.
  mutating func planted(_ report: RackReport) -> RackReport {
    var report = report
    if !report.ends.isEmpty {
      if triggersBug(.dropsEnd) { report.ends.removeLast() }
      if triggersBug(.embellishesEnd) { report.ends.mutateEach { $0.reason = .none } }
      if isPlanted(.acceptsOldEnd) {
        let ledger = invariants.ledger
        report.ends.mutateEach { end in
          if let task = ledger.task(end.task), task.state.hasAttempt { end.attempt = task.attempt }
        }
      }
    }
    if !report.returned.isEmpty, triggersBug(.forgetsReturned) { report.returned.removeAll() }
    if isPlanted(.dropsGrants), frameworks.isEmpty, faults.isHealed { report.grantedReservations = [] }
    if isPlanted(.keepsPartialGang) { report.returned.removeAll { invariants.ledger.gangs[$0.task] != nil } }
    if isPlanted(.endsGangEarly) { report.ends += report.ends.flatMap(inventedEnds) }
    if options.bug != nil { report.offer = report.offer.map(planted) }
    return report
  }

  /// Orderly ends for the members that a failed command has lost.
  private func inventedEnds(after end: TaskEnd) -> [TaskEnd] {
    guard end.status == SimulatedGang.brokenStatus, let gang = invariants.ledger.gangs[end.task] else {
      return []
    }
    return gang.nodes.indices.dropFirst().filter { gangs[gang.first]?.members[$0] == nil }.map {
      TaskEnd(attempt: gang.attempts[$0], task: end.task, node: gang.nodes[$0], reason: .gangStopped)
    }
  }

  private func planted(_ offer: RackOffer) -> RackOffer {
    var offer = offer
    if isPlanted(.hidesVictims) { offer.lowestPriorities.removeAll { $0.priority.isMultiple(of: 2) } }
    offer.nodes.mutateEach { node in
      if isPlanted(.hidesFreeCPUs), node.occupants > 0 { node.free.cpuMillis = 0 }
      if isPlanted(.preventsReservations), node.availability == .open { node.availability = .onTrial }
    }
    return offer
  }

  /// Plants bugs in an effect that leaves the master.
  mutating func planted(_ effect: MasterEffect) -> MasterEffect {
    switch effect {
    case .progress(let request, var progress) where triggersBug(.showsTooMuch):
      progress.counts[.succeeded] += 1
      return .progress(request, progress)
    case .order(let session, let commands): return .order(session, planted(commands))
    default: return effect
    }
  }

  /// Plants bugs in the master's commands for a rack.
  private mutating func planted(_ commands: RackCommands) -> RackCommands {
    guard options.bug != nil else { return commands }
    var commands = commands
    if isPlanted(.dropsMootAcknowledgement) {
      commands.acknowledged = commands.acknowledged.filter(invariants.ledger.hasEnded)
    }
    if isPlanted(.repeatsAttemptIDs) {
      commands.launches.launches.mutateEach {
        $0.attempt = AttemptID(term: Term(1), number: $0.attempt.number)
      }
    }
    if isPlanted(.sparesMembers) { commands.kills.removeAll { $0.reason == .gangStopped } }
    if isPlanted(.killsMembersOnce) {
      commands.kills.removeAll { $0.reason == .gangStopped && !killedMembers.insert($0.attempt).inserted }
    }
    if isPlanted(.dropsReleases) { commands.releases = [] }
    if isPlanted(.ignoresConstraints) {
      for var template in commands.launches.takeTemplates() {
        template.template.constraints = []
        commands.launches.carry(template)
      }
    }
    if isPlanted(.requeueLosesDependants) { dropDependants(from: &commands.launches) }
    return commands
  }

  private func dropDependants(from launches: inout LaunchBatch) {
    var keptLaunches = LaunchBatch()
    for template in launches.newTemplates { keptLaunches.carry(template) }
    for (i, launch) in launches.launches.enumerated() {
      let waitedFor = invariants.ledger.task(launch.task)?.edges.flatMap(\.targets) ?? []
      if waitedFor.contains(where: { invariants.ledger.tasks[$0 - 1].wasRequeued }) { continue }
      keptLaunches.append(i, of: &launches)
    }
    launches = keptLaunches
  }

  /// Answers repeated submissions without waiting for the journal.
  mutating func answerDuplicates(in effects: [MasterEffect]) {
    for effect in effects {
      if case .submitted(_, .success(let submission)) = effect, submission.isDuplicate { perform(effect) }
    }
  }

  mutating func recoverWithoutCancels() {
    master.core = MasterCore(settings: options.master)
    for entry in master.disk.durable {
      if case .endOrdered = entry { continue }
      master.core.replay(entry)
    }
  }

  /// Plants bugs in a rack's commands for a node.
  mutating func planted(_ commands: NodeCommands) -> NodeCommands {
    var commands = commands
    if isPlanted(.dropsAcknowledgement) { commands.acknowledged.removeAll() }
    if isPlanted(.dropsKill) { commands.kills.removeAll() }
    return commands
  }

  /// Plants bugs in the list of nodes that a rack gets.
  func planted(_ assignment: RackAssignment) -> RackAssignment {
    var assignment = assignment
    if isPlanted(.ignoresRoster) { assignment.nodes = [] }
    return assignment
  }

  /// The settings of rack schedulers. With a planted bug, they don't detect that they were suspended.
  var plantedRackSettings: RackSettings {
    var settings = RackSettings()
    if isPlanted(.timersBeforeMailbox) { settings.lateTurn = .seconds(1_000_000) }
    return settings
  }

  /// Plants bugs in the reason that a supervisor records.
  func planted(_ reason: FailureReason, _ status: Int32) -> FailureReason {
    let isMistaken =
      isPlanted(.takesTermForSuccess) || isPlanted(.takesShutdownForSuccess) && reason == .nodeLost
    return isMistaken && status == 0 ? .none : reason
  }

  /// The total resources of a node that a restarted agent assumes.
  func plantedTotal(of agentIndex: Int) -> Resources {
    guard isPlanted(.returnsCapacityTwice) else { return agents[agentIndex].total }
    return agents[agentIndex].machine.ends.reduce(agents[agentIndex].total) { sum, end in
      sum + (invariants.ledger.task(end.task)?.template.resources ?? .zero)
    }
  }

  mutating func planted(_ spawns: [AgentEffect.Spawn]) -> [AgentEffect.Spawn] {
    triggersBug(.launchesTwice) ? spawns + spawns.prefix(1) : spawns
  }
}

extension Array {
  fileprivate mutating func mutateEach(_ change: (inout Element) -> Void) {
    for i in indices { change(&self[i]) }
  }
}
