import ReeveModel

extension Reeve_V1_PlacementRequest {
  init(_ request: PlacementRequest) {
    self.init()
    rule = request.rule.number
    units = request.units.map { Reeve_V1_Units($0) }
    exclusive = request.isExclusive
    apart = request.antiAffinity
    apartBy = UInt32(request.antiAffinityDomain.rawValue)
  }
}

extension PlacementRequest {
  init(wire: Reeve_V1_PlacementRequest) throws(WireError) {
    guard let domain = UInt8(exactly: wire.apartBy).flatMap(FailureDomain.init(rawValue:)) else {
      throw WireError("apart_by", "unknown value \(wire.apartBy)")
    }
    self.init(
      rule: try PlacementRule.numbered("rule", wire.rule),
      units: try parts("units", wire.units, CustomResourceAmount.init(ofTask:)),
      isExclusive: wire.exclusive,
      antiAffinity: wire.apart,
      antiAffinityDomain: domain
    )
  }

  /// Decodes a request. A missing field means that there are no requirements.
  init(_ field: String, wire: Reeve_V1_PlacementRequest) throws(WireError) {
    self = try part(field) { () throws(WireError) in try PlacementRequest(wire: wire) }
  }
}

extension PlacementRule? {
  /// The rule's number on the wire. 0: no rule.
  var number: UInt32 { map { UInt32($0.rawValue) + 1 } ?? 0 }
}

extension PlacementRule {
  /// Decodes a rule's number. `nil`: the number is 0.
  static func numbered(_ field: String, _ number: UInt32) throws(WireError) -> PlacementRule? {
    guard number > 0 else { return nil }
    guard let rule = UInt8(exactly: number - 1).flatMap(PlacementRule.init(rawValue:)) else {
      throw WireError(field, "unknown placement rule \(number)")
    }
    return rule
  }

  /// Decodes a rule's name, as users enter it.
  static func named(_ field: String, _ word: String) throws(WireError) -> PlacementRule {
    guard let rule = PlacementRule(word: word) else {
      throw WireError(field, "unknown placement rule \(word.quoted); use one of: \(PlacementRule.words)")
    }
    return rule
  }
}
