import ReeveModel

// Attempts and the reasons for their placement.
extension RandomValues {
  mutating func placement() -> PlacementReason {
    PlacementReason(
      one(of: PlacementReason.Cause.allCases),
      choices: Int(bits(16)),
      lead: UInt16(bits(16))
    )
  }

  mutating func pastAttempt() -> PastAttempt {
    var past = PastAttempt(
      attempt: attempt(),
      node: node(),
      rack: rack(),
      placement: placement(),
      started: wall(),
      ended: wall(),
      reason: reason(),
      status: i32()
    )
    past.image = some { ImageUse(driver: "driver-\($0.bits(8))", digest: "sha256:\($0.bits(32))") }
    return past
  }

  mutating func attemptView() -> AttemptView {
    var view = AttemptView(pastAttempt(), node: word(), rack: word())
    view.isOver = bool()
    view.assigned = WallTime(microseconds: amount())
    return view
  }
}
