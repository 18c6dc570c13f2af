package import ReeveModel
import SwiftProtobuf

extension Reeve_V1_AttemptMetadata {
  package init(_ metadata: AttemptMetadata) {
    self.init()
    task = metadata.task.rawValue
    node = metadata.node.rawValue
    name = metadata.name
    resources = Reeve_V1_Resources(metadata.resources)
    if let bytes = metadata.memoryMax { memoryMax = bytes }
    limitsMemory = metadata.hasMemoryLimit
    units = metadata.units.map { Reeve_V1_Units($0) }
    exclusive = metadata.isExclusive
    antiAffinity = metadata.antiAffinity
    timeLimitMicros = metadata.timeLimit?.microseconds ?? 0
    graceMicros = metadata.grace.microseconds
    if let warning = metadata.warning { self.warning = Reeve_V1_TimeWarning(warning) }
    usesData = metadata.hasData
    if let rank = metadata.memberRank { memberRank = UInt32(clamping: rank) }
    usesStepServer = metadata.hasStepServer
    if let rule = metadata.checkpoint { checkpoint = Reeve_V1_CheckpointRule(rule) }
    if metadata.outputFiles != .none { outputFiles = Reeve_V1_OutputFiles(metadata.outputFiles) }
    user = metadata.user
    if let imageUse = metadata.image { image = Reeve_V1_ImageUse(imageUse) }
    if let counts = metadata.locality { locality = Reeve_V1_LocalityCounts(counts) }
    userID = metadata.userID
  }
}

extension AttemptMetadata {
  package init(wire: Reeve_V1_AttemptMetadata) throws(WireError) {
    self.init(
      task: TaskNumber(wire.task),
      node: NodeNumber(wire.node),
      resources: try Resources("resources", wire: wire.resources, in: Limits.amounts),
      memoryMax: wire.hasMemoryMax ? wire.memoryMax : nil,
      units: try parts("units", wire.units, CustomResourceAmount.init(ofTask:)),
      isExclusive: wire.exclusive,
      antiAffinity: wire.antiAffinity,
      timeLimit: try TimeSpan.limit("time_limit_micros", wire: wire.timeLimitMicros),
      grace: try TimeSpan("grace_micros", wire: wire.graceMicros),
      warning: wire.hasWarning ? try TimeWarning(wire: wire.warning) : nil,
      hasData: wire.usesData,
      checkpoint: wire.hasCheckpoint ? try CheckpointRule(wire: wire.checkpoint) : nil,
      outputFiles: OutputFiles(wire: wire.outputFiles),
      name: wire.name
    )
    hasMemoryLimit = wire.limitsMemory
    if wire.hasMemberRank { memberRank = Int(wire.memberRank) }
    hasStepServer = wire.usesStepServer
    user = wire.user
    if wire.hasImage { image = ImageUse(wire: wire.image) }
    if wire.hasLocality { locality = try LocalityCounts("locality", wire: wire.locality) }
    userID = wire.userID
  }

  /// The bytes that the supervisor stores. Encoding fails only for a message of more than 2 GiB.
  package var bytes: [UInt8] { (try? Reeve_V1_AttemptMetadata(self).serializedBytes()) ?? [] }

  /// Decodes the metadata. `nil`: no agent has written these bytes.
  package init?(bytes: [UInt8]) {
    guard !bytes.isEmpty else { return nil }
    try? self.init(wire: Reeve_V1_AttemptMetadata(serializedBytes: bytes))
  }
}
