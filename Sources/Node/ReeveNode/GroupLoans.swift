import Dispatch
import Synchronization

/// The requests for control groups that wait for the supervisor's answer.
final class GroupLoans: Sendable {
  private struct GroupLoansState {
    var lastTicket: UInt64 = 0
    var waiting: [UInt64: DispatchSemaphore] = [:]
    var answers: [UInt64: [String]] = [:]
    var isClosed = false
  }

  private let state = Mutex(GroupLoansState())

  /// A supervisor that hangs for this time is replaced.
  private static let timeout = DispatchTimeInterval.seconds(60)

  /// Sends a request with a new ticket, and blocks until its answer or the end of the connection.
  func borrow(_ send: (UInt64) -> Void) -> (ticket: UInt64, directories: [String]) {
    let answered = DispatchSemaphore(value: 0)
    let (ticket, isClosed) = state.withLock { state in
      state.lastTicket += 1
      state.waiting[state.lastTicket] = answered
      return (state.lastTicket, state.isClosed)
    }
    send(ticket)
    if !isClosed { _ = answered.wait(timeout: .now() + Self.timeout) }
    return state.withLock { state in
      state.waiting[ticket] = nil
      return (ticket, state.answers.removeValue(forKey: ticket) ?? [])
    }
  }

  /// Takes the body of a frame `LENT`.
  func take(_ body: ArraySlice<UInt8>) throws(MalformedFrame) {
    var frame = FrameReader(body)
    let ticket = try frame.take(UInt64.self)
    var directories: [String] = []
    for _ in 0..<(try frame.take(UInt32.self)) { directories.append(try frame.takeString()) }
    state.withLock { state in
      guard let answered = state.waiting[ticket] else { return }
      state.answers[ticket] = directories
      answered.signal()
    }
  }

  func close() {
    state.withLock { state in
      state.isClosed = true
      for answered in state.waiting.values { answered.signal() }
    }
  }
}
