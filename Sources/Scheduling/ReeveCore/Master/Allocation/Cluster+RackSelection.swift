import ReeveModel

// Racks where tasks of a shape fit.
extension Cluster {
  /// Asks each rack how many tasks of the wanted shapes fit. Racks keep reporting the latest other shapes, up
  /// to `most` in all, because they tend to return.
  mutating func ask(about wanted: [ShapeNumber], atMost most: Int, at now: Instant) {
    for rack in state.registry.rackList where racks[rack].isSynchronized {
      let asked = racks[rack].asked
      guard wanted.contains(where: { !asked.contains($0) }) else { continue }
      let kept = asked.filter { !wanted.contains($0) }.suffix(most - wanted.count)
      racks.ask(rack, about: kept + wanted, in: shapes, at: now)
    }
  }

  /// Whether all racks have reported how many tasks of a shape fit now.
  func isKnown(_ shape: ShapeNumber) -> Bool {
    state.registry.rackList.allSatisfy { !racks[$0].isSynchronized || racks[$0].knows(shape) }
  }

  /// Whether a shape fits on an empty node of some rack. Racks that haven't reported about it count as
  /// suitable.
  func mayFitSomewhere(_ shape: ShapeNumber) -> Bool {
    state.registry.rackList.contains {
      racks[$0].isSynchronized
        && (!racks[$0].knows(shape) || racks[$0].offer?.mayFit(shape, shapes[shape]) ?? false)
    }
  }

  /// Whether one more task of a shape fits on an empty node of a rack.
  func mayTake(_ shape: ShapeNumber, on rack: RackNumber) -> Bool {
    (racks[rack].offer?.mayFit(shape, shapes[shape]) ?? false) && antiAffinityLimit(shape, on: rack) > 0
  }

  /// The number of tasks of a shape that could start on a rack now.
  func room(for shape: ShapeNumber, on rack: RackNumber) -> Int {
    let room = racks[rack].room(for: shape, shapes.resources(of: shape))
    return room > 0 ? min(room, antiAffinityLimit(shape, on: rack)) : 0
  }

  func room(for shape: ShapeNumber, besides rack: RackNumber) -> Int {
    state.registry.rackList.reduce(0) { $1 == rack ? $0 : $0 + room(for: shape, on: $1) }
  }

  /// The number of further tasks that a rack may get under the shape's anti-affinity between racks.
  func antiAffinityLimit(_ shape: ShapeNumber, on rack: RackNumber) -> Int {
    guard let name = shapes[shape].placement.rackAntiAffinity else { return .max }
    return state.registry[rack].antiAffinity[name] == nil ? 1 : 0
  }

  /// The rack with most of the input data among those where a shape fits. Equal ones are compared by free
  /// capacity.
  func roomiest(
    for shape: ShapeNumber,
    among wanted: [String] = [],
    _ locality: InputLocality = .alike
  ) -> (rack: RackNumber, room: Int)? {
    var choice = RackChoice()
    for rack in state.registry.rackList where wanted.isEmpty || wanted.contains(state.registry[rack].name) {
      choice.consider(rack, room: room(for: shape, on: rack), bytes: locality.bytes(in: rack))
    }
    return choice.best
  }

  /// A rack with a pending reservation, where tasks with this time limit end early enough.
  func rackToFill(with shape: ShapeNumber, _ limit: TimeSpan, at now: Instant) -> RackNumber? {
    state.registry.rackList.first {
      racks[$0].fillRoom(for: shape, limit, at: now) > 0 && antiAffinityLimit(shape, on: $0) > 0
    }
  }
}

// Backlogs, for tasks that fit on no rack now.
extension Cluster {
  /// Chooses the rack whose backlog is furthest below its target.
  /// - Parameters:
  ///   - run: the tasks.
  ///   - locality: where their input data is.
  ///   - hasChoice: whether the rack gets additional tasks to choose from by locality.
  ///   - access: the racks whose backlog the tasks may join.
  ///   - preemption: racks that can preempt attempts for the tasks are excluded. `nil`: none can.
  ///   - now: current time.
  /// - Returns: the rack and the number of tasks to send there. `nil`: all backlogs are long enough.
  mutating func rackWithBacklog(
    for run: ReadyQueue.LaneRun,
    _ locality: InputLocality,
    hasChoice: Bool,
    access: BacklogAccess,
    besides preemption: ReservationRequest.Preemption?,
    at now: Instant
  ) -> (RackNumber, Int)? {
    let resources = shapes.resources(of: run.shape)
    var choice = RackChoice()
    for rack in state.registry.rackList where racks[rack].isSynchronized && access.includes(rack) {
      if let preemption, racks[rack].offer?.mayPreempt(preemption) ?? false { continue }
      guard mayTake(run.shape, on: rack) else { continue }
      let usual = racks[rack].backlogTarget(for: resources, at: now)
      let target = hasChoice ? max(usual, racks[rack].localityBacklogTarget(for: resources)) : usual
      let room = min(target - state.registry[rack].waitingCount, antiAffinityLimit(run.shape, on: rack))
      choice.consider(rack, room: room, bytes: locality.bytes(in: rack))
    }
    return choice.best.map { ($0.rack, locality.isKnown ? min($0.room, Int(run.front.count)) : $0.room) }
  }

  /// Whether attempts that end soon free enough resources for a shape on some rack.
  mutating func freesSoon(_ shape: ShapeNumber, at now: Instant) -> Bool {
    for rack in state.registry.rackList where racks[rack].isSynchronized && mayTake(shape, on: rack) {
      if racks[rack].backlogTarget(for: shapes.resources(of: shape), at: now) > 0 { return true }
    }
    return false
  }
}

// Tasks that spread go to the least loaded node of all racks. The rack with the most free resources may not
// have it.
extension Cluster {
  /// The longest time that a choice waits for racks that haven't reported their loads.
  private static let timeout = TimeSpan.milliseconds(100)

  private func spreads(_ shape: ShapeNumber) -> Bool {
    (shapes[shape].placement.rule ?? state.policy.placement) == .spread
  }

  /// The time until which a choice waits for the loads of all racks. `nil`: it needn't wait.
  func loadsDue(for shape: ShapeNumber) -> Instant? {
    guard spreads(shape) else { return nil }
    return state.registry.rackList.compactMap { rack -> Instant? in
      guard racks[rack].isSynchronized, !racks[rack].knows(shape) else { return nil }
      return racks[rack].askedAt.map { $0 + Self.timeout }
    }.max()
  }

  /// The rack with the least loaded node, and the number of tasks to assign there before another rack's turn.
  /// - Returns: `nil` if tasks of the shape are packed, or if none fits.
  func leastLoaded(for shape: ShapeNumber, of count: Int) -> (rack: RackNumber, room: Int)? {
    guard spreads(shape) else { return nil }
    let choices = state.registry.rackList.compactMap {
      rack -> (rack: RackNumber, room: Int, loads: ArraySlice<Int>)? in
      let (room, loads) = (room(for: shape, on: rack), racks[rack].loads(with: shape))
      return room > 0 && !loads.isEmpty ? (rack, room, loads) : nil
    }
    guard let least = choices.compactMap(\.loads.first).min() else { return nil }
    let equals = choices.filter { $0.loads.first == least }
    // Racks with equal loads are compared by free capacity.
    guard let best = equals.max(by: { ($0.room, $1.rack) < ($1.room, $0.rack) }) else { return nil }
    let others = choices.lazy.filter { $0.rack != best.rack }.compactMap(\.loads.first)
    let next = others.min() ?? .max
    let turn = best.loads.prefix { $0 <= next }.count
    return (best.rack, max(1, min(turn, best.room, count / equals.count)))
  }
}

/// The best rack so far: by bytes of input data, then by free capacity.
struct RackChoice {
  private(set) var best: (rack: RackNumber, room: Int)?
  private var bytes: Int64 = 0

  mutating func consider(_ rack: RackNumber, room: Int, bytes: Int64) {
    guard room > 0, (bytes, room) > (self.bytes, best?.room ?? 0) else { return }
    (best, self.bytes) = ((rack, room), bytes)
  }
}
