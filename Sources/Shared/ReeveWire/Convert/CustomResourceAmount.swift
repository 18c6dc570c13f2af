import ReeveModel

extension Reeve_V1_Units {
  init(_ units: CustomResourceAmount) {
    self.init()
    name = units.name
    count = units.count
    ids = units.ids
    if units.isFraction { fractionMillis = UInt32(clamping: units.millisPerUnit) }
  }
}

extension CustomResourceAmount {
  /// Decodes what a node or a pool offers.
  init(wire: Reeve_V1_Units) throws(WireError) {
    guard wire.fractionMillis == 0 else {
      throw WireError("fraction_millis", "found \(wire.fractionMillis), but a node offers only whole units")
    }
    try self.init(ofTask: wire)
  }

  /// Checks only sizes. The scheduler checks whether the name is valid and any node has the resource.
  init(ofTask wire: Reeve_V1_Units) throws(WireError) {
    self.init(wire.name, try check("count", wire.count, in: Limits.nodeFreeAmounts))
    guard wire.ids.isEmpty || wire.ids.count == wire.count else {
      throw WireError("ids", "found \(wire.ids.count) IDs for \(wire.count) units")
    }
    ids = wire.ids
    guard wire.fractionMillis > 0 else { return }
    millisPerUnit = Int64(wire.fractionMillis)
    guard isFraction, hasValidFraction else {
      throw WireError(
        "fraction_millis",
        "found \(millisPerUnit) for \(count) of \(name.quoted); use 1 to 999 for one GPU"
      )
    }
  }
}
