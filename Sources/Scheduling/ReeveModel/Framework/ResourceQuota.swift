/// The amounts of a guarantee or a limit. It applies only to the resources that it names.
package struct ResourceQuota: Hashable, Sendable {
  /// `Int64.max`: the resource isn't named.
  package var standard: Resources
  /// Thousandths of a unit, by the name of the resource.
  package var custom: [String: Int64]

  package init(_ standard: Resources = .unlimited, custom: [String: Int64] = [:]) {
    self.standard = standard
    self.custom = custom
  }

  /// A quota that names no resource.
  package static var unlimited: ResourceQuota { ResourceQuota() }

  /// In a change of a quota, this amount removes its resource.
  package static let removal: Int64 = -1

  /// Takes the amounts that `change` names, and keeps the others. A change without amounts removes all.
  package func changed(by change: ResourceQuota) -> ResourceQuota {
    guard change != .unlimited else { return .unlimited }
    func amount(_ old: Int64, _ new: Int64) -> Int64 { new == .max ? old : new == Self.removal ? .max : new }
    let amounts = Resources(
      cpuMillis: amount(standard.cpuMillis, change.standard.cpuMillis),
      memory: amount(standard.memory, change.standard.memory),
      disk: amount(standard.disk, change.standard.disk)
    )
    return ResourceQuota(
      amounts,
      custom: custom.merging(change.custom) { $1 }.filter { $0.value != Self.removal }
    )
  }

  /// Rejects invalid names of custom resources, and too many of them.
  package func validateNames(field: String) throws(Refusal) {
    try custom.keys.sorted().map { CustomResourceAmount($0, 1) }.validate(field: field)
  }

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
