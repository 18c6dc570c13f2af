import ReeveModel

/// Decides which rounds run, and when. None runs while nothing changes.
///
/// A change gets a planning pass at once if the earlier passes were cheap enough. Otherwise a short round serves it,
/// and the pass follows later. Slurm divides its main and backfill schedulers in the same way.
struct RoundSchedule: Sendable {
  private let budgets: AllocationBudgets
  /// Whether anything has changed since the last pass began, and since the last round that has served changes.
  private var needsPass = true
  private(set) var needsShortRound = true
  /// The start of the pass that isn't complete yet. `nil`: there is none.
  private var passStart: Instant?
  private var planning: RateLimit
  private var shortRounds = RateLimit(burst: .milliseconds(100))
  /// Multiplies the pauses of planning.
  var slowdown = 1
  private(set) var timer: Instant?

  /// Bounds the pause after one slice, so that sums don't overflow.
  private static let pauseMax = TimeSpan.seconds(86_400)
  /// Short rounds pause, too, so that one serves many changes under load. Freed room waits meanwhile.
  private static let shortPauseMax = TimeSpan.milliseconds(25)

  init(_ budgets: AllocationBudgets) {
    self.budgets = budgets
    planning = RateLimit(burst: budgets.planningBurst)
  }

  var isPassRunning: Bool { passStart != nil }

  mutating func noteChange() {
    needsPass = true
    needsShortRound = true
  }

  /// Counts a time as a change. Each pass sets its timers anew.
  mutating func setTimer(at time: Instant) { timer = min(timer ?? time, time) }

  mutating func expireTimer(at now: Instant) {
    guard let time = timer, time <= now else { return }
    timer = nil
    noteChange()
  }

  mutating func abandonPass() {
    passStart = nil
    noteChange()
  }

  /// The slice that may run now. `nil`: none is needed, or planning pauses.
  func dueSlice(at now: Instant) -> AllocationRound.Kind? {
    guard planning.debtEnd <= now else { return nil }
    return isPassRunning ? .laterSlice : needsPass ? .firstSlice : nil
  }

  /// A pass that begins at this instant serves the changes itself. An older one lacks the requests before its cursor.
  func isShortRoundDue(at now: Instant) -> Bool {
    guard needsShortRound else { return false }
    return dueSlice(at: now) == nil ? shortRounds.debtEnd <= now : passStart ?? now < now
  }

  /// The earliest time for the rounds that are still needed, apart from the timer. `nil`: there are none.
  func nextRound(after now: Instant) -> Instant? {
    let slice = needsPass || isPassRunning ? planning.debtEnd : nil
    let shortRound = needsShortRound ? shortRounds.debtEnd : nil
    return [slice, shortRound].compactMap(\.self).min().map { max($0, now) }
  }

  mutating func begin(_ kind: AllocationRound.Kind, at now: Instant) {
    guard kind == .firstSlice else { return }
    passStart = now
    needsPass = false
    timer = nil
  }

  mutating func end(_ round: AllocationRound) {
    guard round.kind != .short else {
      // Without a grant, the next round would spend its steps on the same requests.
      needsShortRound = round.hasYielded && round.grantSteps > 0
      guard !needsShortRound else { return }
      _ = shortRounds.charge(pause(for: round.steps), at: round.now, longest: Self.shortPauseMax)
      return
    }
    let pause = pause(for: slowdown * max(0, round.steps - budgets.freeSteps))
    _ = planning.charge(pause, at: round.now, longest: Self.pauseMax)
    guard round.completesPass else { return }
    if passStart == round.now, !needsPass { needsShortRound = false }
    passStart = nil
  }

  private func pause(for steps: Int) -> TimeSpan {
    .microseconds(Int64(steps) * budgets.pausePerStep.microseconds)
  }
}
