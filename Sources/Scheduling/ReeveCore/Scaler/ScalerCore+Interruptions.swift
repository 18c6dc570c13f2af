import ReeveModel

// Machines that their provider takes away. The master forgets their nodes when they fall silent, and the
// scaler then stops them like any machine without a node.
extension ScalerCore {
  /// Journals which machines are interrupted, because their nodes can't repeat it once they are gone.
  mutating func noteInterruptions(of pool: MachinePool, into effects: inout [ScalerEffect]) {
    for var machine in table.machines(of: pool.name) where machine.hasNode {
      guard let status = nodes[machine.node]?.status else { continue }
      let isInterrupted = status.health.interruption != nil || machine.isInterrupted && status.state != .up
      guard machine.isInterrupted != isInterrupted else { continue }
      machine.isInterrupted = isInterrupted
      record(.machineSet(machine), into: &effects)
    }
  }

  /// The attempts that still run on interrupted nodes. Their tasks will soon need another machine.
  static func displacedDemands(of nodes: [ObservedNode]) -> [MachineDemand] {
    nodes.filter { $0.status.health.interruption != nil && $0.status.state != .lost }.flatMap(\.attempts)
      .map { MachineDemand($0.shape, count: 1, time: $0.time) }
  }

  /// A sentence about the interrupted machines that still have a node. Empty: there are none.
  func interruptions(of pool: String) -> [String] {
    let machines = table.machines(of: pool).filter { $0.isInterrupted && $0.hasNode }
    guard let first = machines.first else { return [] }
    let othersText = machines.count == 1 ? "is" : "and \(machines.count - 1) more are"
    let cause = nodes[first.node]?.status.health.problem ?? ""
    return ["Node \(first.node.quoted) \(othersText) interrupted\(cause.isEmpty ? "" : ": \(cause)")."]
  }
}
