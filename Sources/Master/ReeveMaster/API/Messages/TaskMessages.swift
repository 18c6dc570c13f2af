import Foundation
package import ReeveAPI
package import ReeveModel
import ReeveOutput
import SwiftProtobuf

extension Reeve_Api_V1_Task {
  /// Converts a task. Private data must have been redacted before.
  package init(_ view: TaskView) {
    self.init()
    jobID = view.job.text
    taskID = view.name
    if let index = view.index { arrayIndex = Int32(clamping: index) }
    state = Reeve_Api_V1_TaskState(view.state)
    pendingPhase = Reeve_Api_V1_PendingPhase(view)
    held = view.isHeld
    powerCut = view.isHitByPowerCut
    awaitsNode = view.awaitsNode
    reason = Reeve_Api_V1_FailureReason(view.reason)
    let exit = ExitReport(view)
    if let code = exit.code { exitCode = code }
    if let number = exit.signal { signal = number }
    (node, rack) = (view.node, view.rack)
    if view.attempt != .none { attemptID = view.attempt.description }
    attemptCount = Int32(clamping: view.attempts)
    priority = view.priority
    resources = Reeve_Api_V1_Resources(view.resources)
    if !view.labels.isEmpty { labels = view.labels.byName }
    createTime = Google_Protobuf_Timestamp(view.submitted)
    if view.started != .none { startTime = Google_Protobuf_Timestamp(view.started) }
    if view.ended != .none { endTime = Google_Protobuf_Timestamp(view.ended) }
    if view.usage != TaskEnd.Usage() { usage = Reeve_Api_V1_TaskUsage(view.usage) }
    if let own = view.details { details = Reeve_Api_V1_TaskDetails(own, of: view) }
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

extension Reeve_Api_V1_PendingPhase {
  fileprivate init(_ view: TaskView) {
    switch view.state {
    case .blocked: self = .blocked
    case .queued: self = view.isInBackOff ? .backingOff : .queued
    case .assigned: self = view.isFetchingImage ? .fetchingImage : .assigned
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
    (memoryBytes, processCount) = (live.memory, Int32(clamping: live.processes))
  }
}

extension Reeve_Api_V1_CheckpointStatus {
  fileprivate init(_ status: CheckpointStatus) {
    self.init()
    (sizeBytes, problem) = (status.bytes, status.problem)
    if let time = status.saved { saveTime = Google_Protobuf_Timestamp(time) }
    if let time = status.resumedFrom { resumedSaveTime = Google_Protobuf_Timestamp(time) }
  }
}

extension Reeve_Api_V1_TaskDetails {
  fileprivate init(_ details: TaskView.Details, of view: TaskView) {
    self.init()
    redacted = details.command.isEmpty && details.container == nil
    if let container = details.container { add(container) }
    command = details.command
    env = details.environment.byName
    if let value = details.value { arrayValue = value }
    if let end = details.end {
      results = end.outputs.values.byName
      message = end.message
      (stdoutTail, stderrTail) = (Data(end.stdoutTail), Data(end.stderrTail))
    }
    dependencies = details.after
    attempts = details.attempts.map { Reeve_Api_V1_Attempt($0) }
    if let own = details.live?.progress { (progress, progressMessage) = (own.fraction, own.message) }
    if let live = details.live { liveUsage = Reeve_Api_V1_LiveUsage(live) }
    if let status = details.live?.checkpoint { checkpoint = Reeve_Api_V1_CheckpointStatus(status) }
    powerCutMessage = view.powerCutNote ?? ""
    cancellingUser = details.cancelledBy
    if let limit = view.timeLimit { timeLimit = Google_Protobuf_Duration(limit) }
    if let time = view.beginTime { beginTime = Google_Protobuf_Timestamp(time) }
    maxMemoryBytes = view.memoryMax ?? 0
    gpus = Double(view.placement.units[CustomResourceAmount.gpuName]?.millis ?? 0) / 1_000
    for unit in view.placement.units where !unit.isFraction { customResources[unit.name] = unit.count }
    constraints = view.constraints.map { Reeve_Api_V1_Constraint($0) }
    (inputs, outputs) = (view.inputs.filter { !DataName.isUpload($0) }, view.outputs)
    (stdoutPath, stderrPath) = (view.outputFiles.stdout ?? "", view.outputFiles.stderr ?? "")
  }
}

extension Reeve_Api_V1_Attempt {
  fileprivate init(_ view: AttemptView) {
    self.init()
    attemptID = view.attempt.description
    (node, rack) = (view.node, view.rack)
    ended = view.isOver
    placementMessage = AttemptFields.why(view.placement)
    if let use = view.image { (driver, imageDigest) = (use.driver, use.digest) }
    reason = Reeve_Api_V1_FailureReason(view.reason)
    let exit = ExitReport(view)
    if let code = exit.code { exitCode = code }
    if let number = exit.signal { signal = number }
    if view.started != .none { startTime = Google_Protobuf_Timestamp(view.started) }
    if view.ended != .none { endTime = Google_Protobuf_Timestamp(view.ended) }
  }
}

extension TaskView {
  /// Upper bound of the size of the task's message in bytes.
  var messageBytesMax: Int {
    guard details == nil else {
      return 8 + ((try? Reeve_Api_V1_Task(self).serializedBytes() as [UInt8])?.count ?? 0)
    }
    let texts = job.text.utf8.count + name.utf8.count + node.utf8.count + rack.utf8.count
    return 224 + texts + JobSpec.bytesMax(of: labels)
  }
}
