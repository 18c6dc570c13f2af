package import ReeveModel

/// The output of `reeve policy`.
package struct PolicySheet: Sendable {
  private let setting: PolicySetting

  package init(_ setting: PolicySetting) { self.setting = setting }

  package var fields: [Field] {
    [
      Field("policy", .text(setting.order.word)), Field("backfill", .flag(setting.backfills)),
      Field("reservations", setting.reservationsMax.map { .integer($0) } ?? .null),
      Field("preempt", .flag(setting.preempts)),
      Field("placement", .text(rule.word)),
      Field("terms", .list(setting.criteria.terms.map { .object(Self.fields(of: $0)) })),
      Field(
        "shares",
        .object(setting.criteria.shares.map { Field($0.user, .millionths(rounding: $0.share)) })
      ),
    ]
  }

  private static func fields(of term: PriorityCriteria.WeightedFactor) -> [Field] {
    var fields: [Field] = []
    if case .label(let name, let values) = term.factor {
      fields = [
        Field("label", .text(name)),
        Field("values", .object(values.table.map { Field($0.word, .millionths(rounding: $0.value)) })),
        Field("otherwise", .millionths(rounding: values.otherwise)),
      ]
    } else {
      fields = [Field("term", .text(term.factor.word))]
    }
    return fields + [
      Field("weight", .millionths(rounding: term.weight)), Field("per", .millionths(rounding: term.per)),
    ]
  }

  /// The name of the policy and all settings that differ from the defaults.
  package var text: String {
    let more = [setting.backfills ? "backfill" : nil, setting.preempts ? "preemption" : nil].compactMap(
      \.self
    )
    var lines = [setting.order.word + (more.isEmpty ? "" : " with \(more.joined(separator: " and "))")]
    if let most = setting.reservationsMax { lines.append("  reservations  \(most)") }
    if rule != .pack { lines.append("  placement  \(rule.word)") }
    if setting.order == .priority, setting.criteria.terms != PriorityCriteria.plain.terms {
      lines += setting.criteria.terms.map {
        "  \($0.name)  \(Amounts.points($0.weight)) for each \(Self.unit(of: $0))"
      }
    }
    if setting.order == .priority || setting.order == .fair {
      lines += setting.criteria.shares.map { "  user \($0.user) has a share of \(Amounts.points($0.share))" }
    }
    return lines.joined(separator: "\n")
  }

  private var rule: PlacementRule { setting.placement ?? .pack }

  private static func unit(of term: PriorityCriteria.WeightedFactor) -> String {
    switch term.factor {
    case .age, .deadline: Amounts.span(TimeSpan(microseconds: Int64(term.per * 1e6)))
    case .size: "\(Amounts.points(term.per)) CPUs"
    case .priority, .fairShare, .label: Amounts.points(term.per)
    }
  }
}
