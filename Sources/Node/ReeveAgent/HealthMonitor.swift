import Dispatch
import Foundation
import Logging
import ReeveCore
import ReeveNode
package import ReeveModel
import ReeveRuntime
import Synchronization

/// The settings of the health checks, the prolog and the epilog.
package struct HealthOptions: Sendable {
  /// A command of the user, for `/bin/sh -c`. `nil`: none.
  package var probe: String?
  package var interval: TimeSpan
  /// The time limit for the user's command, and for a write to the node's directory.
  package var timeout: TimeSpan
  /// The minimum free disk space in bytes. `nil`: the default.
  package var minFreeDisk: Int64?
  /// Commands for `/bin/sh -c`.
  package var hooks: [TaskHook: String] = [:]
  package var hookTimeout = TimeSpan.seconds(300)

  package init(probe: String? = nil, interval: TimeSpan, timeout: TimeSpan, minFreeDisk: Int64? = nil) {
    self.probe = probe
    self.interval = interval
    self.timeout = timeout
    self.minFreeDisk = minFreeDisk
  }

  /// The bytes that should stay free. The default is 1 GiB or 5 % of the disk, whichever is less.
  func reserve(of room: NodeDirectory.FreeSpace) -> UInt64 {
    minFreeDisk.map { UInt64($0) } ?? min(1 << 30, room.total / 20)
  }
}

/// Checks the node regularly, and reports the results to the agent's core.
///
/// Each check has its own thread. If one hangs, the others and the agent continue, and it isn't started a
/// second time.
final class HealthMonitor: Sendable {
  private struct State {
    /// The time at which the running check of the directory started. `nil`: none is running.
    var began: Instant?
    var reportedChecks: Set<HealthCheck> = []
    /// The problem that was last logged for each check.
    var logged: [HealthCheck: String] = [:]
    var isStopped = false
  }

  private let options: HealthOptions
  private let directory: NodeDirectory
  private let disk: NodeDisk
  private let probe: HealthProbe?
  private let path: String
  private let state = Mutex(State())
  private let log: Logger
  private let post: @Sendable (AgentEvent) -> Void

  init(
    _ options: HealthOptions,
    node: String,
    directory path: String,
    _ disk: NodeDisk,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    self.options = options
    self.path = path
    self.disk = disk
    directory = NodeDirectory(path)
    probe = options.probe.map {
      HealthProbe(
        $0,
        environment: ["REEVE_NODE": node],
        timeout: .microseconds(options.timeout.microseconds)
      )
    }
    self.log = log
    self.post = post
  }

  /// Starts the checks, and waits for their first results or the timeout. Otherwise an unhealthy node would
  /// get tasks.
  @concurrent func start() async {
    begin("health of the node") { [self] in checkDirectory() }
    if let probe {
      begin("health check") { [self] in reportHealth(.probe, probe.run()) }
    }
    let checkCount = probe == nil ? 2 : 3
    let end = BootClock.boot() + options.timeout + .seconds(2)
    while state.withLock({ $0.reportedChecks.count < checkCount }), BootClock.boot() < end {
      guard (try? await Task.sleep(for: .milliseconds(5))) != nil else { return }
    }
    noticeHanging()
  }

  /// Reports a check of the directory that hangs, until cancelled.
  @concurrent func runUntilCancelled() async {
    while (try? await Task.sleep(options.interval)) != nil {
      noticeHanging()
    }
  }

  func stop() {
    state.withLock { $0.isStopped = true }
    probe?.close()
  }

  private func begin(_ name: String, _ check: @escaping @Sendable () -> Void) {
    let thread = Thread { [self] in
      while !state.withLock({ $0.isStopped }) {
        check()
        Thread.sleep(forTimeInterval: options.interval.seconds)
      }
    }
    thread.name = name
    thread.start()
  }

  private func checkDirectory() {
    state.withLock { $0.began = BootClock.boot() }
    do throws(FileError) {
      // The free space is checked first, so that a full disk gets a clear message instead of a write error.
      let consumer = disk.largestConsumer.map { "; the largest consumer is \($0)" } ?? ""
      reportHealth(.disk, lackOfRoom(try directory.room()).map { $0 + consumer })
      try directory.write()
      reportHealth(.directory, nil)
    } catch {
      reportHealth(.directory, "\(error)")
    }
    state.withLock { $0.began = nil }
  }

  private func lackOfRoom(_ room: NodeDirectory.FreeSpace) -> String? {
    let reservedBytes = options.reserve(of: room)
    guard room.available >= reservedBytes else {
      return
        "disk full: \(Self.formatSize(room.available)) free for \(path), less than \(Self.formatSize(reservedBytes))"
    }
    return room.hasNoInodes && reservedBytes > 0 ? "disk full: no inodes left for \(path)" : nil
  }

  private func noticeHanging() {
    guard let began = state.withLock({ $0.began }) else { return }
    let time = BootClock.boot() - began
    guard time >= options.timeout else { return }
    reportHealth(.directory, "a write to \(path) didn't finish within \(options.timeout)")
  }

  private func reportHealth(_ check: HealthCheck, _ problem: String?) {
    let isNew = state.withLock { state in
      state.reportedChecks.insert(check)
      defer { state.logged[check] = problem }
      return state.logged[check] != problem
    }
    if isNew {
      if let problem {
        log.warning("health check failed", metadata: ["reason": "\(problem)"])
      } else {
        log.notice("health check passed again", metadata: ["check": "\(check)"])
      }
    }
    post(.checked(check, problem: problem))
  }

  /// Formats a size in whole MiB, or in KiB if it is below 1 MiB.
  private static func formatSize(_ bytes: UInt64) -> String {
    let unit: UInt64 = bytes < 1 << 20 ? 1 << 10 : 1 << 20
    return Quantity.text(bytes: Int64(clamping: bytes / unit * unit))
  }
}
