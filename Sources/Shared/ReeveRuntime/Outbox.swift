import ReeveModel
public import Synchronization

/// Messages that wait to be written to a stream. A core's thread posts them, and the stream's task writes
/// them.
///
/// If the stream is idle, a message is written at once. While a write is under way, messages gather and leave
/// together. Make large messages `indirect`, because each is copied several times.
@usableFromInline package final class Outbox<Message: Sendable>: Sendable {
  @usableFromInline struct State {
    @usableFromInline var waiting: [Message] = []
    @usableFromInline var sleeper: CheckedContinuation<Void, Never>?
    @usableFromInline var isClosed = false
    /// The time at which messages were last taken out to be written.
    var lastSentAt = Instant(microseconds: 0)
    var skippedHeartbeats = 0
  }

  @usableFromInline let state = Mutex(State())

  package init() {}

  @inlinable package func post(_ message: Message) {
    let sleeper = state.withLock { state -> CheckedContinuation<Void, Never>? in
      guard !state.isClosed else { return nil }
      state.waiting.append(message)
      return state.sleeper.take()
    }
    sleeper?.resume()
  }

  /// Posts a state that makes earlier ones with the same key obsolete. A slow reader then skips those.
  package func post<Key: Hashable>(_ message: Message, replacingSame key: (Message) -> Key) {
    state.withLock { state in
      guard state.waiting.count > 1, state.waiting.count == state.waiting.capacity else { return }
      var keys = Set<Key>()
      state.waiting = state.waiting.reversed().filter { keys.insert(key($0)).inserted }.reversed()
      state.waiting.reserveCapacity(2 * keys.count)
    }
    post(message)
  }

  /// Posts a heartbeat, unless another message was sent within the last 0.5 s.
  ///
  /// If heartbeats have news, such as the list of masters, every third one is sent in any case.
  package func postHeartbeat(_ heartbeat: Message, hasNews: Bool) {
    let isBusy = state.withLock { state in
      let isOverdue = hasNews && state.skippedHeartbeats >= 2
      let skips = !isOverdue && BootClock.boot() - state.lastSentAt < Self.heartbeatSkipWindow
      state.skippedHeartbeats = skips ? state.skippedHeartbeats + 1 : 0
      return skips
    }
    if !isBusy { post(heartbeat) }
  }

  /// The time after a message during which no heartbeat is needed. The longest silence grows by this much.
  private static var heartbeatSkipWindow: TimeSpan { .milliseconds(500) }

  /// Ignores all further messages. Waiting ones can still be taken out.
  package func close() {
    let sleeper = state.withLock { state in
      state.isClosed = true
      return state.sleeper.take()
    }
    sleeper?.resume()
  }

  private func wake() { state.withLock { $0.sleeper.take() }?.resume() }

  /// Takes out all waiting messages, or waits for the next one. Only one task may read at a time.
  /// - Parameter isLast: Whether cancelling the task closes the outbox, because there is no later reader.
  /// - Returns: The messages in their order. `nil`: the outbox is closed and empty, or the task was
  ///   cancelled.
  package func next(isLast: Bool = true) async -> [Message]? {
    while true {
      // A tuple as the result would need a look-up of metadata for each message.
      var ready: [Message] = []
      let closed = state.withLock { state in
        swap(&ready, &state.waiting)
        if !ready.isEmpty { state.lastSentAt = BootClock.boot() }
        return state.isClosed
      }
      if !ready.isEmpty { return ready }
      if closed || Task.isCancelled { return nil }
      await withTaskCancellationHandler {
        await withCheckedContinuation { continuation in
          let now = state.withLock { state in
            guard state.waiting.isEmpty, !state.isClosed, !Task.isCancelled else { return true }
            state.sleeper = continuation
            return false
          }
          if now { continuation.resume() }
        }
      } onCancel: {
        if isLast { close() } else { wake() }
      }
    }
  }
}
