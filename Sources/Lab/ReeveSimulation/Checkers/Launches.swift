import ReeveCore
import ReeveModel

/// Checks that a process starts only for a durable attempt, and only once per attempt.
struct Launches: Checker {
  static let invariant = "an attempt is launched once"
  private var running: [AttemptID: Int] = [:]
  private var ended: Set<AttemptID> = []

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .spawned(let agent, let spawn, _, _, _):
      defer { running[spawn.attempt] = agent }
      if let other = running[spawn.attempt] {
        return ["\(spawn.attempt) is launched on node \(agent), and runs on node \(other)"]
      }
      if ended.contains(spawn.attempt) { return ["\(spawn.attempt) is launched again after its end"] }
      if ledger.isCurrent(spawn.attempt), let request = ledger.task(spawn.task)?.assignedTemplate,
        request.resources != spawn.template.resources
          || spawn.runsCommand && request.timeLimit != spawn.template.timeLimit
      {
        return ["\(spawn.attempt) is launched with another request than its task has on record"]
      }
      let task = ledger.task(of: spawn.attempt)
      return task == spawn.task
        ? [] : ["\(spawn.attempt) of task \(spawn.task) is launched, and not on record"]
    case .exited(_, let end):
      running[end.attempt] = nil
      ended.insert(end.attempt)
    case .nodeDied(let agent, _): running = running.filter { $0.value != agent }
    default: break
    }
    return []
  }
}
