package import ReeveAPI
package import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_Policy {
  package init(_ setting: PolicySetting) {
    self.init()
    (order, backfill, preempt) = (Reeve_Api_V1_QueueOrder(setting.order), setting.backfills, setting.preempts)
    if let reservationLimit = setting.reservationsMax { maxReservations = Int32(clamping: reservationLimit) }
    placement = Reeve_Api_V1_PlacementRule(setting.placement ?? .pack)
    terms = setting.criteria.terms.map { Reeve_Api_V1_PriorityTerm($0) }
    equalRanks = terms.isEmpty
    if let span = setting.halfLife { halfLife = Google_Protobuf_Duration(span) }
    for share in setting.criteria.shares { userShares[share.user] = share.share }
  }
}

extension OperatorCommand {
  /// The command that sets a policy. Errors name fields within the message.
  init(_ policy: Reeve_Api_V1_Policy) throws(Refusal) {
    let rule = PlacementRule.allCases.first { Reeve_Api_V1_PlacementRule($0) == policy.placement }
    if let rule, policy == .with({ $0.placement = policy.placement }) {
      self = .placement(rule)
      return
    }
    guard let queueOrder = QueueOrder.allCases.first(where: { Reeve_Api_V1_QueueOrder($0) == policy.order })
    else {
      throw .missing("order", hint: "use a value such as QUEUE_ORDER_PRIORITY, or set only placement")
    }
    var terms: [PriorityCriteria.WeightedFactor] = []
    for (i, term) in policy.terms.enumerated() {
      do throws(Refusal) { terms.append(try PriorityCriteria.WeightedFactor(term)) } catch {
        throw error.below("terms[\(i)]")
      }
    }
    for user in policy.userShares.keys where user.isEmpty || user.utf8.contains(0) {
      throw Refusal(.invalid, field: "user_shares", "invalid user name \(user.quoted)", hint: "name a user")
    }
    if policy.equalRanks, !terms.isEmpty { throw .mutuallyExclusive("equal_ranks", and: "terms") }
    let criteria = PriorityCriteria(
      terms: terms.isEmpty && !policy.equalRanks ? PriorityCriteria.plain.terms : terms,
      shares: policy.userShares.sorted { $0.key < $1.key }.map {
        PriorityCriteria.UserShare(user: $0.key, share: $0.value)
      }
    )
    guard queueOrder == .priority || queueOrder == .fair || criteria == .plain else {
      throw Refusal(
        .invalid,
        field: criteria.shares.isEmpty ? "terms" : "user_shares",
        "the order \(queueOrder.word) uses neither terms nor shares",
        hint: "clear them, or use QUEUE_ORDER_PRIORITY or QUEUE_ORDER_FAIR"
      )
    }
    var setting = PolicySetting(
      queueOrder,
      backfills: policy.backfill,
      reservationsMax: policy.hasMaxReservations ? Int(policy.maxReservations) : nil,
      preempts: policy.preempt,
      criteria: criteria,
      placement: rule
    )
    try setting.validateReservations(field: "max_reservations")
    if policy.hasHalfLife { setting.halfLife = try TimeSpan(policy.halfLife, field: "half_life") }
    try setting.validateHalfLife(field: "half_life")
    self = .policy(setting)
  }
}

extension Reeve_Api_V1_QueueOrder {
  init(_ queueOrder: QueueOrder) {
    switch queueOrder {
    case .priority: self = .priority
    case .fcfs: self = .fcfs
    case .sjf: self = .sjf
    case .fair: self = .fair
    }
  }
}

extension Reeve_Api_V1_PlacementRule {
  package init(_ rule: PlacementRule) {
    switch rule {
    case .pack: self = .pack
    case .spread: self = .spread
    }
  }
}

extension Reeve_Api_V1_PriorityFactor {
  fileprivate init(_ factor: PriorityCriteria.Factor) {
    switch factor {
    case .priority: self = .priority
    case .age: self = .age
    case .size: self = .size
    case .deadline: self = .deadline
    case .fairShare: self = .fairShare
    case .label: self = .label
    }
  }
}

extension Reeve_Api_V1_PriorityTerm {
  fileprivate init(_ term: PriorityCriteria.WeightedFactor) {
    self.init()
    (factor, weight, unit) = (Reeve_Api_V1_PriorityFactor(term.factor), term.weight, term.per)
    guard case .label(let name, let values) = term.factor else { return }
    (label, labelDefault) = (name, values.otherwise)
    for entry in values.table { labelValues[entry.word] = entry.value }
  }
}

extension PriorityCriteria.WeightedFactor {
  fileprivate init(_ term: Reeve_Api_V1_PriorityTerm) throws(Refusal) {
    let table = term.labelValues.sorted { $0.key < $1.key }.map {
      PriorityCriteria.LabelValues.WordValue(word: $0.key, value: $0.value)
    }
    let values = PriorityCriteria.LabelValues(table: table, otherwise: term.labelDefault)
    let factors = PriorityCriteria.Factor.named + [.label(term.label, values)]
    guard let factor = factors.first(where: { Reeve_Api_V1_PriorityFactor($0) == term.factor }) else {
      throw .missing("factor", hint: "use a value such as PRIORITY_FACTOR_AGE")
    }
    let labelFields = [
      ("label", !term.label.isEmpty), ("label_values", !table.isEmpty),
      ("label_default", term.labelDefault != 0),
    ]
    for (field, isSet) in labelFields where isSet && term.factor != .label {
      throw Refusal(
        .invalid,
        field: field,
        "\(field) needs the factor PRIORITY_FACTOR_LABEL",
        hint: "leave it out"
      )
    }
    for (field, texts) in [("label", [term.label]), ("label_values", table.map(\.word))] {
      guard texts.contains(where: { $0.utf8.contains(0) }) else { continue }
      throw Refusal(.invalid, field: field, "\(field) contains a NUL byte", hint: "remove it")
    }
    self.init(factor, weight: term.hasWeight ? term.weight : 1, per: term.hasUnit ? term.unit : nil)
  }
}
