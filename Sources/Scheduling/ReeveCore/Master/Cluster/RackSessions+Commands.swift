import ReeveModel

// Commands for racks. Each rack gets all commands of a turn in one message.
extension RackSessions {
  // MARK: Attempts

  mutating func kill(_ attempt: AttemptID, _ reason: FailureReason, on rack: RackNumber) {
    self[rack].commands.kills.append(KillCommand(attempt: attempt, reason: reason))
  }

  /// Confirms ended attempts. Their results are journaled or no longer count.
  mutating func acknowledge(_ ends: [TaskEnd], on rack: RackNumber) {
    self[rack].commands.acknowledged.reserveCapacity(self[rack].commands.acknowledged.count + ends.count)
    // The span avoids a copy of each element.
    let ends = ends.span
    for i in ends.indices { self[rack].commands.acknowledged.append(ends[i].attempt) }
  }

  /// Confirms that the power cut of a node is journaled.
  mutating func acknowledge(_ powerCut: RecordedPowerCut, on rack: RackNumber) {
    self[rack].commands.recordedPowerCuts.append(powerCut)
  }

  /// Sends values of an attempt that the rack scheduler hasn't launched itself, or that have changed.
  mutating func send(_ facts: AttemptFacts, to rack: RackNumber) {
    self[rack].commands.attemptFacts.append(facts)
  }

  mutating func send(_ signal: AttemptSignal, to rack: RackNumber) {
    self[rack].commands.signals.append(signal)
  }

  /// Sends a message of a framework to its task.
  /// - Returns: `false` if too many messages are on their way to the rack.
  mutating func send(_ message: TaskMessage, to rack: RackNumber) -> Bool {
    self[rack].commands.messages.add(message)
  }

  // MARK: Launches

  /// Launches neighbouring tasks of a shape, until the next message is full.
  /// - Parameters:
  ///   - launches: the launches. Their template was carried before.
  ///   - firstIndex: index of the first task in its job.
  ///   - spec: the job.
  ///   - layout: the layout of the job.
  ///   - rack: rack of the tasks.
  /// - Returns: The number of tasks in the message.
  mutating func launch(
    _ launches: ArraySlice<LaunchBatch.Launch>,
    from firstIndex: Int,
    of spec: JobSpec,
    _ layout: TaskLayout,
    on rack: RackNumber
  ) -> Int {
    self[rack].commands.launches.append(launches, from: firstIndex, of: spec, layout)
  }

  /// Sends a template before the first launch with it.
  mutating func carry(_ template: NumberedTemplate, to rack: RackNumber) {
    self[rack].commands.launches.carry(template)
    self[rack].carriedBytes += template.template.wireBytesMax
  }

  /// Attaches outputs of other tasks to the last launch.
  mutating func attach(_ outputs: [ReferredOutput], on rack: RackNumber) {
    self[rack].commands.launches.referLast(to: outputs)
  }

  /// Makes the last launch a member of a gang.
  mutating func attach(_ gang: GangLaunch, on rack: RackNumber) { self[rack].commands.launches.add(gang) }

  /// Sends a shape, unless the session has defined it.
  mutating func define(_ shape: ShapeNumber, in shapes: ShapeTable, on rack: RackNumber) {
    if self[rack].mustDefine(shape) {
      self[rack].commands.shapes.append(NumberedShape(number: shape, shape: shapes[shape]))
    }
  }

  mutating func suggest(_ suggestion: NodeSuggestion, to rack: RackNumber) {
    self[rack].commands.suggestions.append(suggestion)
  }

  // MARK: Backlog

  /// Makes a rack return waiting tasks of a shape, the last ones first.
  mutating func recall(_ shape: ShapeNumber, _ count: Int, on rack: RackNumber, at now: Instant) {
    self[rack].recalledAt = now
    self[rack].commands.recalls.append(Recall(shape: shape, count: count))
  }

  /// Makes a rack return all waiting tasks of a shape, unless it must return some anyway.
  mutating func recallAll(of shape: ShapeNumber, on rack: RackNumber) {
    guard !self[rack].commands.recalls.contains(where: { $0.shape == shape }) else { return }
    self[rack].commands.recalls.append(Recall(shape: shape, count: Int(UInt32.max)))
  }

  // MARK: Reservations

  mutating func reserve(_ request: ReservationRequest, on rack: RackNumber) {
    self[rack].commands.reservations.append(request)
  }

  /// Replaces the nodes on which a rack starts only suggested launches.
  mutating func close(nodes: [NodeNumber], on rack: RackNumber) {
    guard nodes != self[rack].closedNodes else { return }
    self[rack].closedNodes = nodes
    self[rack].commands.closedNodes = nodes
  }

  mutating func promise(_ memory: [PromisedMemory], on rack: RackNumber) {
    guard memory != self[rack].promisedMemory else { return }
    self[rack].promisedMemory = memory
    self[rack].commands.promisedMemory = memory
  }

  /// Tells a rack which launches of the same message use a reservation.
  mutating func use(_ uses: [ReservationUse], on rack: RackNumber) {
    self[rack].commands.reservationUses += uses
  }

  mutating func release(_ reservation: ReservationID, on rack: RackNumber) {
    self[rack].commands.releases.append(reservation)
  }

  // MARK: Nodes

  mutating func announceArrival(of node: RegisteredNode, on rack: RackNumber) {
    self[rack].commands.arrivals.append(node)
  }

  mutating func announceDeparture(of node: NodeNumber, from rack: RackNumber) {
    self[rack].commands.departures.append(node)
  }

  mutating func announceRemoval(of node: NodeNumber, on rack: RackNumber) {
    self[rack].commands.removals.append(node)
  }

  mutating func announce(_ change: ServiceChange, on rack: RackNumber) {
    self[rack].commands.services.append(change)
  }

  mutating func set(_ placement: PlacementRule?, on rack: RackNumber) {
    self[rack].commands.placement = placement
  }

  // MARK: Data

  /// Asks a rack which nodes have the inputs of queued tasks. The IDs must ascend.
  mutating func ask(_ queries: [InputQuery], of rack: RackNumber) {
    guard let first = queries.first, let last = queries.last else { return }
    self[rack].openQueries = (self[rack].openQueries?.lowerBound ?? first.id)...last.id
    self[rack].commands.data.queries += queries
  }

  /// Asks a rack where it has some data.
  mutating func requestLocation(_ names: [DataName], on rack: RackNumber) {
    self[rack].commands.data.soughtNames += names
  }

  /// Tells a rack to delete outdated files.
  mutating func withdraw(_ names: [DataName], on rack: RackNumber) {
    self[rack].commands.data.withdrawn += names
  }

  /// Tells a rack which file a name means that it asked for.
  mutating func send(bound name: DataName, to rack: RackNumber) {
    self[rack].commands.data.bound.append(name)
  }

  /// Tells a rack where data is that it asked for.
  mutating func send(_ location: DataLocation, to rack: RackNumber) {
    self[rack].commands.data.located.append(location)
  }
}
