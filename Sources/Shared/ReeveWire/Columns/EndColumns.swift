import FoundationEssentials
package import ReeveModel
import SwiftProtobuf

extension Reeve_V1_EndColumns {
  package init(_ ends: [TaskEnd]) {
    self.init()
    attempts = ends.map { $0.attempt.rawValue }
    tasks = ends.map { $0.task.rawValue }
    nodes = ends.map { $0.node.rawValue }
    reasons = ends.map { UInt32($0.reason.rawValue) }
    statuses = ends.map { $0.status }
    startedMicros = ends.map { $0.started.microseconds }
    endedMicros = ends.map { $0.ended.microseconds }
    cpuMicros = sparse(ends) { $0.usage.cpu.microseconds }
    memoryPeak = sparse(ends) { $0.usage.memoryPeak }
    readBytes = sparse(ends) { $0.usage.readBytes }
    writeBytes = sparse(ends) { $0.usage.writeBytes }
    earlier = sparse(ends) { UInt32($0.earlier) }
    preemptors = sparse(ends) { $0.preemptor.rawValue }
    memorySteps = sparse(ends) { UInt32($0.memoryStep) }
    epochs = sparse(ends) { $0.epoch.rawValue }
    let placementColumns = Reeve_V1_PlacementColumns(ends, \.placement)
    if !placementColumns.isNothing { placements = placementColumns }
    for (i, end) in ends.enumerated() {
      guard let detail = end.detail else { continue }
      details.append(Reeve_V1_EndDetail(detail, at: UInt32(i)))
    }
  }
}

extension Array where Element == TaskEnd {
  package init(wire: Reeve_V1_EndColumns) throws(WireError) {
    try wire.checkLengths()
    try wire.checkValues()
    let reasons = try [FailureReason]("reasons", wire: wire.reasons)
    let attempts = wire.attempts
    let tasks = wire.tasks
    let nodes = wire.nodes
    let statuses = wire.statuses
    let started = try check("started_micros", amounts: wire.startedMicros)
    let endedMicros = try check("ended_micros", amounts: wire.endedMicros)
    let cpu = wire.cpuMicros
    let memory = wire.memoryPeak
    let read = wire.readBytes
    let written = wire.writeBytes
    self = attempts.indices.map { i in
      TaskEnd(
        attempt: AttemptID(attempts[i]),
        task: TaskNumber(tasks[i]),
        node: NodeNumber(nodes[i]),
        reason: reasons[i],
        status: statuses[i],
        started: WallTime(microseconds: started[i]),
        ended: WallTime(microseconds: endedMicros[i]),
        usage: TaskEnd.Usage(
          cpu: TimeSpan(microseconds: shown(entry(i, of: cpu))),
          memoryPeak: shown(entry(i, of: memory)),
          readBytes: shown(entry(i, of: read)),
          writeBytes: shown(entry(i, of: written))
        )
      )
    }
    let earlier = wire.earlier
    if !earlier.isEmpty { for i in indices { self[i].earlier = UInt16(earlier[i]) } }
    let preemptors = wire.preemptors
    if !preemptors.isEmpty { for i in indices { self[i].preemptor = TaskNumber(preemptors[i]) } }
    let steps = wire.memorySteps
    if !steps.isEmpty { for i in indices { self[i].memoryStep = UInt8(steps[i]) } }
    let epochs = wire.epochs
    if !epochs.isEmpty { for i in indices { self[i].epoch = WriteEpoch(epochs[i]) } }
    if wire.hasPlacements {
      try wire.placements.read("placements", count: count) { self[$0].placement = $1 }
    }
    try attach(wire.details)
  }

  init(_ field: String, wire: Reeve_V1_EndColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in try [TaskEnd](wire: wire) }
  }

  private mutating func attach(_ details: [Reeve_V1_EndDetail]) throws(WireError) {
    var next = 0
    for (i, detail) in details.enumerated() {
      let index = Int(detail.place)
      guard index >= next, index < count else {
        throw WireError("details[\(i)].place", "\(index) is not between \(next) and \(count - 1)")
      }
      self[index].detail = try part("details[\(i)]") { () throws(WireError) in
        try TaskEnd.Detail(wire: detail)
      }
      next = index + 1
    }
  }
}

extension Reeve_V1_EndColumns {
  fileprivate func checkLengths() throws(WireError) {
    let count = attempts.count
    try check("tasks", length: tasks.count, is: count)
    try check("nodes", length: nodes.count, is: count)
    try check("reasons", length: reasons.count, is: count)
    try check("statuses", length: statuses.count, is: count)
    try check("started_micros", length: startedMicros.count, is: count)
    try check("ended_micros", length: endedMicros.count, is: count)
    try check("cpu_micros", sparse: cpuMicros.count, is: count)
    try check("memory_peak", sparse: memoryPeak.count, is: count)
    try check("read_bytes", sparse: readBytes.count, is: count)
    try check("write_bytes", sparse: writeBytes.count, is: count)
    try check("earlier", sparse: earlier.count, is: count)
    try check("preemptors", sparse: preemptors.count, is: count)
    try check("memory_steps", sparse: memorySteps.count, is: count)
    try check("epochs", sparse: epochs.count, is: count)
  }

  fileprivate func checkValues() throws(WireError) {
    try check("tasks", tasks, bits: Limits.numberBits)
    try check("earlier", earlier, bits: UInt16.bitWidth)
    try check("preemptors", preemptors, bits: Limits.numberBits)
    try check("memory_steps", memorySteps, bits: UInt8.bitWidth)
  }
}

extension Reeve_V1_EndDetail {
  init(_ detail: TaskEnd.Detail, at index: UInt32) {
    self.init()
    self.place = index
    message = detail.message
    if !detail.missingInputs.isEmpty { missingInputs = Reeve_V1_PackedStrings(detail.missingInputs) }
    inputDigest = detail.inputDigest
    members = detail.members.map { Reeve_V1_MemberResult($0) }
    disconnected = detail.isDisconnected
    awaitsEpilog = detail.awaitsEpilog
    refusal = detail.isRefusal
    exceedsLosses = detail.exceedsLosses
    stdoutTail = Data(detail.stdoutTail)
    stderrTail = Data(detail.stderrTail)
    if let use = detail.gpuUse { gpu = Reeve_V1_GpuUse(use) }
    if let imageUse = detail.image { image = Reeve_V1_ImageUse(imageUse) }
    if let counts = detail.locality { locality = Reeve_V1_LocalityCounts(counts) }
    past = detail.pastAttempts.map { Reeve_V1_PastAttempt($0) }
    if !detail.outputs.isEmpty { outputs = Reeve_V1_TaskOutputs(detail.outputs) }
  }
}

extension TaskEnd.Detail {
  /// Encodes the details alone, as the message `EndDetail`.
  package func serialized() throws -> [UInt8] { try Reeve_V1_EndDetail(self, at: 0).serializedBytes() }

  /// - Throws: If the bytes aren't a valid `EndDetail`.
  package init(serialized bytes: [UInt8]) throws {
    try self.init(wire: Reeve_V1_EndDetail(serializedBytes: bytes))
  }

  init(wire: Reeve_V1_EndDetail) throws(WireError) {
    self.init(message: wire.message, stdoutTail: wire.stdoutTail, stderrTail: wire.stderrTail)
    inputDigest = wire.inputDigest
    members = try parts("members", Array(wire.members.prefix(Limits.gangNodes)), MemberResult.init(wire:))
    isDisconnected = wire.disconnected
    awaitsEpilog = wire.awaitsEpilog
    isRefusal = wire.refusal
    exceedsLosses = wire.exceedsLosses
    if wire.hasGpu { gpuUse = GPUUse(wire: wire.gpu) }
    if wire.hasImage { image = ImageUse(wire: wire.image) }
    if wire.hasLocality { locality = try LocalityCounts("locality", wire: wire.locality) }
    missingInputs = try [DataName]("missing_inputs", wire: wire.missingInputs)
    pastAttempts = try parts("past", wire.past, PastAttempt.init(wire:))
    outputs = try TaskOutputs("outputs", wire: wire.outputs)
  }

  /// Decodes the parts that ends and task views have in common.
  ///
  /// Long texts are shortened, not rejected. A node repeats a result in each session, and users choose parts of
  /// the message.
  init(message: String, stdoutTail: Data, stderrTail: Data) {
    self.init(
      message: Self.shortened(message),
      stdoutTail: [UInt8](stdoutTail.suffix(Limits.tail)),
      stderrTail: [UInt8](stderrTail.suffix(Limits.tail))
    )
  }

  /// Leaves out the middle, because the end has the reason or the next step.
  private static func shortened(_ message: String) -> String {
    guard message.utf8.count > Limits.tail else { return message }
    // The rest is for the ellipsis, and for replacements of divided characters.
    let half = Limits.tail / 2 - 16
    return String(decoding: message.utf8.prefix(half), as: UTF8.self) + "…"
      + String(decoding: message.utf8.suffix(half), as: UTF8.self)
  }
}
