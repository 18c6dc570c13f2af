import OrderedCollections
package import ReeveModel

/// Work for the runner of the prolog and the epilog.
package enum HookEffect: Equatable, Sendable {
  case prolog(AgentEffect.Spawn)
  case epilog(AttemptID, AttemptResult)
  /// Deletes the stored failure, because the master has answered it.
  case forgetFailure

  package enum AttemptResult: Equatable, Sendable {
    case ended(FailureReason, status: Int32)
    case notStarted
    case unknown
  }
}

/// The end of a prolog or an epilog.
package enum HookOutcome: Equatable, Sendable {
  case passed
  case failed(String)
  /// The prolog didn't run, because the owner of the task has no usable account.
  case rejected(String)
}

/// The attempts between the start of their prolog and the end of their epilog.
struct HookTable: Sendable {
  enum Phase: Sendable {
    case prolog(AgentEffect.Spawn)
    /// The launch was withdrawn, but its prolog still runs. Stopping that could leave the node half prepared.
    case withdrawn
    case prepared
    /// `nil`: the launch was withdrawn.
    case epilog(TaskEnd?)
  }

  private var phases: [AttemptID: Phase] = [:]
  private var queued: OrderedDictionary<AttemptID, HookEffect> = [:]
  /// The owner of each attempt.
  private var users: [AttemptID: String] = [:]
  private var runningCount = 0
  private var runningByUser: [String: Int] = [:]
  /// Withdrawn launches that the rack has taken back already. A refusal could hit their next launch.
  var takenBack: Set<AttemptID> = []
  /// Attempts that ended under an earlier agent, or in an interruption. Their resources are unknown, so the whole
  /// node waits for them.
  var orphans: Set<AttemptID> = []
  var waits = SlowWaits()
  /// The failures that the master hasn't answered, oldest first. Each user has at most one.
  var failures: [(cause: HookFailure, problem: String)] = []

  /// Otherwise a user could make the programs time out with many small tasks.
  private static let runningMax = 16

  subscript(attempt: AttemptID) -> Phase? { phases[attempt] }

  /// The launches that are in their prolog or withdrawn, sorted.
  var unstarted: [AttemptID] {
    phases.filter { entry in
      switch entry.value {
      case .prolog, .withdrawn, .epilog(nil): true
      case .prepared, .epilog: false
      }
    }.keys.sorted()
  }

  /// The results that wait for their epilog, sorted.
  var ends: [TaskEnd] {
    phases.values.compactMap { if case .epilog(let end) = $0 { end } else { nil } }
      .sorted { $0.attempt < $1.attempt }
  }

  mutating func recover(_ attempt: AttemptID, of user: String, isRunning: Bool) {
    users[attempt] = user
    phases[attempt] = .prepared
    if !isRunning { orphans.insert(attempt) }
  }

  mutating func beginProlog(of spawn: AgentEffect.Spawn, at now: Instant) {
    phases[spawn.attempt] = .prolog(spawn)
    queued[spawn.attempt] = .prolog(spawn)
    users[spawn.attempt] = spawn.shared.user
    waits.begin(spawn.attempt, at: now)
  }

  mutating func beginEpilog(of end: TaskEnd, at now: Instant) {
    phases[end.attempt] = .epilog(end)
    queued[end.attempt] = .epilog(end.attempt, .ended(end.reason, status: end.status))
    waits.begin(end.attempt, at: now)
  }

  /// Notes that an attempt won't run.
  /// - Returns: whether it must wait for its epilog.
  mutating func withdraw(_ attempt: AttemptID) -> Bool {
    switch phases[attempt] {
    case .prolog? where queued[attempt] != nil: remove(attempt)
    case .prolog?: phases[attempt] = .withdrawn
    case .prepared?:
      phases[attempt] = .epilog(nil)
      queued[attempt] = .epilog(attempt, orphans.contains(attempt) ? .unknown : .notStarted)
    case .withdrawn?, .epilog?, nil: break
    }
    return phases[attempt] != nil
  }

  /// Removes and returns the next program that may start.
  ///
  /// If places are scarce, the user with the fewest programs goes first. A user's first one needs no place.
  mutating func takeNext() -> HookEffect? {
    let isScarce = runningCount + queued.count > Self.runningMax
    let next = isScarce ? queued.keys.min { programsOfOwner($0) < programsOfOwner($1) } : queued.keys.first
    guard let next, runningCount < Self.runningMax || programsOfOwner(next) == 0 else { return nil }
    runningCount += 1
    runningByUser[users[next] ?? "", default: 0] += 1
    return queued.removeValue(forKey: next)
  }

  private func programsOfOwner(_ attempt: AttemptID) -> Int { runningByUser[users[attempt] ?? ""] ?? 0 }

  /// Notes that the running program of an attempt has failed.
  mutating func recordFailure(_ problem: String, of attempt: AttemptID, task: TaskNumber?) {
    let user = users[attempt] ?? ""
    guard !failures.contains(where: { $0.cause.user == user }) else { return }
    let hook: TaskHook = if case .epilog? = phases[attempt] { .epilog } else { .prolog }
    let cause = HookFailure(hook, task: task ?? TaskNumber(0), user: user)
    failures.append((cause, problem))
  }

  /// Notes the end of a program, and returns the phase in which it ran.
  mutating func finish(_ attempt: AttemptID, _ outcome: HookOutcome) -> Phase? {
    runningCount -= 1
    runningByUser[users[attempt] ?? ""]? -= 1
    waits.end(attempt)
    let phase = phases.updateValue(.prepared, forKey: attempt)
    if case .epilog? = phase { remove(attempt) }
    if case .rejected = outcome { remove(attempt) }
    return phase
  }

  private mutating func remove(_ attempt: AttemptID) {
    phases[attempt] = nil
    queued[attempt] = nil
    users[attempt] = nil
    orphans.remove(attempt)
    waits.end(attempt)
  }
}
