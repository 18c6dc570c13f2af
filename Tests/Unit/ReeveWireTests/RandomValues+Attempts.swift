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

  mutating func attemptMetadata() -> AttemptMetadata {
    let template = template()
    var metadata = AttemptMetadata(
      task: task(),
      node: node(),
      resources: template.resources,
      memoryMax: some { $0.amount() },
      units: list { $0.taskUnits() },
      isExclusive: bool(),
      antiAffinity: word(),
      timeLimit: template.timeLimit,
      grace: template.grace,
      warning: template.warning,
      hasData: bool(),
      checkpoint: template.checkpoint,
      outputFiles: template.outputFiles,
      name: name()
    )
    metadata.hasMemoryLimit = bool()
    metadata.user = word()
    metadata.image = pastAttempt().image
    metadata.engineUser = some { $0.u32() }
    metadata.locality = some { $0.locality() }
    return metadata
  }
}
