/// The result of an attempt, as reported by its node.
package struct TaskEnd: Hashable, Sendable {
  package var attempt: AttemptID
  package var task: TaskNumber
  package var node: NodeNumber
  /// `.none`: success.
  package var reason: FailureReason
  /// The exit code, or the negated signal number.
  package var status: Int32
  /// The files of the attempt are durable when the node has synced this epoch.
  package var epoch = WriteEpoch.none
  package var started: WallTime
  package var ended: WallTime
  package var usage: Usage
  /// Number of earlier attempts. Set by the master.
  package var earlier: UInt16 = 0
  /// The task that preempted this one, if known. Set by the master.
  package var preemptor = TaskNumber(0)
  /// Step of `TaskTemplate.memorySteps` for the retry after running out of memory, counted from 1.
  ///
  /// 0: unchanged. Set by the master.
  package var memoryStep: UInt8 = 0
  /// Why the rack chose this node. Set by the master from the rack's report.
  package var placement = PlacementReason.unknown
  /// Details of attempts with failures, inputs or outputs. `nil` for others, which saves an allocation.
  package var detail: Detail? {
    get { if case .kept(let detail) = details { detail } else { nil } }
    set { details = newValue.map { BoxedDetails.kept($0) } ?? .none }
  }
  private var details: BoxedDetails

  /// Boxed details. Most ends have none, and are copied a dozen times.
  ///
  /// The type isn't private because Swift prints private types with an address. Traces would then differ
  /// between processes.
  indirect enum BoxedDetails: Hashable, Sendable {
    case none
    case kept(Detail)
  }

  /// The source of the inputs. It is part of the details, so that other attempts don't pay for it.
  package var locality: LocalityCounts? {
    get { detail?.locality }
    set {
      guard newValue != locality else { return }
      var newDetail = detail ?? Detail()
      newDetail.locality = newValue
      detail = newDetail == Detail() ? nil : newDetail
    }
  }

  /// See `Detail.isRefusal`.
  package var isRefusal: Bool { reason == .couldNotStart && detail?.isRefusal == true }

  /// See `Detail.exceedsLosses`.
  package var exceedsLosses: Bool {
    get { detail?.exceedsLosses ?? false }
    set {
      guard newValue != exceedsLosses else { return }
      var newDetail = detail ?? Detail()
      newDetail.exceedsLosses = newValue
      detail = newDetail == Detail() ? nil : newDetail
    }
  }

  /// Whether the attempt was evicted or lost with its node, and its task is requeued without using a retry.
  package func isRequeued(under template: TaskTemplate) -> Bool {
    template.mayRunAgain && (reason.isEviction || reason.isNodeLoss && !exceedsLosses)
  }

  /// Replaces the result by the reason of an earlier kill command. Its files are dropped, but users still see its values.
  package mutating func override(by killReason: FailureReason) {
    reason = killReason
    detail?.outputs.removeFiles()
    if detail == Detail() { detail = nil }
  }

  /// The run time by the node's clock.
  package var runTime: TimeSpan { TimeSpan(microseconds: ended.microseconds - started.microseconds) }

  /// Resource usage of the attempt's whole process tree, as counted by the kernel.
  package struct Usage: Hashable, Sendable {
    package var cpu: TimeSpan
    /// Bytes.
    package var memoryPeak: Int64
    package var readBytes: Int64
    package var writeBytes: Int64

    package init(
      cpu: TimeSpan = .zero,
      memoryPeak: Int64 = 0,
      readBytes: Int64 = 0,
      writeBytes: Int64 = 0
    ) {
      self.cpu = cpu
      self.memoryPeak = memoryPeak
      self.readBytes = readBytes
      self.writeBytes = writeBytes
    }
  }

  package struct Detail: Hashable, Sendable {
    package var message: String
    /// At most the last 4 KiB.
    package var stdoutTail: [UInt8]
    package var stderrTail: [UInt8]
    /// The last `PastAttempt.rememberedMax` attempts of the task, oldest first. Set by the master.
    package var pastAttempts: [PastAttempt]
    /// Outputs for other tasks. Only successful attempts have them.
    package var outputs: TaskOutputs
    /// `nil`: the attempt had no driver.
    package var image: ImageUse?
    /// `nil`: the attempt had no inputs, or never started.
    package var locality: LocalityCounts?
    /// The inputs from the task's own job that the node couldn't get.
    ///
    /// The master journals them only if they are made again. The attempt then uses no retry.
    package var missingInputs: [DataName] = []
    /// Stands for the content of the inputs from outside the job. 0: there were none, or the attempt failed.
    package var inputDigest: UInt64 = 0
    /// The results of a gang's members, by rank. Set by the master.
    package var members: [MemberResult] = []
    /// Whether a member ended with `nodeLost` only because its connection to another member broke.
    package var isDisconnected = false
    /// Whether the epilog still runs. The node then reports the end again, and the rack uses this one only if
    /// it loses the node first.
    package var awaitsEpilog = false
    /// Whether the node can't start the tasks of this user at present. The task then waits for a node again.
    package var isRefusal = false
    /// Whether the task has lost too many nodes, so that this loss counts as a failure. Set by the master.
    package var exceedsLosses = false
    /// `nil`: no GPUs were measured.
    package var gpuUse: GPUUse?

    package init(
      message: String = "",
      stdoutTail: [UInt8] = [],
      stderrTail: [UInt8] = [],
      pastAttempts: [PastAttempt] = [],
      outputs: TaskOutputs = TaskOutputs()
    ) {
      self.message = message
      self.stdoutTail = stdoutTail
      self.stderrTail = stderrTail
      self.pastAttempts = pastAttempts
      self.outputs = outputs
    }
  }

  package init(
    attempt: AttemptID,
    task: TaskNumber,
    node: NodeNumber = NodeNumber(0),
    reason: FailureReason = .none,
    status: Int32 = 0,
    started: WallTime = .none,
    ended: WallTime = .none,
    usage: Usage = Usage(),
    detail: Detail? = nil
  ) {
    self.attempt = attempt
    self.task = task
    self.node = node
    self.reason = reason
    self.status = status
    self.started = started
    self.ended = ended
    self.usage = usage
    details = detail.map { BoxedDetails.kept($0) } ?? .none
  }
}

/// The start of an attempt.
package struct TaskStart: Hashable, Sendable {
  package var attempt: AttemptID
  package var task: TaskNumber
  package var node: NodeNumber
  package var started: WallTime
  /// Why the rack chose this node. Set by the rack.
  package var placement: PlacementReason
  /// The custom resources with IDs, such as ports, that the agent has chosen.
  package var units: [CustomResourceAmount]

  package init(
    attempt: AttemptID,
    task: TaskNumber,
    node: NodeNumber,
    started: WallTime,
    placement: PlacementReason = .unknown,
    units: [CustomResourceAmount] = []
  ) {
    self.attempt = attempt
    self.task = task
    self.node = node
    self.started = started
    self.placement = placement
    self.units = units
  }
}

/// The IDs of an attempt and its task.
package struct TaskAttempt: Hashable, Sendable {
  package var attempt: AttemptID
  package var task: TaskNumber

  package init(attempt: AttemptID, task: TaskNumber) {
    self.attempt = attempt
    self.task = task
  }
}

/// Stops an attempt. Its result then has this reason, whatever the exit code.
package struct KillCommand: Hashable, Sendable {
  package var attempt: AttemptID
  package var reason: FailureReason

  package init(attempt: AttemptID, reason: FailureReason) {
    self.attempt = attempt
    self.reason = reason
  }
}
