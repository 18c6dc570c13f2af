import ReeveModel

// Commands of operators for pools.
extension MasterCore {
  /// Applies a validated command.
  /// - Returns: the number of pools that were set, or of the machines that a removal or a limit applies to.
  mutating func apply(_ command: PoolCommand, at now: Now, into effects: inout [MasterEffect]) throws(Refusal)
    -> Int
  {
    let table = cluster.state.pools.table
    switch command {
    case .set(let pools, let previous):
      if let previous { try table.check(previous, before: pools) }
      try check(pools)
      for pool in pools {
        var record = table[pool.name] ?? PoolRecord(pool)
        record.pool = pool
        record.isRemoved = false
        change(.poolSet(record), at: now, into: &effects)
      }
      return pools.count
    case .remove(let name):
      guard var record = table[name] else {
        throw Refusal(
          .notFound,
          field: "name",
          "pool \(name.quoted) not found",
          hint: "list all pools with `reeve pools`"
        )
      }
      record.isRemoved = true
      change(.poolSet(record), at: now, into: &effects)
      return table.size(of: name)
    case .limit(let machines, let time):
      var limit = table.limit
      limit.machines = machines ?? limit.machines
      if let time {
        limit.machineTime = time == .zero ? nil : time
        limit.since = now.wall
      }
      change(.limitSet(limit), at: now, into: &effects)
      return table.size
    }
  }

  private mutating func change(_ change: PoolChange, at now: Now, into effects: inout [MasterEffect]) {
    commit(.poolChanged(change), into: &effects)
    if case .poolSet(let record) = change { membership.observer.refusals.forget(record.pool.name) }
    notifyScaler(.changed(change), at: now, into: &effects)
  }

  private func check(_ pools: [MachinePool]) throws(Refusal) {
    try cluster.state.checkPoolsAreAllowed()
    let table = cluster.state.pools.table
    let count = table.records.count + pools.count { table[$0.name] == nil }
    guard count <= Limits.pools else {
      throw Refusal(
        .tooLarge,
        field: "pools",
        "the cluster would have \(count) pools, but the limit is \(Limits.pools)",
        hint: "remove some with `reeve pools remove`"
      )
    }
    for (i, pool) in pools.enumerated() {
      // Another provider might not know the machines, which would then run forever. A broken one can be replaced.
      if let oldProvider = table[pool.name]?.pool.provider, oldProvider != pool.provider,
        table.size(of: pool.name) > 0,
        membership.scaler.providers[pool.name]?.listFailure == nil
      {
        throw Refusal(
          .conflict,
          field: "pools[\(i)].provider",
          "pool \(pool.name.quoted) still has machines of the provider \(oldProvider.quoted)",
          hint: "add a pool with another name, and remove this one"
        )
      }
    }
  }
}
