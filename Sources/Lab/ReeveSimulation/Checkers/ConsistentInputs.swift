import ReeveCore
import ReeveModel

/// Checks that each completed task has read the content that its completed producers have written last.
struct ConsistentInputs: Checker {
  static let invariant = "no result mixes old and new files"
  private var inputs: [AttemptID: [AttemptID]] = [:]
  private var contents: [AttemptID: [UInt64]] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .spawned(_, let spawn, _, _, _) where !spawn.inputs.isEmpty:
      inputs[spawn.attempt] = spawn.inputs.map(\.origin)
    case .exited(_, let end): contents[end.attempt] = end.detail?.outputs.files.map(\.digest)
    case .durable(.ended(let ends)) where !inputs.isEmpty:
      let completing = Set(ends.filter { $0.reason == .none }.map(\.task.index))
      func result(of number: Int) -> AttemptID? {
        completing.contains(number) || ledger.tasks[number - 1].state == .succeeded
          ? ledger.tasks[number - 1].attempt : nil
      }
      return completing.sorted().flatMap { [$0] + ledger.dependents(of: $0) }.flatMap { reader in
        (result(of: reader).flatMap { inputs[$0] } ?? []).compactMap { origin -> String? in
          guard let latest = ledger.task(of: origin).flatMap({ result(of: $0.index) }),
            contents[latest] != contents[origin]
          else { return nil }
          return "task \(reader) has read the file of \(origin), and \(latest) has written another one"
        }
      }
    default: break
    }
    return []
  }
}
