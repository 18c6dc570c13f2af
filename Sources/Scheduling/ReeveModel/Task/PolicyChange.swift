/// New parts of the scheduling policy. `nil`: unchanged.
package struct PolicyChange: Hashable, Sendable {
  package var order: QueueOrder?
  package var backfills: Bool?
  package var preempts: Bool?
  package var placement: PlacementRule?
  package var terms: [PriorityCriteria.WeightedFactor]?
  package var shares: [PriorityCriteria.UserShare]?
  /// `.some(nil)` removes the limit.
  package var reservationsMax: Int??
  /// `.some(nil)` removes the half-life.
  package var halfLife: TimeSpan??

  package init(placement: PlacementRule? = nil) { self.placement = placement }

  /// - Throws: If the result is invalid, or one of its parts has no effect. No part is dropped in silence.
  package func applied(to policy: PolicySetting) throws(Refusal) -> PolicySetting {
    var policy = policy
    if let order { policy.order = order }
    if let backfills { policy.backfills = backfills }
    if let preempts { policy.preempts = preempts }
    if let placement { policy.placement = placement }
    if let terms { policy.criteria.terms = terms }
    if let shares { policy.criteria.shares = shares }
    if let reservationsMax { policy.reservationsMax = reservationsMax }
    if let halfLife { policy.halfLife = halfLife }
    try policy.validate()
    guard policy.order == .priority || policy.order == .fair || policy.criteria == .plain else {
      throw Refusal(
        .invalid,
        field: policy.criteria.shares.isEmpty ? "terms" : "shares",
        "the policy \(policy.order.word) uses neither terms nor shares",
        hint: "clear them, or use the policy priority or fair"
      )
    }
    return policy
  }
}
