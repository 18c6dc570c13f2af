import Glibc
import ReeveAPI
package import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

/// The reason why this process ends before its task.
enum RunInterruption {
  case signal(Int32)
  case outputLost(OutputError)
  /// Standard input can't be sent. The text is the reason.
  case inputLost(String)

  var status: Int32 {
    switch self {
    case .signal(let number): 128 + number
    case .outputLost(let loss): loss.status
    case .inputLost: ExitStatus.reeveFailed
    }
  }

  /// Whether the exit status of the task doesn't matter any more.
  fileprivate func replaces(_ end: Reeve_Api_V1_Task) -> Bool {
    switch self {
    case .signal: end.failure.outcome == .cancelled
    case .outputLost, .inputLost: true
    }
  }

  /// Prints the reason of a loss.
  fileprivate func report() {
    switch self {
    case .signal: break
    case .outputLost(let loss): loss.report()
    case .inputLost(let reason): StandardError.write("reeve: \(reason)\n")
    }
  }
}

/// Submits the job of `reeve run`, `srun` or `salloc`, and shows its output.
///
/// If this process is told to end, or can't write the output, it cancels the job first.
package struct RunSession: Sendable {
  private enum Event: Sendable {
    case submitted(JobID, output: JobUpdates?)
    case interrupted(RunInterruption)
    /// The terminal is lost. The job isn't cancelled, because another client may have attached.
    case detached(RunInterruption)
    case ended(LogsEnd)
    /// The job has ended, and the rest of its output can't be written.
    case endedUnread(OutputError)
    case failed(any Error)
    /// The submission isn't answered in time after an interruption.
    case unanswered
  }

  private let job: any ForegroundJob
  private let input: StandardInput.InputHead
  /// Whether the job continues after an interruption.
  private let keepsJob: Bool
  private let client: ClusterClient
  /// `nil`: the task has no terminal.
  private let terminal: RemoteCommand?
  private let submittedID = LatestValue<JobID>()
  /// Ends the wait of a forwarded signal for the answer to the submission.
  private let submissionEnd = Promise<Void>()
  private let events = Outbox<Event>()
  /// Whether the node has discarded output before it was read.
  private let isCut = LatestValue<Bool>()
  /// The attempt that has written the latest output.
  private let shownAttempt = LatestValue<String>()

  /// How long an interrupted process waits for the answer to its submission. The job may run already.
  private static let submissionTimeout = Duration.seconds(5)
  /// Signals this soon after an interruption belong to it. `timeout` signals a process, and then its group.
  private static let repeatDelayMax = Duration.milliseconds(500)
  /// How long the result of a task may follow the loss of its terminal. The result has the better explanation.
  private static let resultDelayMax = Duration.seconds(10)

  /// - Parameters:
  ///   - job: the job, with the kind of its standard input.
  ///   - input: the beginning of standard input.
  ///   - keepsJob: whether the job continues after an interruption.
  ///   - client: the connection to the cluster.
  package init(
    _ job: any ForegroundJob,
    _ input: StandardInput.InputHead,
    keepsJob: Bool,
    _ client: ClusterClient
  ) {
    self.job = job
    self.input = input
    self.keepsJob = keepsJob
    self.client = client
    terminal = job.hasTerminal ? RemoteCommand(client, hasTerminal: true) : nil
  }

  /// - Returns: the exit status.
  @concurrent package func perform() async throws -> Int32 {
    if !keepsJob { watchSignals() }
    defer { LocalTerminal.restore(forGood: true) }
    start {
      let submitted = try await job.submit()
      return .submitted(submitted.id, output: submitted.output)
    }
    var id: JobID? = nil
    var interruption: RunInterruption? = nil
    var ignoresSignalsUntil = ContinuousClock.now
    while let events = await events.next() {
      for event in events {
        switch event {
        case .submitted(let submitted, let output):
          id = submitted
          submittedID.value = submitted
          submissionEnd.fulfill(())
          start {
            try await job.reportStart(of: submitted)
            let attachment = terminal.map { attach($0, to: submitted) }
            let end = try await follow(submitted, after: output)
            await attachment?.value
            return .ended(end)
          }
          if terminal == nil, !input.isWhole { pump(to: submitted) }
          if interruption != nil { cancel(submitted) }
        case .interrupted(let reason):
          LocalTerminal.restore(forGood: true)
          if case .signal = reason, ContinuousClock.now < ignoresSignalsUntil { continue }
          guard !keepsJob, interruption == nil else { return leave(id, reason) }
          interruption = reason
          ignoresSignalsUntil = ContinuousClock.now + Self.repeatDelayMax
          if let id { cancel(id) } else { limitSubmission() }
          if case .outputLost(let loss) = reason, let id { awaitEnd(of: id, after: loss) }
          if case .signal = reason {
            StandardError.write("\nreeve: cancelling the job. Interrupt again to stop waiting for its end\n")
          }
        case .detached(let reason): return leave(id, reason)
        case .ended(let end): return try await status(of: end, interruption)
        case .endedUnread(let loss):
          loss.report()
          return loss.status
        case .failed(let error):
          guard let interruption else { throw error }
          StandardError.write("reeve: \(Refusal(error)?.text ?? "\(error)")\n")
          return leave(id, interruption)
        case .unanswered: if let interruption, id == nil { return leave(id, interruption) }
        }
      }
    }
    throw CancellationError()
  }

  private func start(_ body: @escaping @concurrent @Sendable () async throws -> Event) {
    Task {
      do { events.post(try await body()) } catch { events.post(.failed(error)) }
    }
  }

  private func watchSignals() {
    let ofTerminal = terminal == nil ? [] : [SIGQUIT, SIGWINCH]
    let pipe = SignalPipe.open(interruptingSignals() + job.forwardedSignals + ofTerminal)
    Task {
      while true {
        for number in await onOwnThread({ SignalPipe.wait(pipe, until: nil) }) {
          if number == SIGWINCH { terminal?.resize() } else { await handleSignal(number) }
        }
      }
    }
  }

  private func handleSignal(_ number: Int32) async {
    // The command may run, and cause this signal, before the answer to its submission has arrived.
    if job.forwardedSignals.contains(number) {
      Task {
        try await Task.sleep(for: Self.submissionTimeout)
        submissionEnd.fulfill(())
      }
      await submissionEnd.value
    }
    if let id = submittedID.value, await job.forward(number, to: id) { return }
    events.post(.interrupted(.signal(number)))
  }

  private func attach(_ terminal: RemoteCommand, to id: JobID) -> Task<Void, Never> {
    Task {
      do { try await terminal.attach(to: job.taskName, of: id) } catch let loss as OutputError {
        events.post(.interrupted(.outputLost(loss)))
      } catch {
        if terminal.hasStarted { StandardError.write("\n") }
        start {
          try await Task.sleep(for: Self.resultDelayMax)
          let reason = RunInterruption.inputLost(Refusal(error)?.message ?? "\(error)")
          return terminal.hasStarted ? .detached(reason) : .interrupted(reason)
        }
      }
    }
  }

  private func pump(to id: JobID) {
    Task {
      do {
        try await InputPump(client: client, job: id, task: job.taskName).run(after: input)
      } catch {
        let reason = (error as? UsageError)?.message ?? Refusal(error)?.text ?? "\(error)"
        events.post(.interrupted(.inputLost(reason)))
      }
    }
  }

  private func limitSubmission() {
    start {
      try await Task.sleep(for: Self.submissionTimeout)
      return .unanswered
    }
  }

  /// Cancels the job. Its output ends when all of its processes have ended.
  private func cancel(_ id: JobID) {
    Task {
      do { try await client.cancel(id.text) } catch {
        events.post(.failed(error))
      }
    }
  }

  /// Waits for the job instead of its output, which can take minutes longer to arrive.
  ///
  /// If an outage ends this wait, the end of the output still comes.
  private func awaitEnd(of id: JobID, after loss: OutputError) {
    Task {
      try await client.wait(for: id.text)
      events.post(.endedUnread(loss))
    }
  }

  private func follow(_ id: JobID, after output: JobUpdates?) async throws -> LogsEnd {
    let logRequest = Reeve_Api_V1_StreamLogsRequest.with {
      $0.jobID = id.text
      $0.taskID = job.taskName
      $0.follow = true
    }
    let outagePolicy = OutagePolicy.announced { StandardError.write($0 + "\n") }
    let isLost = LatestValue<Bool>()
    return try await client.logs(logRequest, after: output, outagePolicy: outagePolicy) { piece in
      guard isLost.value == nil else { return }
      if let earlier = shownAttempt.value, earlier != piece.attempt {
        StandardOutput.flush()
        StandardError.write("reeve: job \(id) runs again, so its output starts over\n")
      }
      shownAttempt.value = piece.attempt
      if let notice = piece.cutNotice(of: id.text) {
        isCut.value = true
        StandardOutput.flush()
        StandardError.write(notice)
      }
      do throws(OutputError) { try TaskOutput.write(piece.bytes, isStderr: piece.isStderr) } catch {
        isLost.value = true
        events.post(.interrupted(.outputLost(error)))
      }
    }
  }

  /// Ends this process before its job.
  private func leave(_ id: JobID?, _ interruption: RunInterruption) -> Int32 {
    interruption.report()
    if !keepsJob {
      let name = id ?? job.id
      StandardError.notice(
        name.text.isEmpty ? "the job may have been submitted" : "job \(name) may still run",
        hint: name.text.isEmpty ? "look for it with `reeve ps`" : "stop it with `reeve cancel \(name)`"
      )
    }
    return interruption.status
  }

  private func status(of end: LogsEnd, _ interruption: RunInterruption?) async throws -> Int32 {
    // `reportEnd` says why a task couldn't start.
    if let missingOutput = end.missing, end.task?.failure.precedesStart != true {
      StandardError.write("reeve: \(missingOutput)\n")
    }
    guard let task = end.task else {
      throw Refusal(
        .unavailable,
        "the master didn't report how the job ended",
        hint: "see its state with `reeve show last`"
      )
    }
    if let interruption, interruption.replaces(task) {
      interruption.report()
      return interruption.status
    }
    if task.attemptCount > 1 {
      StandardError.notice(
        "job \(task.jobID) took \(task.attemptCount) attempts",
        hint: "see why with `reeve show \("\(task.jobID)/\(task.taskID)".shellWord)`"
      )
    }
    await job.reportEnd(of: task)
    let status = ExitStatus.of(task: task.failure.outcome, reason: task.failure, status: task.status)
    // A task may remove a file of `--stdout`, or name one that can't be read.
    let isMissing =
      end.missing.map { $0.code == .unavailable || !job.hasOutputFiles } ?? false
    guard isMissing || isCut.value == true, !task.failure.precedesStart, status != ExitStatus.reeveFailed
    else {
      return status
    }
    StandardError.write("reeve: the command ended with exit code \(status), but its output is incomplete\n")
    return ExitStatus.reeveFailed
  }
}
