import Glibc
import ReeveModel
import ReeveNode
import ReeveRuntime

/// A program that the supervisor has started in a running attempt. See `guests.h`. All calls block.
struct GuestProcess: Sendable {
  let pid: Int32
  /// The socket for its standard input and output. The caller closes both sockets.
  let stream: Int32
  /// The socket for its standard error.
  let errors: Int32

  /// The supervisor answers at once, unless the node is overloaded.
  private static let timeout = Duration.seconds(30)
  /// `ENTER_TOO_EARLY` of `protocol.h`.
  private static let tooEarly: Int32 = -1
  /// A task could write errors without end.
  private static let problemBytesMax = 4_096
  private static let socketNumbers = SequenceGenerator()

  /// - Parameters:
  ///   - arguments: The program and its arguments.
  ///   - attempt: The attempt to enter.
  ///   - supervisor: The attempt's supervisor.
  ///   - directory: The node's directory.
  /// - Returns: The started program.
  /// - Throws: The reason why it hasn't started.
  static func start(
    _ arguments: [String],
    in attempt: AttemptID,
    by supervisor: Supervisor,
    directory: String
  ) throws -> GuestProcess {
    let name = "enter-\(socketNumbers.next()).sock"
    let listener = try UnixSocket.listen(at: "\(directory)/\(name)", mode: 0o600)
    defer {
      unlink("\(directory)/\(name)")
      close(listener)
    }
    let deadline = ContinuousClock.now + timeout
    while ContinuousClock.now < deadline {
      supervisor.enter(attempt.rawValue, arguments, socket: name)
      let stream = connection(to: listener, until: deadline)
      let errors = connection(to: listener, until: deadline)
      var answer = tooEarly
      if errors >= 0, isReadable(stream, until: deadline) { _ = read(stream, &answer, 4) }
      let guest = GuestProcess(pid: answer, stream: stream, errors: errors)
      if answer > 0 { return guest }
      defer { for file in [stream, errors] where file >= 0 { close(file) } }
      guard answer == tooEarly else { throw Refusal(.conflict, guest.problem()) }
      usleep(20_000)
    }
    throw Refusal(.unavailable, "the task's first process doesn't start, or the supervisor doesn't answer")
  }

  /// Waits for the end of the program, and returns its last line of errors. Empty: there is none.
  func problem() -> String {
    let deadline = ContinuousClock.now + .seconds(5)
    var bytes = [UInt8]()
    var chunk = [UInt8](repeating: 0, count: Self.problemBytesMax)
    while bytes.count < Self.problemBytesMax, Self.isReadable(errors, until: deadline) {
      let count = read(errors, &chunk, chunk.count)
      guard count > 0 else { break }
      bytes += chunk[..<count]
    }
    let line = bytes.split(separator: UInt8(ascii: "\n")).last ?? []
    return String(decoding: line.filter { (0x20..<0x7f).contains($0) }, as: UTF8.self)
  }

  /// -1: none has arrived.
  private static func connection(to listener: Int32, until deadline: ContinuousClock.Instant) -> Int32 {
    let file = isReadable(listener, until: deadline) ? accept(listener, nil, nil) : -1
    if file >= 0 { _ = fcntl(file, F_SETFD, FD_CLOEXEC) }
    return file
  }

  private static func isReadable(_ file: Int32, until deadline: ContinuousClock.Instant) -> Bool {
    var state = pollfd(fd: file, events: Int16(POLLIN), revents: 0)
    while ContinuousClock.now < deadline { if poll(&state, 1, 1_000) > 0 { return true } }
    return false
  }
}
