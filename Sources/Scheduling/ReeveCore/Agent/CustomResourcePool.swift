package import ReeveModel

/// The custom resources of a node, and the attempts that use them.
package struct CustomResourcePool: Sendable {
  /// Sorted by name.
  package let total: [CustomResourceAmount]
  private var stocks: [String: UnitStock] = [:]
  private var grants: [AttemptID: [CustomResourceAmount]] = [:]

  package init(_ total: [CustomResourceAmount]) {
    self.total = total
    for unit in total { stocks[unit.name] = UnitStock(unit) }
  }

  package subscript(attempt: AttemptID) -> [CustomResourceAmount] { grants[attempt] ?? [] }

  /// The resources of an attempt that have IDs.
  func withIDs(of attempt: AttemptID) -> [CustomResourceAmount] {
    grants[attempt]?.filter { !$0.ids.isEmpty } ?? []
  }

  /// Whether all of these amounts are free.
  package func hasFree(_ requestedUnits: [CustomResourceAmount]) -> Bool {
    requestedUnits.allSatisfy { stocks[$0.name]?.hasFree($0) ?? false }
  }

  /// Assigns free custom resources to an attempt.
  ///
  /// A fraction goes to the fullest shared GPU that has room. Other requests get the first unused IDs.
  /// - Returns: the assigned resources.
  package mutating func grant(_ requestedUnits: [CustomResourceAmount], to attempt: AttemptID)
    -> [CustomResourceAmount]
  {
    guard !requestedUnits.isEmpty else { return [] }
    var granted = requestedUnits
    for i in granted.indices {
      granted[i].ids = stocks[requestedUnits[i].name]?.chooseIDs(for: requestedUnits[i]) ?? []
    }
    recover(granted, of: attempt)
    return granted
  }

  /// Adds the resources that an attempt has got, also before this agent started.
  package mutating func recover(_ granted: [CustomResourceAmount], of attempt: AttemptID) {
    guard !granted.isEmpty else { return }
    release(attempt)
    grants[attempt] = granted
    for unit in granted { stocks[unit.name]?.addUse(unit, times: 1) }
  }

  package mutating func release(_ attempt: AttemptID) {
    guard !grants.isEmpty, let granted = grants.removeValue(forKey: attempt) else { return }
    for unit in granted { stocks[unit.name]?.addUse(unit, times: -1) }
  }

  /// The index of the GPU of which an attempt has a fraction. `nil`: it has no fraction.
  ///
  /// A GPU that the node no longer offers since a restart has an index after the offered ones.
  package func sharedGPU(of attempt: AttemptID) -> Int? {
    guard let unit = grants[attempt]?.first(where: \.isFraction), let id = unit.ids.first else { return nil }
    return stocks[unit.name]?.indices[id]
  }

  /// Describes each ID of which attempts use more than the whole. Empty: there is none.
  package func violations() -> [String] {
    total.flatMap { totalUnits in
      var usedMillis: [String: Int64] = [:]
      for unit in grants.values.compactMap({ $0[totalUnits.name] }) {
        for id in unit.ids { usedMillis[id, default: 0] += unit.millisPerUnit }
      }
      return usedMillis.filter { $0.value > 1_000 }.keys.sorted().map {
        "\(totalUnits.name) \($0) is overcommitted"
      }
    }
  }
}

/// The use of one custom resource.
private struct UnitStock: Sendable {
  /// The IDs that the node offers. Empty: the units have none.
  private let ids: [String]
  /// The index of each ID in `usedMillis`.
  private(set) var indices: [String: Int]
  /// Thousandths in use of each unit with an ID.
  private var usedMillis: [Int64]
  /// The offered units that are partly used.
  private var partlyUsedIndices: Set<Int> = []
  /// All units before this index are used.
  private var firstUnused = 0
  /// Negative if the agent has restarted with fewer units than its attempts still use.
  private var unusedCount: Int64

  init(_ total: CustomResourceAmount) {
    let needsNumbers = total.ids.isEmpty && total.name == CustomResourceAmount.gpuName
    ids = needsNumbers ? (0..<total.count).map { "\($0)" } : total.ids
    indices = Dictionary(zip(ids, ids.indices)) { first, _ in first }
    usedMillis = Array(repeating: 0, count: ids.count)
    unusedCount = total.count
  }

  func hasFree(_ requestedUnits: CustomResourceAmount) -> Bool {
    requestedUnits.count <= unusedCount || fullestShared(for: requestedUnits) != nil
  }

  func chooseIDs(for requestedUnits: CustomResourceAmount) -> [String] {
    if let index = fullestShared(for: requestedUnits) { return [ids[index]] }
    var chosenIDs: [String] = []
    for index in firstUnused..<ids.count where usedMillis[index] == 0 {
      chosenIDs.append(ids[index])
      if chosenIDs.count >= requestedUnits.count { break }
    }
    return chosenIDs
  }

  private func fullestShared(for requestedUnits: CustomResourceAmount) -> Int? {
    partlyUsedIndices.lazy.filter { usedMillis[$0] + requestedUnits.millisPerUnit <= 1_000 }.min {
      (usedMillis[$1], $0) < (usedMillis[$0], $1)
    }
  }

  /// Counts a grant. With a `sign` of -1, it is released.
  mutating func addUse(_ unit: CustomResourceAmount, times sign: Int64) {
    if unit.ids.isEmpty { unusedCount -= unit.count * sign }
    for id in unit.ids {
      let index = indices[id] ?? usedMillis.count
      if index == usedMillis.count {
        indices[id] = index
        usedMillis.append(0)
      }
      if usedMillis[index] == 0 { unusedCount -= 1 }
      usedMillis[index] += unit.millisPerUnit * sign
      if usedMillis[index] == 0 {
        unusedCount = unusedCount + 1
        firstUnused = min(firstUnused, index)
      }
      if index < ids.count, (1..<1_000).contains(usedMillis[index]) {
        partlyUsedIndices.insert(index)
      } else {
        partlyUsedIndices.remove(index)
      }
    }
    while firstUnused < ids.count, usedMillis[firstUnused] > 0 { firstUnused += 1 }
  }
}
