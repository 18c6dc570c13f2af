import ReeveModel

// Divides the members of a gang among racks.
extension OfferedNodes {
  /// Whether a node wasn't drained, moved or removed since its last offer. A member can't use another one.
  @inline(__always) func takesMembers(_ node: Int, in registry: NodeRegistry) -> Bool {
    let number = rooms[node].number
    return registry.has(number) && registry[number].rack == rows[node].rack && registry.drains[number] == nil
  }

  /// The nodes for which a gang can wait. Its planned nodes count even if they take no tasks now.
  ///
  /// Each blocked gang calls this in each round. If it were inlined, the caller would copy `self` for each node.
  @inline(never) func awaitable(among nodes: [Int], planned: [Int], in registry: NodeRegistry) -> [Int] {
    nodes.filter {
      (isDependable($0) || rooms[$0].isOpen || planned.contains($0)) && takesMembers($0, in: registry)
    }
  }

  /// The largest sets of nodes that a gang may span. Sets with too few nodes are left out.
  func domains(of nodes: [Int], for shape: Shape) -> [[Int]] {
    (shape.sameRack ? nodes.groupedByRack { rows[$0].rack } : [nodes]).filter { $0.count >= shape.nodes }
  }

  /// Chooses nodes in the fewest racks, the first ones of each. `nil`: there are too few.
  ///
  /// The last members go to the rack with the fewest nodes that suffice (best fit), so that others stay whole.
  func inFewestRacks(among nodes: [Int], for shape: Shape) -> [Int]? {
    guard nodes.count >= shape.nodes else { return nil }
    var groups = nodes.groupedByRack { rows[$0].rack }.sorted { $0.count < $1.count }
    var chosen = [Int]()
    while true {
      let missingCount = shape.nodes - chosen.count
      if let group = groups.first(where: { $0.count >= missingCount }) {
        return chosen + group.prefix(missingCount)
      }
      guard !shape.sameRack, let largest = groups.popLast() else { return nil }
      chosen += largest
    }
  }

  func rackCount(of nodes: [Int]) -> Int { Set(nodes.map { rows[$0].rack }).count }
}

extension Array {
  /// The nodes of each rack. Racks are in the order of their first nodes.
  func groupedByRack(_ rack: (Element) -> RackNumber) -> [[Element]] {
    var groups: [[Element]] = []
    var groupIndices: [RackNumber: Int] = [:]
    for node in self {
      let index = groupIndices[rack(node)] ?? groups.count
      if index == groups.count {
        groupIndices[rack(node)] = index
        groups.append([])
      }
      groups[index].append(node)
    }
    return groups
  }

  /// Parts of a list of nodes that have `size` of them in the fewest racks. Empty: all its racks are needed.
  ///
  /// With several racks in a part, only neighbours in size are combined.
  func compactSets(of size: Int, rack: (Element) -> RackNumber) -> [[Element]] {
    let groups = groupedByRack(rack).sorted { ($1.count, rack($0[0])) < ($0.count, rack($1[0])) }
    var rackCount = 0
    var sum = 0
    for group in groups where sum < size {
      rackCount += 1
      sum += group.count
    }
    guard rackCount < groups.count else { return [] }
    let sets = (0...groups.count - rackCount).map { Array(groups[$0..<$0 + rackCount].joined()) }
    return sets.filter { $0.count >= size }
  }
}
