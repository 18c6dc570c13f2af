package import Logging
package import ReeveModel

/// The pause before the next try: it doubles from 50 ms to 2 s.
/// Jitter prevents that a thousand peers try again at the same moment.
package struct Backoff: Sendable {
  private var next = Duration.milliseconds(50)
  private static let longest = Duration.seconds(2)

  package init() {}

  package mutating func delay() -> Duration {
    let jitter = Double.random(in: 0.5...1, using: &generator)
    defer { next = min(next * 2, Self.longest) }
    return next * jitter
  }

  /// Starts again with the shortest pause, after a success.
  package mutating func reset() { next = .milliseconds(50) }

  private var generator = SystemRandomNumberGenerator()
}

/// The stream was rejected for good, and must not be opened again.
package struct SessionRevoked: Error {
  package let reason: String
  package init(reason: String) { self.reason = reason }
}

/// The time that a peer may take to answer a new stream.
///
/// It doubles each time that a busy peer answers too late. If a thousand nodes gave up after three seconds
/// each time, none of them would ever connect. A broken stream or an unreachable peer resets it.
package struct AnswerTimeout: Sendable {
  private let first: TimeSpan
  private(set) var span: TimeSpan
  private static let longest = TimeSpan.seconds(60)
  /// A node's timeout runs while its agent pauses, so a longer pause could lose a healthy node.
  private static let jitterMax = TimeSpan.seconds(2)

  package init(_ first: TimeSpan) {
    self.first = first
    span = first
  }

  package mutating func grow() {
    span = max(first, min(TimeSpan(microseconds: 2 * span.microseconds), Self.longest))
  }
  mutating func reset() { span = first }

  /// A random part of the time that was added. It spreads the next tries of peers that failed together.
  package var jitter: Duration {
    let limit = min((span.microseconds - first.microseconds) / 2, Self.jitterMax.microseconds)
    return .microseconds(Int64.random(in: 0...limit))
  }
}

/// Keeps a stream open until the task is cancelled or the peer rejects it for good.
///
/// Between two tries it pauses with a back-off, which starts again after a stream that lasted for a second.
/// - Parameters:
///   - peer: The name of the other end, for the log.
///   - log: Gets a line each time the stream ends, except after a cancellation.
///   - first: The time that the peer may take to answer at first.
///   - stream: Opens the stream, and returns or throws when it has ended. Its argument is the time that the
///     peer may take to answer now.
@concurrent package func keepOpen(
  _ peer: String,
  log: Logger,
  timeout first: TimeSpan,
  stream: @escaping @concurrent @Sendable (TimeSpan) async throws -> Void
) async {
  var backoff = Backoff()
  var timeout = AnswerTimeout(first)
  var lastDenial: Refusal?
  // A new leader waits for the former rack schedulers, so a rack may lack one after a normal start.
  let waitDeadline = BootClock.boot() + .seconds(20)
  while !Task.isCancelled {
    let started = BootClock.boot()
    var wasTooSlow = false
    do {
      try await stream(timeout.span)
      guard !Task.isCancelled else { return }
      log.info("stream closed by peer", metadata: ["peer": "\(peer)"])
    } catch let dismissal as SessionRevoked {
      log.notice("session revoked", metadata: ["peer": "\(peer)", "reason": "\(dismissal.reason)"])
      return
    } catch {
      guard !Task.isCancelled else { return }
      // A denial lasts until an operator acts, so it is logged once.
      let denial = Refusal(error).flatMap { $0.code == .denied || $0.isAboutVersions ? $0 : nil }
      if started < waitDeadline, let refusal = Refusal(error), refusal.code == .unavailable,
        refusal.field == "rack"
      {
        log.info("waiting for rack scheduler")
      } else if denial == nil {
        log.notice("connection failed, retrying", metadata: ["peer": "\(peer)", "reason": "\(error)"])
      } else if let denial, denial != lastDenial {
        log.error(
          denial.isAboutVersions ? "incompatible version" : "access denied",
          metadata: ["reason": "\(denial.text)"]
        )
      }
      lastDenial = denial
      wasTooSlow = (error as? PeerTimeout)?.mayBeBusy ?? false
    }
    let hasLasted = BootClock.boot() - started > .seconds(1)
    if hasLasted { backoff.reset() }
    if wasTooSlow { timeout.grow() } else if hasLasted { timeout.reset() }
    try? await Task.sleep(for: backoff.delay() + timeout.jitter)
  }
}
