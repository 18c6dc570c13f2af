/// The data about an attempt that a restarted agent needs. The supervisor stores it with the process, as
/// bytes.
package struct AttemptMetadata: Equatable, Sendable {
  package var task: TaskNumber
  package var node: NodeNumber
  package var resources: Resources
  /// The maximum memory to which the attempt may grow, in bytes. `nil`: it can't grow, or memory isn't
  /// limited.
  package var memoryMax: Int64?
  /// Whether the requested memory is also the attempt's limit.
  package var hasMemoryLimit = false
  /// The custom resources of the attempt.
  package var units: [CustomResourceAmount]
  package var isExclusive: Bool
  /// The anti-affinity group. Attempts of one group run on different nodes.
  package var antiAffinity: String
  package var timeLimit: TimeSpan?
  package var grace: TimeSpan
  package var warning: TimeWarning?
  /// Whether the task reads or writes data. The attempt's manifest lists the files.
  package var hasData: Bool
  /// `nil`: the attempt has no inputs.
  package var locality: LocalityCounts?
  package var checkpoint: CheckpointRule?
  /// The files for the output, without placeholders. Relative paths start at the sandbox.
  package var outputFiles: OutputFiles
  /// The rank of the node in its gang. `nil`: the task has one node.
  package var memberRank: Int?
  /// Whether the step server runs in place of the command.
  package var hasStepServer = false
  /// The name `JOB/TASK`, under which the attempt's files are kept.
  package var name: String
  /// The name of the account with which the attempt runs. Empty: that of the agent.
  package var user = ""
  /// The ID of this account.
  package var userID: UInt32 = 0
  /// `nil`: the attempt has no driver.
  package var image: ImageUse?
  /// The directory that the task has requested, for messages. It isn't stored. `nil`: unknown, or the
  /// sandbox.
  package var directory: String?
  /// The first process of the attempt. It isn't stored. `nil`: it hasn't started.
  package var pid: Int32?
  /// The processors to which the attempt is pinned. They aren't stored. Empty: the kernel chooses.
  package var processors: [Int] = []

  package var job: JobID { JobID(String(name.prefix { $0 != "/" })) }

  /// Whether the agent has to process files after the end of the attempt.
  package var hasFiles: Bool { hasData || checkpoint != nil }

  package init(
    task: TaskNumber,
    node: NodeNumber,
    resources: Resources,
    memoryMax: Int64? = nil,
    units: [CustomResourceAmount] = [],
    isExclusive: Bool = false,
    antiAffinity: String = "",
    timeLimit: TimeSpan?,
    grace: TimeSpan,
    warning: TimeWarning?,
    hasData: Bool = false,
    checkpoint: CheckpointRule? = nil,
    outputFiles: OutputFiles = .none,
    name: String
  ) {
    self.task = task
    self.node = node
    self.resources = resources
    self.memoryMax = memoryMax
    self.units = units
    self.isExclusive = isExclusive
    self.antiAffinity = antiAffinity
    self.timeLimit = timeLimit
    self.grace = grace
    self.warning = warning
    self.hasData = hasData
    self.checkpoint = checkpoint
    self.outputFiles = outputFiles
    self.name = name
  }
}
