import ReeveCore
import ReeveModel

/// Checks that tasks with anti-affinity over racks go to different racks.
///
/// If a node moves to another rack, its tasks count there.
struct RacksApart: Checker {
  static let invariant = "what keeps apart over racks goes to different ones"

  private var rackOf: [NodeNumber: RackNumber] = [:]
  /// The tasks that have an attempt, by the name of their anti-affinity.
  private var locationsByAntiAffinity: [String: [TaskNumber: AttemptLocation]] = [:]

  private struct AttemptLocation: Sendable {
    var rack: RackNumber
    /// The node of the attempt. `nil`: it hasn't started.
    var node: NodeNumber?
  }

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard case .durable(let entry) = event else { return [] }
    switch entry {
    case .nodePlaced(let node, let rack): rackOf[node.number] = rack
    case .assigned(let rack, _, let tasks): return tasks.compactMap { assign($0, to: rack, ledger) }
    case .started(let starts), .resumed(let starts):
      for start in starts {
        if let name = name(of: start.task, ledger) {
          locationsByAntiAffinity[name]?[start.task]?.node = start.node
        }
      }
    case .returned(let attempts), .lost(let attempts, _):
      for attempt in attempts { forget(attempt.task, ledger) }
    case .ended(let ends), .retried(let ends): for end in ends { forget(end.task, ledger) }
    default: break
    }
    return []
  }

  private func name(of task: TaskNumber, _ ledger: ReferenceLedger) -> String? {
    ledger.task(task)?.template.placement.rackAntiAffinity
  }

  private mutating func forget(_ task: TaskNumber, _ ledger: ReferenceLedger) {
    if let name = name(of: task, ledger) { locationsByAntiAffinity[name]?[task] = nil }
  }

  private mutating func assign(_ task: TaskNumber, to rack: RackNumber, _ ledger: ReferenceLedger) -> String?
  {
    guard let name = name(of: task, ledger) else { return nil }
    let other = locationsByAntiAffinity[name]?.first {
      ($0.value.node.flatMap { rackOf[$0] } ?? $0.value.rack) == rack
    }
    locationsByAntiAffinity[name, default: [:]][task] = AttemptLocation(rack: rack)
    return other.map { "task \(task) of \(name) goes to rack \(rack), which has \($0.key)" }
  }
}
