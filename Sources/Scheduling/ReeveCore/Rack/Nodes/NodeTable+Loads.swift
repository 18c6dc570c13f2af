import HeapModule
import ReeveModel

// Computes the loads that more tasks would cause. The master uses them to spread tasks over racks.
extension NodeTable {
  /// Maximum number of loads per shape. A master sends about as many tasks between two offers.
  private static let loadsMax = 64

  private struct NodeLoad: Comparable {
    /// Load with the added tasks, in thousandths.
    var load: Int
    var node: Int
    var added: Int
    static func < (a: NodeLoad, b: NodeLoad) -> Bool { (a.load, a.node) < (b.load, b.node) }
  }

  func spreads(_ shape: RackShape) -> Bool {
    shape.constraints == .none ? rule == .spread : rule(for: shape) == .spread
  }

  /// Loads of the nodes that the next tasks of a shape go to, in thousandths.
  ///
  /// Each load includes the added task. The lowest load comes first.
  package func loads(with shape: RackShape) -> [Int] {
    func load(_ node: Int, _ added: Int) -> NodeLoad {
      NodeLoad(load: rooms[node].load(with: shape.resources * added), node: node, added: added)
    }
    var next = Heap(
      rooms.indices.lazy.filter { rooms[$0].isOpen && fits(shape, on: $0) > 0 }.map { load($0, 1) }
    )
    var loads: [Int] = []
    while loads.count < Self.loadsMax, let least = next.popMin() {
      loads.append(least.load)
      if least.added < fits(shape, on: least.node) { next.insert(load(least.node, least.added + 1)) }
    }
    return loads
  }
}

extension NodeCapacity {
  /// The score of `LeastLoaded` in thousandths.
  fileprivate func load(with more: Resources) -> Int {
    Int(scale.squaredLength(of: total - free + more) * 1_000)
  }
}
