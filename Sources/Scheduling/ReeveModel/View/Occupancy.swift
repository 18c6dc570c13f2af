/// How full a node is, or a sum of nodes. All views take their amounts from it.
package struct Occupancy: Hashable, Sendable {
  package private(set) var total = ResourceSet.zero
  package private(set) var free = ResourceSet.zero
  /// Bytes that are neither free nor reserved, because files occupy them.
  private var unusableDisk: Int64 = 0

  package init() {}

  package init(reserved: ResourceSet, of total: ResourceSet) {
    self.total = total
    free = total - reserved
  }

  package init(_ node: NodeStatus, usableDisk: Int64 = .max) {
    total = ResourceSet(node.total, node.units)
    free = ResourceSet(node.free)
    for unit in node.units { free[unit.name] = node.freeMillis(of: unit.name) }
    unusableDisk = max(0, node.total.disk - max(usableDisk, node.free.disk, 0))
  }

  /// The resources that tasks hold.
  package var reserved: ResourceSet { total - free - ResourceSet(Resources(disk: unusableDisk)) }

  package static func += (sum: inout Occupancy, other: Occupancy) {
    sum.total += other.total
    sum.free += other.free
    sum.unusableDisk = sum.unusableDisk.saturatingAdd(other.unusableDisk)
  }
}
