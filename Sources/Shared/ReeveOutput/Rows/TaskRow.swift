package import ReeveModel

/// A task in `reeve ps` and `reeve show`.
package struct TaskRow: Row {
  package let task: TaskView
  /// The labels of the job.
  package let labels: [TaskTemplate.Variable]

  package init(_ task: TaskView, labels: [TaskTemplate.Variable] = []) {
    self.task = task
    self.labels = labels
  }

  package var selector: String { task.fullName }
  package var state: String { task.state.shown }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    let end = ExitReport(task)
    let reason = task.state.isTerminal ? Value.word(task.reason.code) : .null
    let fields = [
      Field("id", .text(selector)),
      Field("job", .text(task.job.text)),
      Field("name", .text(task.name)),
      Field("index", index),
      Field("state", .text(state)),
      Field("phase", .text(phase)),
      Field("reason", reason),
      Field("node", .word(task.node)),
      Field("rack", .word(task.rack)),
      Field("attempts", .integer(task.attempts)),
      Field("exitCode", end.codeValue),
      Field("signal", end.signalValue),
      Field("priority", .integer(Int64(task.priority))),
      Field("cpus", .thousandths(task.resources.cpuMillis)),
      Field("memory", .integer(task.resources.memory)),
      Field("disk", .integer(task.resources.disk)),
      Field("submitted", .time(task.submitted)),
      Field("started", .time(task.started)),
      Field("ended", .time(task.ended)),
      Field("cpuSeconds", isUsageUnknown ? .null : .thousandths(task.usage.cpu.milliseconds)),
      Field("memoryPeak", isUsageUnknown ? .null : .integer(task.usage.memoryPeak)),
      Field("readBytes", isUsageUnknown ? .null : .integer(task.usage.readBytes)),
      Field("writeBytes", isUsageUnknown ? .null : .integer(task.usage.writeBytes)),
      Field("labels", .variables(allLabels)),
      Field("inputs", .strings(task.inputs.filter { !DataName.isUpload($0) })),
      Field("outputs", .strings(task.outputs)),
      Field("constraints", .strings(task.constraints.map(\.text))),
      Field("placement", .word(task.placement.rule?.word ?? "")),
      Field("exclusive", task.placement.isExclusive ? .flag(true) : .null),
      Field("apart", .word(task.placement.antiAffinity)),
      Field(
        "apartBy",
        .word(task.placement.antiAffinity.isEmpty ? "" : task.placement.antiAffinityDomain.word)
      ),
      Field("resources", .counts(task.placement.units)),
      Field("memoryMax", task.memoryMax.map { .integer($0) } ?? .null),
      Field("powerCut", task.isHitByPowerCut ? .flag(true) : .null),
    ]
    return task.details.map { fields + self.fields(of: $0) } ?? fields
  }

  private func fields(of details: TaskView.Details) -> [Field] {
    [
      Field("time", task.timeLimit.map { .thousandths($0.milliseconds) } ?? .null),
      Field("begin", .time(task.beginTime ?? .none)),
      Field("command", .strings(details.command)),
      Field("value", details.value.map { .text($0) } ?? .null),
      Field("env", .variables(details.environment)),
      Field("stdoutFile", .word(outputFile(isStderr: false))),
      Field("stderrFile", .word(outputFile(isStderr: true))),
      Field("after", .strings(details.after)),
      Field("inheritedPriority", details.prioritySource.map { .integer(Int64($0.priority)) } ?? .null),
      Field("inheritedFrom", .word(details.prioritySource?.task ?? "")),
      Field("message", .word(details.end?.message ?? "")),
      Field("stdoutTail", .word(String(decoding: details.end?.stdoutTail ?? [], as: UTF8.self))),
      Field("stderrTail", .word(String(decoding: details.end?.stderrTail ?? [], as: UTF8.self))),
      Field("outputValues", .variables(details.end?.outputs.values ?? [])),
      Field("durable", .time(details.durable)),
      Field("queued", .time(details.queued)),
      Field("history", .list(details.attempts.map { .object(AttemptFields.of($0)) })),
      Field("cpusUsed", details.live?.cpuMillis.last.map { .thousandths($0) } ?? .null),
      Field("memoryUsed", details.live?.memory.last.map { .integer($0) } ?? .null),
      Field("processes", details.live.map { .integer($0.processes) } ?? .null),
      Field("cpusHistory", .list(details.live?.cpuMillis.map { .thousandths($0) } ?? [])),
      Field("memoryHistory", .list(details.live?.memory.map { .integer($0) } ?? [])),
      Field("progress", details.live?.progress.map { .thousandths(Int64($0.fraction * 1_000)) } ?? .null),
      Field("progressMessage", .word(details.live?.progress?.message ?? "")),
    ] + Self.fields(of: details.live?.checkpoint) + [Field("container", Self.value(of: details.container))]
  }

  private static func value(of container: ContainerSpec?) -> Value {
    guard let container else { return .null }
    return .object([
      Field("image", .word(container.image)),
      Field("driver", .word(container.driver ?? "")),
      Field("mounts", .strings(container.mounts.map(\.text))),
      Field("network", .text(container.network.word)),
      Field("pull", .text(container.pull.word)),
    ])
  }

  func outputFile(isStderr: Bool) -> String {
    task.outputFile(isStderr: isStderr, of: task.attempt, on: task.node) ?? ""
  }

  private static func fields(of checkpoint: CheckpointStatus?) -> [Field] {
    [
      Field("checkpointed", .time(checkpoint?.saved ?? .none)),
      Field("checkpointBytes", checkpoint.map { .integer($0.bytes) } ?? .null),
      Field("resumedFrom", .time(checkpoint?.resumedFrom ?? .none)),
      Field("checkpointProblem", .word(checkpoint?.problem ?? "")),
    ]
  }

  /// The labels of the job and the task. The task's own labels take precedence.
  var allLabels: [TaskTemplate.Variable] {
    guard !task.labels.isEmpty else { return labels }
    let own = Set(task.labels.map(\.name))
    return (labels.filter { !own.contains($0.name) } + task.labels).sorted { $0.name < $1.name }
  }

  /// Whether the task has run without being measured, such as a pod. A measured process has used some memory.
  private var isUsageUnknown: Bool {
    task.usage == TaskEnd.Usage() && task.started != .none
      && (task.state.isTerminal || task.details?.container != nil)
  }

  private var index: Value { task.index.map { .integer(Int64($0)) } ?? .null }

  /// Uses literals. Getting the name of a case by reflection costs a microsecond per row.
  var phase: String {
    if task.awaitsNode { return "waiting for its node" }
    if task.isHeld, !task.state.isTerminal, !task.state.hasAttempt { return "held" }
    if task.isInBackOff { return "back-off" }
    if task.isFetchingImage { return "fetching image" }
    return switch task.state {
    case .blocked: "blocked"
    case .queued: "queued"
    case .assigned: "assigned"
    case .running: "running"
    case .succeeded: "succeeded"
    case .failed: "failed"
    case .cancelled: "cancelled"
    case .skipped: "skipped"
    }
  }

  package static var columns: [Table.Column] {
    [
      Table.Column("TASK"), Table.Column("STATE"), Table.Column("NODE"), Table.Column("EXIT", isNumber: true),
      Table.Column("TIME", isNumber: true), Table.Column("CPU", isNumber: true),
      Table.Column("MEMORY", isNumber: true), Table.Column("REASON"),
    ]
  }

  package static var wideColumns: [Table.Column] {
    [
      Table.Column("PHASE"), Table.Column("RACK"), Table.Column("ATTEMPTS", isNumber: true),
      Table.Column("REQUEST", isNumber: true), Table.Column("SUBMITTED"), Table.Column("STARTED"),
      Table.Column("ENDED"),
    ]
  }

  package func cells(at now: WallTime) -> [String] {
    [
      selector, state, Cell.word(task.node), exit,
      Cell.length(from: task.started, to: task.ended, now: now),
      task.usage.cpu == .zero ? "-" : Amounts.span(task.usage.cpu),
      task.usage.memoryPeak == 0 ? "-" : Amounts.size(task.usage.memoryPeak),
      task.isFetchingImage ? phase : Cell.word(task.reason.code),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    var request = "\(Amounts.cpuCount(task.resources.cpuMillis)), \(Amounts.size(task.resources.memory))"
    if let millis = task.placement.units[CustomResourceAmount.gpuName]?.millis {
      request += ", \(Quantity.text(unitMillis: millis)) GPU\(millis == 1_000 ? "" : "s")"
    }
    return [
      phase, Cell.word(task.rack), "\(task.attempts)", request, Cell.time(task.submitted),
      Cell.time(task.started), Cell.time(task.ended),
    ]
  }

  package static var optionalColumn: String { "VALUE" }

  /// Line breaks and escape sequences would damage the table.
  package var optionalCell: String { TailText.plain(task.shortValue[...]) }

  /// The exit code, or the number of the signal.
  package var exit: String {
    let end = ExitReport(task)
    return end.signal.map { "signal \($0)" } ?? end.code.map { "\($0)" } ?? "-"
  }
}

extension TaskView {
  /// The name as it is in lists: `JOB/TASK`.
  package var fullName: String { job.text + "/" + name }
}
