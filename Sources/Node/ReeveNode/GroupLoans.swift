import Glibc
import Synchronization

/// The requests for control groups that wait for the supervisor's answer.
final class GroupLoans: Sendable {
  private struct State {
    var lastTicket: UInt64 = 0
    var waiting: Set<UInt64> = []
    var answers: [UInt64: [String]] = [:]
    var isClosed = false
  }

  private let state = Mutex(State())

  /// A supervisor that hangs for this time is replaced.
  private static let supervisorTimeout = Duration.seconds(60)
  /// Microseconds between two looks for the answer. Starting `tar` takes longer.
  private static let pollIntervalMicros: useconds_t = 500

  /// Sends a request with a new ticket, and blocks until its answer or the end of the connection.
  func borrow(_ send: (UInt64) -> Void) -> (ticket: UInt64, directories: [String]) {
    let ticket = state.withLock { state in
      state.lastTicket += 1
      state.waiting.insert(state.lastTicket)
      return state.lastTicket
    }
    send(ticket)
    let deadline = ContinuousClock.now + Self.supervisorTimeout
    while ContinuousClock.now < deadline, state.withLock({ !$0.isClosed && $0.waiting.contains(ticket) }) {
      usleep(Self.pollIntervalMicros)
    }
    return state.withLock { state in
      state.waiting.remove(ticket)
      return (ticket, state.answers.removeValue(forKey: ticket) ?? [])
    }
  }

  /// Takes the body of a frame `LENT`.
  func handleFrame(_ body: ArraySlice<UInt8>) throws(MalformedFrame) {
    var frame = FrameReader(body)
    let ticket = try frame.readNumber(UInt64.self)
    var directories: [String] = []
    for _ in 0..<(try frame.readNumber(UInt32.self)) { directories.append(try frame.takeString()) }
    state.withLock { state in
      if state.waiting.remove(ticket) != nil { state.answers[ticket] = directories }
    }
  }

  func close() { state.withLock { $0.isClosed = true } }
}
