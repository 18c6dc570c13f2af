import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// Checks the drivers regularly, and reports the results to the agent's core.
///
/// Each driver has its own thread, so that one that hangs doesn't delay the others.
final class DriverMonitor: Sendable {
  private struct State {
    /// The drivers that have been checked at least once.
    var checked: Set<String> = []
    var running: [String: DriverCall] = [:]
    var isStopped = false
  }

  private let caller: DriverCaller
  private let attempts: DriverAttempts
  private let interval: TimeSpan
  private let alarms: [String: MonotonicSemaphore]
  private let state = Mutex(State())
  private let log: Logger
  private let post: @Sendable (AgentEvent) -> Void

  /// The shortest interval for built-in drivers that have never worked, because most machines lack most tools.
  private static let absentInterval = TimeSpan.seconds(10)
  /// The longest delay of the agent's start by a built-in driver. A slower one is announced later.
  private static let builtInWait = TimeSpan.seconds(3)

  init(
    _ caller: DriverCaller,
    _ attempts: DriverAttempts,
    interval: TimeSpan,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    (self.caller, self.attempts, self.interval, self.log, self.post) = (caller, attempts, interval, log, post)
    alarms = Dictionary(uniqueKeysWithValues: caller.programs.map { ($0.name, MonotonicSemaphore()) })
  }

  func start() {
    for program in caller.programs {
      let thread = Thread { [self] in watch(program) }
      thread.name = "driver check"
      thread.start()
    }
  }

  /// Waits for the first results. Otherwise the first jobs would be rejected for lack of a driver.
  @concurrent func awaitFirstResults() async {
    let start = BootClock.boot()
    for program in caller.programs {
      let end = start + (program.isBuiltIn ? Self.builtInWait : caller.timeout)
      while !state.withLock({ $0.checked.contains(program.name) }), BootClock.boot() < end {
        guard (try? await Task.sleep(for: .milliseconds(1))) != nil else { return }
      }
    }
  }

  /// Checks a driver now, because it has failed a task. Otherwise it could fail many more.
  func checkSoon(_ driver: String) { alarms[driver]?.signal() }

  func stop() {
    state.withLock { state in
      state.isStopped = true
      for call in state.running.values { call.stop() }
    }
    // The process may end before the threads have killed the checks.
    let end = BootClock.boot() + .milliseconds(200)
    while state.withLock({ !$0.running.isEmpty }), BootClock.boot() < end { usleep(1_000) }
  }

  private func watch(_ program: DriverProgram) {
    // `nil`: no check has ended.
    var wasHealthy: Bool?
    var hasWorked = false
    while let reply = check(program), let alarm = alarms[program.name] {
      post(.driver(.checked(program.name, reply.hasSucceeded ? DriverAbilities(parsing: reply.output) : nil)))
      state.withLock { _ = $0.checked.insert(program.name) }
      hasWorked = hasWorked || reply.hasSucceeded
      let isAbsent = program.isBuiltIn && !hasWorked
      if reply.hasSucceeded != wasHealthy {
        note(reply, of: program, isQuiet: isAbsent, isFirst: wasHealthy == nil)
      }
      if reply.hasSucceeded {
        attempts.cleanEnded(of: program)
        if wasHealthy != true { attempts.cleanUnknown(of: program) }
      }
      wasHealthy = reply.hasSucceeded
      _ = alarm.wait(for: isAbsent ? max(interval, Self.absentInterval) : interval)
      while alarm.wait(for: .zero) {}
    }
  }

  /// - Returns: `nil` if the monitor was stopped.
  private func check(_ program: DriverProgram) -> DriverCall.DriverReply? {
    do {
      let call = try caller.prepare(
        program,
        ["check"],
        for: nil,
        .total(.microseconds(caller.timeout.microseconds))
      )
      let isStopped = state.withLock { state in
        if !state.isStopped { state.running[program.name] = call }
        return state.isStopped
      }
      guard !isStopped else { return nil }
      let reply = call.run()
      state.withLock { $0.running[program.name] = nil }
      return reply.ending == .stopped ? nil : reply
    } catch { return DriverCall.DriverReply(ending: .broke("\(error)")) }
  }

  private func note(_ reply: DriverCall.DriverReply, of program: DriverProgram, isQuiet: Bool, isFirst: Bool)
  {
    if reply.hasSucceeded {
      let version = reply.output.prefix(100).prefix { !$0.isNewline }
      log.log(
        level: isFirst ? .info : .notice,
        "driver available",
        metadata: ["driver": "\(program.name)", "version": "\(version)"]
      )
    } else {
      log.log(
        level: isQuiet ? .info : .warning,
        "driver not available",
        metadata: ["driver": "\(program.name)", "reason": "\(reply.problem(limit: caller.timeout))"]
      )
    }
  }
}
