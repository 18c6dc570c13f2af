import ReeveModel

// Divides the members of a gang among racks.
extension OfferedNodes {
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
