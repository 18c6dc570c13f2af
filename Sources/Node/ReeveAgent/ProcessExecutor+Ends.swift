import Foundation
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire

// Handles the events of the supervisor, on its reader's thread.
extension ProcessExecutor {
  func handle(_ events: [SupervisorEvent]) {
    // The events are posted together, so that the core needs only one turn.
    var agentEvents: [AgentEvent] = []
    var isGone = false
    for event in events {
      switch event {
      case .started(let attempt, let pid, let micros):
        live.started(AttemptID(attempt), pid)
        agentEvents.append(.started(AttemptID(attempt), WallTime(microseconds: Int64(clamping: micros))))
      case .gone(let attempt):
        // A container can outlive its driver.
        guard live.running[AttemptID(attempt)]?.image == nil else { break }
        _ = live.running.change(AttemptID(attempt)) { $0.processors = [] }
        agentEvents.append(.gone(AttemptID(attempt)))
      case .ended(let process): if let end = handleProcessEnd(process) { agentEvents.append(.ended(end)) }
      case .failed(let failure):
        if let end = handleProcessFailure(failure) { agentEvents.append(.ended(end)) }
      case .measured(let usages):
        live.usageSampler.recordSamples(usages)
        for usage in usages where live.running[AttemptID(usage.attempt)]?.memoryMax != nil {
          agentEvents.append(.usesMemory(AttemptID(usage.attempt), Int64(clamping: usage.memoryBytes)))
        }
      case .answered(let isShuttingDown):
        if isShuttingDown { live.interruptions.noteTermination() }
        live.supervision.answered(isShuttingDown: isShuttingDown)
      case .disconnected: isGone = true
      }
    }
    post(agentEvents)
    if isGone { live.supervision.disconnected() }
  }

  /// - Returns: `nil` if the result is reported later.
  private func handleProcessEnd(_ process: ProcessEnd) -> TaskEnd? {
    let attempt = AttemptID(process.attempt)
    let runningAttempt = live.remove(attempt)
    guard let tag = runningAttempt ?? AttemptMetadata(bytes: process.tag) else { return nil }
    live.supervision.ended(attempt)
    let verdict = tag.image.map {
      drivers.verdict(on: attempt, $0, lastSample: live.usageSampler[attempt]?.total)
    }
    // Ends from before the agent's start don't wait for the driver, because the registration must have them.
    let waitsForDriver = verdict != nil && drivers.attempts.isActive(attempt)
    let readsSlot = runningAttempt != nil && (process.hasTemporaryFiles || disk.needsReview(process, tag))
    guard tag.hasFiles || tag.outputFiles != .none || waitsForDriver || readsSlot else {
      return end(of: process, tag, verdict)
    }
    disk.endingAttempts.insert(tag, for: attempt)
    // Reading the outputs may take long, and other attempts end meanwhile.
    let queue = tag.ownCheckpoint == nil ? FileThreads.newQueue() : live.checkpoints.stopped(attempt, tag)
    guard waitsForDriver else {
      queue.async { [self] in post([.ended(end(of: process, tag, verdict))]) }
      return nil
    }
    post([.driver(.cleanUpBegan(attempt))])
    // A container may still write to the sandbox until its driver has removed it.
    Thread.detachNewThread { [self] in
      let problem = drivers.attempts.clean(attempt)
      var verdict = verdict
      verdict?.cleaningProblem = problem
      verdict?.isClean = problem == nil
      queue.async { [self, verdict] in post([.ended(end(of: process, tag, verdict))]) }
    }
    return nil
  }

  /// Publishes the files of an attempt. If that fails, so does the attempt.
  private func collectFiles(
    of attempt: AttemptID,
    _ tag: AttemptMetadata,
    into outputs: inout TaskOutputs,
    _ end: inout TaskEnd
  ) {
    // Later members are also stopped after a success. They have no outputs, but their inputs count.
    let hasFollowed = tag.memberRank ?? 0 > 0 && [.none, .gangStopped].contains(end.reason)
    let problem = data.collect(
      attempt,
      in: sandboxes.workDirectory(of: attempt, name: tag.name),
      publishing: end.reason == .none || hasFollowed,
      report: { outputs.set(files: $0) }
    )
    guard let problem else { return }
    if !hasFollowed, let reason = data.stopReason(of: attempt) {
      end.reason = reason
      end.detail = TaskEnd.Detail(
        message: "The command had succeeded, but its outputs weren't published yet."
      )
    } else {
      end.reason = .dataMissing
      end.detail = TaskEnd.Detail(message: problem)
    }
  }

  private func end(of process: ProcessEnd, _ tag: AttemptMetadata, _ verdict: DriverVerdict?) -> TaskEnd {
    let attempt = AttemptID(process.attempt)
    var end = TaskEnd(process, tag: tag)
    if tag.hasStepServer, verdict?.hasOwnReason != true {
      steps.explain(&end, isMember: tag.memberRank != nil)
    }
    verdict?.explain(&end)
    if end.reason == .driverFailed, let verdict { drivers.monitor.checkSoon(verdict.imageUse.driver) }
    let mustFreeDisk = disk.review(&end, of: process, tag)
    var outputs = data.outputs[attempt] ?? TaskOutputs()
    if tag.hasData { collectFiles(of: attempt, tag, into: &outputs, &end) }
    if let rule = tag.ownCheckpoint { keepState(of: process, tag, rule, &end) }
    if end.reason != .none {
      let hasOutput = process.stdoutBytes + process.stderrBytes > 0 || tag.outputFiles != .none
      let tails = hasOutput ? sandboxes.tails(of: attempt, tag) : ([], [])
      let message = end.detail?.message ?? ""
      let isDisconnected = end.detail?.isDisconnected ?? false
      end.detail = TaskEnd.Detail(message: message, stdoutTail: tails.0, stderrTail: tails.1)
      end.detail?.isDisconnected = isDisconnected
      // Users see the values, but no other task gets them.
      outputs.removeFiles()
      end.detail?.outputs = outputs
    } else if !outputs.isEmpty {
      end.detail = TaskEnd.Detail(outputs: outputs)
    }
    if tag.hasData { UploadMark.removeUploads(from: sandboxes.workDirectory(of: attempt, name: tag.name)) }
    // The supervisor doesn't notice files that were written next to a linked input, so the directory counts
    // as changed.
    var changes = tag.hasFiles ? process.changes.union(.work) : process.changes
    if let verdict {
      verdict.complete(&end)
      // A container that has outlived its driver may have written more, or may still have the sandbox.
      if end.reason != .none || !verdict.isClean { changes = .all }
    }
    end.locality = tag.locality
    if let use = live.gpuSampler?.takeUse(of: attempt) {
      end.detail = end.detail ?? TaskEnd.Detail()
      end.detail?.gpuUse = use
    }
    if mustFreeDisk { disk.clear(attempt) }
    // The stored tail lacks this line, so that reports of failures quote the task's own last words.
    if let notice = end.stopNotice(of: tag, on: options.membership.node) {
      sandboxes.append(notice, toErrorsOf: attempt, tag, after: end.detail?.stderrTail ?? [])
      changes.insert(.stderr)
    }
    sandboxes.giveBack(attempt, mustFreeDisk ? .all : changes, name: tag.name, hasFailed: end.reason != .none)
    disk.endingAttempts.remove(attempt)
    // The core learns the free space before it gives the attempt's request to another one.
    if tag.resources.disk > 0 || mustFreeDisk, let sample = disk.sample() { post([.diskMeasured(sample)]) }
    if end.reason == .none, tag.hasData, let manifest = data.manifest(of: attempt) {
      if manifest.inputDigest != 0 {
        end.detail = end.detail ?? TaskEnd.Detail()
        end.detail?.inputDigest = manifest.inputDigest
      }
      if !manifest.outputs.isEmpty { sandboxes.syncOutput(of: &end, name: tag.name) }
    }
    return end
  }

  /// Saves the state from which the next attempt can continue.
  private func keepState(
    of process: ProcessEnd,
    _ tag: AttemptMetadata,
    _ rule: CheckpointRule,
    _ end: inout TaskEnd
  ) {
    let attempt = AttemptID(process.attempt)
    guard end.reason != .none else { return live.checkpoints.succeeded(attempt) }
    // A program that exits after SIGTERM has written its state. A killed one may have left it incomplete.
    if case .code = process.exit, process.hasSavedItself(by: end.reason) {
      save(attempt, tag, rule)
    }
    var words: [String] = []
    if let savedAt = live.checkpoints[attempt]?.saved {
      let tenths = max(0, end.ended.microseconds - savedAt.microseconds) / 100_000
      words.append("A checkpoint from \(Quantity.text(.milliseconds(tenths * 100))) before the end is saved.")
    }
    if let failure = live.checkpoints.saveFailure(of: attempt) {
      words.append("The last checkpoint couldn't be saved: \(failure).")
    }
    for sentence in words { end.append(sentence: sentence) }
  }

  /// - Returns: `nil` if the result is reported later.
  private func handleProcessFailure(_ failure: ProcessFailure) -> TaskEnd? {
    let attempt = AttemptID(failure.attempt)
    let tag = live.remove(attempt)
    guard let tag = tag ?? AttemptMetadata(bytes: failure.tag) else { return nil }
    guard tag.hasData else { return end(of: failure, tag) }
    // Deleting uploaded files may take long, and other attempts end meanwhile.
    FileThreads.newQueue().async { [self] in post([.ended(end(of: failure, tag))]) }
    return nil
  }

  private func end(of failure: ProcessFailure, _ tag: AttemptMetadata) -> TaskEnd {
    let attempt = AttemptID(failure.attempt)
    if tag.image != nil { drivers.attempts.discard(attempt) }
    if tag.hasData {
      let work = sandboxes.workDirectory(of: attempt, name: tag.name)
      _ = data.collect(attempt, in: work, publishing: false)
      UploadMark.removeUploads(from: work)
    }
    // Files for output are made before the program starts.
    let hasChanged = tag.hasFiles || tag.outputFiles != .none
    sandboxes.giveBack(attempt, hasChanged ? .work : [], name: tag.name, hasFailed: true)
    return TaskEnd(failure, tag: tag)
  }
}

extension ProcessEnd {
  /// Whether the process was told to stop, and could save a state for the next attempt.
  fileprivate func hasSavedItself(by reason: FailureReason) -> Bool {
    switch self.reason {
    case Self.shutdown: true
    case Self.outOfMemory, Self.machineFull, Self.unknown, Self.outputLost: false
    default: reason.leavesUnfinished
    }
  }
}
