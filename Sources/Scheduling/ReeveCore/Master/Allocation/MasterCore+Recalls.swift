import ReeveModel

// Tasks that return from the backlogs of racks to the queue.
extension MasterCore {
  /// Recalls backlogs that could start elsewhere or are stuck.
  ///
  /// Idle racks get tasks through the master, never from each other. A backlog is stuck if its tasks need a
  /// preemption or a reservation, or if they take capacity from the head of the queue.
  mutating func recallForIdleRacks(at now: Now) {
    for rack in cluster.state.registry.rackList where cluster.racks[rack].isSynchronized {
      for shape in cluster.racks[rack].asked where cluster.racks[rack].waiting(shape) > 0 {
        let last = cluster.racks[rack].recalledAt
        guard last.map({ $0 + settings.recallInterval <= now.boot }) ?? true else { continue }
        let isOvertaking = isOvertaking(shape, on: rack, at: now.boot)
        let isStuck = isOvertaking || isStuck(shape, on: rack, at: now.boot)
        // Tasks that wait although they fit are waiting for a node with their data.
        guard isStuck || queue.ready.readyCount(shape) == 0 && cluster.room(for: shape, on: rack) == 0 else {
          continue
        }
        let count = isStuck ? .max : cluster.room(for: shape, besides: rack)
        guard count > 0 else { continue }
        cluster.racks[rack].recalled(at: now.boot, for: isOvertaking ? allocator.queueHead : nil)
        cluster.racks.recall(shape, min(count, cluster.racks[rack].waiting(shape)), on: rack)
      }
    }
  }

  /// Whether a rack's backlog of a shape should return to the queue, where it can preempt others or get a
  /// reservation.
  private mutating func isStuck(_ shape: ShapeNumber, on rack: RackNumber, at now: Instant) -> Bool {
    if cluster.state.policy.preempts, cluster.racks[rack].mayHaveRoomMade(for: shape) { return true }
    guard cluster.state.policy.backfills,
      allocator.starvation.isMixed || cluster.state.frameworks.live.count > 1,
      cluster.racks[rack].isStalled(shape, at: now)
    else { return false }
    allocator.starvation.noteStalled(shape, at: now)
    return true
  }

  /// Whether a rack's backlog occupies capacity that the head of the queue needs.
  ///
  /// This can happen if a rack got additional tasks to choose from by locality. The recalled tasks may be
  /// sent there again. `yieldedTo` prevents a second recall for the same head.
  private mutating func isOvertaking(_ shape: ShapeNumber, on rack: RackNumber, at now: Instant) -> Bool {
    guard cluster.state.policy.order != .fcfs, let head = allocator.queueHead, head != shape,
      cluster.racks[rack].hasChoice, cluster.racks[rack].yieldedTo != head, cluster.mayTake(head, on: rack)
    else { return false }
    return cluster.racks[rack].waiting(shape)
      > cluster.racks[rack].backlogTarget(for: cluster.shapes.resources(of: shape), at: now)
  }

  /// Recalls the backlogs of all racks, including tasks that are on their way there.
  mutating func recallAll() {
    for rack in cluster.state.registry.rackList
    where cluster.racks[rack].isSynchronized && cluster.state.registry[rack].waitingCount > 0 {
      cluster.racks.recall(.any, Int(UInt32.max), on: rack)
    }
  }

  /// The time of the next recall that `recallInterval` has delayed.
  var recallDeadline: Instant? {
    cluster.racks.rows.compactMap { row in
      guard row.isSynchronized, let last = row.recalledAt, row.asked.contains(where: { row.waiting($0) > 0 })
      else { return nil }
      return last + settings.recallInterval
    }.min()
  }
}
