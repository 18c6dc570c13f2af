package import ReeveModel

/// The custom resources of a node, and the attempts that use them.
package struct CustomResourcePool: Sendable {
  /// Sorted by name.
  package let total: [CustomResourceAmount]
  private var grants: [AttemptID: [CustomResourceAmount]] = [:]

  package init(_ total: [CustomResourceAmount]) { self.total = total }

  package subscript(attempt: AttemptID) -> [CustomResourceAmount] { grants[attempt] ?? [] }

  /// Whether all of these amounts are free.
  package func hasFree(_ wanted: [CustomResourceAmount]) -> Bool {
    wanted.allSatisfy { unit in free(unit.name).map { unit.count <= $0.count } ?? false }
  }

  /// Assigns custom resources to an attempt. If a resource has IDs, the attempt gets the first free ones.
  /// - Returns: the assigned resources.
  package mutating func grant(_ wanted: [CustomResourceAmount], to attempt: AttemptID)
    -> [CustomResourceAmount]
  {
    guard !wanted.isEmpty else { return [] }
    let granted = wanted.map { unit in
      guard let free = free(unit.name), !free.ids.isEmpty else {
        return CustomResourceAmount(unit.name, unit.count)
      }
      return CustomResourceAmount(unit.name, ids: Array(free.ids.prefix(Int(unit.count))))
    }
    grants[attempt] = granted
    return granted
  }

  /// Adds the resources that an attempt got before this agent started.
  package mutating func recover(_ granted: [CustomResourceAmount], of attempt: AttemptID) {
    if !granted.isEmpty { grants[attempt] = granted }
  }

  package mutating func release(_ attempt: AttemptID) { if !grants.isEmpty { grants[attempt] = nil } }

  private func free(_ name: String) -> CustomResourceAmount? {
    guard let has = total[name] else { return nil }
    let used = grants.values.compactMap { $0[name] }
    let count = max(0, has.count - used.reduce(0) { $0 + $1.count })
    guard !has.ids.isEmpty else { return CustomResourceAmount(name, count) }
    let taken = Set(used.flatMap(\.ids))
    // The agent may have restarted with fewer resources than its attempts still use.
    return CustomResourceAmount(name, ids: Array(has.ids.filter { !taken.contains($0) }.prefix(Int(count))))
  }

  /// Describes each ID that two attempts use. Empty: there is none.
  package func violations() -> [String] {
    total.compactMap { has in
      let ids = grants.values.compactMap { $0[has.name] }.flatMap(\.ids)
      return Set(ids).count == ids.count ? nil : "some of \(has.name) is two attempts': \(ids.sorted())"
    }
  }
}
