package import ReeveAPI
import ReeveModel

/// The output of `reeve policy`.
package struct PolicySheet: Sendable {
  private let policy: Reeve_Api_V1_Policy

  package init(_ policy: Reeve_Api_V1_Policy) { self.policy = policy }

  package var fields: [Field] {
    [
      Field("policy", .text(policy.order.shown)), Field("backfill", .flag(policy.backfill)),
      Field("reservations", policy.hasMaxReservations ? .integer(policy.maxReservations) : .null),
      Field("halfLife", policy.hasHalfLife ? .thousandths(policy.halfLife.span.milliseconds) : .null),
      Field("preempt", .flag(policy.preempt)),
      Field("placement", .text(policy.placement.shown)),
      Field("terms", .list(policy.terms.map { .object(Self.fields(of: $0)) })),
      Field(
        "shares",
        .object(policy.userShares.sortedByKey.map { Field($0.key, .millionths(rounding: $0.value)) })
      ),
    ]
  }

  private static func fields(of term: Reeve_Api_V1_PriorityTerm) -> [Field] {
    var fields: [Field] = []
    if term.factor == .label {
      fields = [
        Field("label", .text(term.label)),
        Field(
          "values",
          .object(term.labelValues.sortedByKey.map { Field($0.key, .millionths(rounding: $0.value)) })
        ),
        Field("otherwise", .millionths(rounding: term.labelDefault)),
      ]
    } else {
      fields = [Field("term", .text(term.name))]
    }
    return fields + [
      Field("weight", .millionths(rounding: term.weight)), Field("per", .millionths(rounding: term.unit)),
    ]
  }

  /// The name of the policy and all settings that differ from the defaults.
  package var text: String {
    let features = [policy.backfill ? "backfill" : nil, policy.preempt ? "preemption" : nil].compactMap(
      \.self
    )
    var lines = [
      policy.order.shown + (features.isEmpty ? "" : " with \(features.joined(separator: " and "))")
    ]
    if policy.hasMaxReservations { lines.append("  reservations  \(policy.maxReservations)") }
    if policy.hasHalfLife { lines.append("  half-life  \(Quantity.text(policy.halfLife.span))") }
    if policy.placement != .pack { lines.append("  placement  \(policy.placement.shown)") }
    if policy.order == .priority, !hasPlainTerms {
      lines += policy.terms.map {
        "  \($0.name)  \(Amounts.points($0.weight)) for each \(Self.unit(of: $0))"
      }
    }
    if policy.order == .priority || policy.order == .fair {
      lines += policy.userShares.sortedByKey.map {
        "  user \($0.key) has a share of \(Amounts.points($0.value))"
      }
    }
    return lines.joined(separator: "\n")
  }

  /// Whether only the priority counts, as in a new cluster.
  private var hasPlainTerms: Bool {
    policy.terms.count == 1
      && policy.terms.allSatisfy { $0.factor == .priority && $0.weight == 1 && $0.unit == 1 }
  }

  private static func unit(of term: Reeve_Api_V1_PriorityTerm) -> String {
    switch term.factor {
    case .age, .deadline: Amounts.span(TimeSpan(microseconds: Int64(term.unit * 1e6)))
    case .size: "\(Amounts.points(term.unit)) CPUs"
    case .priority, .fairShare, .label, .unspecified, .UNRECOGNIZED: Amounts.points(term.unit)
    }
  }
}

extension Reeve_Api_V1_PriorityTerm {
  /// The name as in files with criteria, such as `fairShare` or `label team`.
  fileprivate var name: String { factor == .label ? "label \(label)" : "\(factor)" }
}
