import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveNode

/// The drivers of a node: programs between the supervisor and the commands of tasks.
struct NodeDrivers: Sendable {
  let caller: DriverCaller
  let relay: RelayProgram
  let attempts: DriverAttempts
  let monitor: DriverMonitor
  let images: ImageFetcher
  let settings: DriverSettings

  /// Finds the drivers.
  /// - Parameters:
  ///   - options: The agent's options.
  ///   - accounts: The accounts of tasks.
  ///   - supervisorState: The attempts that the supervisor knows.
  ///   - incarnation: The random ID of the node's directory.
  ///   - log: The agent's log.
  ///   - post: Posts an event to the core.
  /// - Throws: An error of the file system.
  init(
    _ options: AgentOptions,
    _ accounts: TaskAccounts,
    _ supervisorState: SupervisorState,
    incarnation: UInt64,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) throws {
    caller = DriverCaller(
      options.drivers.discover(),
      builtIn: options.drivers.builtIn,
      files: try DriverDirectory(in: options.data),
      accounts: accounts,
      timeout: options.health.timeout,
      node: options.membership.node,
      incarnation: incarnation
    )
    relay = RelayProgram(beside: options.drivers.builtIn, caller.files)
    attempts = try DriverAttempts(caller, supervisorState, log: log)
    monitor = DriverMonitor(caller, attempts, interval: options.health.interval, log: log, post: post)
    images = ImageFetcher(caller, monitor, timeout: options.drivers.fetchTimeout, log: log, post: post)
    settings = DriverSettings(
      names: caller.programs.map(\.name),
      separatesUsers: geteuid() == 0 && options.rights.runAs == nil,
      imageLifetime: options.drivers.imageLifetime,
      imageBytes: options.drivers.imageBytes
    )
  }

  func stop() {
    monitor.stop()
    images.flush()
  }

  /// The bytes on the node's disk that an attempt has written outside its slot, such as the layer of its container.
  func scratchBytes(of attempt: AttemptID) -> Int64 {
    DriverUsage(of: attempt, in: caller.files).finalScratchBytes ?? attempts.scratchBytes(of: attempt)
  }

  /// The driver's part of the result of an ended attempt, before `clean`.
  func verdict(on attempt: AttemptID, _ imageUse: ImageUse, lastSample: TaskEnd.Usage?) -> DriverVerdict {
    DriverVerdict(
      imageUse: imageUse,
      isBuiltIn: caller.program(imageUse.driver)?.isBuiltIn == true,
      report: attempts.report(of: attempt),
      usage: DriverUsage(of: attempt, in: caller.files),
      lastSample: lastSample ?? TaskEnd.Usage()
    )
  }
}

/// The facts that a driver adds to the result of an attempt.
struct DriverVerdict: Sendable {
  var imageUse: ImageUse
  /// Built-in drivers report each failure of their own. Without a report, any exit code is the command's.
  var isBuiltIn: Bool
  /// The line `REASON message` in `REEVE_DRIVER_ERROR`. `nil`: none.
  var report: String?
  var usage: DriverUsage
  /// The last measurement while the attempt ran. A killed driver can't report the total.
  var lastSample: TaskEnd.Usage
  /// Why `clean` has failed. `nil`: it hasn't.
  var cleaningProblem: String?
  /// Whether `clean` has succeeded.
  var isClean = false

  /// The exit code with which a driver says that it has failed itself.
  private static let ownFailure: Int32 = 125
  /// The reasons that a driver may report. Its user can write the file, and others would give free retries.
  private static let reportableReasons: [FailureReason] = [
    .imageMissing, .driverFailed, .couldNotStart, .outOfMemory, .outOfDisk, .exitUnknown, .exitCode,
  ]

  /// Whether the driver knows more than the exit code, such as a lack of memory that has killed the step server.
  var hasOwnReason: Bool { report?.hasPrefix(FailureReason.exitCode.code) == false }

  /// Replaces the exit code of the driver's program by the reason that the driver has given.
  func explain(_ end: inout TaskEnd) {
    guard end.reason == .exitCode || end.reason == .signal else { return }
    let driver = "The driver \(imageUse.driver.quoted)"
    guard let report else {
      guard end.status == Self.ownFailure, !isBuiltIn else { return }
      end.reason = .driverFailed
      end.detail = TaskEnd.Detail(
        message: "\(driver) failed with exit code 125. Read its output with `reeve logs`."
      )
      return
    }
    let word = report.prefix { $0 != " " }
    let parsedReason = FailureReason(code: String(word)).map { $0 == .nodeLost ? .exitUnknown : $0 }
    let reason = parsedReason.flatMap { Self.reportableReasons.contains($0) ? $0 : nil }
    let text = reason == nil ? report : String(report.dropFirst(word.count + 1))
    if reason != .exitCode { end.reason = reason ?? .driverFailed }
    guard !text.isEmpty else { return }
    end.detail = TaskEnd.Detail(message: "\(driver) reports: \(text)\(text.hasSuffix(".") ? "" : ".")")
  }

  /// Adds the image, the usage, and a note if something may be left.
  func complete(_ end: inout TaskEnd) {
    end.usage = usage.correct(end.usage).atLeast(lastSample)
    var detail = end.detail ?? TaskEnd.Detail()
    detail.image = imageUse
    end.detail = detail
    guard let cleaningProblem else { return }
    end.append(
      sentence: "The driver \(imageUse.driver.quoted) couldn't clean up: \(cleaningProblem). "
        + "The agent tries again after each health check."
    )
  }
}
