/// The amounts of a guarantee or a limit. It applies only to the resources that it names.
package struct ResourceQuota: Hashable, Sendable {
  /// `Int64.max`: the resource isn't named.
  package var standard: Resources
  /// Thousandths of a unit, by the name of the resource.
  package var custom: [String: Int64]

  package init(_ standard: Resources = .unlimited, custom: [String: Int64] = [:]) {
    (self.standard, self.custom) = (standard, custom)
  }

  /// A quota that names no resource.
  package static var unlimited: ResourceQuota { ResourceQuota() }

  package var sortedCustom: [ResourceSet.CustomSum] {
    custom.sorted { $0.key < $1.key }.map { ResourceSet.CustomSum(name: $0.key, millis: $0.value) }
  }

  /// The amounts, with 0 for resources that aren't named.
  package var finite: ResourceSet {
    custom.reduce(into: ResourceSet(standard.finite)) { $0[$1.key] = $1.value }
  }

  /// How many times `amounts` fits next to `usage`. Custom resources count only if `amounts` has them.
  package func count(of amounts: ResourceSet, usage: ResourceSet) -> Int {
    amounts.custom.reduce(amounts.standard.count(in: standard - usage.standard)) { count, sum in
      guard let maximum = custom[sum.name] else { return count }
      return min(count, Int(max(0, maximum.saturatingSubtract(usage[sum.name])) / sum.millis))
    }
  }

  /// The amounts of the resources that the quota names, as part of a sentence.
  package func words(of amounts: ResourceSet) -> String {
    var parts: [String] = []
    if standard.cpuMillis != .max { parts.append(Quantity.words(cpuMillis: amounts.standard.cpuMillis)) }
    if standard.memory != .max { parts.append("\(Quantity.text(bytes: amounts.standard.memory)) of memory") }
    if standard.disk != .max { parts.append("\(Quantity.text(bytes: amounts.standard.disk)) of disk") }
    parts += custom.keys.sorted().map { ResourceSet.CustomSum(name: $0, millis: amounts[$0]).text }
    return parts.joined(separator: ", ")
  }

  /// The quota as part of a sentence.
  package var words: String { words(of: finite) }
}
