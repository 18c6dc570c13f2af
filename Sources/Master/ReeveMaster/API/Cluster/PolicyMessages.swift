package import ReeveAPI
package import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_Policy {
  package init(_ setting: PolicySetting) {
    self.init()
    order = Reeve_Api_V1_QueueOrder(setting.order)
    backfill = setting.backfills
    preempt = setting.preempts
    if let reservationLimit = setting.reservationsMax { maxReservations = Int32(clamping: reservationLimit) }
    placement = Reeve_Api_V1_PlacementRule(setting.placement ?? .pack)
    terms = setting.criteria.terms.map { Reeve_Api_V1_PriorityTerm($0) }
    equalRanks = terms.isEmpty
    if let span = setting.halfLife { halfLife = Google_Protobuf_Duration(span) }
    for share in setting.criteria.shares { userShares[share.user] = share.share }
  }
}

extension PolicyChange {
  /// Takes the fields that a message sets.
  init(_ policy: Reeve_Api_V1_Policy) throws(Refusal) {
    if case .UNRECOGNIZED = policy.order { throw .invalidEnum(policy.order, field: "order") }
    if case .UNRECOGNIZED = policy.placement { throw .invalidEnum(policy.placement, field: "placement") }
    self.init(placement: PlacementRule.allCases.first { Reeve_Api_V1_PlacementRule($0) == policy.placement })
    order = QueueOrder.allCases.first { Reeve_Api_V1_QueueOrder($0) == policy.order }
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
    if !terms.isEmpty || policy.equalRanks { self.terms = terms }
    if !policy.userShares.isEmpty {
      shares = policy.userShares.sorted { $0.key < $1.key }.map {
        PriorityCriteria.UserShare(user: $0.key, share: $0.value)
      }
    }
    if policy.backfill { backfills = true }
    if policy.preempt { preempts = true }
    if policy.hasMaxReservations { reservationsMax = .some(Int(policy.maxReservations)) }
    if policy.hasHalfLife { halfLife = .some(try TimeSpan(policy.halfLife, field: "half_life")) }
  }

  /// Adds an entry of `reset_fields`.
  mutating func reset(_ field: String) throws(Refusal) {
    switch field {
    case "backfill" where backfills == nil: backfills = false
    case "preempt" where preempts == nil: preempts = false
    case "terms" where terms == nil: terms = PriorityCriteria.plain.terms
    case "user_shares" where shares == nil: shares = []
    case "max_reservations" where reservationsMax == nil: reservationsMax = .some(nil)
    case "half_life" where halfLife == nil: halfLife = .some(nil)
    default:
      throw Refusal(
        .invalid,
        field: "reset_fields",
        "the field \(field.quoted) is unknown, or the request already changes it",
        hint: "use backfill, preempt, terms, user_shares, max_reservations or half_life"
      )
    }
  }
}

extension Reeve_Api_V1_QueueOrder {
  package init(_ queueOrder: QueueOrder) {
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
  package init(_ term: PriorityCriteria.WeightedFactor) {
    self.init()
    factor = Reeve_Api_V1_PriorityFactor(term.factor)
    weight = term.weight
    unit = term.per
    guard case .label(let name, let values) = term.factor else { return }
    label = name
    labelDefault = values.otherwise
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
      if texts.contains(where: { $0.utf8.contains(0) }) {
        throw Refusal(.invalid, field: field, "\(field) contains a NUL byte", hint: "remove it")
      }
    }
    self.init(factor, weight: term.hasWeight ? term.weight : 1, per: term.hasUnit ? term.unit : nil)
  }
}
