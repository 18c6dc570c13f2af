/// A journaled change of the pools, their orders or their machines.
package enum PoolChange: Hashable, Sendable {
  /// A new pool, or a new state of a known one.
  case poolSet(PoolRecord)
  /// A removed pool has no machines any more.
  case poolDeleted(String)
  /// A new `since` restarts the count of the machine time.
  case limitSet(PoolLimit)
  /// A new order, or a new state of a known one. It is journaled before the provider is called.
  case orderSet(MachineOrder)
  /// No more machines are expected for this key.
  case orderClosed(key: String)
  /// A newly listed machine, or a new phase of a known one.
  case machineSet(PoolMachine)
  case machineGone(pool: String, id: String, at: WallTime)
  /// The files of these jobs were deleted or have expired, so that they keep no machine running.
  case filesReleased([JobNumber])
}

/// A pool with the totals of its former machines.
package struct PoolRecord: Hashable, Sendable {
  package var pool: MachinePool
  /// An operator has removed the pool. It stays until its machines are gone.
  package var isRemoved = false
  /// Whether machines were ever ordered. If not, the pool can be deleted although its provider doesn't work.
  package var hasOrdered = false
  package var machineTime = TimeSpan.zero
  /// Each machine counts with the price at its end.
  package var cost = 0.0
  /// The number of machines that were interrupted.
  package var interruptions = 0

  package init(_ pool: MachinePool) { self.pool = pool }
}

/// A request for machines whose nodes haven't all joined yet.
package struct MachineOrder: Hashable, Sendable {
  /// Unique across the life of the cluster.
  package var key: String
  package var pool: String
  /// The number of machines that the provider is asked for. After its answer: the number that it has started.
  package var count: Int
  /// The number of nodes that are still expected.
  package var expected: Int
  package var orderedAt: WallTime
  /// Whether the provider has answered. Otherwise a new leader repeats the call.
  package var isAccepted = false

  package init(key: String, pool: String, count: Int, orderedAt: WallTime) {
    self.key = key
    self.pool = pool
    self.count = count
    expected = count
    self.orderedAt = orderedAt
  }
}

/// A machine that its provider has listed.
package struct PoolMachine: Hashable, Sendable {
  /// The raw values are part of the journal and the API.
  package enum Phase: String, Sendable, CaseIterable {
    /// Its node hasn't joined yet.
    case starting
    case running
    /// The master has drained its idle node. It runs again if a task has started meanwhile.
    case draining
    /// Its node was removed, and can't join again.
    case stopping
  }

  package var pool: String
  package var id: String
  /// The key of its order.
  package var key: String
  package var node: String
  package var phase: Phase
  /// The time of its order, or at which it left the provider's queue. If neither is known, the time at which it
  /// was first listed.
  package var since: WallTime
  /// Whether it waits in the provider's queue. This time counts neither as machine time nor for `joinWithin`.
  package var isQueued = false
  /// Its node has reported that the machine is about to be taken away.
  package var isInterrupted = false

  package init(pool: String, id: String, key: String, node: String, phase: Phase, since: WallTime) {
    self.pool = pool
    self.id = id
    self.key = key
    self.node = node
    self.phase = phase
    self.since = since
  }
}

/// The jobs whose ended tasks have left files on a node that exist nowhere else.
package struct NodeJobFiles: Hashable, Sendable {
  package var node: NodeNumber
  /// Jobs with declared outputs.
  package var outputs: Set<JobNumber> = []
  /// Jobs with checkpoints of failed tasks, from which a user can retry them.
  package var checkpoints: Set<JobNumber> = []

  package init(node: NodeNumber) { self.node = node }
}

/// The part of a snapshot about pools.
package struct PoolSnapshot: Hashable, Sendable {
  /// Pools in the order in which they are tried.
  package var pools: [PoolRecord] = []
  package var limit = PoolLimit()
  /// The time of former machines since `limit.since`.
  package var machineTime = TimeSpan.zero
  /// Open orders, the oldest first.
  package var orders: [MachineOrder] = []
  package var machines: [PoolMachine] = []
  /// Sorted by node.
  package var files: [NodeJobFiles] = []

  package init() {}
}
