package import ReeveModel
import ReeveRuntime
import Synchronization

/// How long calls are repeated while no master can be reached.
package struct OutagePolicy: Sendable {
  /// The longest outage. `nil`: unlimited.
  package var limit: Duration?
  /// Called with the failure if an outage lasts longer than a second, once per outage.
  package var onOutage: @Sendable (Refusal) -> Void

  /// The limit for short calls. A master restarts within a second, and fail-over takes up to five.
  package static let usualLimit = Duration.seconds(10)

  package init(limit: Duration? = nil, onOutage: @escaping @Sendable (Refusal) -> Void = { _ in }) {
    self.limit = limit
    self.onOutage = onOutage
  }
}

/// Measures how long a call has reached no master.
package final class Outage: Sendable {
  private struct State {
    var outagePolicy: OutagePolicy
    var began: ContinuousClock.Instant?
    var isAnnounced = false
    /// The last fault of the masters' store. It says more than the silence of other masters.
    var storeFault: Refusal?
  }

  private let state: Mutex<State>

  /// Shorter outages aren't announced, because a master's restart takes less.
  package static let silentMax = Duration.seconds(1)
  private static let pauses = Duration.milliseconds(20)...Duration.seconds(2)

  package init(_ outagePolicy: OutagePolicy) { state = Mutex(State(outagePolicy: outagePolicy)) }

  var outagePolicy: OutagePolicy {
    get { state.withLock { $0.outagePolicy } }
    set { state.withLock { $0.outagePolicy = newValue } }
  }

  /// Ends the outage, because a master has answered.
  package func end() { state.withLock { $0 = State(outagePolicy: $0.outagePolicy) } }

  /// Starts the outage, unless it has already started.
  func begin(at start: ContinuousClock.Instant) { state.withLock { $0.began = $0.began ?? start } }

  private var length: Duration { state.withLock { $0.began.map { .now - $0 } ?? .zero } }

  /// Time until the outage reaches its limit. `nil`: unlimited.
  var remainingTime: Duration? { outagePolicy.limit.map { max(.zero, $0 - length) } }

  /// Calls `onOutage` if the outage lasts and hasn't been announced.
  func announce(_ failure: Refusal) {
    let outagePolicy = outagePolicy
    guard length >= Self.silentMax, outagePolicy.limit != .zero else { return }
    let isNew = state.withLock { state in
      defer { state.isAnnounced = true }
      return !state.isAnnounced
    }
    if isNew { outagePolicy.onOutage(failure) }
  }

  /// Waits before the next try.
  /// - Throws: the failure, if repeating doesn't help or the outage has lasted too long.
  func wait(after error: any Error) async throws {
    try Task.checkCancellation()
    guard let failure = Refusal(error), failure.code == .unavailable else { throw error }
    try await Task.sleep(for: try pause(after: failure))
  }

  /// - Returns: the time to the next try, about a tenth of the outage so far. Short outages therefore
  ///   cost little.
  /// - Throws: the failure, if the outage has lasted too long.
  package func pause(after latest: Refusal) throws(Refusal) -> Duration {
    begin(at: .now)
    let failure = state.withLock { state in
      if latest.field == "store" {
        if state.storeFault == nil { state.isAnnounced = false }
        state.storeFault = latest
      }
      return state.storeFault ?? latest
    }
    let remainingTime = remainingTime
    if let remainingTime, remainingTime == .zero { throw failure }
    announce(failure)
    let pause = min(max(length / 10, Self.pauses.lowerBound), Self.pauses.upperBound)
    // Jitter spreads the clients of a master that restarts.
    return min(pause * Double.random(in: 0.5...1), remainingTime ?? pause)
  }
}
