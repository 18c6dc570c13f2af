import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import Synchronization

/// Prints the output of one task, after that of the tasks before it.
final class TaskLog: Sendable {
  /// A text for standard output or standard error.
  private typealias Part = (isStderr: Bool, bytes: [UInt8])

  private struct State {
    /// Standard output and standard error of the task.
    var lines: [LogLines]
    var attempt = ""
    /// Output that waits for the turn of this task.
    var bufferedParts: [Part] = []
    var heldBytes = 0
    var hasTurn: Bool
  }

  private let state: Mutex<State>
  private let streams: LogStreams
  private let follows: Bool
  private let name: String
  private let previous: Promise<Void>?
  /// Fulfilled when everything is printed.
  let isOver = Promise<Void>()

  /// Tasks that wait for their turn stop reading at this size.
  private static let bufferedBytesMax = 1 << 20

  /// A single stream goes to standard output. Without `previous`, the output is printed at once. Otherwise
  /// the task's turn comes when that is fulfilled.
  init(
    _ name: String,
    _ format: LogLines.Format,
    _ streams: LogStreams,
    follows: Bool,
    after previous: Promise<Void>?
  ) {
    self.name = name
    self.streams = streams
    self.follows = follows
    self.previous = previous
    state = Mutex(State(lines: [LogLines(format), LogLines(format)], hasTurn: previous == nil))
  }

  /// Takes the next part of a stream. Waits if too much output is held.
  func show(_ piece: LogsPiece) async {
    let isFull = state.withLock { state in
      // The last lines of the first attempt are kept until all of its existing output is there.
      if !state.attempt.isEmpty, state.attempt != piece.attempt { endLines(&state) }
      state.attempt = piece.attempt
      if let notice = piece.cutNotice(of: name) { write((true, Array(notice.utf8)), &state) }
      let stream = piece.isStderr ? 1 : 0
      var outputBytes = state.lines[stream].consume(piece.bytes)
      if follows, !piece.hasMore { outputBytes += state.lines[stream].release() }
      write((piece.isStderr && streams == .both, outputBytes), &state)
      return state.heldBytes > Self.bufferedBytesMax
    }
    if isFull { await takeTurn() }
  }

  /// Prints the rest when the task's turn has come.
  /// - Returns: The number of lines that matched a pattern.
  func end() async -> Int {
    state.withLock { endLines(&$0) }
    await takeTurn()
    isOver.fulfill(())
    return state.withLock { $0.lines[0].count + $0.lines[1].count }
  }

  private func endLines(_ state: inout State) {
    for stream in 0...1 { write((stream == 1 && streams == .both, state.lines[stream].end()), &state) }
  }

  private func takeTurn() async {
    guard let previous, !state.withLock({ $0.hasTurn }) else { return }
    await previous.value
    state.withLock { state in
      state.hasTurn = true
      for part in state.bufferedParts { write(part, &state) }
      state.bufferedParts = []
      state.heldBytes = 0
    }
  }

  private func write(_ part: Part, _ state: inout State) {
    guard !part.bytes.isEmpty else { return }
    guard state.hasTurn else {
      state.bufferedParts.append(part)
      state.heldBytes += part.bytes.count
      return
    }
    if !part.isStderr { StandardOutput.write(bytes: part.bytes) }
    if follows || part.isStderr { StandardOutput.flush() }
    if part.isStderr { StandardError.write(output: part.bytes) }
  }
}

/// The selected output streams of tasks.
enum LogStreams: Sendable { case both, stdout, stderr }
