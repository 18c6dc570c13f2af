import ReeveModel

/// A rule that chooses one of the nodes on which a task fits.
protocol Ranking {
  /// The node with the lowest score is chosen.
  static func score(of room: NodeCapacity, for need: Resources) -> Double
  /// A lower bound for the scores of open nodes in a block, which holds despite rounding.
  static func bound(of block: RoomBlock, for need: Resources) -> Double
}

/// Packs tightly: chooses the node with the smallest volume of leftover resources.
///
/// The volume is the product of the leftover CPU, memory and disk, each as a share of the node's total. This
/// greedy rule is similar to those of Panigrahy, Talwar, Uyeda and Wieder, "Heuristics for Vector Bin
/// Packing" (2011). Shares are normalised by node as in Grandl et al., "Multi-Resource Packing for Cluster
/// Schedulers" (SIGCOMM 2014, §3.2).
///
/// A length would hardly distinguish a node that has used up one resource from a node that has some of each.
/// A volume prefers to fill one node completely and leaves others free.
///
/// The chosen node stays the best for the next task of the same shape as long as it fits, because placement
/// reduces only this node's leftover. The caller can therefore fill the node without asking again.
enum BestFit: Ranking {
  static func score(of room: NodeCapacity, for need: Resources) -> Double {
    room.scale.volume(of: room.free - need)
  }

  static func bound(of block: RoomBlock, for need: Resources) -> Double {
    block.leastScale.volume(of: (block.leastFree - need).orZero)
  }
}

/// Spreads: chooses the node with the lowest load after placement.
///
/// The load is the length of a vector: the used CPU, memory and disk, each as a share of the node's total.
enum LeastLoaded: Ranking {
  static func score(of room: NodeCapacity, for need: Resources) -> Double {
    room.scale.squaredLength(of: room.total - room.free + need)
  }

  static func bound(of block: RoomBlock, for need: Resources) -> Double {
    block.leastScale.squaredLength(of: block.leastUsed + need)
  }
}
