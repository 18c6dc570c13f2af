import ReeveCore
import ReeveModel

/// The true state of a cluster some time after its last fault. It shares no placement code with the cores.
struct SettledCluster {
  let now: Instant
  /// The nodes that are in service.
  let nodes: [SettledNode]
  let ledger: ReferenceLedger
  let registry: NodeRegistry
  /// The attempts that have a process on any machine.
  let running: Set<AttemptID>
  /// The roles of the unfinished tasks in the queue.
  let queueRoles: [Role]
  /// The shapes of the frameworks that still have work.
  let frameworkShapes: [Shape]

  var hasLimit: Bool { queueRoles.contains { $0.limit != .unlimited } }

  /// Whether a launch may hold resources without a process, because it waits for lost inputs.
  var awaitsInputs: Bool {
    ledger.tasks.indices.contains { ledger.tasks[$0].state == .assigned && ledger.tasks[$0].readsData }
  }

  /// The indices of the queue's ready tasks without a process. One task stands for adjacent equal ones.
  var waitingTasks: [Int] {
    var waitingNumbers: [Int] = []
    let limited = ledger.tasksAtLimit
    for index in ledger.tasks.indices where !limited.contains(index) {
      let state = ledger.tasks[index].state
      guard state == .queued || state == .assigned && !running.contains(ledger.tasks[index].attempt),
        !ledger.tasks[index].isHeld, !ledger.tasks[index].isOfFramework
      else { continue }
      // An assigned gang has its nodes, and may wait for a member that is lost.
      if state == .assigned, ledger.tasks[index].template.isGang { continue }
      let isRepeat = waitingNumbers.suffix(Self.interleavedMax).contains {
        ledger.areInterchangeable($0, index) && ledger.tasks[$0].part == ledger.tasks[index].part
          && ledger.tasks[$0].state == state && ledger.urgencies[$0] == ledger.urgencies[index]
      }
      if !isRepeat { waitingNumbers.append(index) }
    }
    return waitingNumbers
  }

  /// Most jobs mix at most this many shapes.
  private static let interleavedMax = 4

  /// The nodes on which a task would fit if they were empty.
  func suitableNodes(for shape: Shape) -> [SettledNode] {
    nodes.filter { node in
      node.fits(shape, beside: []) && shape.constraints.areMet(by: node.attributes)
        && shape.placement.rackAntiAffinity.flatMap { registry[node.rack].antiAffinity[$0] } == nil
    }
  }
}

extension [SettledNode] {
  /// Whether there is a node for each member of a task.
  func suffice(for shape: Shape) -> Bool {
    guard shape.sameRack else { return count >= shape.nodes }
    return Dictionary(grouping: self, by: \.rack).values.contains { $0.count >= shape.nodes }
  }
}

/// A node with the processes that its machine really runs.
struct SettledNode {
  let number: NodeNumber
  let rack: RackNumber
  let attributes: NodeAttributes
  let total: Resources
  let units: [CustomResourceAmount]
  let processes: [SimulatedMachine.Process]
  let startCount: Int
  let changedAt: Instant
  /// Whether launches wait at the agent, for resources or for inputs.
  let hasLaunches: Bool
  /// Whether the master has closed the node for a blocked task.
  let isClosed: Bool

  var name: String { attributes.node }

  func fits(_ shape: Shape, beside otherProcesses: [SimulatedMachine.Process]) -> Bool {
    guard
      otherProcesses.indices.reduce(shape.resources, { $0 + otherProcesses[$1].resources }).fits(in: total)
    else {
      return false
    }
    let request = shape.placement
    let others = otherProcesses.map { $0.spawn.template.placement }
    return !others.contains { $0.isExclusive || request.isExclusive }
      && (request.antiAffinity.isEmpty || !others.contains { $0.antiAffinity == request.antiAffinity })
      && request.units.allSatisfy { unit in
        fits(unit, beside: otherProcesses.compactMap { $0.spawn.units[unit.name] })
      }
  }

  private func fits(_ unit: CustomResourceAmount, beside usedUnits: [CustomResourceAmount]) -> Bool {
    var loads: [String: Int64] = [:]
    for amount in usedUnits { for id in amount.ids { loads[id, default: 0] += amount.millisPerUnit } }
    let used = usedUnits.reduce(Int64(loads.count)) { $1.ids.isEmpty ? $0 + $1.count : $0 }
    return used + unit.count <= units[unit.name]?.count ?? 0
      || loads.values.contains { $0 + unit.millis <= 1_000 }
  }
}
