import Foundation
package import ReeveAPI
package import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_Task {
  /// Converts a task. Private data must have been redacted before.
  package init(_ view: TaskView, withSettings: Bool = false) {
    self.init()
    jobID = view.job.text
    taskID = view.name
    arrayValuePreview = view.shortValue
    if let index = view.index { arrayIndex = Int32(clamping: index) }
    state = Reeve_Api_V1_TaskState(view.state)
    pendingPhase = Reeve_Api_V1_PendingPhase(view)
    pendingReason = Reeve_Api_V1_PendingReason(view.pendingReason)
    held = view.isHeld
    reusedFrom = view.originName
    powerCut = view.isHitByPowerCut
    awaitsNode = view.awaitsNode
    reason = Reeve_Api_V1_FailureReason(view.reason)
    let exit = ExitReport(view)
    if let code = exit.code { exitCode = code }
    if let number = exit.signal { signal = number }
    node = view.node
    rack = view.rack
    nodeCount = Int32(clamping: view.nodes)
    if view.attempt != .none { attemptID = view.attempt.description }
    attemptCount = Int32(clamping: view.attempts)
    priority = view.priority
    resources = Reeve_Api_V1_Resources(view.resources)
    if !view.labels.isEmpty { labels = view.labels.byName }
    createTime = Google_Protobuf_Timestamp(view.submitted)
    if view.started != .none { startTime = Google_Protobuf_Timestamp(view.started) }
    if view.ended != .none { endTime = Google_Protobuf_Timestamp(view.ended) }
    if view.usage != TaskEnd.Usage() { usage = Reeve_Api_V1_TaskUsage(view.usage) }
    if let use = view.gpuUse {
      gpuUsage.load = use.load
      gpuUsage.peakMemoryBytes = use.peakBytes
    }
    if let awaited = view.hook { hook = awaited == .prolog ? .prolog : .epilog }
    if let own = view.details {
      details = Reeve_Api_V1_TaskDetails(own, of: view)
    } else if withSettings, view.hasSettings {
      details.settingsOnly = true
      details.addSettings(of: view)
    }
  }
}

extension Reeve_Api_V1_TaskState {
  package init(_ state: TaskState) {
    switch state {
    case .blocked, .queued, .assigned: self = .pending
    case .running: self = .running
    case .succeeded: self = .completed
    case .failed: self = .failed
    case .cancelled, .skipped: self = .cancelled
    }
  }

  /// Returns the states of the model that are shown as this one. There is at least one.
  func modelStates(field: String) throws(Refusal) -> [TaskState] {
    let states = TaskState.allCases.filter { Self($0) == self }
    guard !states.isEmpty else { throw .invalidEnum(self, field: field) }
    return states
  }
}

extension Reeve_Api_V1_PendingReason {
  init(_ reason: PendingReason) { self = Self(rawValue: reason.rawValue) ?? .unspecified }
}

extension Reeve_Api_V1_PendingPhase {
  fileprivate init(_ view: TaskView) {
    switch view.state {
    case .blocked: self = .blocked
    case .queued: self = view.isInBackOff ? .backingOff : .queued
    case .assigned where view.isFetchingImage: self = .fetchingImage
    case .assigned: self = view.isFetchingInputs ? .fetchingInputs : .assigned
    case .running, .succeeded, .failed, .cancelled, .skipped: self = .unspecified
    }
  }
}

extension Reeve_Api_V1_TaskUsage {
  fileprivate init(_ usage: TaskEnd.Usage) {
    self.init()
    cpuTime = Google_Protobuf_Duration(usage.cpu)
    peakMemoryBytes = usage.memoryPeak
    readBytes = usage.readBytes
    writeBytes = usage.writeBytes
  }
}

extension Reeve_Api_V1_LiveUsage {
  fileprivate init(_ live: LiveUse) {
    self.init()
    cpus = live.cpuMillis.map { Double($0) / 1_000 }
    memoryBytes = live.memory
    processCount = Int32(clamping: live.processes)
  }
}

extension Reeve_Api_V1_CheckpointStatus {
  fileprivate init(_ status: CheckpointStatus) {
    self.init()
    sizeBytes = status.bytes
    problem = status.problem
    if let time = status.saved { saveTime = Google_Protobuf_Timestamp(time) }
    if let time = status.resumedFrom { resumedSaveTime = Google_Protobuf_Timestamp(time) }
  }
}

extension Reeve_Api_V1_TaskDetails {
  private mutating func add(value: String) {
    let fields = ValueFields(of: value).all
    arrayValue = value
    for field in fields.isEmpty ? [TaskTemplate.Variable(name: "value", value: value)] : fields {
      parameters.append(
        .with {
          $0.name = field.name
          $0.value = field.value
        }
      )
    }
  }

  fileprivate init(_ details: TaskView.Details, of view: TaskView) {
    self.init()
    redacted = details.command.isEmpty && details.container == nil
    if let container = details.container { add(container) }
    command = details.command
    env = details.environment.byName
    secrets = details.secrets
    resourceIds = details.units.idsByName
    if let value = details.value { add(value: value) }
    if let end = details.end {
      results = end.outputs.values.byName
      message = end.message
      stdoutTail = Data(end.stdoutTail)
      stderrTail = Data(end.stderrTail)
    }
    dependencies = details.after
    attempts = details.attempts.map { Reeve_Api_V1_Attempt($0) }
    for i in attempts.indices where view.nodes > 1 && !attempts[i].node.isEmpty {
      attempts[i].placementMessage = "the first of \(view.nodes) nodes in as few racks as possible"
    }
    perNode = Int32(clamping: details.ranksPerNode ?? 0)
    members = details.members.map { Reeve_Api_V1_TaskMember($0) }
    if let reportedProgress = details.live?.progress {
      progress = reportedProgress.fraction
      progressMessage = reportedProgress.message
    }
    if let live = details.live { liveUsage = Reeve_Api_V1_LiveUsage(live) }
    if let status = details.live?.checkpoint { checkpoint = Reeve_Api_V1_CheckpointStatus(status) }
    powerCutMessage = view.powerCutNote ?? ""
    cancellingUser = details.cancelledBy
    jobNumber = Int64(clamping: details.serial)
    comment = details.notes.comment
    submitDirectory = details.notes.submitDirectory
    scriptPath = details.notes.scriptPath
    if let limit = view.timeLimit { timeLimit = Google_Protobuf_Duration(limit) }
    if let time = view.beginTime { beginTime = Google_Protobuf_Timestamp(time) }
    if let source = details.prioritySource {
      prioritySource = source.task
      inheritedPriority = source.priority
    }
    if details.durable != .none { commitTime = Google_Protobuf_Timestamp(details.durable) }
    if details.queued != .none { queueTime = Google_Protobuf_Timestamp(details.queued) }
    rerunMessage = view.rerunNote ?? ""
    failureHint = view.failureHint ?? ""
    addSettings(of: view)
  }

  fileprivate mutating func addSettings(of view: TaskView) {
    if let rule = view.placement.rule { placement = Reeve_Api_V1_PlacementRule(rule) }
    exclusive = view.placement.isExclusive
    apart = view.placement.withoutOwner.antiAffinity
    if !apart.isEmpty { apartBy = view.placement.antiAffinityDomain == .rack ? .rack : .node }
    sameRack = view.sameRack
    appendOutput = view.outputFiles.appends
    maxMemoryBytes = view.memoryMax ?? 0
    gpus = Double(view.placement.units[CustomResourceAmount.gpuName]?.millis ?? 0) / 1_000
    for unit in view.placement.units where !unit.isFraction { customResources[unit.name] = unit.count }
    prefer = view.preferences.map { Reeve_Api_V1_Constraint($0) }
    constraints = view.constraints.map { Reeve_Api_V1_Constraint($0) }
    inputs = view.inputs.filter { !DataName.isUpload($0) }
    outputs = view.outputs
    stdoutPath = view.outputFiles.stdout ?? ""
    stderrPath = view.outputFiles.stderr ?? ""
  }
}

extension Reeve_Api_V1_TaskMember {
  fileprivate init(_ member: MemberView) {
    self.init()
    var view = AttemptView(
      attempt: member.attempt,
      node: member.node,
      rack: member.rack,
      isOver: member.isOver
    )
    view.started = member.started
    view.ended = member.ended
    view.reason = member.reason
    view.status = member.status
    attempt = Reeve_Api_V1_Attempt(view)
    if member.usage != TaskEnd.Usage() { usage = Reeve_Api_V1_TaskUsage(member.usage) }
    guard var live = member.live else { return }
    live.cpuMillis = live.cpuMillis.suffix(1)
    live.memory = live.memory.suffix(1)
    liveUsage = Reeve_Api_V1_LiveUsage(live)
  }
}

extension Reeve_Api_V1_Attempt {
  fileprivate init(_ view: AttemptView) {
    self.init()
    attemptID = view.attempt.description
    node = view.node
    rack = view.rack
    ended = view.isOver
    placementMessage = Self.explainPlacement(view.placement)
    placementCause = view.placement.cause.code
    fittingNodeCount = Int32(view.placement.choices)
    if view.assigned != .none { assignTime = Google_Protobuf_Timestamp(view.assigned) }
    let sent = view.placement.sent(before: view.started)
    if sent != .none { sendTime = Google_Protobuf_Timestamp(sent) }
    if let imageUse = view.image {
      driver = imageUse.driver
      imageDigest = imageUse.digest
    }
    reason = Reeve_Api_V1_FailureReason(view.reason)
    let exit = ExitReport(view)
    if let code = exit.code { exitCode = code }
    if let number = exit.signal { signal = number }
    if view.started != .none { startTime = Google_Protobuf_Timestamp(view.started) }
    if view.ended != .none { endTime = Google_Protobuf_Timestamp(view.ended) }
  }

  /// Explains the choice of the node to people.
  private static func explainPlacement(_ placement: PlacementReason) -> String {
    let nodes = Int(placement.choices)
    let choicesMax = Int(PlacementReason.choicesMax)
    return switch placement.cause {
    case .unknown: ""
    case .bestFit where nodes == 1: "the only node with enough free resources"
    case .bestFit:
      "best fit of \(nodes)\(nodes == choicesMax ? " or more" : "") nodes with enough free resources"
    case .beside: "backfilled: it ends before the node's reservation starts"
    case .ahead: "sent ahead to a node where a task was about to end"
    case .gathered: "resources were reserved for it"
    case .pinned: "its framework chose the node from an offer"
    case .nearData: "the node has most of its inputs, or its image"
    case .preferredNode: "it prefers this node"
    case .preferredRack: "its preferred nodes weren't available, but one is in this rack"
    case .notPreferred: "its preferred nodes weren't available"
    case .leastLoaded where nodes == 1: "the only node with enough free resources"
    case .leastLoaded:
      "least loaded of \(nodes)\(nodes == choicesMax ? " or more" : "") nodes with enough free resources"
    }
  }
}

extension TaskView {
  fileprivate var hasSettings: Bool {
    memoryMax != nil || placement != .none || outputFiles != .none || sameRack
      || !(constraints.isEmpty && preferences.isEmpty && inputs.isEmpty && outputs.isEmpty)
  }

  /// Upper bound of the bytes that the settings add to the task's message.
  var settingsBytesMax: Int {
    guard hasSettings else { return 0 }
    func bytes(_ texts: [String]) -> Int { texts.reduce(0) { $0 + $1.utf8.count + 5 } }
    let files = bytes(inputs) + bytes(outputs) + bytes([outputFiles.stdout ?? "", outputFiles.stderr ?? ""])
    let conditions = (constraints + preferences).reduce(0) {
      $0 + 16 + $1.attribute.utf8.count + bytes($1.values)
    }
    return 128 + 48 * placement.units.count + files + conditions
  }

  /// Upper bound of the size of the task's message in bytes.
  var messageBytesMax: Int {
    guard details == nil else {
      return 8 + ((try? Reeve_Api_V1_Task(self).serializedBytes() as [UInt8])?.count ?? 0)
    }
    let texts = job.text.utf8.count + name.utf8.count + node.utf8.count + rack.utf8.count
    return 236 + texts + shortValue.utf8.count + JobSpec.bytesMax(of: labels)
  }
}
