package import GRPCCore
package import ReeveModel
package import SwiftProtobuf
import Synchronization

/// The peer has been silent for longer than allowed.
package struct PeerTimeout: Error, CustomStringConvertible {
  package let span: TimeSpan
  /// Whether the peer has accepted a new connection, but not answered on it. More time could help then.
  package let mayBeBusy: Bool
  package init(span: TimeSpan, mayBeBusy: Bool = false) {
    self.span = span
    self.mayBeBusy = mayBeBusy
  }
  package var description: String { "silent for \(span)" }
}

/// Converts the reason why a stream was ended for its other end. A gRPC server passes on only its own errors.
package func rpcError(for error: any Error) -> any Error {
  switch error {
  case is RPCError, is Refusal, is CancellationError: error
  case is PeerTimeout: RPCError(code: .deadlineExceeded, message: "\(error)")
  default: RPCError(code: .invalidArgument, message: "\(error)")
  }
}

/// Runs one stream until either end closes it.
///
/// Writes the messages of the outbox, sends heartbeats, and handles incoming messages.
/// - Parameters:
///   - outbox: The messages to write. It is closed at the end if there is a `write`.
///   - heartbeat: The message that is sent each second, unless another one was sent just before.
///   - heartbeatHasNews: Whether the other end needs some heartbeats even while other messages flow.
///   - heartbeatTimeout: The silence after which the other end counts as lost. Its messages are at most 1.5
///     seconds apart. `nil`: unlimited.
///   - inbound: The messages of the other end.
///   - stream: Runs `write` and `handle` on its event loop. `nil`: they may take too long for that.
///   - write: Writes a batch of messages in order. `nil`: another task writes them, such as that of a
///     client's request.
///   - handle: Handles one message, and throws to end the stream.
/// - Throws: The reason why the stream ended, unless its other end closed it.
@concurrent package func converse<Inbound: Message, Down: Sendable>(
  outbox: Outbox<Down>,
  heartbeat: Down,
  heartbeatHasNews: Bool = true,
  heartbeatTimeout: @autoclosure @escaping @Sendable () -> TimeSpan?,
  inbound: RPCAsyncSequence<Inbound, any Error>,
  on stream: DirectStream? = nil,
  write: (@concurrent @Sendable ([Down]) async throws -> Void)? = nil,
  handle: @escaping @Sendable (Inbound) throws -> Void
) async throws {
  let lastHeard = LastHeard()
  defer { if write != nil { outbox.close() } }
  let receive: @Sendable (Inbound) throws -> Void = { message in
    lastHeard.isAnswered.store(true, ordering: .relaxed)
    lastHeard.mark()
    try handle(message)
  }
  try await withThrowingTaskGroup(of: Void.self) { group in
    group.addTask {
      if let stream { return try await stream.read(inbound, handle: receive) }
      for try await message in inbound { try receive(message) }
    }
    if let write { group.addTask(executorPreference: stream) { try await pump(outbox, write) } }
    group.addTask {
      var lastBeat = BootClock.boot()
      let heartbeatState = Beat()
      var lateness = TimeSpan.zero
      while true {
        let pause = heartbeatState.untilNext
        try await Task.sleep(pause)
        outbox.postHeartbeat(heartbeat, hasNews: heartbeatHasNews)
        let now = BootClock.boot()
        // This process was suspended, so its peer isn't to blame. The messages in the sockets are read first.
        let slept = now - lastBeat
        lastBeat = now
        guard slept < .seconds(2) else {
          lastHeard.mark()
          continue
        }
        // If this task is late, the peer may be late as well, because the machine is busy.
        lateness = TimeSpan(
          microseconds: max(slept.microseconds - pause.microseconds, lateness.microseconds * 3 / 4)
        )
        guard let timeout = heartbeatTimeout() else { continue }
        let silence = now - lastHeard.time
        let toleratedSilence = timeout + TimeSpan(microseconds: latenessFactor * lateness.microseconds)
        if silence > toleratedSilence, await stream?.hasReceivedBytes(within: toleratedSilence) != true {
          throw PeerTimeout(span: silence, mayBeBusy: !lastHeard.isAnswered.load(ordering: .relaxed))
        }
      }
    }
    defer { group.cancelAll() }
    try await group.next()
  }
}

/// The additional silence allowed for a peer, per second that this stream's own task was late.
private let latenessFactor: Int64 = 10

/// The times of a stream's heartbeats: once a second, at one of fifty offsets.
///
/// The offsets spread the heartbeats of a thousand streams. Otherwise they would delay other messages once a
/// second. Several streams share an offset, because each timer wakes three threads.
private struct Beat {
  private static let second: Int64 = 1_000_000
  private static let moments: Int64 = 50
  private static let streamsPerMoment: Int64 = 16
  /// It is random, so that the processes of a cluster differ.
  private static let firstMoment = Int64.random(in: 0..<moments)
  private static let streams = SequenceGenerator()
  /// Microseconds.
  private let moment: Int64

  init() {
    let group = Int64(Self.streams.next()) / Self.streamsPerMoment
    let index = (Self.firstMoment + group) % Self.moments
    moment = index * Self.second / Self.moments
  }

  var untilNext: TimeSpan {
    TimeSpan(microseconds: Self.second - (BootClock.boot().microseconds - moment) % Self.second)
  }
}

/// Opens a stream with `body`, and gives up if the other end doesn't answer in time.
///
/// A connection may be cut before the first message. Neither end would notice that.
/// - Parameters:
///   - span: The time that the first message may take.
///   - body: Opens the stream, sets its argument to `true` when the other end has answered, and returns when
///     the stream has ended.
/// - Throws: `PeerTimeout`, or the error of `body`.
@concurrent package func openStream(
  answeredWithin span: TimeSpan,
  _ body: @escaping @concurrent @Sendable (LatestValue<Bool>) async throws -> Void
) async throws {
  let answered = LatestValue<Bool>()
  try await withThrowingTaskGroup(of: Bool.self) { group in
    group.addTask {
      try await body(answered)
      return true
    }
    group.addTask {
      try await Task.sleep(span)
      guard answered.value == true else { throw PeerTimeout(span: span, mayBeBusy: true) }
      return false
    }
    defer { group.cancelAll() }
    while let isOver = try await group.next(), !isOver {}
  }
}

/// The time of the last message from the other end.
private final class LastHeard: Sendable {
  let isAnswered = Atomic<Bool>(false)
  private let microseconds = Atomic<Int64>(BootClock.boot().microseconds)
  var time: Instant { Instant(microseconds: microseconds.load(ordering: .relaxed)) }
  func mark() { microseconds.store(BootClock.boot().microseconds, ordering: .relaxed) }
}

/// Writes the messages of an outbox in batches until it is closed.
@concurrent package func pump<Message: Sendable>(
  _ outbox: Outbox<Message>,
  _ write: @concurrent @Sendable ([Message]) async throws -> Void
) async throws {
  while let messages = await outbox.next() { try await write(messages) }
}

extension RPCWriter {
  /// Writes messages as one batch, which wakes the other end only once.
  ///
  /// - Parameters:
  ///   - messages: The messages to write.
  ///   - wire: Converts a message. `nil`: it is left out.
  ///   - gather: Combines the converted messages before they are written.
  /// - Throws: The error of `wire`, after the messages before the failed one were written.
  package func write<Message>(
    _ messages: [Message],
    as wire: (Message) throws -> Element?,
    gather: ([Element]) throws -> [Element] = { $0 }
  ) async throws {
    var newElements: [Element] = []
    newElements.reserveCapacity(messages.count)
    var failure: (any Error)?
    do {
      for message in messages { if let element = try wire(message) { newElements.append(element) } }
    } catch {
      failure = error
    }
    if !newElements.isEmpty { try await write(contentsOf: try gather(newElements)) }
    if let failure { throw failure }
  }
}
