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
    (shape.sameRack ? groupedByRack(nodes) : [nodes]).filter { $0.count >= shape.nodes }
  }

  /// Chooses nodes in the fewest racks, the first ones of each. `nil`: there are too few.
  ///
  /// The last members go to the rack with the fewest nodes that suffice (best fit), so that others stay whole.
  func inFewestRacks(among nodes: [Int], for shape: Shape) -> [Int]? {
    guard nodes.count >= shape.nodes else { return nil }
    var (groups, chosen) = (groupedByRack(nodes).sorted { $0.count < $1.count }, [Int]())
    while true {
      let missingCount = shape.nodes - chosen.count
      if let group = groups.first(where: { $0.count >= missingCount }) {
        return chosen + group.prefix(missingCount)
      }
      guard !shape.sameRack, let largest = groups.popLast() else { return nil }
      chosen += largest
    }
  }

  /// Parts of a list of nodes that have `count` of them in the fewest racks. Empty: all its racks are needed.
  ///
  /// With several racks in a part, only neighbours in size are combined.
  func compactSets<Item>(of items: [Item], count: Int, node: (Item) -> Int) -> [[Item]] {
    let groups = Dictionary(grouping: items) { rows[node($0)].rack }.sorted {
      ($1.value.count, $0.key) < ($0.value.count, $1.key)
    }
    var (rackCount, sum) = (0, 0)
    for group in groups where sum < count { (rackCount, sum) = (rackCount + 1, sum + group.value.count) }
    guard rackCount < groups.count else { return [] }
    return (0...groups.count - rackCount).map { groups[$0..<$0 + rackCount].flatMap { $0.value } }.filter {
      $0.count >= count
    }
  }

  func rackCount(of nodes: [Int]) -> Int { Set(nodes.map { rows[$0].rack }).count }

  /// The nodes of each rack. Racks are in the order of their first nodes.
  private func groupedByRack(_ nodes: [Int]) -> [[Int]] {
    var (groups, groupIndices) = ([[Int]](), [RackNumber: Int]())
    for node in nodes {
      let index = groupIndices[rows[node].rack] ?? groups.count
      if index == groups.count {
        groupIndices[rows[node].rack] = index
        groups.append([])
      }
      groups[index].append(node)
    }
    return groups
  }
}
