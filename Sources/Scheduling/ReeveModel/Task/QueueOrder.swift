/// The policy that ranks waiting tasks.
package enum QueueOrder: UInt8, Sendable, CaseIterable {
  /// First come, first served: by submission, then by position in the job.
  case fcfs
  /// Highest priority first, then by submission.
  case priority
  /// Shortest job first, by time limit or learned run time. Tasks with an unknown run time come last.
  case sjf
  /// The user with the smallest share of the cluster first, then by submission.
  case fair

  /// The name in files and options.
  package var word: String { "\(self)" }

  /// All names, for a message.
  package static var words: String { allCases.map(\.word).joined(separator: ", ") }

  package init?(word: String) {
    guard let queueOrder = Self.allCases.first(where: { $0.word == word }) else { return nil }
    self = queueOrder
  }
}

/// The scheduling policy: queue order, backfilling, preemption and placement.
package struct PolicySetting: Hashable, Sendable {
  package var order: QueueOrder
  /// Reserves nodes for tasks that don't fit. Others may pass only if they don't delay these tasks.
  package var backfills: Bool
  /// The most nodes that backfilling reserves at a time. 1: EASY backfilling. `nil`: no limit.
  package var reservationsMax: Int?
  /// Preempts tasks of lower priority for the first task that doesn't fit. Only with `priority`.
  package var preempts: Bool
  /// The formula for `priority`, and the users' shares for `priority` and `fair`.
  package var criteria: PriorityCriteria
  /// Placement rule for tasks that don't set one. `nil`: unchanged, initially `pack`.
  package var placement: PlacementRule?
  /// Past usage adds to the share of a user, and counts half after this time. `nil`: it doesn't count.
  package var halfLife: TimeSpan?

  package init(
    _ queueOrder: QueueOrder = .fcfs,
    backfills: Bool = false,
    reservationsMax: Int? = nil,
    preempts: Bool = false,
    criteria: PriorityCriteria = .plain,
    placement: PlacementRule? = nil
  ) {
    self.order = queueOrder
    self.backfills = backfills
    self.reservationsMax = reservationsMax
    self.preempts = preempts
    self.criteria = criteria
    self.placement = placement
  }

  /// Valid values of `reservationsMax`. No cluster has more nodes.
  package static let reservationLimits = 1...1_000_000

  /// Rejects a limit for reservations that is out of range or has no effect.
  package func validateReservations(field: String) throws(Refusal) {
    guard let reservationsMax else { return }
    guard Self.reservationLimits.contains(reservationsMax) else {
      throw Refusal(
        .invalid,
        field: field,
        "the number of reservations \(reservationsMax) is out of range",
        hint: "use 1 to \(Self.reservationLimits.upperBound)"
      )
    }
    guard backfills else {
      throw Refusal(
        .invalid,
        field: field,
        "a limit of \(reservationsMax) for reservations has no effect without backfilling",
        hint: "turn on backfill, or leave the limit out"
      )
    }
  }

  /// Rejects a half-life that has no effect, or that is shorter than the days of the usage sums.
  package func validateHalfLife(field: String) throws(Refusal) {
    guard let halfLife else { return }
    guard halfLife >= .seconds(86_400), halfLife <= .seconds(365 * 86_400) else {
      throw Refusal(
        .invalid,
        field: field,
        "the half-life \(Quantity.text(halfLife)) is out of range",
        hint: "use 1d to 365d"
      )
    }
    guard order == .priority || order == .fair else {
      throw Refusal(
        .invalid,
        field: field,
        "a half-life has no effect under the policy \(order.word)",
        hint: "leave it out, or use the policy priority or fair"
      )
    }
  }

  /// The policy of a new cluster: priorities count, and small tasks never delay a large one.
  package static let ofNewCluster = PolicySetting(.priority, backfills: true)

  /// Whether a higher priority set by a user moves a task forward.
  package var looksAtPriorities: Bool {
    order == .priority && criteria.terms.contains { $0.factor == .priority && $0.weight > 0 }
  }

  /// Whether a factor has any effect, be it through a negative weight or through preemption.
  package func uses(_ factor: PriorityCriteria.Factor) -> Bool {
    if factor == .priority, preempts { return true }
    return order == .priority && criteria.terms.contains { $0.factor == factor && $0.weight != 0 }
  }
}
