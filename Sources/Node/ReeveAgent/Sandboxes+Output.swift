import Foundation
import ReeveNode
import ReeveModel
import ReeveRuntime

/// An output stream of an attempt.
struct AttemptStream {
  var attempt: AttemptID
  /// The name `JOB/TASK`, under which the attempt's files are kept.
  var name: String
  var stream: OutputLog.Stream
  /// The file that the task has chosen. Relative paths start at the sandbox. `nil`: the output is in the slot.
  var file: String?
  /// The user with whose rights `file` is opened. `nil`: the agent's user.
  var account: Account?
  /// When the attempt ended. `.none`: it is running, or unknown.
  var ended = WallTime.none
  var hasFailed = false
}

/// Output was moved, deleted or removed. The description continues a sentence.
struct MissingOutput: Error, CustomStringConvertible {
  let description: String
}

// Reads the output of tasks, during and after their run.
extension Sandboxes {
  /// Runs a call that reads a stream. A file that the task has chosen is read with a deadline.
  /// - Throws: `PathThreads.Timeout`, or the error of `body`.
  func access<Value: Sendable>(
    _ source: AttemptStream,
    within deadline: Duration = PathThreads.usualDeadline,
    _ body: @escaping @Sendable () throws -> Value
  ) async throws -> Value {
    guard let file = source.file else { return try body() }
    // A relative path may lead anywhere, too.
    let path = file.hasPrefix("/") ? file : "\(source.name)/\(file)"
    return try await PathThreads.shared.run(on: path, of: source.account?.name ?? "", within: deadline, body)
  }

  /// Reads up to `count` bytes. Call it through `access`, like `size` and `start`.
  func read(_ source: AttemptStream, from offset: UInt64, count: Int) throws -> OutputLog.Piece {
    guard let file = source.file else {
      // The slot can't be given to another attempt meanwhile.
      let piece = try withLocation(of: source.attempt, name: source.name) { location, _ in
        try output.read(source.stream, at: location, from: offset, atMost: count)
      }
      // It may also have been removed since the last piece was read.
      if piece.bytes.isEmpty, !hasFiles(of: source), let reason = absence(ofOutput: source) {
        throw MissingOutput(description: reason)
      }
      return piece
    }
    let isRunning = isRunning(source.attempt)
    if let piece = try withChosen(file, of: source, { try OutputLog.read($0, from: offset, atMost: count) }) {
      return piece
    }
    // A task that has just started may not have made the file.
    guard !isRunning else { return OutputLog.Piece(offset: offset, bytes: []) }
    let reason = file.hasPrefix("/") ? nil : absence(ofOutput: source)
    throw MissingOutput(description: reason ?? "\(file) no longer exists")
  }

  /// The lock isn't held during `body`, because even a relative path may lead to another file system.
  private func withChosen<R>(
    _ file: String,
    of source: AttemptStream,
    _ body: (OutputLog.ChosenFile) throws -> R
  )
    rethrows -> R
  {
    guard !file.hasPrefix("/") else { return try body(OutputLog.ChosenFile(file, of: source.account)) }
    let sandbox = withLocation(of: source.attempt, name: source.name) { location, _ in
      open(output.workDirectory(at: location), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
    }
    defer { if sandbox >= 0 { close(sandbox) } }
    return try body(OutputLog.ChosenFile(file, in: "/proc/self/fd/\(sandbox)", of: source.account))
  }

  /// Whether an ended attempt has left any output or file on this node.
  func hasFiles(of source: AttemptStream) -> Bool {
    withLocation(of: source.attempt, name: source.name) { location, isRunning in
      isRunning || archive.workDirectory(task: source.name, attempt: source.attempt) != nil
        || OutputLog.Stream.allCases.contains { output.size(of: $0, at: location) > 0 }
    }
  }

  /// Says why an ended attempt has no files. `nil`: it hasn't left any.
  func absence(of source: AttemptStream) -> String? {
    let attempt = ArchivedAttempt(source.attempt, of: source.name, hasFailed: source.hasFailed)
    switch archive.absence(of: attempt, ended: source.ended) {
    case .deleted: return "it was deleted with its job's files"
    case .removed: return "it was removed after \((keptFor.value ?? Limits.defaultFileRetention).inWords)"
    case .evicted:
      return
        "it was removed early, because the disk of its node was nearly full and its user took the most space"
    case nil: return nil
    }
  }

  /// Like `absence(of:)`, but also explains why users still see the last lines of a failed task.
  private func absence(ofOutput source: AttemptStream) -> String? {
    guard let reason = absence(of: source) else { return nil }
    return source.hasFailed ? "\(reason), and the master keeps only the last lines of failed tasks" : reason
  }

  /// The current size in bytes.
  func size(of source: AttemptStream) -> UInt64 {
    if let file = source.file { return withChosen(file, of: source) { OutputLog.size(of: $0) } }
    return withLocation(of: source.attempt, name: source.name) { location, _ in
      output.size(of: source.stream, at: location)
    }
  }

  /// The position at which the last lines begin.
  func start(ofLast lines: Int, in source: AttemptStream) throws -> UInt64 {
    var search = LineSearch(lines: lines, size: size(of: source))
    while let range = search.next {
      let piece = try read(source, from: range.lowerBound, count: range.count)
      search.scan(at: piece.bytes, from: piece.offset)
    }
    return search.start
  }

  /// The result of an attempt waits for each tail, and is useful without it.
  private static let tailDeadline = Duration.seconds(1)

  /// The last bytes of each stream of an ended attempt.
  func tails(of attempt: AttemptID, _ tag: AttemptMetadata) -> (stdout: [UInt8], stderr: [UInt8]) {
    func tail(_ stream: OutputLog.Stream, _ file: String?) -> [UInt8] {
      guard file != nil else {
        return
          (try? withLocation(of: attempt, name: tag.name) { location, _ in
            let tail = try output.tail(stream, at: location)
            guard tail.isEmpty, case .slot = location else { return tail }
            // An agent that was killed since may have moved the output already.
            return try output.tail(stream, at: .kept(task: tag.name, attempt: attempt))
          }) ?? []
      }
      var source = AttemptStream(attempt: attempt, name: tag.name, stream: stream, file: file)
      do { source.account = try accounts.account(startedWith: tag) } catch { return [] }
      let tail = try? ReservedThreads.wait { [self, source] in
        try await access(source, within: Self.tailDeadline) { [self] in
          let size = size(of: source)
          let length = min(size, UInt64(OutputLog.tailBytes))
          return try read(source, from: size - length, count: Int(length)).bytes
        }
      }
      return tail ?? []
    }
    return (tail(.stdout, tag.outputFiles.stdout), tail(.stderr, tag.outputFiles.stderr))
  }

  /// Adds a line to the error output of an ended attempt, which ends with `tail`. Call it before `giveBack`.
  ///
  /// Failures are ignored, because the attempt's result has the same facts.
  func append(_ line: String, toErrorsOf attempt: AttemptID, _ tag: AttemptMetadata, after tail: [UInt8]) {
    // An agent that was killed since may have written it already.
    guard tail.suffix(line.utf8.count) != Array(line.utf8)[...] else { return }
    let bytes = Array((tail.isEmpty || tail.last == UInt8(ascii: "\n") ? line : "\n" + line).utf8)
    guard let file = tag.outputFiles.stderr else {
      return withLocation(of: attempt, name: tag.name) { location, _ in
        if case .slot(let slot) = location { try? output.append(bytes, to: .stderr, in: slot) }
      }
    }
    var source = AttemptStream(attempt: attempt, name: tag.name, stream: .stderr, file: file)
    do { source.account = try accounts.account(startedWith: tag) } catch { return }
    try? ReservedThreads.wait { [self, source] in
      try await access(source, within: Self.tailDeadline) { [self] in
        try withChosen(file, of: source) { try OutputLog.append(bytes, to: $0) }
      }
    }
  }
}

extension TimeSpan {
  /// Whole days as words, such as `30 days`. Other times have units.
  fileprivate var inWords: String {
    let day: Int64 = 86_400_000_000
    guard microseconds >= day, microseconds % day == 0 else { return Quantity.text(self) }
    return microseconds == day ? "1 day" : "\(microseconds / day) days"
  }
}
