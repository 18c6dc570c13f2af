package import ReeveAPI
import ReeveJobFile
package import ReeveModel
import SwiftProtobuf

// Reads the settings of a `TaskSpec` by the rules of job files. Errors name fields within that message.
extension TaskTemplate {
  /// Overrides the settings that the message sets. Its ID, command, array and dependencies aren't read.
  ///
  /// Only values that the model can't represent are rejected. `validate(at:)` checks the other rules.
  package mutating func apply(_ spec: Reeve_Api_V1_TaskSpec) throws(Refusal) {
    try applyResources(spec)
    try applyTimes(spec)
    try applyFailures(spec)
    try applyPlacement(spec)
    try applyFiles(spec)
    container = try ContainerSettings(spec).container(over: container)
    if spec.hasPriority { priority = spec.priority }
    if spec.hasUmask { umask = try Self.checkedUmask(spec.umask, field: "umask") }
    Self.merge(spec.env, into: &environment)
    Self.merge(spec.inheritedEnv, into: &inheritedEnvironment)
    add(secrets: spec.secrets)
    Self.merge(spec.labels, into: &labels)
  }

  static func checkedUmask(_ umask: Int32, field: String) throws(Refusal) -> UInt32 {
    UInt32(try Refusal.check(umask, in: 0...Int32(umaskMax), field: field))
  }

  private static func merge(_ overrides: [String: String], into variables: inout [Variable]) {
    if !overrides.isEmpty {
      variables = [Variable](variables.byName.merging(overrides) { _, overrides in overrides })
    }
  }

  private mutating func applyResources(_ spec: Reeve_Api_V1_TaskSpec) throws(Refusal) {
    if spec.hasCpus { resources.cpuMillis = try Quantity.cpuMillis(cpus: spec.cpus, field: "cpus") }
    if spec.hasMemoryBytes {
      resources.memory = try Refusal.check(spec.memoryBytes, in: Limits.amounts, field: "memory_bytes")
      memoryLimit = spec.memoryBytes > 0 ? spec.memoryBytes : nil
      memoryMax = nil
    }
    if spec.hasMaxMemoryBytes {
      guard spec.hasMemoryBytes else {
        throw .missing("memory_bytes", hint: "max_memory_bytes needs the amount that the task starts with")
      }
      memoryMax = try Refusal.check(spec.maxMemoryBytes, in: Limits.amounts, field: "max_memory_bytes")
    }
    if spec.hasDiskBytes {
      resources.disk = try Refusal.check(spec.diskBytes, in: Limits.amounts, field: "disk_bytes")
    }
    if !spec.customResources.isEmpty {
      placement.units = spec.customResources.map { CustomResourceAmount($0.key, $0.value) }.inOrder
    }
    guard spec.hasGpus else { return }
    guard spec.customResources[CustomResourceAmount.gpuName] == nil else {
      throw Refusal(.invalid, field: "gpus", "custom_resources also has \"gpu\"", hint: "remove one of them")
    }
    placement.units.setGPUs(try CustomResourceAmount.gpus("\(spec.gpus)", field: "gpus"))
  }

  private mutating func applyTimes(_ spec: Reeve_Api_V1_TaskSpec) throws(Refusal) {
    if spec.hasTimeLimit { timeLimit = try TimeSpan(spec.timeLimit, field: "time_limit") }
    if spec.hasWarning { warning = try TimeWarning(spec.warning, field: "warning") }
    if spec.hasGracePeriod { grace = try TimeSpan(spec.gracePeriod, field: "grace_period") }
    if spec.hasDeadline { deadline = try TimeSpan(spec.deadline, field: "deadline") }
    if spec.hasBeginTime {
      let time = try WallTime(spec.beginTime, field: "begin_time")
      guard time.microseconds - BeginTime.currentTime().microseconds <= Limits.timeLimit.microseconds else {
        throw Refusal(.invalid, field: "begin_time", "the begin time is more than ten years away")
      }
      // The journal has no times before 1970, and they delay nothing.
      beginTime = time > .none ? time : nil
    }
  }

  private mutating func applyFailures(_ spec: Reeve_Api_V1_TaskSpec) throws(Refusal) {
    if spec.hasRetry { retry = try RetryRule(spec.retry) }
    if spec.hasCheckpoint { checkpoint = try CheckpointRule(spec.checkpoint) }
    switch spec.onNodeLoss {
    case .unspecified: break
    case .requeue: onNodeLoss = .requeue
    case .wait: onNodeLoss = .wait
    case .fail: onNodeLoss = .fail
    case .UNRECOGNIZED: throw .invalidEnum(spec.onNodeLoss, field: "on_node_loss")
    }
  }

  private mutating func applyPlacement(_ spec: Reeve_Api_V1_TaskSpec) throws(Refusal) {
    if !spec.prefer.isEmpty { preferences = spec.prefer.map { AttributeConstraint($0) }.normalised }
    if !spec.constraints.isEmpty {
      let constrainedAttributes = Set(spec.constraints.map(\.attribute))
      let otherConstraints = constraints.filter { !constrainedAttributes.contains($0.attribute) }
      constraints = (otherConstraints + spec.constraints.map { AttributeConstraint($0) }).normalised
    }
    switch spec.placement {
    case .unspecified: break
    case .pack: placement.rule = .pack
    case .spread: placement.rule = .spread
    case .UNRECOGNIZED: throw .invalidEnum(spec.placement, field: "placement")
    }
    if spec.hasNodes { nodes = try Refusal.check(Int(spec.nodes), in: 1...Limits.gangNodes, field: "nodes") }
    if spec.hasSameRack { sameRack = spec.sameRack }
    if spec.hasPerNode {
      let ranks = try Refusal.check(Int(spec.perNode), in: 0...Limits.ranksPerNode, field: "per_node")
      ranksPerNode = ranks > 0 ? ranks : nil
    }
    if spec.hasExclusive { placement.isExclusive = spec.exclusive }
    if spec.hasApart { placement.antiAffinity = spec.apart }
    switch spec.apartBy {
    case .unspecified: break
    case .node: placement.antiAffinityDomain = .node
    case .rack: placement.antiAffinityDomain = .rack
    case .UNRECOGNIZED: throw .invalidEnum(spec.apartBy, field: "apart_by")
    }
  }

  private mutating func applyFiles(_ spec: Reeve_Api_V1_TaskSpec) throws(Refusal) {
    if spec.hasDirectory { directory = spec.directory.isEmpty ? nil : spec.directory }
    if spec.streamStdin {
      guard !spec.hasStdin else { throw .mutuallyExclusive("stream_stdin", and: "stdin") }
      standardInput = .stream
    } else if spec.hasStreamStdin, standardInput == .stream {
      standardInput = .empty
    }
    if spec.hasStdin { standardInput = TaskInput([UInt8](spec.stdin)) }
    if spec.hasStdoutPath { outputFiles.stdout = spec.stdoutPath }
    if spec.hasStderrPath { outputFiles.stderr = spec.stderrPath }
    if spec.hasAppendOutput { outputFiles.appends = spec.appendOutput }
    if !spec.inputs.isEmpty {
      inputs = spec.inputs.map(DeclaredPath.file) + inputs.filter { DataName.isUpload($0) }
    }
    if !spec.uploads.isEmpty { add(uploads: try DataName.uploads(spec.uploads, field: "uploads")) }
    if !spec.outputs.isEmpty { outputs = spec.outputs.map(DeclaredPath.file) }
  }

  /// Adds the names of uploaded archives to the inputs, unless the task has them.
  mutating func add(uploads: [String]) {
    var knownInputs = Set(inputs)
    inputs += uploads.filter { knownInputs.insert($0).inserted }
  }
}

extension RetryRule {
  fileprivate init(_ policy: Reeve_Api_V1_RetryPolicy) throws(Refusal) {
    self.init(
      limit: UInt16(try Refusal.check(policy.limit, in: 0...Int32(Limits.retries), field: "retry.limit"))
    )
    if policy.hasDelay { delay = try TimeSpan(policy.delay, field: "retry.delay") }
    for code in policy.exitCodes {
      exitCodes.append(UInt8(try Refusal.check(code, in: 0...255, field: "retry.exit_codes")))
    }
    for reason in policy.reasons { reasons.append(try FailureReason(reason, field: "retry.reasons")) }
  }
}

extension TimeWarning {
  fileprivate init(_ warning: Reeve_Api_V1_SignalWarning, field: String) throws(Refusal) {
    guard let parsed = TimeWarning(signalName: warning.signal) else {
      throw Refusal(
        .invalid,
        field: "\(field).signal",
        "invalid signal \(warning.signal.quoted)",
        hint: "use one of \(Self.signals.map(\.name).joined(separator: ", "))"
      )
    }
    guard warning.hasLeadTime else { throw .missing("\(field).lead_time") }
    self = parsed
    before = try TimeSpan(warning.leadTime, field: "\(field).lead_time")
  }
}

extension CheckpointRule {
  fileprivate init(_ policy: Reeve_Api_V1_CheckpointPolicy) throws(Refusal) {
    guard !policy.directory.isEmpty else { throw .missing("checkpoint.directory") }
    self.init(directory: DeclaredPath.directory(policy.directory))
    if policy.hasInterval { interval = try TimeSpan(policy.interval, field: "checkpoint.interval") }
    if policy.hasWarning { warning = try TimeWarning(policy.warning, field: "checkpoint.warning") }
  }
}
