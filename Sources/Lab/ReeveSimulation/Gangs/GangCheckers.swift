import ReeveCore
import ReeveModel

/// Checks that a gang gets all of its nodes at once, and that its command waits for all members.
struct GangMembers: Checker {
  static let invariant = "a gang starts with one member on each of its nodes"
  private var racksByNode: [NodeNumber: RackNumber] = [:]
  private var spawnedAttempts: Set<AttemptID> = []

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .durable(.nodePlaced(let node, let rack)): racksByNode[node.number] = rack
    case .durable(.assigned(_, _, let tasks)):
      return tasks.filter { ledger.task($0)?.template.isGang == true }.map { "gang \($0) gets one node" }
    case .durable(.resumed(let starts)):
      return starts.filter { ledger.gangs[$0.task] != nil }.map { "member \($0.attempt) is resumed" }
    case .durable(.gangAssigned(let task, _, let nodes)):
      let racks = Set(nodes.map { racksByNode[$0] })
      guard let template = ledger.task(task)?.template, nodes.count == template.nodes,
        Set(nodes).count == nodes.count, racks.count == 1 || !template.sameRack
      else { return ["gang \(task) gets the nodes \(nodes) in \(racks.count) racks"] }
    case .durable(.started(let starts)):
      return unspawned(starts.flatMap { ledger.gangs[$0.task]?.attempts ?? [] })
    case .commandStarted(let gang): return unspawned((0..<gang.count).map { gang.first.advanced(by: $0) })
    case .spawned(let agent, let spawn, _, _, _):
      guard let gang = ledger.gangs[spawn.task], let rank = gang.attempts.firstIndex(of: spawn.attempt) else {
        break
      }
      spawnedAttempts.insert(spawn.attempt)
      let hosts = gang.nodes.map { ledger.nodeNames[$0] ?? "" }
      guard hosts[rank] == "n\(agent)", spawn.member?.rank == rank, spawn.member?.hosts == hosts else {
        return ["member \(rank) of \(hosts) starts on node \(agent), with \(spawn.member?.hosts ?? [])"]
      }
    default: break
    }
    return []
  }

  private func unspawned(_ members: [AttemptID]) -> [String] {
    members.filter { !spawnedAttempts.contains($0) }.map { "a gang runs without its member \($0)" }
  }
}

/// Checks that only the end of a member stops the others, and that the attempt lasts until all have ended.
///
/// `Losses` checks that a member with an end in the journal doesn't run, unless its node was lost.
struct GangStops: Checker {
  static let invariant = "the members of a gang end together"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .durable(.ended(let ends)), .durable(.retried(let ends)): return unended(ends.map(\.task), ledger)
    case .durable(.returned(let attempts)), .durable(.lost(let attempts, _)):
      return unended(attempts.map(\.task), ledger)
    case .signalled(let attempt, let reason) where ledger.isCurrent(attempt):
      guard let task = ledger.task(of: attempt), ledger.gangs[task]?.ends.isEmpty == true,
        reason == .gangStopped || reason == .cancelled && ledger.task(task)?.isEndOrdered == false
      else { return [] }
      return ["member \(attempt) is stopped as \(reason), and no other one has ended"]
    default: return []
    }
  }

  private func unended(_ tasks: [TaskNumber], _ ledger: ReferenceLedger) -> [String] {
    tasks.flatMap { ledger.gangs[$0]?.attempts ?? [] }.filter(ledger.isCurrent).map {
      "the attempt of a gang is over before its member \($0)"
    }
  }
}

/// Checks that a gang ends like its command or like one of its members, and never pays for the cluster.
struct GangResults: Checker {
  static let invariant = "a fault of the cluster isn't the failure of a gang"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .durable(.ended(let ends)), .durable(.retried(let ends)):
      ends.filter { !isJustified($0, ledger) }.map { "gang \($0.task) ends with \($0.reason), \($0.status)" }
    case .durable(.returned(let attempts)), .durable(.lost(let attempts, _)):
      attempts.filter { ledger.gangs[$0.task]?.ends[$0.attempt]?.reason == FailureReason.none }
        .map { "gang \($0.task) is requeued after its success" }
    default: []
    }
  }

  private func isJustified(_ end: TaskEnd, _ ledger: ReferenceLedger) -> Bool {
    guard let gang = ledger.gangs[end.task], ledger.task(end.task)?.isEndOrdered == false else {
      return true
    }
    if gang.ends[gang.first]?.reason == FailureReason.none {
      if end.reason == .dataMissing, ledger.task(end.task).map(ledger.mayRejectRepeat) == true { return true }
      let defects = gang.ends.values.map(\.reason).filter {
        [.outOfMemory, .outOfDisk, .dataMissing].contains($0)
      }
      return defects.isEmpty ? end.reason == .none : defects.contains(end.reason)
    }
    let hasLoss = gang.ends.values.contains { $0.reason == .nodeLost }
    let hasSource = gang.ends.values.contains { $0.reason == end.reason && !$0.isReturnedMember }
    return switch end.reason {
    case .none, .gangStopped: false
    case .exitCode: hasSource && end.status != SimulatedGang.brokenStatus
    case .interrupted: hasSource || hasLoss
    default: hasSource
    }
  }
}

/// Checks that a pool stays empty if it can supply only a part of its gang.
struct GangOrders: Checker {
  static let invariant = "no machine is ordered for a gang that can't start"

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    // Only tasks with extreme values fit on these machines, too.
    guard case .durable(.poolChanged(.orderSet(let order))) = event, order.pool == Workload.narrowPool,
      !ledger.shapeIndices.keys.contains(where: { $0.resources.cpuMillis == 1 })
    else { return [] }
    return ["\(order) is useless"]
  }
}
