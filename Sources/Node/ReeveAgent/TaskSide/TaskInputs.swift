import ReeveCore
import ReeveModel
import ReeveNode

/// Passes standard input on to tasks.
struct TaskInputs: Sendable {
  private let directory: InputDirectory
  private let supervisor: Supervisor

  /// The maximum time that a client waits for a task that doesn't read.
  private static let writeTimeout = Duration.seconds(1)
  private static let pauses = Duration.milliseconds(1)...Duration.milliseconds(50)

  /// - Throws: an error if the directory for inputs can't be created.
  init(_ supervisor: Supervisor, _ supervisorState: SupervisorState, in node: String) throws {
    directory = try InputDirectory(node: node, running: Set(supervisorState.running.map(\.attempt)))
    self.supervisor = supervisor
  }

  /// Prepares the input of an attempt that is about to start.
  func prepare(_ input: TaskInput, for attempt: AttemptID, of account: Account?) throws
    -> SpawnRequest.InputKind
  {
    guard input != .empty else { return .none }
    if case .bytes(let bytes) = input {
      try directory.create(bytes, for: attempt.rawValue, owner: account)
      return .file
    }
    try directory.createPipe(for: attempt.rawValue, owner: account)
    return .pipe
  }

  /// Moves an uploaded input out of the sandbox of an attempt that is about to start, in place of its pipe.
  /// - Returns: `false` if no input was uploaded.
  func takeUpload(of attempt: AttemptID, from sandbox: String, of account: Account?) throws -> Bool {
    try directory.replacePipe(of: attempt.rawValue, with: "\(sandbox)/\(UploadedInput.path)", owner: account)
  }

  /// Writes a piece, and waits for a while if the task doesn't read.
  func write(_ piece: InputPiece) async -> InputBuffer.Receipt {
    let attempt = piece.attempt.rawValue
    let end = piece.offset + UInt64(piece.bytes.count)
    let deadline = ContinuousClock.now + Self.writeTimeout
    var pause = Self.pauses.lowerBound
    while true {
      let progress = directory.write(piece.bytes, at: piece.offset, to: attempt)
      let isComplete = progress.acceptedBytes >= end
      if isComplete, piece.isLast, !progress.isClosed {
        supervisor.endInput(attempt)
        directory.remove(attempt)
      }
      guard !isComplete, !progress.isClosed, ContinuousClock.now < deadline,
        (try? await Task.sleep(for: pause)) != nil
      else {
        return InputBuffer.Receipt(
          attempt: piece.attempt,
          taken: progress.acceptedBytes,
          isClosed: progress.isClosed || isComplete && piece.isLast
        )
      }
      pause = min(pause * 2, Self.pauses.upperBound)
    }
  }

  func started(_ attempt: AttemptID) { directory.hold(attempt.rawValue) }

  func ended(_ attempt: AttemptID) { directory.remove(attempt.rawValue) }
}
