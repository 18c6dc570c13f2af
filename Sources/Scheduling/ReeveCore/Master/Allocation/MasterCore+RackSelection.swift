import ReeveModel

extension MasterCore {
  /// Chooses a rack for tasks of the queue, and the number of tasks that go there.
  ///
  /// The first rule that finds a rack counts:
  /// 1. If the shape spreads and no input data counts, the rack with the least loaded node.
  /// 2. If the tasks fit somewhere, the rack with most of their input data. Without such data, the rack with
  ///    the most free capacity gets half of what fits, so that load evens out.
  /// 3. If the tasks are short, a rack where they end before a reservation starts.
  /// 4. The rack whose backlog is furthest below its target.
  ///
  /// No task joins a backlog while another framework waits, because the backlog would take all resources that
  /// become free. The same holds if the head of the queue needs them, or if preemption can free resources at
  /// once.
  mutating func chooseForQueue(
    _ run: ReadyQueue.LaneRun,
    readsData: Bool,
    _ locality: InputLocality,
    _ round: AllocationRound,
    at now: Now
  ) -> (RackNumber, Int)? {
    let shape = run.shape
    if !locality.isKnown, let best = cluster.leastLoaded(for: shape, of: Int(run.front.count)) { return best }
    if let best = cluster.roomiest(for: shape, locality) {
      return (best.rack, locality.isKnown ? min(best.room, Int(run.front.count)) : max(1, best.room / 2))
    }
    if let limit = run.limit, let rack = cluster.rackToFill(with: shape, limit, at: now.boot) {
      return (rack, 1)
    }
    guard round.blocked.allSatisfy({ $0.framework == .batch }) else { return nil }
    // With constraints, most ends free no suitable node. Preemption is better than a backlog then.
    guard !cluster.state.policy.preempts || cluster.shapes[shape].constraints.isEmpty else {
      return nil
    }
    let preemption = cluster.state.policy.preempts ? preemption(for: run) : nil
    return cluster.rackWithBacklog(
      for: run,
      locality,
      // Additional tasks to choose from by locality are sent only if nothing else waits for the resources.
      hasChoice: readsData && round.blocked.isEmpty,
      access: cluster.state.policy.backfills
        ? allocator.backlogAccess(for: shape, behind: round.queueHead, at: now.boot) : .anyRack,
      besides: preemption,
      at: now.boot
    )
  }
}
