/// All pools and their common limits, as shown to users.
package struct PoolsView: Hashable, Sendable {
  /// Pools in the order in which they are tried.
  package var pools: [PoolView] = []
  package var limit = PoolLimit()
  /// The time of all machines since `limit.since`.
  package var machineTime = TimeSpan.zero

  package init() {}
}

/// A pool, as shown to users.
package struct PoolView: Hashable, Sendable {
  package var pool: MachinePool
  /// An operator has removed the pool. It stays until its machines are gone.
  package var isRemoved = false
  /// The number of ordered machines that the provider hasn't listed yet.
  package var ordered = 0
  /// Machines, sorted by ID.
  package var machines: [MachineView] = []
  /// The time of its present and former machines.
  package var machineTime = TimeSpan.zero
  /// `nil`: the pool has no price.
  package var cost: Double?
  /// The last failure. `nil`: the pool works.
  package var failure: ProviderFailure?
  /// The time until the next try after the failure.
  package var retryIn = TimeSpan.zero
  /// The number of machines that were given up since the last node joined.
  package var neverJoined = 0
  /// The number of its present and former machines that were interrupted.
  package var interruptions = 0
  /// Sentences about failures, limits and idle machines that are kept. Empty: there is nothing to say.
  package var sentence = ""

  package init(_ pool: MachinePool) { self.pool = pool }

  package var starting: Int { machines.count { $0.phase == .starting } }
  package var running: Int { machines.count { $0.phase == .running && !$0.isInterrupted } }
  /// The number of machines that are interrupted, draining or stopping.
  package var stopping: Int { machines.count - starting - running }
}

/// A machine of a pool, as shown to users.
package struct MachineView: Hashable, Sendable {
  package var id: String
  package var node: String
  package var phase: PoolMachine.Phase
  /// The time of its order.
  package var since: WallTime
  /// Why the idle machine isn't stopped, such as `has outputs of job "a"`. Empty: it isn't kept.
  package var keptBecause = ""
  /// The machine is about to be taken away.
  package var isInterrupted = false

  package init(id: String, node: String, phase: PoolMachine.Phase, since: WallTime) {
    self.id = id
    self.node = node
    self.phase = phase
    self.since = since
  }
}
