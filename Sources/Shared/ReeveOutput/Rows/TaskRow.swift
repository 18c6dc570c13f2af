import FoundationEssentials
package import ReeveAPI
package import ReeveModel

/// A task in `reeve ps` and `reeve show`.
package struct TaskRow: Row {
  package let task: Reeve_Api_V1_Task
  /// The labels of the job.
  package let labels: [String: String]
  /// Empty: the table doesn't show the user.
  private let user: String
  /// Only rows of the queue have a forecast.
  private var forecast: (fields: [Field], cell: String) = ([], "")

  package init(_ task: Reeve_Api_V1_Task, labels: [String: String] = [:], user: String = "") {
    self.user = user
    self.task = task
    self.labels = labels
  }

  package mutating func setForecast(_ times: Reeve_Api_V1_Forecast?, at now: WallTime) {
    forecast.fields = [Field("forecast", times.map { .object($0.fields) } ?? .null)]
    forecast.cell = times?.start.phrase(at: now) ?? "not ready"
  }

  package var selector: String { task.fullName }
  package var state: String { task.state.shown }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    let details = task.details
    let fields = [
      Field("id", .text(selector)),
      Field("job", .text(task.jobID)),
      Field("name", .text(task.taskID)),
      Field("index", index),
      Field("state", .text(state)),
      Field("phase", .text(phase)),
      Field("reason", .word(reason)),
      Field("node", .word(task.node)),
      Field("rack", .word(task.rack)),
      Field("attempts", .integer(task.attemptCount)),
      Field("exitCode", task.exitCodeValue),
      Field("signal", task.signalValue),
      Field("priority", .integer(Int64(task.priority))),
      Field("cpus", .thousandths(task.resources.cpuMillis)),
      Field("memory", .integer(task.resources.memoryBytes)),
      Field("disk", .integer(task.resources.diskBytes)),
      Field("submitted", .time(task.createTime.wall)),
      Field("started", .time(task.startTime.wall)),
      Field("ended", .time(task.endTime.wall)),
      Field("cpuSeconds", isUsageUnknown ? .null : .thousandths(task.usage.cpuTime.span.milliseconds)),
      Field("memoryPeak", isUsageUnknown ? .null : .integer(task.usage.peakMemoryBytes)),
      Field("readBytes", isUsageUnknown ? .null : .integer(task.usage.readBytes)),
      Field("writeBytes", isUsageUnknown ? .null : .integer(task.usage.writeBytes)),
      Field("labels", .variables(allLabels)),
      Field("inputs", .strings(details.inputs)),
      Field("outputs", .strings(details.outputs)),
      Field("constraints", .strings(details.constraints.map(\.text))),
      Field("prefer", .strings(details.prefer.map(\.text))),
      Field("placement", .word(details.placement.shown)),
      Field("exclusive", details.exclusive ? .flag(true) : .null),
      Field("apart", .word(details.apart)),
      Field("apartBy", .word(details.apartBy.shown)),
      Field("resources", .counts(details.units)),
      Field("memoryMax", details.maxMemoryBytes > 0 ? .integer(details.maxMemoryBytes) : .null),
      Field("reusedFrom", .word(task.reusedFrom)),
      Field("powerCut", task.powerCut ? .flag(true) : .null),
      Field("nodes", .integer(task.nodeCount)),
      Field("sameRack", details.sameRack ? .flag(true) : .null),
      Field("shortValue", .word(task.arrayValuePreview)),
    ]
    guard task.hasDetails, !details.settingsOnly else { return fields + forecast.fields }
    let launchFields = [
      Field("container", Self.container(of: details)),
      Field("resourceIds", .variables(details.resourceIds)),
      Field("perNode", details.perNode > 0 ? .integer(details.perNode) : .null),
      Field("members", .list(details.members.enumerated().map { .object(AttemptFields.of($1, rank: $0)) })),
    ]
    let gpuFields = task.gpuUsage.fields(isMeasured: task.hasGpuUsage)
    return [fields, self.fields(of: details), Self.liveFields(of: details), launchFields, gpuFields].flatMap {
      $0
    }
  }

  private func fields(of details: Reeve_Api_V1_TaskDetails) -> [Field] {
    [
      Field("time", details.hasTimeLimit ? .thousandths(details.timeLimit.span.milliseconds) : .null),
      Field("begin", .time(details.beginTime.wall)),
      Field("command", .strings(details.command)),
      Field("value", details.hasArrayValue ? .text(details.arrayValue) : .null),
      Field("env", .variables(details.env)),
      Field("secrets", .strings(details.secrets)),
      Field("stdoutFile", .word(task.outputFile(isStderr: false) ?? "")),
      Field("stderrFile", .word(task.outputFile(isStderr: true) ?? "")),
      Field("after", .strings(details.dependencies)),
      Field(
        "inheritedPriority",
        details.prioritySource.isEmpty ? .null : .integer(details.inheritedPriority)
      ),
      Field("inheritedFrom", .word(details.prioritySource)),
      Field("message", .word(details.message)),
      Field("stdoutTail", .word(String(decoding: details.stdoutTail, as: UTF8.self))),
      Field("stderrTail", .word(String(decoding: details.stderrTail, as: UTF8.self))),
      Field("outputValues", .variables(details.results)),
      Field("durable", .time(details.commitTime.wall)),
      Field("queued", .time(details.queueTime.wall)),
      Field("history", .list(details.attempts.map { .object(AttemptFields.of($0)) })),
      Field("jobNumber", details.jobNumber > 0 ? .integer(details.jobNumber) : .null),
      Field("comment", .word(details.comment)),
      Field("submitDirectory", .word(details.submitDirectory)),
      Field("script", .word(details.scriptPath)),
    ]
  }

  private static func liveFields(of details: Reeve_Api_V1_TaskDetails) -> [Field] {
    let live = details.liveUsage
    let checkpoint = details.checkpoint
    return [
      Field("cpusUsed", live.cpus.last.map { .thousandths($0.millis) } ?? .null),
      Field("memoryUsed", live.memoryBytes.last.map { .integer($0) } ?? .null),
      Field("processes", details.hasLiveUsage ? .integer(live.processCount) : .null),
      Field("cpusHistory", .list(live.cpus.map { .thousandths($0.millis) })),
      Field("memoryHistory", .list(live.memoryBytes.map { .integer($0) })),
      Field("progress", details.hasProgress ? .thousandths(Int64(details.progress * 1_000)) : .null),
      Field("progressMessage", .word(details.progressMessage)),
      Field("checkpointed", .time(checkpoint.saveTime.wall)),
      Field("checkpointBytes", details.hasCheckpoint ? .integer(checkpoint.sizeBytes) : .null),
      Field("resumedFrom", .time(checkpoint.resumedSaveTime.wall)),
      Field("checkpointProblem", .word(checkpoint.problem)),
    ]
  }

  private static func container(of details: Reeve_Api_V1_TaskDetails) -> Value {
    guard details.hasContainer else { return .null }
    return .object([
      Field("image", .word(details.image)),
      Field("driver", .word(details.driver)),
      Field("mounts", .strings(details.mounts.map(\.text))),
      Field("network", .text(details.network.shown)),
      Field("pull", .text(details.pull.shown)),
    ])
  }

  /// The labels of the job and the task. The task's own labels take precedence.
  var allLabels: [String: String] {
    labels.merging(task.labels) { _, ofTask in ofTask }
  }

  /// Whether the task has run without being measured, such as a pod. A measured process has used some memory.
  private var isUsageUnknown: Bool {
    !task.hasUsage && task.hasStartTime && (task.state.isTerminal || task.details.hasContainer)
  }

  /// The first node and the number of others, such as `n1+3`.
  private var nodeWord: String {
    task.nodeCount > 1 && !task.node.isEmpty ? "\(task.node)+\(task.nodeCount - 1)" : task.node
  }

  private var index: Value { task.hasArrayIndex ? .integer(task.arrayIndex) : .null }

  /// Why the task waits, or why it has ended. Empty: it runs, or has completed.
  private var reason: String { task.state.isTerminal ? task.failure.code : task.pendingReason.code }

  /// Uses literals. Getting the name of a case by reflection costs a microsecond per row.
  var phase: String {
    if task.awaitsNode { return "waiting for its node" }
    if task.hook != .unspecified { return task.hook == .prolog ? "prolog" : "epilog" }
    if task.held, task.state == .pending, !task.isAssigned { return "held" }
    if task.state == .completed { return "succeeded" }
    if task.reason == .notNeeded { return "skipped" }
    return switch task.pendingPhase {
    case .blocked: "blocked"
    case .queued: "queued"
    case .assigned: "assigned"
    case .backingOff: "back-off"
    case .fetchingImage: "fetching image"
    case .fetchingInputs: "fetching inputs"
    case .unspecified, .UNRECOGNIZED: state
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
      selector, state, Cell.word(nodeWord), exit,
      Cell.length(from: task.startTime.wall, to: task.endTime.wall, now: now),
      task.usage.cpuTime.span == .zero ? "-" : Amounts.span(task.usage.cpuTime.span),
      task.usage.peakMemoryBytes == 0 ? "-" : Amounts.size(task.usage.peakMemoryBytes),
      task.isFetching || task.hook != .unspecified ? phase : Cell.word(reason),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    var request = "\(Amounts.cpuCount(task.resources.cpuMillis)), \(Amounts.size(task.resources.memoryBytes))"
    if case let millis = task.details.gpus.millis, millis > 0 {
      request += ", \(Quantity.text(unitMillis: millis)) GPU\(millis == 1_000 ? "" : "s")"
    }
    if task.nodeCount > 1 { request = "\(task.nodeCount) x (\(request))" }
    return [
      phase, Cell.word(task.rack), "\(task.attemptCount)", request, Cell.time(task.createTime.wall),
      Cell.time(task.startTime.wall), Cell.time(task.endTime.wall),
    ]
  }

  package static var optionalColumns: [String] { ["USER", "VALUE", "START"] }

  /// Line breaks and escape sequences would damage the table.
  package var optionalCells: [String] { [user, TailText.plain(task.arrayValuePreview[...]), forecast.cell] }

  /// The exit code, or the number of the signal.
  package var exit: String {
    task.hasSignal ? "signal \(task.signal)" : task.hasExitCode ? "\(task.exitCode)" : "-"
  }
}
