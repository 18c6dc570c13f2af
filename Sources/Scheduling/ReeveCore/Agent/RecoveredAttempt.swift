package import ReeveModel

/// An attempt that the supervisor still runs after a restart of the agent.
package struct RecoveredAttempt: Hashable, Sendable {
  package var start: TaskStart
  package var resources: Resources
  /// The memory to which the attempt may grow, in bytes. `nil`: no more than requested.
  package var memoryMax: Int64?
  /// The custom resources that the attempt got.
  package var units: [CustomResourceAmount]
  package var isExclusive: Bool
  /// Attempts with the same name are kept apart.
  package var antiAffinity: String
  package var timeLimit: TimeSpan?
  package var grace: TimeSpan
  package var warning: TimeWarning?
  package var checkpoint: CheckpointRule?
  /// The reason of a recorded kill command. `none`: there was no command.
  package var kill: FailureReason
  /// `nil`: the attempt has no driver.
  package var image: ImageUse?
  /// The rank of the node in its gang. `nil`: the task has one node.
  package var memberRank: Int?

  package init(
    start: TaskStart,
    memberRank: Int? = nil,
    resources: Resources,
    memoryMax: Int64? = nil,
    units: [CustomResourceAmount] = [],
    isExclusive: Bool = false,
    antiAffinity: String = "",
    timeLimit: TimeSpan? = nil,
    grace: TimeSpan = TaskTemplate.defaultGrace,
    warning: TimeWarning? = nil,
    checkpoint: CheckpointRule? = nil,
    kill: FailureReason = .none,
    image: ImageUse? = nil
  ) {
    self.start = start
    self.memberRank = memberRank
    self.resources = resources
    self.memoryMax = memoryMax
    self.units = units
    self.isExclusive = isExclusive
    self.antiAffinity = antiAffinity
    self.timeLimit = timeLimit
    self.grace = grace
    self.warning = warning
    self.checkpoint = checkpoint
    self.kill = kill
    self.image = image
  }
}
