import Foundation
import GRPCCore
import ReeveCore
import ReeveModel
import ReeveRuntime
import ReeveWire

/// Sends the output of a task from its nodes to a client, until the task ends.
///
/// After an attempt has ended, it continues with the next one. If a node can't be reached, the relay tries
/// again from the last offset.
struct LogRelay: Sendable {
  let runtime: MasterRuntime
  let logRequest: LogFollow
  /// Whether to wait for new output until the task ends.
  let follows: Bool
  let onUpdate: @Sendable (LogUpdate) async throws -> Void

  private static let pause = Duration.milliseconds(200)
  /// The maximum number of tries to read the output of an ended task. After that, the client gets the last
  /// lines that were stored with the result.
  private static let triesMax = 25

  /// Whether to read each stream. If both go to one file, it is read once.
  private func isWanted(of source: SourceAttempt) -> [Bool] {
    let files = [false, true].map {
      source.task.outputFile(isStderr: $0, of: source.attempt, on: source.node)
    }
    let isSameFile = files[0] != nil && files[0] == files[1]
    return [logRequest.stdout, logRequest.stderr && !(logRequest.stdout && isSameFile)]
  }

  /// The progress of one attempt.
  private struct Relayed {
    var attempt = AttemptID.none
    /// Offsets in bytes for standard output and standard error.
    var offsets: [UInt64] = [0, 0]
    var isWhole = false
    /// Why a file with output can't be read, although its node answers. Empty: it can.
    var problem = ""
    var code = Refusal.Code.notFound
    var tries = 0
    /// The part of each stream to start with.
    var tail = LogTail()

    mutating func add(_ part: StreamResult) {
      offsets[part.stream] = part.offset
      isWhole = isWhole && part.isWhole
      if problem.isEmpty {
        problem = part.problem
        code = part.code
      }
    }
  }

  /// The result of reading one stream.
  private struct StreamResult {
    var stream: Int
    /// The offset that was reached.
    var offset: UInt64
    var isWhole: Bool
    var problem = ""
    var code = Refusal.Code.notFound
  }

  /// An attempt whose output is read.
  private struct SourceAttempt {
    var task: TaskView
    var attempt: AttemptID
    var hasStarted: Bool
    /// Whether the attempt has ended without running, so that its node has no output.
    var couldNotStart: Bool
    /// Whether no more output follows, neither from this attempt nor from a later one that is wanted.
    var isOver: Bool
    var node: String
  }

  /// - Throws: `Refusal` if the task or the attempt doesn't exist, or the error of `onUpdate`.
  @concurrent func run() async throws {
    try logRequest.task.validateNamed()
    let (number, outbox) = runtime.listen(runtime.follows) { .followOpened($0, logRequest.task) }
    defer { runtime.leave(runtime.follows, number) }
    var relayed = Relayed(tail: logRequest.tail)
    while let messages = await outbox.next() {
      // Only the newest state of the task counts.
      guard let last = messages.last else { continue }
      switch last {
      case .refused(let refusal): throw refusal
      case .changed(let changedTask):
        let source = try findAttempt(runtime.complete(changedTask))
        if try await relayAvailable(source, &relayed) { return }
        guard source.hasStarted, !relayed.isWhole else { continue }
        // This also fails if the client has disconnected.
        try await onUpdate(.heartbeat)
        try await Task.sleep(for: Self.pause)
        // The task is requested again, which starts the next try.
        runtime.post(.closed(number))
        runtime.post(.followOpened(number, logRequest.task))
      }
    }
  }

  /// Finds the wanted attempt.
  private func findAttempt(_ task: TaskView) throws(Refusal) -> SourceAttempt {
    var source = SourceAttempt(
      task: task,
      attempt: task.attempt,
      hasStarted: task.started != .none,
      couldNotStart: task.reason.precedesStart,
      isOver: task.state.isTerminal,
      node: task.node
    )
    if let earlierAttempt = try pastAttempt(of: task) {
      source.attempt = earlierAttempt.attempt
      source.node = earlierAttempt.node
      source.hasStarted = earlierAttempt.started != .none
      source.couldNotStart = earlierAttempt.reason.precedesStart
      source.isOver = source.isOver || logRequest.attempt != .none
    }
    if source.couldNotStart { source.hasStarted = false }
    return source
  }

  /// The earlier attempt to read. `nil`: the current one, or the last one of an ended task.
  private func pastAttempt(of task: TaskView) throws(Refusal) -> AttemptView? {
    let attempts = task.details?.attempts ?? []
    guard logRequest.attempt != .none else {
      // Until a retry starts, the output of the failed attempt is the latest. A follower doesn't wait for a
      // lost node, because the retry starts elsewhere.
      guard task.started == .none, let last = attempts.last(where: { $0.started != .none }) else {
        return nil
      }
      return follows && last.reason == .nodeLost ? nil : last
    }
    guard logRequest.attempt != task.attempt else { return nil }
    if let earlierAttempt = attempts.first(where: { $0.attempt == logRequest.attempt }) {
      return earlierAttempt
    }
    throw Refusal(
      .notFound,
      field: "attempt",
      "attempt \(logRequest.attempt) of \(task.fullName) not found",
      hint: "list the latest attempts with `reeve show`"
    )
  }

  /// Sends the output that is available now, and the result if no more follows.
  /// - Returns: Whether the relay is finished.
  @concurrent private func relayAvailable(_ source: SourceAttempt, _ relayed: inout Relayed) async throws
    -> Bool
  {
    if source.attempt != relayed.attempt { relayed = Relayed(attempt: source.attempt, tail: relayed.tail) }
    if source.hasStarted, !relayed.isWhole { try await relay(source, &relayed) }
    guard source.isOver || !follows else { return false }
    let name = source.task.fullName
    let hasSent = relayed.offsets != [0, 0]
    var missing: Refusal?
    if source.hasStarted, !relayed.isWhole {
      if await runtime.isGone(node: source.node) { relayed.tries = Self.triesMax }
      guard relayed.tries >= Self.triesMax else { return false }
      missing = Refusal(
        .unavailable,
        "\(hasSent ? "the rest of " : "")the output of \(name) can't be read, because its node is unreachable",
        hint: "run `reeve logs \(name)` when the node is back"
      )
    } else if !relayed.problem.isEmpty {
      missing = Refusal(
        relayed.code,
        "the output of \(name) \(hasSent ? "is incomplete" : "can't be read"): \(relayed.problem)"
      )
    } else if source.task.state == .succeeded, source.attempt == .none {
      missing = Refusal(
        .unavailable,
        "the node of \(name) isn't in the master's history",
        hint: "if the master's disk was full, free some space and restart it"
      )
    }
    if missing != nil, try await sendStoredTail(source, relayed) { missing = nil }
    if source.couldNotStart { missing = reasonForNoOutput(of: source) }
    try await onUpdate(.ended(source.task, missing: missing))
    return true
  }

  private func reasonForNoOutput(of source: SourceAttempt) -> Refusal {
    // The details are those of the last attempt.
    let isLast = source.attempt == source.task.attempt
    let message = isLast ? source.task.details?.end?.message ?? "" : ""
    return Refusal(
      .notFound,
      "\(source.task.fullName) has no output, because it couldn't start"
        + (message.isEmpty ? "" : ": \(message)")
    )
  }

  /// Reads both streams from their last offsets: in parallel to follow them, otherwise one after the other.
  @concurrent private func relay(_ source: SourceAttempt, _ relayed: inout Relayed) async throws {
    let offsets = relayed.offsets
    let tail = relayed.tail
    // An earlier outage must not use up the tries for the end of the output.
    if source.isOver || !follows { relayed.tries += 1 }
    relayed.isWhole = true
    await withTaskGroup(of: StreamResult.self) { group in
      for (stream, isWanted) in isWanted(of: source).enumerated() where isWanted {
        let tail = offsets[stream] == 0 ? tail : LogTail()
        group.addTask { await relay(source, stream, offset: offsets[stream], tail) }
        if !follows, let part = await group.next() { relayed.add(part) }
      }
      for await part in group { relayed.add(part) }
    }
    // A long transfer on a bad link may be interrupted many times.
    if relayed.offsets != offsets { relayed.tries = 0 }
    // Later attempts are read from their beginning.
    if relayed.isWhole { relayed.tail = LogTail() }
  }

  @concurrent private func relay(
    _ source: SourceAttempt,
    _ stream: Int,
    offset: UInt64,
    _ tail: LogTail
  ) async -> StreamResult {
    let problem = overwriteNotice(of: stream, in: source)
    guard problem.isEmpty else {
      return StreamResult(stream: stream, offset: offset, isWhole: true, problem: problem)
    }
    let reached = LatestValue<UInt64>()
    do {
      var read = Reeve_V1_ReadLogRequest(
        source.task,
        source.attempt,
        on: source.node,
        isStderr: stream == 1,
        from: offset
      )
      read.follow = follows
      if !read.file.isEmpty { read.user = source.task.user }
      read.last = tail.bytes
      read.lastLines = tail.lines
      try await runtime.readLog(read, on: source.node) { chunk in
        try await onUpdate(.output(isStderr: stream == 1, LogPiece(chunk, of: source.attempt)))
        reached.value = chunk.offset + UInt64(chunk.data.count)
      }
      return StreamResult(stream: stream, offset: reached.value ?? offset, isWhole: true)
    } catch let error as RPCError where error.finalCode != nil {
      return StreamResult(
        stream: stream,
        offset: reached.value ?? offset,
        isWhole: true,
        problem: error.message,
        code: error.finalCode ?? .notFound
      )
    } catch {
      return StreamResult(stream: stream, offset: reached.value ?? offset, isWhole: false)
    }
  }

  /// Says that the file of an earlier attempt has the output of the latest one. Empty: it hasn't.
  private func overwriteNotice(of stream: Int, in source: SourceAttempt) -> String {
    let task = source.task
    let isStderr = stream == 1
    guard source.attempt != task.attempt, task.started != .none, !task.outputFiles.appends,
      let file = task.outputFile(isStderr: isStderr, of: source.attempt, on: source.node),
      file.hasPrefix("/"),
      file == task.outputFile(isStderr: isStderr, of: task.attempt, on: task.node)
    else { return "" }
    return "a later attempt also wrote to \(file); use %{attempt} in the name to keep both"
  }

  /// Sends the last lines that were stored with the result, for streams without any other output.
  /// - Returns: Whether these lines complete the output.
  @concurrent private func sendStoredTail(_ source: SourceAttempt, _ relayed: Relayed) async throws -> Bool {
    guard source.attempt == source.task.attempt, let end = source.task.details?.end else { return false }
    let tails = [end.stdoutTail, end.stderrTail]
    // The tail of a chosen file is also empty if it couldn't be read.
    let areReliable = source.task.outputFiles == .none && tails != [[], []]
    var isComplete = true
    for (stream, isWanted) in isWanted(of: source).enumerated() where isWanted {
      let tail = tails[stream]
      let isWhole = areReliable && tails[stream].count < Limits.storedTail
      isComplete = isComplete && isWhole
      guard relayed.offsets[stream] == 0 || isWhole, relayed.offsets[stream] < tail.count else { continue }
      let offset = relayed.offsets[stream]
      let piece = LogPiece(
        of: source.attempt,
        offset: offset,
        bytes: Data(tail[Int(offset)...]),
        size: UInt64(tail.count)
      )
      try await onUpdate(.output(isStderr: stream == 1, piece))
    }
    return isComplete
  }
}

extension Reeve_V1_ReadLogRequest {
  /// Requests the output of an attempt.
  init(_ task: TaskView, _ attempt: AttemptID, on node: String, isStderr: Bool, from offset: UInt64) {
    self.init()
    self.task = task.resultNumber.rawValue
    self.attempt = attempt.rawValue
    stderr = isStderr
    self.offset = offset
    keptAs = task.keptAs ?? "\(task.job.plain)/\(task.name)"
    file = task.outputFile(isStderr: isStderr, of: attempt, on: node) ?? ""
    if attempt == task.attempt {
      endedMicros = task.ended.microseconds
      failed = task.state != .succeeded
    } else if let earlierAttempt = task.details?.attempts.first(where: { $0.attempt == attempt }) {
      endedMicros = earlierAttempt.ended.microseconds
      failed = earlierAttempt.reason != .none
    }
  }
}

extension LogPiece {
  init(_ chunk: Reeve_V1_LogChunk, of attempt: AttemptID) {
    self.init(of: attempt, offset: chunk.offset, bytes: chunk.data, size: chunk.size)
  }
}
