import ReeveModel

// Handles the sessions and commands of the master.
extension RackCore {
  mutating func masterConnected(
    _ session: SessionNumber,
    _ assignment: RackAssignment,
    at now: Instant,
    into effects: inout [RackEffect]
  ) {
    let previousGeneration = master.generation
    guard master.open(session, assignment, at: now) else { return }
    dropReservations()
    dropTemplates()
    nodes.constraints.rename(rack: assignment.name)
    for node in assignment.removed { expel(node, into: &effects) }
    for node in nodes.expect(assignment.nodes, in: assignment.term, at: now) { disown(node) }
    for change in nodes.changes(to: assignment.services) { serve(change) }
    nodes.rule = assignment.placement
    if previousGeneration != assignment.generation {
      requireRegistrations(hadRack: previousGeneration != nil, at: now, into: &effects)
    }
    // The rack had another scheduler meanwhile, so this backlog is outdated. The registration omits it, and
    // the master sends the valid launches again.
    if let previousGeneration, previousGeneration != assignment.generation { dropBacklog() }
    if previousGeneration != assignment.generation { welcomeAll(into: &effects) }
  }

  /// Requires new registrations from nodes, because another scheduler may have sent them commands.
  ///
  /// The rack registers with the master after that. Disconnected and lost nodes are always expected.
  /// Connected nodes must register again only if this process had the rack before (`hadRack`).
  private mutating func requireRegistrations(hadRack: Bool, at now: Instant, into effects: inout [RackEffect])
  {
    for node in nodes.indices where !nodes[node].isDeregistered && (hadRack || !nodes[node].isConnected) {
      if nodes[node].isConnected, let session = nodes[node].session {
        effects.append(
          .refuse(
            session,
            nodes[node].number,
            "another rack scheduler served the rack meanwhile, so the node must register again"
          )
        )
      }
      nodes.requireRegistration(node, at: now)
      outbox.reset(node)
    }
  }

  /// Returns all waiting launches to the master.
  private mutating func dropBacklog() {
    for index in backlog.indices { handBack(index) }
  }

  mutating func apply(_ commands: RackCommands, at now: Instant, into effects: inout [RackEffect]) {
    for node in commands.departures { removeNode(node, into: &effects) }
    for node in commands.arrivals { expect(node, at: now, into: &effects) }
    for node in commands.removals { expel(node, into: &effects) }
    if !commands.droppedShapes.isEmpty { master.dropShapes(Set(commands.droppedShapes)) }
    for shape in commands.shapes { define(shape) }
    for facts in commands.attemptFacts { attempts.recordFacts(facts) }
    for change in commands.services { apply(change) }
    if let rule = commands.placement { nodes.rule = rule }
    if let closed = commands.closedNodes {
      // The master has counted on these nodes for its earlier launches.
      placeWaiting(at: now, into: &effects)
      nodes.close(nodes: closed)
    }
    if let promises = commands.promisedMemory { reservations.plannedMemory = promises }
    if commands.dropsTemplates { dropTemplates() }
    accept(commands.launches)
    // Requests come before releases. The master can request and release a reservation in one turn.
    for reservation in commands.reservations { apply(reservation) }
    useReservations(commands.reservationUses, releasing: commands.releases, at: now)
    master.count(commands.batch)
    for kill in commands.kills { apply(kill) }
    for attempt in commands.acknowledged { acknowledge(attempt) }
    for powerCut in commands.recordedPowerCuts { acknowledge(powerCut) }
    if !commands.launches.gangs.isEmpty { placeMembers(of: commands, at: now, into: &effects) }
    for suggestion in commands.suggestions { followSuggestion(suggestion, at: now, into: &effects) }
    for recall in commands.recalls { apply(recall) }
    for message in commands.messages.all { pass(message) }
    for signal in commands.signals { pass(signal) }
    if !commands.data.isEmpty { apply(commands.data) }
  }

  /// Adds a node to the rack. The node may have connected before the master assigned it.
  private mutating func expect(_ node: RegisteredNode, at now: Instant, into effects: inout [RackEffect]) {
    let index = nodes.expect(node, at: now)
    if nodes[index].isConnected, nodes[index].welcomed < node.lowestGeneration {
      welcome(index, into: &effects)
    }
  }

  /// Removes a node that belongs to another rack now.
  ///
  /// The other rack reports the running attempts. Launches without a reported start count as lost, because
  /// they may have arrived.
  private mutating func removeNode(_ number: NodeNumber, into effects: inout [RackEffect]) {
    guard let node = nodes.index(of: number), !nodes[node].isDeregistered else { return }
    if nodes[node].isConnected, let session = nodes[node].session {
      effects.append(.refuse(session, number, "the node was moved to another rack"))
    }
    disown(node, belongsToOtherRack: true)
    nodes.deregister(node)
  }

  /// Ends the session of a node that was removed from the cluster. Its attempts are stopped and count as lost.
  private mutating func expel(_ number: NodeNumber, into effects: inout [RackEffect]) {
    master.removedNodes.insert(number)
    guard let node = nodes.index(of: number), !nodes[node].isDeregistered else { return }
    if nodes[node].isConnected, let session = nodes[node].session {
      var commands = NodeCommands()
      commands.kills = attempts.occupying(on: node).map {
        KillCommand(attempt: attempts[$0].name.attempt, reason: .nodeLost)
      }
      if !commands.isEmpty { effects.append(.order(session, number, commands)) }
      effects.append(.refuse(session, number, Self.removalReason))
    }
    disown(node)
    nodes.deregister(node)
  }

  static let removalReason = "the node was removed from the cluster"

  /// Forgets the templates of the session, and the constraints that are unused then.
  private mutating func dropTemplates() {
    launches.templates.beginSession()
    let ofShapes = master.constraints + reservations.rows.map { $0.shape.constraints }
    nodes.constraints.keep(only: launches.templates.constraints.union(attempts.constraints).union(ofShapes))
  }

  private mutating func define(_ newShape: NumberedShape) {
    let constraints = nodes.constraints.number(of: newShape.shape.constraints, newShape.shape.placement)
    master.define(newShape.number, as: RackShape(newShape.shape.resources, constraints))
  }

  private mutating func accept(_ arrived: LaunchBatch) {
    var batch = arrived
    for template in batch.takeTemplates() {
      let constraints = nodes.constraints.number(
        of: template.template.nodeConstraints,
        template.template.placement
      )
      outbox.redefine(launches.templates.admit(template, constraints))
    }
    guard !batch.isEmpty else { return }
    let accepted = batch.launches.indices.filter { adoptTemplate($0, of: &batch) }
    guard !accepted.isEmpty else { return }
    let batchIndex = launches.payloads.keep(batch, needed: accepted.count)
    for line in accepted {
      wait(
        batch.launches[line],
        line: line,
        of: batchIndex,
        reading: inputs(of: batch.launches[line], line: line, of: batch)
      )
    }
  }

  /// Replaces the master's template number in a launch with the rack's own.
  /// - Returns: whether the launch enters the backlog. `false`: the attempt is known, or its template is
  ///   unknown.
  private mutating func adoptTemplate(_ line: Int, of batch: inout LaunchBatch) -> Bool {
    let launch = batch.launches[line]
    guard attempts.index(of: launch.attempt) == nil else { return false }
    guard let localNumber = launches.templates.localNumber(launch.template) else {
      master.returned(TaskAttempt(attempt: launch.attempt, task: launch.task))
      return false
    }
    batch.launches[line].template = localNumber
    return true
  }

  private mutating func wait(
    _ launch: LaunchBatch.Launch,
    line: Int,
    of batchIndex: Int,
    reading inputs: InputsNumber
  ) {
    let payload = RackAttempts.PayloadRef(
      batchIndex: batchIndex,
      line: line,
      template: launch.template,
      inputs: inputs
    )
    let name = TaskAttempt(attempt: launch.attempt, task: launch.task)
    let shape = launches.templates.shape(of: launch.template)
    let role = launches.templates.role(of: launch.template)
    let kind = launches.templates.kind(of: launch.template)
    let index = attempts.wait(
      name,
      of: role,
      priority: launch.priority,
      kind: kind,
      shape: shape,
      payload: payload
    )
    launches.templates.retain(launch.template)
    backlog.push(index, sequence: attempts[index].sequence, shape: shape, inputs: inputs)
  }

  private mutating func apply(_ kill: KillCommand) {
    guard let index = attempts.index(of: kill.attempt) else { return }
    let row = attempts[index]
    switch row.phase {
    case .vacant, .ended: break
    case .waiting: handBack(index)
    case .sent, .running:
      // A cancel replaces a kill that leaves the task unfinished, because its work is no longer needed.
      guard row.kill == .none || row.kill.leavesUnfinished && !kill.reason.leavesUnfinished else { return }
      end(index, for: kill.reason)
      // A preempted member still counts as a victim.
      if row.kill == .preempted, kill.reason == .gangStopped { attempts.kill(index, .preempted) }
    }
  }

  /// Stops an attempt on its node. A disconnected node gets the command when it registers again.
  mutating func end(_ index: Int, for reason: FailureReason) {
    let row = attempts[index]
    attempts.kill(index, reason)
    if nodes[row.node].isConnected {
      outbox.kill(KillCommand(attempt: row.name.attempt, reason: reason), on: row.node)
    }
  }

  /// Forwards the acknowledgement of an end. A disconnected node reports the end again when it registers.
  private mutating func acknowledge(_ attempt: AttemptID) {
    guard let index = attempts.index(of: attempt), attempts[index].phase == .ended else { return }
    let node = attempts[index].node
    attempts.remove(index)
    if nodes[node].isConnected { outbox.acknowledge(attempt, on: node) }
  }

  /// Forwards the acknowledgement of a power cut. A disconnected node reports it again when it registers.
  private mutating func acknowledge(_ powerCut: RecordedPowerCut) {
    guard let node = nodes.index(of: powerCut.node), nodes[node].isConnected else { return }
    outbox.acknowledge(powerCut: powerCut.epoch, on: node)
  }

  /// Forwards a message to a running attempt. The message is dropped if the node is disconnected.
  private mutating func pass(_ message: TaskMessage) {
    guard let index = attempts.index(of: message.attempt), attempts[index].phase == .running else { return }
    let node = attempts[index].node
    if nodes[node].isConnected { outbox.send(message, on: node) }
  }

  private mutating func pass(_ signal: AttemptSignal) {
    guard let index = attempts.index(of: signal.attempt), attempts[index].holds else { return }
    let node = attempts[index].node
    if nodes[node].isConnected { outbox.send(signal, on: node) } else { attempts.keep(signal) }
  }

  /// Drains a node or returns it to service. A drained node returns its unstarted launches and keeps its
  /// running attempts.
  private mutating func apply(_ change: ServiceChange) {
    serve(change)
    guard let node = nodes.index(of: change.node) else { return }
    if let task = change.excusedTask { excuse(task, on: node) }
    if !change.barredUsers.isEmpty { recheckReservations(on: node) }
    guard change.isDrained else { return }
    if nodes[node].health.hookFailure != nil, nodes[node].isConnected { outbox.confirmDrain(on: node) }
    dropReservations(on: node)
    takeBackUnstarted(on: node)
  }

  private mutating func serve(_ change: ServiceChange) {
    if let node = nodes.index(of: change.node), nodes[node].isConnected,
      nodes.windows(of: node) != change.windows
    {
      outbox.send(windows: change.windows, on: node)
    }
    nodes.serve(change)
  }

  /// Recalls the launches that haven't started on a node.
  mutating func takeBackUnstarted(on node: Int) {
    guard nodes[node].isConnected else { return }
    for index in attempts.occupying(on: node)
    where attempts[index].phase == .sent && attempts[index].kill == .none {
      outbox.recall(attempts[index].name.attempt, on: node)
    }
  }

  private mutating func apply(_ recall: Recall) {
    guard recall.shape != .any else { return dropBacklog() }
    guard let shape = master[recall.shape] else { return }
    for index in backlog.takeLast(recall.count, of: shape) { forget(index, returned: true) }
  }

  /// Returns a waiting launch to the master.
  mutating func handBack(_ index: Int) {
    leaveBacklog(attempts[index])
    forget(index, returned: true)
  }

  mutating func leaveBacklog(_ row: RackAttempts.Attempt) {
    backlog.remove(sequence: row.sequence, shape: row.shape, inputs: row.inputs)
  }

  /// Removes an attempt and reports it as returned or lost.
  ///
  /// The caller must first remove it from the backlog or free its resources.
  mutating func forget(_ index: Int, returned: Bool) {
    let row = attempts[index]
    releasePayload(index)
    attempts.remove(index)
    if returned {
      master.returned(row.name)
    } else {
      master.lost(LostAttempt(row.name, on: nodes[row.node].number))
    }
  }

  mutating func releasePayload(_ index: Int) {
    guard let payload = attempts[index].payload else { return }
    launches.release(payload)
    if attempts[index].phase == .sent {
      locality.catalogue.unexpect(payload.inputs, on: attempts[index].node)
    }
    locality.catalogue.release(payload.inputs)
  }
}
