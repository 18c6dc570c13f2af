import ReeveModel

extension Reeve_V1_Units {
  init(_ units: CustomResourceAmount) {
    self.init()
    name = units.name
    count = units.count
    ids = units.ids
  }
}

extension CustomResourceAmount {
  /// Checks only sizes. The scheduler checks whether the name is valid and any node has the resource.
  init(wire: Reeve_V1_Units) throws(WireError) {
    self.init(wire.name, try check("count", wire.count, in: Limits.nodeFreeAmounts))
    guard wire.ids.isEmpty || wire.ids.count == wire.count else {
      throw WireError("ids", "found \(wire.ids.count) IDs for \(wire.count) units")
    }
    ids = wire.ids
  }
}
