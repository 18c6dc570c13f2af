import Foundation
import Glibc
import ReeveModel
import ReeveOutput
import ReeveRuntime
import Synchronization

/// Restarts role processes that die, and stops all of them at the end.
///
/// A separate thread waits for signals and for the end of processes. Signals reach it through a pipe.
final class RoleSupervisor: Sendable {
  private struct SupervisedRole {
    var name: String
    var arguments: [String]
    var yields: Bool
    var pid: pid_t = 0
    var deaths = 0
    /// The deaths at which the role has rejected its options or files.
    var refusals = 0
    var backoff = Backoff()
    /// The time of the next start. `nil`: the role is running.
    var due: Instant?
    var started = Instant(microseconds: 0)
  }

  private struct State {
    var roles: [SupervisedRole] = []
    var isEnding = false
    /// When the user hears which processes remain, or when they are killed.
    var deadline: Instant?
    var killsAtDeadline = false
  }

  private let state = Mutex(State())
  private let ended = Promise<Void>()
  private let logs: String?
  private let parentDeathPipe: ParentDeathPipe
  private let events: Int32

  /// Half of the time that roles may take to end after SIGTERM.
  private static let stopTimeout = TimeSpan.seconds(5)
  /// A role that ran this long had started properly, so its back-off is reset.
  private static let backoffResetUptime = TimeSpan.seconds(10)

  /// - Parameters:
  ///   - logs: the directory of the roles' logs. `nil`: roles write to this process's standard error.
  ///   - parentDeathPipe: tells roles that this process is gone.
  init(logs: String?, parentDeathPipe: ParentDeathPipe) {
    self.logs = logs
    self.parentDeathPipe = parentDeathPipe
    events = SignalPipe.open([SIGINT, SIGTERM, SIGHUP, SIGCHLD])
    let thread = Thread { [self] in run() }
    thread.name = "roles"
    thread.start()
  }

  /// - Parameters:
  ///   - name: the name of the role and of its log.
  ///   - arguments: the arguments of the program, beginning with the verb.
  ///   - yields: whether other processes get the CPU first.
  func add(_ name: String, _ arguments: [String], yields: Bool = false) {
    state.withLock { state in
      state.roles.append(
        SupervisedRole(name: name, arguments: arguments, yields: yields, due: BootClock.boot())
      )
    }
    SignalPipe.wake()
  }

  /// Sets the arguments for the next starts of a role.
  func setArguments(_ arguments: [String], of name: String) {
    state.withLock { state in
      for i in state.roles.indices where state.roles[i].name == name { state.roles[i].arguments = arguments }
    }
  }

  func deaths(of name: String) -> Int {
    state.withLock { state in state.roles.first { $0.name == name }?.deaths ?? 0 }
  }

  func refusals(of name: String) -> Int {
    state.withLock { state in state.roles.first { $0.name == name }?.refusals ?? 0 }
  }

  /// Waits until a role has started properly, or until all roles must end.
  /// - Returns: `false` if the role has rejected its options or files `triesMax` times before that.
  func waitForStart(of name: String, triesMax: Int) async throws -> Bool {
    while let role = state.withLock({ $0.isEnding ? nil : $0.roles.first { $0.name == name } }) {
      if role.refusals >= triesMax { return false }
      if role.pid > 0, BootClock.boot() - role.started >= Self.backoffResetUptime { break }
      try await Task.sleep(for: .milliseconds(50))
    }
    return true
  }

  var isEnding: Bool { state.withLock { $0.isEnding } }

  func end() {
    state.withLock { state in beginEnd(&state) }
    SignalPipe.wake()
  }

  /// Waits until all roles have ended, after a signal or `end`.
  func waitForEnd() async { await ended.value }

  private func run() {
    while true {
      let (isOver, next) = state.withLock { state in
        reap(&state)
        startDue(&state)
        killOverdue(&state)
        let isOver = state.isEnding && state.roles.allSatisfy { $0.pid == 0 }
        return (isOver, state.roles.compactMap(\.due).min() ?? state.deadline)
      }
      if isOver { break }
      if let logs { LogRotation.rotateLogs(in: logs) }
      let wakeAt = next ?? BootClock.boot() + LogRotation.interval
      for signal in SignalPipe.wait(events, until: wakeAt) where signal != SIGCHLD { interrupted() }
    }
    ended.fulfill(())
  }

  /// Stops the roles with SIGTERM after the first signal, and kills them after the second.
  private func interrupted() {
    state.withLock { state in
      guard state.isEnding else { return beginEnd(&state) }
      state.deadline = BootClock.boot()
      state.killsAtDeadline = true
    }
  }

  private func beginEnd(_ state: inout State) {
    guard !state.isEnding else { return }
    state.isEnding = true
    state.deadline = BootClock.boot() + Self.stopTimeout
    for i in state.roles.indices {
      state.roles[i].due = nil
      if state.roles[i].pid > 0 { kill(state.roles[i].pid, SIGTERM) }
    }
  }

  private func killOverdue(_ state: inout State) {
    guard let deadline = state.deadline, BootClock.boot() >= deadline else { return }
    let runningRoles = state.roles.filter { $0.pid > 0 }.map(\.name)
    guard state.killsAtDeadline || runningRoles.isEmpty else {
      let names = runningRoles.joined(separator: ", ")
      StandardError.notice("waiting for the end of \(names)", hint: "to kill them, press Ctrl-C again")
      state.deadline = deadline + Self.stopTimeout
      state.killsAtDeadline = true
      return
    }
    state.deadline = nil
    for role in state.roles where role.pid > 0 {
      StandardError.write("reeve: killing \(role.name), which hasn't stopped in time\n")
      kill(role.pid, SIGKILL)
    }
  }

  private func reap(_ state: inout State) {
    for i in state.roles.indices where state.roles[i].pid > 0 {
      var status: Int32 = 0
      guard waitpid(state.roles[i].pid, &status, WNOHANG) == state.roles[i].pid else { continue }
      state.roles[i].pid = 0
      guard !state.isEnding else { continue }
      state.roles[i].deaths += 1
      if status == ExitStatus.refused << 8 { state.roles[i].refusals += 1 }
      let now = BootClock.boot()
      if now - state.roles[i].started >= Self.backoffResetUptime { state.roles[i].backoff.reset() }
      let pause = state.roles[i].backoff.delay()
      state.roles[i].due =
        now
        + .microseconds(
          pause.components.attoseconds / 1_000_000_000_000
            + pause.components.seconds * 1_000_000
        )
      let name = state.roles[i].name
      let log = log(name).map { " (log: \($0))" } ?? ""
      StandardError.write("reeve: \(name) \(Self.describe(status)), restarting it\(log)\n")
    }
  }

  private func startDue(_ state: inout State) {
    guard !state.isEnding else { return }
    let now = BootClock.boot()
    for i in state.roles.indices {
      guard let dueAt = state.roles[i].due, dueAt <= now else { continue }
      do throws(Refusal) {
        let role = state.roles[i]
        state.roles[i].pid = try ChildProcess.spawn(
          role.arguments,
          log: log(role.name),
          parentDeathPipe: parentDeathPipe,
          yields: role.yields
        )
        state.roles[i].due = nil
        state.roles[i].started = now
      } catch {
        StandardError.write("reeve: \(error.text)\n")
        state.roles[i].due = now + .seconds(1)
      }
    }
  }

  private func log(_ name: String) -> String? { logs.map { "\($0)/\(name).log" } }

  /// Describes a status that `waitpid` returned.
  private static func describe(_ status: Int32) -> String {
    let signal = status & 0x7f
    return signal == 0 ? "exited with \(status >> 8 & 0xff)" : "was killed by signal \(signal)"
  }
}
