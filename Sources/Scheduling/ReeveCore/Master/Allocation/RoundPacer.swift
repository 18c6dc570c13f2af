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
  /// Whether the blocked lanes of the last complete round cost more than a turn should take.
  private var hasLongQueue = false

  private static let capacity = TimeSpan.milliseconds(500)
  private static let pauseMax = TimeSpan.milliseconds(25)
  /// Cheaper rounds are free, so that a few large jobs never wait.
  private static let priceMin = TimeSpan.milliseconds(2)
  private static let microsPerLane = 50
  private static let microsPerAttempt = 2
  private static let microsPerAccount = 15
  private static let microsPerGrant = 200
  private static let microsPerTask = 12
  /// The price of the work after which events and queries get a turn.
  private static let turnMicrosMax = 40_000

  /// Whether a round must wait. If so, it is due at `deadline`.
  mutating func delaysRound(at now: Instant) -> Bool {
    // The next turn shows when a round has ended. A pause from its start would be over by then on a slow machine.
    if let latestRoundEnd { pauseEnd = min(emptyUntil, min(now, latestRoundEnd) + Self.pauseMax) }
    latestRoundEnd = nil
    deadline = now < pauseEnd ? pauseEnd : nil
    return deadline != nil
  }

  /// Whether more than half of the bucket is used up. A slow machine has too few rounds for that, so a long queue counts, too.
  func isBusy(at now: Instant) -> Bool {
    hasLongQueue || now - .microseconds(Self.capacity.microseconds / 2) < emptyUntil
  }

  /// The price of the accounts of a round, the lanes that it has examined in vain, and the attempts in its timelines.
  @inline(__always) private static func overheadMicros(of round: AllocationRound) -> Int {
    let lanes: Int = round.passedLaneCount + round.gpuLaneCount
    let micros: Int = round.accountCount * microsPerAccount + lanes * microsPerLane
    return micros + round.examinedAttemptCount * microsPerAttempt
  }

  /// Whether a round has granted enough for one turn. The next one repeats the overhead, so that raises the limit.
  @inline(__always) static func interrupts(_ round: AllocationRound) -> Bool {
    let micros: Int = round.granted.turns * microsPerGrant + round.granted.tasks * microsPerTask
    return micros > turnMicrosMax + overheadMicros(of: round) / 2
  }

  /// Pays for the overhead of a round. No pause follows an interrupted one, because room is still free.
  mutating func charge(_ round: AllocationRound) {
    if !round.isCutShort { hasLongQueue = round.reasons.count * Self.microsPerLane > Self.turnMicrosMax }
    let (now, price) = (round.now, TimeSpan.microseconds(Int64(Self.overheadMicros(of: round))))
    guard price >= Self.priceMin else { return }
    emptyUntil = min(max(emptyUntil, now - Self.capacity) + price, now + Self.capacity)
    latestRoundEnd = round.isInterrupted ? nil : now + price
  }
}

extension Cluster {
  /// Whether rounds are paced. Smaller clusters have too few events to gain from that.
  @inline(__always) var isLarge: Bool { nodes.rows.count > 100 }
}
