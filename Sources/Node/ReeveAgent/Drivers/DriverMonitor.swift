import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// Checks the drivers regularly, and reports the results to the agent's core.
///
/// Each driver has its own thread, so that one that hangs doesn't delay the others. A built-in driver gets
/// its thread only when its tool is installed, because most machines lack most tools.
final class DriverMonitor: Sendable {
  private struct State {
    /// The drivers that have been checked at least once.
    var checked: Set<String> = []
    var isStopped = false
  }

  private let caller: DriverCaller
  private let attempts: DriverAttempts
  private let interval: TimeSpan
  private let alarms: [String: MonotonicSemaphore]
  private let state = Mutex(State())
  private let log: Logger
  private let post: @Sendable (AgentEvent) -> Void

  /// The shortest interval for built-in drivers that have never worked.
  private static let absentInterval = TimeSpan.seconds(10)
  /// If such a driver is installed, its interval doubles with each failed check, up to this time.
  private static let brokenIntervalMax = TimeSpan.seconds(300)
  /// Working drivers without a daemon or remains are checked less often by this factor, because they rarely
  /// break. Their checks would cost as much as the rest of an idle agent.
  private static let statelessFactor: Int64 = 30
  /// The longest delay of the agent's start by a built-in driver. A slower one is announced later.
  private static let builtInWait = TimeSpan.seconds(3)

  init(
    _ caller: DriverCaller,
    _ attempts: DriverAttempts,
    interval: TimeSpan,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    self.caller = caller
    self.attempts = attempts
    self.interval = interval
    self.log = log
    self.post = post
    alarms = Dictionary(uniqueKeysWithValues: caller.programs.map { ($0.name, MonotonicSemaphore()) })
  }

  func start() {
    for program in caller.programs where !program.isBuiltIn { startThread { $0.watch(program) } }
    startThread { $0.awaitTools() }
  }

  private func startThread(_ body: @escaping @Sendable (DriverMonitor) -> Void) {
    let thread = Thread { [self] in body(self) }
    thread.name = "driver check"
    thread.start()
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

  /// Starts no more checks. Those that run end with this process at the latest.
  func stop() { state.withLock { $0.isStopped = true } }

  private var isStopped: Bool { state.withLock { $0.isStopped } }

  /// Starts to watch each built-in driver when its tool appears.
  private func awaitTools() {
    var absent = caller.programs.filter(\.isBuiltIn)
    var missingByDriver = caller.missingTools()
    while !absent.isEmpty, !isStopped {
      for program in absent {
        guard let tool = missingByDriver[program.name] else {
          startThread { $0.watch(program) }
          continue
        }
        guard state.withLock({ $0.checked.insert(program.name).inserted }) else { continue }
        log.info(
          "driver not available",
          metadata: ["driver": "\(program.name)", "reason": "\(tool) not found"]
        )
      }
      absent.removeAll { missingByDriver[$0.name] == nil }
      _ = MonotonicSemaphore().wait(for: max(interval, Self.absentInterval))
      missingByDriver = missingByDriver.filter { !caller.isInstalled($0.value) }
    }
  }

  private func watch(_ program: DriverProgram) {
    // `nil`: no check has ended.
    var wasHealthy: Bool?
    var hasWorked = false
    // The successful checks since the driver came back. `nil`: it has no unknown attempts.
    var checksWithRemains: Int?
    var backoff = Self.absentInterval
    while !isStopped, let alarm = alarms[program.name] {
      let reply = caller.call(program, "check", for: nil)
      post(.driver(.checked(program.name, reply.hasSucceeded ? DriverAbilities(parsing: reply.output) : nil)))
      state.withLock { _ = $0.checked.insert(program.name) }
      hasWorked = hasWorked || reply.hasSucceeded
      let isAbsent = program.isBuiltIn && !hasWorked
      if reply.hasSucceeded != wasHealthy {
        recordReply(reply, of: program, isQuiet: isAbsent, isFirst: wasHealthy == nil)
      }
      if reply.hasSucceeded {
        attempts.cleanEnded(of: program)
        checksWithRemains = wasHealthy == true ? checksWithRemains.map { $0 + 1 } : 1
        // The pause doubles, so that a container that can't be removed doesn't fill the log.
        if checksWithRemains?.nonzeroBitCount == 1, attempts.cleanUnknown(of: program) {
          checksWithRemains = nil
        }
      }
      wasHealthy = reply.hasSucceeded
      let factor = reply.hasSucceeded && !program.needsCleaning ? Self.statelessFactor : 1
      let pause = TimeSpan.microseconds(interval.microseconds * factor)
      _ = alarm.wait(for: isAbsent ? max(pause, backoff) : pause)
      backoff = min(.microseconds(2 * backoff.microseconds), Self.brokenIntervalMax)
      while alarm.wait(for: .zero) {}
    }
  }

  private func recordReply(_ reply: DriverCall.Reply, of program: DriverProgram, isQuiet: Bool, isFirst: Bool)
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
