import Dispatch
import ReeveCore
import ReeveModel
import ReeveRuntime
import Synchronization

/// Runs one forecast at a time, for a small part of all time, and shares the last one of the whole cluster.
///
/// Each user has one place in the queue, and too little time to use up that of the others.
final class ForecastQueue: Sendable {
  typealias Source = @Sendable () async -> ForecastSnapshot

  /// A token bucket for running time.
  private struct DutyCycle {
    let share: Double
    let burst: Duration
    var paidOff = ContinuousClock.now

    var credit: Duration { burst - max(.zero, ContinuousClock.now.duration(to: paidOff)) * share }
    /// The time until the credit suffices for a run.
    var delay: Duration { max(.zero, (ForecastQueue.runTimes.lowerBound - credit) / share) }
    mutating func charge(_ cost: Duration) { paidOff = max(paidOff, .now) + cost / share }
  }

  private struct Account {
    let place = AsyncSemaphore(1)
    var time = DutyCycle(share: 0.05, burst: .seconds(20))
    /// The long burst of `time` is only for CPUs that would otherwise be idle.
    var contendedTime = DutyCycle(share: 0.05, burst: .milliseconds(500))
    var lastCommand: ContinuousClock.Instant?

    var delay: Duration { max(time.delay, contendedTime.delay) }
  }

  private struct State {
    var accounts: [String: Account] = [:]
    var time = DutyCycle(share: 0.08, burst: .seconds(40))
    var shared: (forecast: ClusterForecast, begin: ContinuousClock.Instant, cost: Duration)?

    func credit(of user: String) -> Duration { min(time.credit, accounts[user]?.time.credit ?? time.credit) }
  }

  private let state = Mutex(State())
  private let thread = AsyncSemaphore(1)

  /// The bounds of a budget. The longest leaves time for an answer within ten seconds.
  private static let runTimes = Duration.milliseconds(250)...Duration.seconds(8)
  /// An old forecast serves users without credit. It is dropped in the end, because it keeps a copy of the state.
  private static let keptSeconds = 200.0

  /// Makes the user's next forecast show a command. A new job needs no note, because its absence shows.
  func noteCommand(by user: String) {
    state.withLock { $0.accounts[user, default: Account()].lastCommand = .now }
  }

  /// The forecast of all jobs. It begins after `earliest`, and if the user has credit, after the user's last command.
  func shared(for user: String, after earliest: ContinuousClock.Instant?, from source: Source) async throws
    -> ClusterForecast
  {
    if let forecast = reusable(by: user, after: earliest) { return forecast }
    return try await withTurn(of: user) {
      if let forecast = reusable(by: user, after: earliest) { return forecast }
      let begin = ContinuousClock.now
      let credit = state.withLock { $0.credit(of: user) }
      let (forecast, isPartial, cost) = try await perform(for: user, from: source) { snapshot, budget in
        (
          try ClusterForecast(snapshot, within: budget) { _ in nil }, budget.hasInterrupted,
          budget.begin.duration(to: .now)
        )
      }
      state.withLock { state in
        // A user without credit must not shorten the horizon of the others.
        guard
          state.shared == nil || !isPartial
            || credit >= min(state.shared?.cost ?? .zero, Self.runTimes.upperBound)
        else { return }
        state.shared = (forecast, begin, cost)
      }
      DispatchQueue.global().asyncAfter(deadline: .now() + Self.keptSeconds) { [self] in
        state.withLock { if $0.shared?.begin == begin { $0.shared = nil } }
      }
      return forecast
    }
  }

  /// Whether a user could pay for a new shared forecast, and then for as much again.
  func hasSpareCredit(_ user: String) -> Bool {
    state.withLock { state in
      guard let cost = state.shared?.cost, state.accounts[user]?.delay ?? .zero == .zero else { return false }
      return state.credit(of: user) >= max(cost, Self.runTimes.lowerBound) * 2
    }
  }

  /// Runs forecasts that only this user needs.
  func run<Value: Sendable>(
    for user: String,
    from source: Source,
    _ body: @escaping @Sendable (ForecastSnapshot, ForecastBudget) throws -> Value
  ) async throws -> Value {
    try await withTurn(of: user) { try await perform(for: user, from: source, body) }
  }

  private func reusable(by user: String, after earliest: ContinuousClock.Instant?) -> ClusterForecast? {
    state.withLock { state in
      guard let (shared, begin, cost) = state.shared else { return nil }
      var forecast = shared
      forecast.age = begin.duration(to: .now)
      if let earliest { return begin < earliest ? nil : forecast }
      let account = state.accounts[user]
      let credit = state.credit(of: user)
      if credit < Self.runTimes.lowerBound || account?.delay ?? .zero > .zero { return forecast }
      if let command = account?.lastCommand, begin < command { return nil }
      // At this pace, a user who keeps asking still saves credit.
      let isRecent = forecast.age < max(.seconds(2), cost * 25)
      return isRecent || credit < cost ? forecast : nil
    }
  }

  private func withTurn<Value>(of user: String, _ body: () async throws -> Value) async throws -> Value {
    let account = state.withLock { state in
      let account = state.accounts[user] ?? Account()
      state.accounts[user] = account
      return account
    }
    let passes = [try await account.place.passUnlessCancelled(), try await thread.passUnlessCancelled()]
    defer { for pass in passes { pass.release() } }
    return try await body()
  }

  /// A run continues if its caller leaves, so that the next one finds its result.
  private func perform<Value: Sendable>(
    for user: String,
    from source: Source,
    _ body: @escaping @Sendable (ForecastSnapshot, ForecastBudget) throws -> Value
  ) async throws -> Value {
    if let delay = state.withLock({ $0.accounts[user]?.delay }), delay > .zero {
      let seconds = delay.components.seconds + 1
      var refusal = Refusal(
        .rateLimited,
        "you have used up your time for forecasts",
        hint: "try again in \(seconds)s"
      )
      refusal.retryMillis = Int32(clamping: seconds * 1_000)
      throw refusal
    }
    try await Task.sleep(for: state.withLock { $0.time.delay })
    let snapshot = await source()
    let reply = Promise<Result<Value, any Error>>()
    let begin = ContinuousClock.now
    let time = min(state.withLock { $0.credit(of: user) }, Self.runTimes.upperBound)
    startThread("forecast") { [self] in
      let budget = ForecastBudget(time: time)
      let result = Result { try body(snapshot, budget) }
      state.withLock { $0.accounts[user]?.contendedTime.charge(budget.contendedTime) }
      reply.fulfill(result)
    }
    let result = await reply.value
    let cost = begin.duration(to: .now)
    state.withLock { state in
      state.time.charge(cost)
      state.accounts[user]?.time.charge(cost)
    }
    if cost > Self.runTimes.lowerBound { FreedMemory.trimSoon() }
    return try result.get()
  }
}
