import ReeveCore
import ReeveModel

/// A rule that chooses a node for a task.
struct PackingRule: Sendable {
  /// The name in figures.
  var name: String
  private var choice: Choice

  private enum Choice: Sendable {
    /// A rule that racks use.
    case own(PlacementRule)
    /// Chooses the node with the lowest score.
    case least(@Sendable (NodeCapacity, Resources) -> Double)
  }

  /// The rules of racks, their alternatives, and first fit as the baseline.
  ///
  /// `weights`: the inverse of the mean request for each resource.
  static func all(weights: Shares) -> [PackingRule] {
    [
      PackingRule(name: "first_fit", choice: .least { _, _ in 0 }),
      PackingRule(name: "least_volume", choice: .own(.pack)),
      // This rule leaves the shortest vector. See Panigrahy et al., "Heuristics for Vector Bin Packing"
      // (2011).
      PackingRule(
        name: "shortest",
        choice: .least { room, need in room.scale.squaredLength(of: room.free - need) }
      ),
      // This rule from the same paper maximises the dot product of requested and free resources.
      PackingRule(
        name: "dot_product",
        choice: .least { room, need in -weights.sum(of: need, room.free) }
      ),
      // This rule uses the dot product relative to each node. See Grandl et al., "Multi-Resource Packing for
      // Cluster Schedulers" (SIGCOMM 2014).
      PackingRule(
        name: "alignment",
        choice: .least { room, need in -room.scale.sum(of: need, room.free) }
      ),
      PackingRule(name: "spread", choice: .own(.spread)),
    ]
  }

  /// The index of the chosen node. `nil`: `need` fits on no node.
  func bestNode(for need: Resources, in rooms: inout CapacityIndex) -> Int? {
    let score: @Sendable (NodeCapacity, Resources) -> Double
    switch choice {
    case .own(let rule): return rooms.bestNode(for: need, by: rule)
    case .least(let of): score = of
    }
    var best: (node: Int, score: Double)?
    for node in rooms.indices where need.fits(in: rooms[node].free) {
      let score = score(rooms[node], need)
      if best.map({ score < $0.score }) ?? true { best = (node, score) }
    }
    return best?.node
  }
}

extension Shares {
  /// The dot product of two amounts, weighted by these shares.
  func sum(of a: Resources, _ b: Resources) -> Double {
    let cpu = Double(a.cpuMillis) * cpu * (Double(b.cpuMillis) * cpu)
    let memory = Double(a.memory) * memory * (Double(b.memory) * memory)
    let disk = Double(a.disk) * disk * (Double(b.disk) * disk)
    return cpu + memory + disk
  }
}
