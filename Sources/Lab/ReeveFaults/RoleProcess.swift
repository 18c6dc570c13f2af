package import Glibc
package import ReeveModel
import ReeveRuntime
import Synchronization

/// The process of a role. It is started again after each death, like by `reeve up`.
package final class RoleProcess: Sendable {
  private struct State {
    /// The process ID. 0: no process is running.
    var pid: pid_t = 0
    var absences: [(from: WallTime, to: WallTime?)] = []
    var isEnding = false
  }

  private let spawn: @Sendable () throws -> pid_t
  private let state = Mutex(State())
  private let clock = BootClock()

  /// - Parameter spawn: starts a process, and returns its ID.
  package init(spawn: @escaping @Sendable () throws -> pid_t) { self.spawn = spawn }

  /// The process ID. 0: no process is running.
  package var pid: pid_t { state.withLock { $0.pid } }

  /// Times without a process, except before the first start. The last one may be open.
  package var absences: [(from: WallTime, to: WallTime?)] { state.withLock { $0.absences } }

  package func send(_ signal: Int32) { state.withLock { if $0.pid > 0 { kill($0.pid, signal) } } }

  /// Runs the process until `end`, or until this call is cancelled. After a cancel, the process continues.
  @concurrent package func keepRunning() async throws {
    var backoff = Backoff()
    while try start() {
      let began = ContinuousClock.now
      while !reap() { try await waitForExit() }
      if state.withLock({ $0.isEnding }) { return }
      if ContinuousClock.now - began > .seconds(10) { backoff.reset() }
      try await Task.sleep(for: backoff.delay())
    }
  }

  /// Asks the process to end, and doesn't start it again.
  package func end() {
    state.withLock { state in
      state.isEnding = true
      if state.pid > 0 {
        kill(state.pid, SIGCONT)
        kill(state.pid, SIGTERM)
      }
    }
  }

  /// Waits for the process after `end`, and kills it after 10 s.
  package func waitForEnd() {
    let deadline = ContinuousClock.now + .seconds(10)
    while !reap() {
      if ContinuousClock.now > deadline { send(SIGKILL) }
      usleep(10_000)
    }
  }

  /// Waits on a thread, because polling dozens of processes would take CPU time from a benchmark.
  private func waitForExit() async throws {
    let exited = Outbox<Void>()
    startThread("role") { [pid] in
      var details = siginfo_t()
      waitid(P_PID, id_t(pid), &details, WEXITED | WNOWAIT)
      exited.close()
    }
    _ = await exited.next()
    try Task.checkCancellation()
  }

  private func start() throws -> Bool {
    try state.withLock { state in
      guard !state.isEnding else { return false }
      state.pid = try spawn()
      if !state.absences.isEmpty { state.absences[state.absences.count - 1].to = clock.now().wall }
      return true
    }
  }

  /// - Returns: whether no process is running.
  private func reap() -> Bool {
    state.withLock { state in
      guard state.pid > 0 else { return true }
      var status: Int32 = 0
      guard waitpid(state.pid, &status, WNOHANG) == state.pid else { return false }
      state.pid = 0
      state.absences.append((clock.now().wall, nil))
      return true
    }
  }
}
