import ReeveCore
import ReeveModel

/// Checks that tasks get the values that their dependencies have set.
///
/// Each task sets its name when it succeeds. The arguments of its dependents refer to that.
struct References: Checker {
  static let invariant = "a task is told what those before it have set"
  static let key = "name"

  static func outputs(of spawn: AgentEffect.Spawn) -> TaskOutputs {
    (try? TaskOutputs([TaskTemplate.Variable(name: key, value: spawn.name)])) ?? TaskOutputs()
  }

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .spawned(_, let spawn, _, _, _):
      return spawn.arguments.filter { $0.hasPrefix("%{") && !isKnown($0, to: spawn) }.map {
        "\(spawn.name) has \($0), and \(spawn.placeholders.expand($0).quoted) for it"
      }
    case .durable(.ended(let ends)):
      return ends.filter { $0.reason == .dependencyFailed }.map {
        "task \($0.task) could not start: \($0.detail?.message ?? "")"
      }
    default: return []
    }
  }

  /// Whether `%{TASK.name}` is replaced by the name of that task, or by the names of its array's tasks.
  private func isKnown(_ word: String, to spawn: AgentEffect.Spawn) -> Bool {
    let task = word.dropFirst(2).dropLast(Self.key.count + 2)
    let names = spawn.placeholders.expand(word).split(separator: " ")
    return !names.isEmpty && names.allSatisfy { $0 == task || $0.hasPrefix("\(task).") }
  }
}
