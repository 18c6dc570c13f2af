import ReeveModel

/// Limits how fast each ordinary user takes the numbers of jobs, because Slurm's clients need them below 2³¹.
///
/// At this rate, one user would need years for all of them.
struct SerialBudgets: Sendable {
  private var rates: [String: RateLimit] = [:]

  private static let countPerDay: Int64 = 2_000_000
  private static let burst = TimeSpan.seconds(5 * 86_400)

  /// Charges the numbers of a new job and its tasks.
  /// - Throws: a refusal if its user has taken too many lately.
  mutating func charge(_ spec: JobSpec, at now: Instant) throws(Refusal) {
    let count = (spec.addition.isEmpty ? 1 : 0) + (spec.numbersTasks ? spec.count : 0)
    let cost = TimeSpan.microseconds(86_400_000_000 / Self.countPerDay * Int64(count))
    if let wait = rates[spec.user, default: RateLimit(burst: Self.burst)].admit(cost, at: now) {
      throw Refusal(
        .denied,
        field: "tasks",
        "user \(spec.user.quoted) has taken more than \(Amounts.count(Int(Self.countPerDay))) job numbers a day",
        hint: "try again in \(Amounts.span(wait)), or submit arrays without Slurm's commands and directives"
      )
    }
  }
}
