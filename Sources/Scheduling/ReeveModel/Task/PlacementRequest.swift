/// Placement needs of a task besides resources and constraints. Most tasks have none.
package struct PlacementRequest: Hashable, Sendable {
  /// How the rack chooses a node. `nil`: the cluster's default.
  package var rule: PlacementRule?
  /// Requested custom resources. Sorted by name, without repeats.
  package var units: [CustomResourceAmount]
  /// Whether the node must run no other task at the same time.
  package var isExclusive: Bool
  /// Tasks with the same name here never share a node or rack at the same time. Empty: no restriction.
  package var antiAffinity: String
  package var antiAffinityDomain: FailureDomain

  package init(
    rule: PlacementRule? = nil,
    units: [CustomResourceAmount] = [],
    isExclusive: Bool = false,
    antiAffinity: String = "",
    antiAffinityDomain: FailureDomain = .node
  ) {
    self.rule = rule
    self.units = units
    self.isExclusive = isExclusive
    self.antiAffinity = antiAffinity
    self.antiAffinityDomain = antiAffinityDomain
  }

  package static let none = PlacementRequest()

  /// Whether the task occupies custom resources, a whole node or an anti-affinity name.
  package var hasExtras: Bool { !units.isEmpty || isExclusive || !antiAffinity.isEmpty }

  /// The part of the request that occupies the node while an attempt runs.
  package var extras: PlacementRequest {
    PlacementRequest(
      units: units,
      isExclusive: isExclusive,
      antiAffinity: antiAffinity,
      antiAffinityDomain: antiAffinityDomain
    )
  }

  /// Puts the user before the anti-affinity name, so that tasks of different users never exclude each other.
  package func owned(by user: String) -> PlacementRequest {
    var request = self
    if !antiAffinity.isEmpty, !user.isEmpty { request.antiAffinity = "\(user)@\(antiAffinity)" }
    return request
  }

  /// The request as its user wrote it.
  package var withoutOwner: PlacementRequest {
    var request = self
    request.antiAffinity = String(antiAffinity.split(separator: "@").last ?? "")
    return request
  }

  /// The anti-affinity name, if it applies to whole racks.
  package var rackAntiAffinity: String? {
    antiAffinityDomain == .rack && !antiAffinity.isEmpty ? antiAffinity : nil
  }

  package func validate(at path: String) throws(Refusal) {
    guard antiAffinity.isEmpty || CustomResourceAmount.isID(antiAffinity) else {
      throw Refusal(
        .invalid,
        field: "\(path).apart",
        "invalid group name \(antiAffinity.quoted)",
        hint: "use up to 64 letters, digits, '-', '_', '.', ':' or '/', such as web"
      )
    }
    try units.validate(field: "\(path).resources", isRequest: true)
    for (a, b) in zip(units, units.dropFirst()) where a.name > b.name {
      throw Refusal(
        .invalid,
        field: "\(path).resources",
        "the resources aren't sorted by name: \(b.name.quoted) comes after \(a.name.quoted)",
        hint: "sort them by name"
      )
    }
    if let unit = units.first(where: { !$0.ids.isEmpty }) {
      throw Refusal(
        .invalid,
        field: "\(path).resources.\(unit.name)",
        "a task can't choose specific units of the resource \(unit.name.quoted)",
        hint: "request a number, such as \(unit.count)"
      )
    }
  }
}
