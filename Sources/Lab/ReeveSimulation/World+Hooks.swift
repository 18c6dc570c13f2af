import ReeveCore
import ReeveModel

/// The state of the prologs and epilogs on the disk of a machine.
struct SimulatedHooks: Sendable {
  static let invariant = "a task starts between its prolog and its epilog"

  /// The attempts that still need their epilog, and whether their prolog has passed.
  var unfinished: [AttemptID: Bool] = [:]
  /// A failure that the master hasn't confirmed.
  var failure: String?
}

// Prologs and epilogs. During the faults, some of them are slow, and some fail.
extension World {
  private static var hookFailure: String { "a hook has failed" }

  mutating func recoverHooks(of agentIndex: Int) {
    let machine = agents[agentIndex].machine
    var owners = machine.hooks.unfinished.mapValues { _ in "" }
    for process in machine.running { owners[process.spawn.attempt]? = process.spawn.shared.user }
    agents[agentIndex].core?.useHooks(
      unfinished: owners,
      ended: Set(machine.ends.map(\.attempt)),
      failure: machine.hooks.failure
    )
  }

  mutating func runHook(_ hook: HookEffect, on agentIndex: Int) {
    guard hook != .forgetFailure else { return agents[agentIndex].machine.hooks.failure = nil }
    if case .prolog(let spawn) = hook { agents[agentIndex].machine.hooks.unfinished[spawn.attempt] = false }
    let longest: TimeSpan = !faults.isHealed && random.chance(0.05) ? .seconds(4) : .milliseconds(30)
    queue.schedule(
      .hookEnded(agent: agentIndex, life: agents[agentIndex].lifecycle.number, hook),
      at: now + random.skewedSpan(.zero, longest)
    )
  }

  mutating func endHook(_ hook: HookEffect, on agentIndex: Int) {
    let hasFailed = !faults.isHealed && random.chance(0.01)
    if hasFailed { agents[agentIndex].machine.hooks.failure = Self.hookFailure }
    agents[agentIndex].machine.changedAt = now
    let attempt: AttemptID
    switch hook {
    case .prolog(let spawn):
      attempt = spawn.attempt
      agents[agentIndex].machine.hooks.unfinished[attempt] = !hasFailed
      if hasFailed { invariants.tally[.prologFailed] += 1 }
    case .epilog(let ended, let result):
      attempt = ended
      agents[agentIndex].machine.hooks.unfinished[attempt] = nil
      if result == .unknown { invariants.tally[.epilogRecovered] += 1 }
    case .forgetFailure: return
    }
    addTrace(.agent(agentIndex), 47, "a hook of \(attempt) \(hasFailed ? "fails" : "passes")")
    let outcome: HookOutcome =
      hasFailed && !isPlanted(.hidesHookFailure) ? .failed(Self.hookFailure) : .passed
    post(.agentEvent(.hookEnded(attempt, outcome)), to: .agent(agentIndex))
  }

  mutating func checkProlog(of spawn: AgentEffect.Spawn, on agentIndex: Int) {
    guard options.hasHooks, agents[agentIndex].machine.hooks.unfinished[spawn.attempt] != true else { return }
    reportViolation(SimulatedHooks.invariant, "\(spawn.attempt) starts outside them")
  }

  /// Runs at each tick of an agent. Sooner or later, an operator resumes a node that a hook has drained, and releases
  /// the jobs that it has held.
  mutating func resumeAfterHookFailure(_ agentIndex: Int) {
    var requests: [Request] = []
    if let node = agents[agentIndex].location?.node,
      master.core.state.registry.drains[node]?.record.reason.hasSuffix(Self.hookFailure) == true
    {
      requests.append(.order(.resume([agents[agentIndex].name]), []))
    }
    if agentIndex == 0 {
      requests += master.core.state.jobsHeldForProlog.map { .order(.release, [TaskSelector(job: $0.text)]) }
    }
    for request in requests where random.chance(0.3) {
      clients[0].plannedRequests.append(
        Client.PlannedRequest(request: request, time: now, mayBeUnknown: true)
      )
    }
  }
}
