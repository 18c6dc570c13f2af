import ReeveModel

/// Spaces out expensive rounds with a token bucket, so that one round serves many events.
///
/// The core has no clock for its own work, so it counts steps. Each is priced at a few times its CPU time.
struct RoundPacer: Sendable {
  /// The bucket is empty until this time.
  private var emptyUntil = Instant(microseconds: .min)
  private var pauseEnd = Instant(microseconds: .min)
  /// The latest likely end of the last round. `nil`: its pause is known.
  private var latestRoundEnd: Instant?
  /// The start of a round that has been delayed. `nil`: there is none.
  private(set) var deadline: Instant?

  /// Smaller clusters have too few events to gain from a pause.
  static let nodesMin = 101
  private static let capacity = TimeSpan.milliseconds(500)
  private static let pauseMax = TimeSpan.milliseconds(25)
  /// Cheaper rounds are free, so that a few large jobs never wait.
  private static let priceMin = TimeSpan.milliseconds(2)
  private static let microsPerLane = 50
  private static let microsPerAttempt = 2
  private static let microsPerAccount = 15

  /// Whether a round must wait. If so, it is due at `deadline`.
  mutating func delaysRound(at now: Instant) -> Bool {
    // The next turn shows when a round has ended. A pause from its start would be over by then on a slow machine.
    if let latestRoundEnd { pauseEnd = min(emptyUntil, min(now, latestRoundEnd) + Self.pauseMax) }
    latestRoundEnd = nil
    deadline = now < pauseEnd ? pauseEnd : nil
    return deadline != nil
  }

  /// Whether more than half of the bucket is used up.
  func isLow(at now: Instant) -> Bool { now - .microseconds(Self.capacity.microseconds / 2) < emptyUntil }

  /// Pays for the accounts of a round, the lanes that it has examined in vain, and the attempts in its timelines.
  mutating func chargeRound(accounts: Int, lanes: Int, attempts: Int, at now: Instant) {
    let micros: Int = accounts * Self.microsPerAccount + lanes * Self.microsPerLane
    let price = TimeSpan.microseconds(Int64(micros + attempts * Self.microsPerAttempt))
    guard price >= Self.priceMin else { return }
    emptyUntil = min(max(emptyUntil, now - Self.capacity) + price, now + Self.capacity)
    latestRoundEnd = now + price
  }
}
