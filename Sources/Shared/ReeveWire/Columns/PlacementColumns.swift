import FoundationEssentials
import ReeveModel

extension Reeve_V1_PlacementColumns {
  /// Encodes the placement of each row. Columns are empty if all their values are unknown.
  init<Row>(_ rows: [Row], _ placement: (Row) -> PlacementReason) {
    self.init()
    causes = Data(sparse(rows) { placement($0).cause.rawValue })
    choices = sparse(rows) { UInt32(placement($0).choices) }
    leadMillis = sparse(rows) { UInt32(placement($0).lead) }
  }

  var isNothing: Bool { causes.isEmpty && choices.isEmpty && leadMillis.isEmpty }

  /// Decodes the placements and calls `note` for each of the `count` rows.
  func read(_ field: String, count: Int, _ note: (Int, PlacementReason) -> Void) throws(WireError) {
    try part(field) { () throws(WireError) in
      try check("causes", sparse: causes.count, is: count)
      try check("choices", sparse: choices.count, is: count)
      try check("lead_millis", sparse: leadMillis.count, is: count)
      try check("choices", choices, bits: UInt16.bitWidth)
      try check("lead_millis", leadMillis, bits: UInt16.bitWidth)
      guard !isNothing else { return }
      let causes = [UInt8](causes)
      let choices = choices
      let leads = leadMillis
      for i in 0..<count {
        // A newer version may have sent a cause that this one doesn't know.
        let cause = PlacementReason.Cause(rawValue: entry(i, of: causes)) ?? .unknown
        let leadMillis = UInt16(entry(i, of: leads))
        note(i, PlacementReason(cause, choices: Int(entry(i, of: choices)), lead: leadMillis))
      }
    }
  }
}

extension Reeve_V1_PastAttempt {
  init(_ earlierAttempt: PastAttempt) {
    self.init()
    attempt = earlierAttempt.attempt.rawValue
    node = earlierAttempt.node.rawValue
    rack = earlierAttempt.rack.rawValue
    cause = UInt32(earlierAttempt.placement.cause.rawValue)
    choices = UInt32(earlierAttempt.placement.choices)
    leadMillis = UInt32(earlierAttempt.placement.lead)
    startedMicros = earlierAttempt.started.microseconds
    endedMicros = earlierAttempt.ended.microseconds
    reason = UInt32(earlierAttempt.reason.rawValue)
    status = earlierAttempt.status
    if let imageUse = earlierAttempt.image { image = Reeve_V1_ImageUse(imageUse) }
  }
}

extension PastAttempt {
  init(wire: Reeve_V1_PastAttempt) throws(WireError) {
    try check("choices", [wire.choices], bits: UInt16.bitWidth)
    try check("lead_millis", [wire.leadMillis], bits: UInt16.bitWidth)
    self.init(
      attempt: AttemptID(wire.attempt),
      node: NodeNumber(wire.node),
      rack: RackNumber(wire.rack),
      placement: PlacementReason(
        UInt8(exactly: wire.cause).flatMap { PlacementReason.Cause(rawValue: $0) } ?? .unknown,
        choices: Int(wire.choices),
        lead: UInt16(wire.leadMillis)
      ),
      started: try WallTime("started_micros", wire: wire.startedMicros),
      ended: try WallTime("ended_micros", wire: wire.endedMicros),
      reason: try FailureReason("reason", number: wire.reason),
      status: wire.status
    )
    if wire.hasImage { image = ImageUse(wire: wire.image) }
  }
}
