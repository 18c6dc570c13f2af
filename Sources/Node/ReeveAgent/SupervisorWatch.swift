import Foundation
import Logging
import ReeveCore
import ReeveNode
import ReeveModel
import ReeveRuntime
import Synchronization

/// Checks that the supervisor answers and isn't shutting down. Otherwise the node would get tasks that it
/// can't start.
final class SupervisorWatch: Sendable {
  private struct State {
    /// The number of pings in a row without an answer.
    var unanswered = 0
    /// The problem that was last reported to the core.
    var problem: String?
    var isShuttingDown = false
    var isGone = false
    /// The agent was told to end.
    var isLeaving = false
    /// Attempts whose results aren't acknowledged yet.
    var unreported: Set<AttemptID> = []
  }

  private let supervisor: Supervisor
  private let isOutdated: Bool
  /// Whether the kernel can limit the memory of tasks.
  let limitsMemory: Bool
  private let state = Mutex(State())
  private let log: Logger
  private let post: @Sendable (AgentEvent) -> Void

  private static let interval = Duration.seconds(1)
  /// The number of missing answers after which the node counts as unhealthy. On a busy machine, the
  /// supervisor may get no CPU for a while. A stopped supervisor is noticed sooner.
  private static let unansweredMax = 20
  /// The number of missing answers after which the supervisor is replaced. Its tasks continue.
  private static let hangingMax = 60

  init(
    _ supervisor: Supervisor,
    _ supervisorState: SupervisorState,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    self.supervisor = supervisor
    isOutdated = supervisorState.isOutdated
    limitsMemory = supervisorState.controls.contains(.memory)
    self.log = log
    self.post = post
  }

  /// Checks the supervisor until cancelled. Restarts the agent when an outdated supervisor can be replaced.
  @concurrent func runUntilCancelled(_ running: LockedDictionary<AttemptID, AttemptMetadata>) async {
    let isKeptForTasks = isOutdated && !running.isEmpty
    while !Task.isCancelled {
      if isKeptForTasks, running.isEmpty, !state.withLock({ $0.isLeaving }) {
        log.notice("replacing older supervisor")
        restartProgram()
      }
      sendPing()
      try? await Task.sleep(for: Self.interval)
    }
  }

  /// Sends a ping, and reports missing answers. It counts pings instead of seconds, because none are sent
  /// while the machine is suspended.
  private func sendPing() {
    let unanswered = state.withLock { state in
      state.unanswered += 1
      return state.unanswered - 1
    }
    if unanswered > 1, let problem = problem(after: unanswered) { reportHealth(problem) }
    supervisor.ping()
  }

  private func problem(after unanswered: Int) -> String? {
    let process = supervisor.process
    let name = "the supervisor (process \(process.pid))"
    switch process.state {
    case .stopped:
      process.resume()
      return "\(name) was stopped by a signal"
    case .traced: return "\(name) is held by a debugger"
    case .running where unanswered >= Self.unansweredMax:
      if unanswered == Self.hangingMax { process.replace() }
      return "\(name) doesn't answer"
    case .running, .gone: return nil
    }
  }

  private func reportHealth(_ problem: String?) {
    let isNew = state.withLock { state in
      defer { state.problem = problem }
      return state.problem != problem
    }
    guard isNew else { return }
    if let problem {
      let level: Logger.Level = state.withLock { $0.isShuttingDown } ? .notice : .warning
      log.log(level: level, "node not accepting tasks", metadata: ["reason": "\(problem)"])
    } else {
      log.notice("supervisor responsive again")
    }
    post(.checked(.supervisor, problem: problem))
  }

  // MARK: Messages of the supervisor

  func answered(isShuttingDown: Bool) {
    state.withLock { state in
      state.unanswered = 0
      state.isShuttingDown = isShuttingDown
    }
    reportHealth(isShuttingDown ? "the node is shutting down" : nil)
  }

  func ended(_ attempt: AttemptID) { state.withLock { _ = $0.unreported.insert(attempt) } }

  func forgot(_ attempts: [AttemptID]) {
    state.withLock { state in if !state.unreported.isEmpty { state.unreported.subtract(attempts) } }
  }

  /// Restarts the agent, unless it is ending. The new one connects to the next supervisor and recovers its
  /// state.
  func disconnected() {
    let (isLeaving, isShuttingDown) = state.withLock { state in
      state.isGone = true
      return (state.isLeaving, state.isShuttingDown)
    }
    if isLeaving { return }
    if isShuttingDown {
      // If the whole node shuts down, the agent's own signal arrives later.
      repeat { usleep(Self.signalDelay) } while TaskScope.isManagerStopping
      if state.withLock({ $0.isLeaving }) { return }
    }
    log.warning("supervisor lost, reconnecting")
    if !state.withLock({ $0.isLeaving }) { restartProgram() }
  }

  private static let signalDelay: useconds_t = 1_000_000

  // MARK: The agent's end

  /// Notes that the connection will be closed.
  func expectDisconnect() { state.withLock { $0.isLeaving = true } }

  /// If the node is shutting down, waits until the master has stored all results.
  ///
  /// The tasks can then start elsewhere at once.
  @concurrent func stayForShutdown(of running: LockedDictionary<AttemptID, AttemptMetadata>) async {
    expectDisconnect()
    // The supervisor may get its signal a little later.
    guard !running.isEmpty || state.withLock({ $0.isShuttingDown }),
      await wait(for: Self.signalWait, until: { $0.isShuttingDown })
    else { return }
    guard await wait(for: Supervisor.shutdownGraceMax + Self.endsWait, until: { $0.isGone }) else { return }
    _ = await wait(for: Self.acknowledgementWait, until: { $0.unreported.isEmpty })
  }

  /// Whether the master has stored the results of all ended attempts.
  var areResultsStored: Bool { state.withLock { $0.unreported.isEmpty } }

  /// Ends the supervisor with all its tasks, and waits for that.
  @concurrent func endSupervisor() async {
    expectDisconnect()
    supervisor.shutdown(graceMax: .zero)
    _ = await wait(for: Self.endsWait, until: { $0.isGone })
  }

  private static let signalWait = Duration.milliseconds(200)
  /// The time for killing tasks and storing their results.
  private static let endsWait = Duration.seconds(6)
  private static let acknowledgementWait = Duration.seconds(2)

  /// - Returns: Whether the condition became true in time.
  private func wait(for limit: Duration, until condition: (State) -> Bool) async -> Bool {
    let end = ContinuousClock.now + limit
    while !state.withLock({ condition($0) }) {
      guard ContinuousClock.now < end else { return false }
      do { try await Task.sleep(for: .milliseconds(10)) } catch { return false }
    }
    return true
  }
}

extension AgentOptions {
  /// Connects to the node's supervisor, and starts one if there is none.
  func connectSupervisor(
    log: Logger,
    onEvents: @escaping @Sendable ([SupervisorEvent]) -> Void
  ) throws -> (Supervisor, SupervisorState) {
    let isOwned = interruptions.plannedEnd != nil
    if !isOwned, TaskScope.endsAtLogout {
      log.notice("tasks end at logout", metadata: ["hint": "run `loginctl enable-linger`"])
    }
    return try Supervisor.connect(
      directory: data,
      executable: supervisor,
      isOwned: isOwned,
      // The supervisor outlives this agent, and the next one may have other options.
      needsDevices: geteuid() == 0 && GPUs.local != nil,
      onScopeProblem: { log.warning("tasks have no systemd scope", metadata: ["reason": "\($0)"]) },
      onEvents: onEvents
    )
  }
}
