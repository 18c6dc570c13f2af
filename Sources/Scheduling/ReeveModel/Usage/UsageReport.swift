/// The usage of some days, added up by user, role or label.
package struct UsageReport: Sendable {
  /// The properties that get rows of their own.
  package struct Grouping: Sendable {
    var byUser = false
    var byRole = false
    /// The name of a label. Empty: all labels. `nil`: none.
    var label: String?

    package static let userAndRole = Grouping(byUser: true, byRole: true)
  }

  /// Properties outside the grouping are empty.
  package struct Group: Hashable, Sendable {
    package var user: String
    package var role: String
    package var labelName = ""
    package var labelValue = ""
  }

  /// The requested days, and those that were merged with one of them.
  package private(set) var days: Range<Int>
  private var sums: [Group: UsageSum] = [:]

  package init(of ledger: UsageLedger, days requestedDays: Range<Int>, by grouping: Grouping) {
    var days = requestedDays
    let merged: [Range<Int>] = ledger.series.flatMap { $0.periods.map(\.days).filter { $0.count > 1 } }
    while let cut = merged.first(where: { $0.overlaps(days) && $0.clamped(to: days) != $0 }) {
      days = min(days.lowerBound, cut.lowerBound)..<max(days.upperBound, cut.upperBound)
    }
    self.days = days
    for series in ledger.series {
      let group = Group(user: grouping.byUser ? series.user : "", role: grouping.byRole ? series.role : "")
      for period in series.periods where period.days.overlaps(days) {
        add(period, to: group, label: grouping.label)
      }
    }
  }

  private mutating func add(_ period: UsagePeriod, to group: Group, label: String?) {
    var remainder = period.total
    for (name, values) in period.labels where label == "" || label == name {
      for (value, sum) in values {
        let labelled = Group(user: group.user, role: group.role, labelName: name, labelValue: value)
        sums[labelled, default: UsageSum()].add(sum)
        remainder.add(sum, times: -1)
      }
    }
    sums[group, default: UsageSum()].add(label == "" ? period.unlabelled : remainder)
  }

  /// Sorted by user, role and label.
  package var rows: [(key: Group, value: UsageSum)] {
    func order(_ group: Group) -> (String, String, String, String) {
      (group.user, group.role, group.labelName, group.labelValue)
    }
    return sums.filter { !$0.value.isNegligible }.sorted { order($0.key) < order($1.key) }
  }
}

extension UsageReport.Grouping {
  /// Parses the words `user`, `role`, and `label` or `label=NAME`.
  package init(_ words: [String], field: String) throws(Refusal) {
    self.init()
    for word in words {
      if word == "user" {
        byUser = true
      } else if word == "role" {
        byRole = true
      } else if label == nil, word == "label" || word.hasPrefix("label=") && word != "label=" {
        label = String(word.dropFirst("label=".count))
      } else {
        throw Refusal(
          .invalid,
          field: field,
          "invalid group \(word.quoted)",
          hint: "use user, role, and either label or one label=NAME"
        )
      }
    }
  }
}
