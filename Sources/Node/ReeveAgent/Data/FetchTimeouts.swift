import ReeveModel
import ReeveRuntime

/// Timeouts for fetching a file from another agent whose disk hangs. The connection notices a failed machine sooner.
enum FetchTimeouts {
  /// A quarter of the speed of TCP at a round trip of 600 ms with 2 % loss, in bytes per second.
  private static let bytesPerSecondMin: Int64 = 4 << 10
  /// The time for one message at that speed.
  private static let heartbeatTimeout = TimeSpan.seconds(64)

  /// The time that another agent has to fetch this many bytes and to answer.
  static func time(for bytes: Int64) -> Duration {
    .microseconds(heartbeatTimeout.microseconds) + .seconds(bytes / bytesPerSecondMin)
  }

  /// Cancels `body` after too much silence.
  /// - Parameter body: Stores the time of each message in its argument.
  /// - Throws: `PeerTimeout`, or the error of `body`.
  @concurrent static func withoutSilence(
    _ body: @escaping @concurrent @Sendable (LatestValue<Instant>) async throws -> Void
  ) async throws {
    let lastHeard = LatestValue<Instant>()
    lastHeard.value = BootClock.boot()
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await body(lastHeard) }
      group.addTask {
        while let last = lastHeard.value {
          let silence = BootClock.boot() - last
          guard silence < heartbeatTimeout else { throw PeerTimeout(span: heartbeatTimeout) }
          try await Task.sleep(for: .microseconds(heartbeatTimeout.microseconds - silence.microseconds))
        }
      }
      defer { group.cancelAll() }
      try await group.next()
    }
  }
}
