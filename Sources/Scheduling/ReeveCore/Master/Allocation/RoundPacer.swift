import ReeveModel

/// Spaces out expensive rounds with a token bucket, so that one round serves many events.
///
/// The core has no clock for its own work, so it counts steps. Each is priced at a few times its CPU time.
struct RoundPacer: Sendable {
  private let budgets: AllocationBudgets
  /// The bucket is empty until this time.
  private var emptyUntil = Instant(microseconds: .min)
  private var pauseEnd = Instant(microseconds: .min)
  /// The latest likely end of the last round. `nil`: its pause is known.
  private var latestRoundEnd: Instant?
  /// The start of a round that has been delayed. `nil`: there is none.
  private(set) var deadline: Instant?
  /// Whether the blocked lanes of the last complete round cost more than a turn should take.
  private var hasLongQueue = false

  private static let pauseMax = TimeSpan.milliseconds(25)
  private static let microsPerLane = 50
  private static let microsPerAttempt = 2
  private static let microsPerAccount = 15
  private static let microsPerGrant = 200
  private static let microsPerTask = 12

  init(_ budgets: AllocationBudgets) { self.budgets = budgets }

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
    hasLongQueue || now - .microseconds(budgets.burstPrice.microseconds / 2) < emptyUntil
  }

  /// The price of the accounts of a round, the lanes that it has examined in vain, and the attempts in its timelines.
  @inline(__always) private static func overheadMicros(of round: AllocationRound) -> Int {
    let lanes: Int = round.passedLaneCount + round.gpuLaneCount
    let micros: Int = round.accountCount * microsPerAccount + lanes * microsPerLane
    return micros + round.examinedAttemptCount * microsPerAttempt
  }

  /// Whether a round has granted enough for one turn. The next one repeats the overhead, so that raises the limit.
  @inline(__always) func interrupts(_ round: AllocationRound) -> Bool {
    let micros: Int = round.granted.quanta * Self.microsPerGrant + round.granted.tasks * Self.microsPerTask
    return micros > budgets.turnMicrosMax + Self.overheadMicros(of: round) / 2
  }

  /// Pays for the overhead of a round. No pause follows an interrupted one, because room is still free.
  mutating func charge(_ round: AllocationRound) {
    if !round.isCutShort { hasLongQueue = round.reasons.count * Self.microsPerLane > budgets.turnMicrosMax }
    let (now, price) = (round.now, TimeSpan.microseconds(Int64(Self.overheadMicros(of: round))))
    guard price >= budgets.roundPriceMin else { return }
    emptyUntil = min(max(emptyUntil, now - budgets.burstPrice) + price, now + budgets.burstPrice)
    latestRoundEnd = round.isInterrupted ? nil : now + price
  }
}

extension Allocator {
  /// Whether rounds are paced.
  @inline(__always) func isLarge(_ cluster: Cluster) -> Bool {
    cluster.nodes.rows.count > settings.budgets.unpacedNodesMax
  }
}
