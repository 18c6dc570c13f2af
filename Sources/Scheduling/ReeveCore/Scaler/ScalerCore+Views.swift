package import ReeveModel

// Views and explanations. They read the same data as the decisions.
extension ScalerCore {
  /// The sentence about why a pool orders nothing now. `nil`: it can order.
  func obstacle(of record: PoolRecord, at now: Now) -> String? {
    let pool = record.pool
    let name = record.pool.name.quoted
    if record.isRemoved { return removalSentence(of: pool.name, at: now.boot) }
    if let health = providers[pool.name] {
      if let failure = health.listFailure {
        return "Pool \(name) can't list its machines: \(failure.message)."
      }
      if let failure = health.orderFailure, now.boot < health.retryAt {
        let wait = Self.text(health.retryAt - now.boot + .microseconds(999_999))
        return "\(Self.sentence(about: failure, of: name)) The next try is in \(wait)."
      }
      if health.isSlow(at: now.boot) { return "The provider of pool \(name) hasn't answered yet." }
    }
    if pool.machinesMax == 0 { return "Pool \(name) is paused, because its maximum is 0." }
    if table.countedSize(of: pool) >= pool.machinesMax {
      return "Pool \(name) has reached its maximum of \(Self.words(machines: pool.machinesMax))."
    }
    let change = "Change it with `reeve pools limit`."
    if table.countedSize >= table.limit.machines {
      return "The cluster has reached its limit of \(Self.words(machines: table.limit.machines)). \(change)"
    }
    guard let machineTimeLimit = table.limit.machineTime, table.machineTime(at: now.wall) >= machineTimeLimit
    else { return nil }
    return
      "The cluster has used up its limit of \(Quantity.text(machineTimeLimit)) of machine time. \(change)"
  }

  /// Says why a removed pool is still listed.
  private func removalSentence(of pool: String, at now: Instant) -> String {
    let start = "Pool \(pool.quoted) is being removed."
    let health = providers[pool] ?? ProviderHealth()
    let failure = health.listFailure.map { " It can't list its machines: \($0.message)." } ?? ""
    if table.size(of: pool) > 0 { return "\(start) Its machines stop when they are idle.\(failure)" }
    guard now < health.machinesMayAppearUntil else {
      return "\(start) It waits for the last answer of its provider.\(failure)"
    }
    let wait = Self.text(health.machinesMayAppearUntil - now + .microseconds(999_999))
    return "\(start) It stays for another \(wait), to stop machines that an unfinished order may still start."
  }

  private static func sentence(about failure: ProviderFailure, of name: String) -> String {
    let problem =
      switch failure.cause {
      case .capacity: "Pool \(name) has no capacity"
      case .quota: "Pool \(name) has reached the quota of its provider"
      case .denied: "The provider of pool \(name) has denied the order"
      case .invalid: "The provider of pool \(name) has rejected the pool's settings"
      case .busy: "The provider of pool \(name) is busy"
      case .failed: "The provider of pool \(name) has failed"
      case .notJoined: "Nodes of pool \(name) are missing"
      }
    return failure.message.isEmpty ? "\(problem)." : "\(problem): \(failure.message)."
  }

  /// Formats a time in whole seconds, rounded down.
  private static func text(_ span: TimeSpan) -> String {
    Quantity.text(.seconds(span.microseconds / 1_000_000))
  }

  /// Sentences about the pools that could run a task. Empty: none could.
  func sentences(for shape: Shape, at now: Now) -> [String] {
    var sentences: [String] = []
    for record in table.records where !record.isRemoved && record.pool.canSupply(shape) {
      let machineOrders = table.orders(of: record.pool.name)
      let name = record.pool.name.quoted
      if let first = machineOrders.first {
        let count = machineOrders.reduce(0) { $0 + $1.expected }
        let age = Self.text(TimeSpan.zero.adding(from: first.orderedAt, to: now.wall))
        let verb = count == 1 ? "was" : "were"
        sentences.append("\(Self.words(machines: count)) of pool \(name) \(verb) ordered \(age) ago.")
        if let queue = queueSentence(of: record.pool.name) { sentences.append(queue) }
      } else if let node = idleNodes(of: record.pool.name).first(where: {
        !$0.canRun(shape) && !isTooOld($0, for: shape)
      }) {
        sentences.append(
          "Node \(node.status.name.quoted) lacks resources or attributes that its pool \(name) lists. "
            + "Compare `reeve nodes -o wide` with the pool's settings."
        )
      } else {
        let sentence =
          obstacle(of: record, at: now) ?? limitSentence(of: record.pool, forGang: shape)
          ?? "Pool \(name) can start machines for the task."
        // All pools share the limits of the cluster.
        if !sentences.contains(sentence) { sentences.append(sentence) }
      }
    }
    return sentences
  }

  package func view(at now: Now) -> PoolsView {
    var view = PoolsView()
    view.pools = table.records.map { self.view(of: $0, at: now) }
    view.limit = table.limit
    view.machineTime = table.machineTime(at: now.wall)
    return view
  }

  private func view(of record: PoolRecord, at now: Now) -> PoolView {
    let name = record.pool.name
    let health = providers[record.pool.name] ?? ProviderHealth()
    var view = PoolView(record.pool)
    var totals = record
    for machine in table.machines(of: name) {
      totals.count(machine, until: now.wall)
      var machineView = MachineView(
        id: machine.id,
        node: machine.node,
        phase: machine.phase,
        since: machine.since
      )
      machineView.isInterrupted = machine.isInterrupted
      if machine.hasNode, !machine.isInterrupted {
        machineView.keptBecause = nodes[machine.node]?.keptBecause ?? ""
      }
      view.machines.append(machineView)
    }
    view.isRemoved = record.isRemoved
    view.ordered = table.unlistedCount(of: name)
    view.machineTime = totals.machineTime
    view.interruptions = totals.interruptions
    view.cost = record.pool.hourlyPrice == nil && totals.cost == 0 ? nil : totals.cost
    view.failure = health.failure
    view.neverJoined = health.neverJoined
    let retryAt = health.listFailure == nil ? health.retryAt : health.nextList(isChanging: true, at: now.boot)
    if now.boot < retryAt { view.retryIn = retryAt - now.boot }
    view.sentence =
      (problems(of: record, health, at: now) + interruptions(of: name)
      + Self.keptMachineSentences(view.machines)).joined(
        separator: " "
      )
    return view
  }

  private func problems(of record: PoolRecord, _ health: ProviderHealth, at now: Now) -> [String] {
    let name = record.pool.name.quoted
    var sentences = obstacle(of: record, at: now).map { [$0] } ?? []
    if let queue = queueSentence(of: record.pool.name) { sentences.append(queue) }
    if let failure = health.orderFailure, health.retryAt <= now.boot, !record.isRemoved {
      sentences.append("\(Self.sentence(about: failure, of: name)) It gets another order when tasks wait.")
    }
    if let failure = health.stopFailure {
      sentences.append("Pool \(name) can't stop its machines: \(failure.message).")
    }
    return sentences
  }

  private static func keptMachineSentences(_ machines: [MachineView]) -> [String] {
    let keptMachines = machines.filter { !$0.keptBecause.isEmpty }
    guard let first = keptMachines.first else { return [] }
    let machinesPhrase =
      keptMachines.count == 1 ? "1 idle machine is" : "\(keptMachines.count) idle machines are"
    return [
      "\(machinesPhrase) kept, because node \(first.node.quoted) \(first.keptBecause).",
      "A machine stops once its files are copied or no longer needed.",
      "To discard them now, run `reeve delete JOB` or `reeve nodes remove NODE --discard-files`.",
    ]
  }
}
