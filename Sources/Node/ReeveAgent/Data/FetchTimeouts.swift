import ReeveModel
import ReeveRuntime

/// Timeouts for fetching a file from another agent.
enum FetchTimeouts {
  /// The lowest speed in bytes per second. Slower transfers are cancelled.
  private static let bytesPerSecondMin: Int64 = 1 << 20
  /// The minimum time for any file.
  private static let leastTime = Duration.seconds(10)
  /// The silence after which a transfer is cancelled.
  private static let heartbeatTimeout = TimeSpan.seconds(10)

  /// The time limit for a file of this size.
  static func time(for bytes: Int64) -> Duration { leastTime + .seconds(bytes / bytesPerSecondMin) }

  /// Cancels `body` after too much silence, because a failed machine doesn't close its connections.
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
