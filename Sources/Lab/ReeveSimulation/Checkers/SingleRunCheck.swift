import ReeveCore
import ReeveModel

/// Checks that a task with `onNodeLoss: fail` starts its command again only if its user has asked for retries.
///
/// It ignores the journal. It compares the requests of the clients with the processes on the machines. A requeue
/// allows no further start, because the master must reject it.
struct SingleRunCheck: Checker {
  static let invariant = "a task that may not run again starts at most once"
  /// The tasks with `onNodeLoss: fail` as their users have submitted them.
  private var templates: [TaskSelector: TaskTemplate] = [:]
  /// The tasks that each retry has selected, by the key of the command.
  private var retryRequests: [UInt64: [TaskSelector]] = [:]
  /// The first members of gangs, which run the command once all others have started.
  private var firstMembers: [AttemptID: AgentEffect.Spawn] = [:]
  private var starts: [TaskNumber: [AttemptID]] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .requested(_, .submit(let spec)): noteTemplates(of: spec)
    case .requested(let key, .order(.retry, let tasks)): retryRequests[key] = tasks
    case .spawned(_, let spawn, _, _, _):
      guard let member = spawn.member else { return countStart(of: spawn) }
      if member.rank == 0 { firstMembers[spawn.attempt] = spawn }
    case .commandStarted(let gang): return firstMembers[gang.first].map { countStart(of: $0) } ?? []
    default: break
    }
    return []
  }

  private mutating func noteTemplates(of spec: JobSpec) {
    let layout = TaskLayout(of: spec)
    for index in 0..<layout.count {
      let template = spec.templates[Int(spec.taskTemplates[layout.entry(at: index)])]
      guard template.onNodeLoss == .fail else { continue }
      templates[TaskSelector(job: spec.id, task: spec.taskName(at: index, layout))] = template
    }
  }

  private mutating func countStart(of spawn: AgentEffect.Spawn) -> [String] {
    let job = TaskSelector(job: spawn.job.plain)
    let task = TaskSelector(job: spawn.job.plain, task: spawn.name)
    // No client submits the tasks of frameworks and schedules.
    let template = templates[task] ?? spawn.template
    guard template.onNodeLoss == .fail else { return [] }
    starts[spawn.task, default: []].append(spawn.attempt)
    let seriesCount = 1 + retryRequests.values.count { $0.contains(job) || $0.contains(task) }
    let allowed = seriesCount * (1 + Int(template.retry.limit))
    guard let attempts = starts[spawn.task], attempts.count > allowed else { return [] }
    return ["task \(spawn.task) has started as \(attempts), and its user has allowed \(allowed) of them"]
  }
}
