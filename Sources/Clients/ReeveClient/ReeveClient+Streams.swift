import GRPCCore
package import ReeveModel
import ReeveRuntime
import ReeveWire
import Synchronization

/// Submits many jobs on one stream, because unary calls cost ten times as much.
extension ReeveClient {
  /// Maximum number of unanswered submissions.
  package static var window: Int { 64 }

  /// Submits jobs from `next` until it returns `nil`. Answers arrive in the same order.
  @concurrent package func submissions(
    _ next: @escaping @Sendable () async -> JobSpec?,
    onAnswer: @escaping @Sendable (Result<Submitted, Refusal>) async throws -> Void
  ) async throws {
    let window = SubmissionWindow(Self.window)
    try await call(once: true) { stub in
      try await stub.submissions(
        options: callOptions,
        requestProducer: { writer in
          while await window.enter(), let job = await next() {
            try await writer.write(Reeve_V1_SubmitRequest(job))
          }
        },
        onResponse: { response in
          defer { window.close() }
          for try await reply in response.messages {
            window.leave()
            try await onAnswer(try Self.result(reply))
          }
        }
      )
    }
  }

  private static func result(_ reply: Reeve_V1_SubmitReply) throws -> Result<Submitted, Refusal> {
    do {
      return .success(try Submitted(wire: reply))
    } catch let refusal as Refusal {
      return .failure(refusal)
    }
  }
}

/// A counting semaphore that can be closed. Only one task may call `enter`.
private final class SubmissionWindow: Sendable {
  private struct SubmissionWindowState {
    var free: Int
    var isClosed = false
    var sleeper: CheckedContinuation<Void, Never>?
  }

  private let state: Mutex<SubmissionWindowState>

  init(_ size: Int) { state = Mutex(SubmissionWindowState(free: size)) }

  /// Waits for a free slot. `false`: the window is closed.
  func enter() async -> Bool {
    await withCheckedContinuation { continuation in
      let isReady = state.withLock { state in
        if state.isClosed { return true }
        if state.free > 0 {
          state.free -= 1
          return true
        }
        state.sleeper = continuation
        return false
      }
      if isReady { continuation.resume() }
    }
    return state.withLock { !$0.isClosed }
  }

  func leave() {
    let sleeper = state.withLock { state -> CheckedContinuation<Void, Never>? in
      if let sleeper = state.sleeper.take() { return sleeper }
      state.free += 1
      return nil
    }
    sleeper?.resume()
  }

  func close() {
    let sleeper = state.withLock { state in
      state.isClosed = true
      return state.sleeper.take()
    }
    sleeper?.resume()
  }
}
