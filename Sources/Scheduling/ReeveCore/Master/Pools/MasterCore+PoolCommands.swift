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
    for (index, pool) in pools.enumerated() { try checkMachinesStayListed(in: pool, at: "pools[\(index)]") }
  }

  /// Rejects settings with which the provider might not find the pool's machines. They would run forever.
  ///
  /// Any option of a script can decide where it looks. Settings with which it can't list may be replaced.
  /// Built-in providers check their own options, which the core doesn't parse.
  private func checkMachinesStayListed(in pool: MachinePool, at path: String) throws(Refusal) {
    let table = cluster.state.pools.table
    guard let oldPool = table[pool.name]?.pool, table.size(of: pool.name) > 0 else { return }
    if let failure = membership.scaler.providers[pool.name]?.listFailure, failure.cause != .busy { return }
    let isScript = !MachinePool.builtInProviders.contains(pool.provider)
    guard pool.provider != oldPool.provider || isScript && pool.options != oldPool.options else { return }
    let setting = pool.provider == oldPool.provider ? "options" : "provider"
    throw Refusal(
      .conflict,
      field: "\(path).\(setting)",
      "pool \(pool.name.quoted) still has machines, so its \(setting) can't change",
      hint: "add a pool with another name, and remove this one"
    )
  }
}
