import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// Tells the core when the machine will be taken away, and copies the node's files elsewhere until then.
final class InterruptionWatch: Sendable {
  private struct State {
    var notice: InterruptionNotice?
    /// The core has no attempt left, and waits for the last copies.
    var isHandingOver = false
    var isHandedOver = false
    /// Why some logs, results or sandboxes are only on this node. Empty: none are. `nil`: their move hasn't ended.
    var evacuationProblem: String?
    /// Whether the last question to the metadata service has failed.
    var isServiceFailing = false
  }

  private let state = Mutex(State())
  private let service: NoticeService?
  private let shutdownGrace: TimeSpan?
  private let plannedEnd: (drain: WallTime, deadline: WallTime)?
  private let file: String
  /// Each new notice wakes the hand-over.
  private let handOverWakeups = Outbox<Void>()
  /// Given when a notice ends the agent.
  private let agentShutdown = Promise<Void>()
  private let supervision: SupervisorWatch
  private let checkpoints: TaskCheckpoints
  private let copies: CheckpointCopies?
  private let saver: FileSaver?
  private let copier: KeeperCopier
  private let log: Logger
  private let post: @Sendable (AgentEvent) -> Void

  /// Azure recommends this interval, because its shortest notice is 30 seconds.
  private static let pollInterval = Duration.seconds(1)
  /// The pauses between two rounds of copies, after a complete one and after a failure.
  private static let copyPauses = (done: Duration.milliseconds(100), failed: Duration.seconds(1))
  /// The time for the last report to leave.
  private static let reportWait = Duration.milliseconds(100)
  /// The agent ends its supervisor this long before the deadline, because it may be killed then.
  private static let exitTime = TimeSpan.milliseconds(500)

  init(
    _ options: AgentOptions,
    _ supervision: SupervisorWatch,
    _ checkpoints: TaskCheckpoints,
    _ copies: CheckpointCopies?,
    _ saver: FileSaver?,
    _ copier: KeeperCopier,
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) {
    service = options.interruptions.cloud.map {
      NoticeService($0, environment: ProcessInfo.processInfo.environment)
    }
    shutdownGrace = options.interruptions.shutdownGrace
    plannedEnd = options.interruptions.plannedEnd
    file = "\(options.data)/interruption"
    self.supervision = supervision
    self.checkpoints = checkpoints
    self.copies = copies
    self.saver = saver
    self.copier = copier
    self.log = log
    self.post = post
  }

  // MARK: Notices

  var hasNotice: Bool { state.withLock { $0.notice != nil } }

  /// Continues the interruption that an earlier agent has begun.
  func recover() {
    // Only a metadata service can withdraw a notice that leaves the agent running.
    if let notice = InterruptionNotice(file: file), notice.endsAgent || service != nil {
      recordNotice(notice)
    }
  }

  /// Starts the interruption, or moves its deadline forward.
  func recordNotice(_ newNotice: InterruptionNotice) {
    state.withLock { state in
      // A service repeats its notice, and each conversion of its time differs a little.
      let earlierNotice = state.notice.flatMap { $0.deadline < newNotice.deadline + 1 ? $0 : nil }
      var notice = earlierNotice ?? newNotice
      notice.endsAgent = newNotice.endsAgent || state.notice?.endsAgent == true
      guard earlierNotice == nil || notice.endsAgent != earlierNotice?.endsAgent else { return }
      state.notice = notice
      if notice.endsAgent {
        supervision.expectDisconnect()
        agentShutdown.fulfill(())
      }
      post(.interrupted(cause: notice.text, within: notice.timeLeft))
      copies?.isInterrupted.value = true
      handOverWakeups.post(())
      if earlierNotice == nil { log.warning("node interrupted", metadata: ["reason": "\(notice.text)"]) }
      do { try notice.write(to: file) } catch {
        log.warning("interruption not recorded", metadata: ["reason": "\(error)"])
      }
    }
  }

  /// Notes that the agent or its supervisor has got SIGTERM.
  func noteTermination() {
    guard let shutdownGrace else { return }
    let deadline = Date(timeIntervalSinceNow: shutdownGrace.seconds)
    recordNotice(
      InterruptionNotice(cause: "got SIGTERM, and will shut down", deadline: deadline, endsAgent: true)
    )
  }

  private func withdraw() {
    state.withLock { state in
      guard state.notice?.endsAgent == false else { return }
      state = State()
      unlink(file)
      copies?.isInterrupted.value = false
      post(.interruptionWithdrawn)
      log.notice("interruption withdrawn")
    }
  }

  /// Asks the metadata service once. A service that fails changes nothing.
  @concurrent func poll() async {
    guard let service else { return }
    var problem: String?
    do {
      if let notice = try await service.notice() { recordNotice(notice) } else { withdraw() }
    } catch { problem = "\(error)" }
    let wasFailing = state.withLock { exchange(&$0.isServiceFailing, with: problem != nil) }
    if let problem, !wasFailing, !Task.isCancelled {
      log.warning(
        "interruption notices unavailable",
        metadata: ["cloud": "\(service.cloud)", "reason": "\(problem)"]
      )
    } else if problem == nil, wasFailing {
      log.notice("interruption notices available again")
    }
  }

  private func awaitPlannedEnd() async {
    guard let (drain, deadline) = plannedEnd else { return }
    let wait = Duration.microseconds(max(0, drain.microseconds - WallTime.machine.microseconds))
    do { try await Task.sleep(for: wait) } catch { return }
    recordNotice(InterruptionNotice(cause: "its time ends", deadline: Date(deadline), endsAgent: true))
  }

  /// Watches the metadata service and hands files over, until cancelled.
  @concurrent func runUntilCancelled() async {
    await withDiscardingTaskGroup { group in
      group.addTask {
        while self.service != nil, (try? await Task.sleep(for: Self.pollInterval)) != nil {
          await self.poll()
        }
      }
      group.addTask { await self.awaitPlannedEnd() }
      while await handOverWakeups.next() != nil { await handOverUntilWithdrawn() }
    }
  }

  // MARK: Hand-over

  /// Answers the core with `handedOver` after the next complete round of copies.
  func finishHandOver() { state.withLock { $0.isHandingOver = true } }

  private func handOverUntilWithdrawn() async {
    while let isLast = state.withLock({ $0.notice == nil ? nil : $0.isHandingOver }) {
      let isDone = await handOverFiles()
      state.withLock { state in
        guard isLast, state.isHandingOver else { return }
        if isDone, !state.isHandedOver { post(.handedOver) }
        state.isHandedOver = isDone
      }
      // Waiting tasks need only the checkpoints, so the other files follow the answer to the core.
      let isEvacuated = isLast ? await evacuate() : true
      do {
        try await Task.sleep(for: isDone && isEvacuated ? Self.copyPauses.done : Self.copyPauses.failed)
      } catch {
        return
      }
    }
  }

  /// Copies the files that exist only on this node.
  /// - Returns: Whether none is left.
  private func handOverFiles() async -> Bool {
    // An agent with an object storage keeps no copies of checkpoints.
    if let saver { return await saver.flush() }
    return await copies?.handOver(except: checkpoints.tasksBeingCopied) ?? true
  }

  /// Moves the logs, results and sandboxes to other nodes, unless an object storage gets them.
  /// - Returns: Whether none is left.
  private func evacuate() async -> Bool {
    let lastProblem = state.withLock { $0.evacuationProblem }
    var problem = ""
    if saver == nil, lastProblem != "" {
      problem = await withTaskExecutorPreference(FileThreads.shared) { await copier.evacuate().problem }
    }
    if !problem.isEmpty, lastProblem == nil {
      log.warning("logs and files of tasks not moved", metadata: ["reason": "\(problem)"])
    }
    state.withLock { if $0.isHandingOver { $0.evacuationProblem = problem } }
    return problem.isEmpty
  }

  // MARK: The agent's end

  /// Returns when the agent should exit: after SIGTERM, or when a notice ends it.
  ///
  /// An interrupted agent stays until it has handed everything over, and then ends its supervisor.
  @concurrent func awaitEnd(of running: LockedDictionary<AttemptID, AttemptMetadata>) async {
    await withTaskGroup(of: Void.self) { group in
      group.addTask { await waitForTermination() }
      group.addTask {
        await withTaskCancellationHandler {
          await self.agentShutdown.value
        } onCancel: {
          self.agentShutdown.fulfill(())
        }
      }
      await group.next()
      group.cancelAll()
    }
    guard !Task.isCancelled else { return }
    supervision.expectDisconnect()
    noteTermination()
    // Google Cloud shuts a machine down at the moment of its notice.
    if state.withLock({ $0.notice == nil }) { await poll() }
    guard var notice = state.withLock({ $0.notice }) else {
      return await supervision.stayForShutdown(of: running)
    }
    notice.endsAgent = true
    recordNotice(notice)
    let isComplete = await awaitHandOver()
    log.log(level: isComplete ? .notice : .warning, isComplete ? "node handed over" : "hand-over incomplete")
    await supervision.endSupervisor()
    unlink(file)
  }

  /// Waits until all files have a second copy and the master has all results, or until the deadline.
  private func awaitHandOver() async -> Bool {
    var completeSince: ContinuousClock.Instant?
    while state.withLock({ $0.notice?.timeLeft ?? .zero }) > Self.exitTime {
      // Without any keeper, waiting would only delay the end of the machine.
      let isEvacuated =
        state.withLock { $0.evacuationProblem }.map { $0.isEmpty || !copier.hasKeepers } ?? false
      let isComplete = isEvacuated && state.withLock { $0.isHandedOver } && supervision.areResultsStored
      completeSince = isComplete ? completeSince ?? .now : nil
      if let completeSince, .now - completeSince >= Self.reportWait { return true }
      do { try await Task.sleep(for: Self.reportWait) } catch { break }
    }
    return false
  }
}
