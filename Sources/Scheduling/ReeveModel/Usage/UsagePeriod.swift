/// The usage of one user in one role on a day, or on several days that were merged.
package struct UsagePeriod: Hashable, Sendable {
  /// Days since 1970, in UTC.
  package var days: Range<Int>
  package var total = UsageSum()
  package var unlabelled = UsageSum()
  /// By name and value. An attempt counts for each of its labels.
  package var labels: [String: [String: UsageSum]] = [:]

  @inlinable package static var dayMicroseconds: Int64 { 86_400_000_000 }
  /// The most names of labels, and values per name. Otherwise a label that numbers jobs would add a sum for each.
  package static let labelsMax = 100
  /// Stands for the names or values beyond the limit.
  package static let other = "(other)"

  package init(days: Range<Int>) { self.days = days }

  /// The month of the first day, counted from March of the year 0.
  var month: Int {
    let date = CivilDate(daysSince1970: Int64(days.lowerBound))
    return Int(date.year * 12 + date.month - 3)
  }

  var labelCount: Int { labels.values.reduce(0) { $0 + $1.count } }

  mutating func add(_ sum: UsageSum, labels: [TaskTemplate.Variable]) {
    total.add(sum)
    if labels.isEmpty { unlabelled.add(sum) }
    for label in labels { add(sum, name: label.name, value: label.value) }
  }

  private mutating func add(_ sum: UsageSum, name: String, value: String) {
    var name = name
    var value = value
    if labels.count >= Self.labelsMax, labels[name] == nil {
      name = Self.other
      value = Self.other
    }
    if labels[name]?.count ?? 0 >= Self.labelsMax, labels[name]?[value] == nil { value = Self.other }
    labels[name, default: [:]][value, default: UsageSum()].add(sum)
  }

  mutating func merge(_ later: UsagePeriod) {
    days = days.lowerBound..<later.days.upperBound
    total.add(later.total)
    unlabelled.add(later.unlabelled)
    for name in later.labels.keys.sorted() {
      for (value, sum) in later.values(of: name) { add(sum, name: name, value: value) }
    }
  }

  /// Keeps the largest values of each label, and adds the rest up.
  mutating func keepValues(_ count: Int) {
    for name in labels.keys {
      for (value, sum) in values(of: name).filter({ $0.key != Self.other }).dropFirst(count) {
        labels[name]?[value] = nil
        labels[name]?[Self.other, default: UsageSum()].add(sum)
      }
    }
  }

  /// The largest first. The order is the same in each replay, and so are the rounding errors.
  private func values(of name: String) -> [(key: String, value: UsageSum)] {
    labels[name, default: [:]].sorted { ($1.value.requested.cpu, $0.key) < ($0.value.requested.cpu, $1.key) }
  }
}
