import FoundationEssentials
package import ReeveAPI
package import ReeveModel

/// The output of `reeve show` for people: the state and its reason first, and only facts that apply.
package struct Summary: Sendable {
  private var fields: [Field] = []

  /// More lines of output would push the state off a small terminal.
  private static let tailLines = 10
  private static let memberLines = 8

  package var text: String { Sheet.text(fields) }

  /// Summarises a job with any number of tasks.
  package init(_ job: Reeve_Api_V1_Job, failures: Reeve_Api_V1_JobFailures = .init()) {
    add("job", job.jobID)
    add("name", job.name)
    add("comment", job.comment)
    add("state", job.state.shown + (job.open ? " (open for more tasks)" : ""))
    addCancellers(job.cancellingUsers)
    add("tasks", job.taskCounts.total == 0 ? "none" : Progress.states(of: [job]).joined(separator: ", "))
    add("failures", failures.text)
    add("repeats", job.repeatsText)
    for warning in job.dataWarnings { add("data", warning) }
    if job.hasProgress { add("progress", job.progress.sentence) }
    addLocality(of: job)
    if job.powerCutTaskCount > 0 {
      let tasks = Amounts.count(Int(job.powerCutTaskCount), "task")
      add("warning", "files of \(tasks) may be lost in a power cut or a crash")
      add("hint", "Repeat them with `reeve retry \(job.jobID.shellWord)`.")
    }
    add("user", job.user)
    if job.role != Role.batchName { add("role", job.role) }
    fields.append(Field("labels", .variables(job.labels)))
    addTime("submitted", job.createTime.wall)
    addEnd(job.endTime.wall, since: job.createTime.wall)
    addTime("kept until", job.filesExpireTime.wall)
  }

  /// Adds the results of a job's latest messages.
  package func adding(_ messages: [MessageRow]) -> Summary {
    var summary = self
    summary.add(
      "notify",
      messages.prefix(Self.memberLines).reversed().map { $0.sentence }.joined(separator: "\n")
    )
    return summary
  }

  package func adding(belowState more: [Field]) -> Summary {
    var summary = self
    summary.fields.insert(contentsOf: more, at: fields.prefix { $0.name != "state" }.count + 1)
    return summary
  }

  /// Summarises a task, which must have its details.
  package init(_ task: Reeve_Api_V1_Task, of job: Reeve_Api_V1_Job, at now: WallTime) {
    let row = TaskRow(task, labels: job.labels)
    let details = task.details
    add("task", task.fullName)
    add("state", Self.state(of: task, phase: row.phase, at: now))
    add("message", details.message)
    add("reused", task.reusedFrom.isEmpty ? "" : "from \(task.reusedFrom)")
    add("warning", details.powerCutMessage)
    add("note", details.rerunMessage)
    let retry = task.powerCut && task.state == .completed
    add("hint", retry ? "Repeat it with `reeve retry \(task.fullName.shellWord)`." : details.failureHint)
    addCancellers([details.cancellingUser].filter { !$0.isEmpty })
    if details.hasProgress {
      let message = details.progressMessage
      add(
        "progress",
        "\(Int(details.progress * 100))%" + (message.isEmpty ? "" : " \(message)")
      )
    }
    let command = details.command
    fields.append(Field("command", .strings(ScriptCall.words(in: command) ?? command)))
    if details.hasContainer { addContainer(of: details) }
    addNodes(of: task)
    addRequest(of: task)
    let ids = details.resourceIds.map {
      $0 == "port" ? "port \($1)" : "\($0) ID \($1)"
    }
    add("assigned", ids.sorted().joined(separator: "\n"))
    if job.taskCounts.total == 1 { addLocality(of: job) }
    for warning in job.dataWarnings { add("data", warning) }
    // The live usage of a task on several nodes is that of the first.
    add("used", Self.use(task.usage, live: task.nodeCount > 1 ? .init() : details.liveUsage))
    if task.hasGpuUsage {
      let gpus = task.gpuUsage
      add("GPUs used", "\(gpus.loadText) mean load, \(Amounts.size(gpus.peakMemoryBytes)) peak memory")
    }
    add("ran with", details.attempts.last.map(Self.imageWords) ?? "")
    addAttempts(of: task)
    addCheckpoint(details.checkpoint)
    fields.append(Field("labels", .variables(row.allLabels)))
    addTime("submitted", task.createTime.wall)
    addTime("started", task.startTime.wall)
    addEnd(task.endTime.wall, since: task.startTime.wall)
    fields.append(Field("values", .variables(details.results)))
    add("comment", details.comment)
    if details.env[SlurmVariable.jobID.rawValue] != nil, task.jobID != "\(details.jobNumber)" {
      add("number", "\(details.jobNumber)")
    }
    add("script", details.scriptPath)
    add("from", details.submitDirectory)
    add("stdout file", task.outputFile(isStderr: false) ?? "")
    add("stderr file", task.outputFile(isStderr: true) ?? "")
    let stderr = TailText.lastLines(Self.tailLines, of: Array(details.stderrTail))
    let stdout = TailText.lastLines(Self.tailLines, of: Array(details.stdoutTail))
    add(stderr.isEmpty ? "stdout" : "stderr", (stderr.isEmpty ? stdout : stderr).joined(separator: "\n"))
  }

  private static func state(of task: Reeve_Api_V1_Task, phase: String, at now: WallTime) -> String {
    let shownState = task.state.shown
    if task.state.isTerminal {
      return [.unspecified, .cancelled].contains(task.reason)
        ? shownState : "\(shownState) (\(task.failureWords))"
    }
    if phase != shownState { return "\(shownState) (\(phase))" }
    return !task.hasStartTime
      ? shownState : "\(shownState) for \(Cell.length(from: task.startTime.wall, to: .none, now: now))"
  }

  private mutating func addNodes(of task: Reeve_Api_V1_Task) {
    let members = task.details.members
    guard !members.isEmpty else {
      return add("node", task.node.isEmpty || task.rack.isEmpty ? task.node : "\(task.node) (\(task.rack))")
    }
    func isAtFault(_ rank: Int) -> Bool {
      // The first member has the exit code of any rank.
      ![.unspecified, .gangStopped, .exitCode].contains(members[rank].attempt.reason)
    }
    let ranks = members.indices.filter(isAtFault) + members.indices.filter { !isAtFault($0) }
    var lines = ranks.prefix(Self.memberLines).sorted().map { rank -> String in
      let member = members[rank]
      let attempt = members[rank].attempt
      let state =
        isAtFault(rank) ? attempt.failureWords : attempt.ended || attempt.hasStartTime ? "" : "starting"
      let parts = [
        "\(rank): \(attempt.node) (\(attempt.rack))", state, Self.use(member.usage, live: member.liveUsage),
      ]
      return parts.filter { !$0.isEmpty }.joined(separator: ", ")
    }
    if members.count > lines.count {
      lines.append("and \(Amounts.count(members.count - lines.count)) more, which -o wide lists")
    }
    add("nodes", lines.joined(separator: "\n"))
  }

  private mutating func addContainer(of details: Reeve_Api_V1_TaskDetails) {
    add("image", details.image + (details.pull == .missing ? "" : " (pull: \(details.pull.shown))"))
    add("driver", details.driver)
    add("mounts", details.mounts.map(\.text).joined(separator: "\n"))
    add("network", details.network == .host ? "" : details.network.shown)
  }

  private mutating func addRequest(of task: Reeve_Api_V1_Task) {
    let resources = task.resources
    let details = task.details
    var parts = [Amounts.cpuCount(resources.cpuMillis), "\(Amounts.size(resources.memoryBytes)) memory"]
    if details.maxMemoryBytes > 0 { parts[1] += " (up to \(Amounts.size(details.maxMemoryBytes)))" }
    if resources.diskBytes > 0 { parts.append("\(Amounts.size(resources.diskBytes)) disk") }
    parts += task.details.units.map(\.words)
    if task.details.exclusive { parts.append("a whole node") }
    let nodes = "\(task.nodeCount) nodes\(details.sameRack ? " in one rack" : ""), each with "
    add("resources", (task.nodeCount > 1 ? nodes : "") + parts.joined(separator: ", "))
    add("ranks", details.perNode > 0 ? "\(details.perNode) per node" : "")
    add("time limit", details.hasTimeLimit ? Amounts.span(details.timeLimit.span) : "")
    // The container implies one constraint, which the user hasn't written.
    let container = ContainerSpec(image: details.image, driver: details.driver.isEmpty ? nil : details.driver)
    let impliedConstraint = details.hasContainer ? container.constraint.text : ""
    fields.append(
      Field("constraints", .strings(details.constraints.map(\.text).filter { $0 != impliedConstraint }))
    )
    add("prefers", details.prefer.map(\.text).joined(separator: " "))
    add("priority", task.priority == 0 ? "" : "\(task.priority)")
    if !details.prioritySource.isEmpty {
      add("inherits", "priority \(details.inheritedPriority) from \(details.prioritySource)")
    }
    addTime("begin", details.beginTime.wall)
    add("after", Self.list(details.dependencies))
    add("inputs", Self.list(details.inputs))
    add("outputs", Self.list(task.details.outputs))
  }

  /// Names the first few items of a list.
  private static func list(_ names: [String]) -> String {
    let shownNames = names.prefix(5)
    let overflowText =
      names.count > shownNames.count ? " and \(Amounts.count(names.count - shownNames.count)) more" : ""
    return shownNames.joined(separator: ", ") + overflowText
  }

  private static func use(_ usage: Reeve_Api_V1_TaskUsage, live liveUsage: Reeve_Api_V1_LiveUsage) -> String {
    if let cpus = liveUsage.cpus.last?.millis, let memory = liveUsage.memoryBytes.last {
      return "\(Amounts.cpuCount(cpus)), \(Amounts.size(memory)) memory"
    }
    let time = usage.cpuTime.span
    let peak = usage.peakMemoryBytes
    guard time != .zero || peak > 0 else { return "" }
    return "\(Amounts.span(time)) CPU time, \(Amounts.size(peak)) peak memory"
  }

  private static func imageWords(of attempt: Reeve_Api_V1_Attempt) -> String {
    attempt.imageDigest.isEmpty ? attempt.driver : "\(attempt.driver), image \(attempt.imageDigest)"
  }

  /// Lists the known attempts if there was more than one, or if the task waits for its second.
  private mutating func addAttempts(of task: Reeve_Api_V1_Task) {
    let attemptViews = task.details.attempts
    guard task.attemptCount > 1 || task.state == .pending && attemptViews.contains(where: \.ended) else {
      return
    }
    let first = max(1, Int(task.attemptCount) - attemptViews.count + 1)
    let lines = attemptViews.enumerated().map { index, attempt in
      let outcome = AttemptFields.outcome(of: attempt)
      let reason =
        attempt.ended && outcome == "failed" ? " (\(attempt.failureWords))" : ""
      // An earlier attempt of a gang names only its first node, which needn't be the cause of its end.
      let others = task.nodeCount > 1 ? " and \(Amounts.count(Int(task.nodeCount) - 1, "other node"))" : ""
      return "\(first + index). \(outcome)\(reason)"
        + (attempt.node.isEmpty ? "" : " on \(attempt.node)\(others)")
        + (attempt.driver.isEmpty ? "" : " with \(Self.imageWords(of: attempt))")
    }
    add("attempts", lines.isEmpty ? "\(task.attemptCount)" : lines.joined(separator: "\n"))
  }

  private mutating func addCheckpoint(_ checkpoint: Reeve_Api_V1_CheckpointStatus) {
    let savedText =
      "\(Amounts.size(checkpoint.sizeBytes)) saved at \(Timestamp.text(checkpoint.saveTime.wall))"
    let resumed = "resumed from \(Timestamp.text(checkpoint.resumedSaveTime.wall))"
    let lines = [
      checkpoint.hasSaveTime ? savedText : "", checkpoint.hasResumedSaveTime ? resumed : "",
      checkpoint.problem,
    ].filter { !$0.isEmpty }
    add("checkpoint", lines.joined(separator: "\n"))
  }

  private mutating func addLocality(of job: Reeve_Api_V1_Job) {
    guard job.hasLocality else { return }
    let counts = job.locality
    let starts = [
      (counts.nodeLocalStarts, "node-local"), (counts.rackLocalStarts, "rack-local"),
      (counts.remoteStarts, "remote"),
    ]
    add("starts", starts.map { "\(Amounts.count(Int($0.0))) \($0.1)" }.joined(separator: ", "))
    guard counts.remoteBytes > 0 else { return }
    add("fetched", "\(Amounts.size(counts.remoteBytes)) from other racks or storage")
  }

  private mutating func addCancellers(_ users: [String]) {
    add("note", users.isEmpty ? "" : "cancelled by \(users.joined(separator: ", "))")
  }

  private mutating func addEnd(_ end: WallTime, since start: WallTime) {
    guard end != .none else { return }
    let length = start == .none ? "" : " (after \(Cell.length(from: start, to: end, now: end)))"
    add("ended", Timestamp.text(end) + length)
  }

  private mutating func addTime(_ label: String, _ time: WallTime) {
    fields.append(Field(label, .time(time)))
  }
  private mutating func add(_ label: String, _ text: String) { fields.append(Field(label, .word(text))) }
}
