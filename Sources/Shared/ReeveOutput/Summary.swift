package import ReeveModel

/// The output of `reeve show` for people: the state and its reason first, and only facts that apply.
package struct Summary: Sendable {
  private var fields: [Field] = []

  /// More lines of output would push the state off a small terminal.
  private static let tailLines = 10

  package var text: String { Sheet.text(fields) }

  /// Summarises a job with any number of tasks.
  package init(_ job: JobProgress) {
    add("job", job.id.text)
    add("name", job.name)
    add("state", job.shown + (job.isOpen ? " (open for more tasks)" : ""))
    addCancellers(job.cancelledBy)
    add("tasks", job.counts.total == 0 ? "none" : Progress.states(of: [job]).joined(separator: ", "))
    addLocality(job.locality)
    if job.hitByPowerCut > 0 {
      let tasks = Amounts.count(job.hitByPowerCut, "task")
      add("warning", "files of \(tasks) may be lost in a power cut or a crash")
      add("hint", "Repeat them with `reeve retry \(job.id.text.shellWord)`.")
    }
    add("user", job.user)
    fields.append(Field("labels", .variables(job.labels)))
    addTime("submitted", job.submitted)
    addEnd(job.ended, since: job.submitted)
    addTime("kept until", job.keptUntil)
  }

  /// Summarises a task, which must have its details.
  package init(_ task: TaskView, of job: JobProgress, at now: WallTime) {
    let row = TaskRow(task, labels: job.labels)
    add("task", task.fullName)
    add("state", Self.state(of: task, phase: row.phase, at: now))
    add("message", task.details?.end?.message ?? "")
    add("warning", task.powerCutNote ?? "")
    let retry = task.isHitByPowerCut && task.state == .succeeded
    add("hint", retry ? "Repeat it with `reeve retry \(task.fullName.shellWord)`." : task.failureHint ?? "")
    addCancellers([task.details?.cancelledBy ?? ""].filter { !$0.isEmpty })
    if let progress = task.details?.live?.progress {
      add(
        "progress",
        "\(Int(progress.fraction * 100))%" + (progress.message.isEmpty ? "" : " \(progress.message)")
      )
    }
    let command = task.details?.command ?? []
    fields.append(Field("command", .strings(ScriptCall.words(in: command) ?? command)))
    addContainer(task.details?.container)
    add("node", task.node.isEmpty || task.rack.isEmpty ? task.node : "\(task.node) (\(task.rack))")
    addRequest(of: task)
    if job.counts.total == 1 { addLocality(job.locality) }
    add("used", Self.use(of: task))
    add("ran with", task.details?.attempts.last?.image.map(Self.words) ?? "")
    addAttempts(of: task)
    addCheckpoint(task.details?.live?.checkpoint)
    fields.append(Field("labels", .variables(row.allLabels)))
    addTime("submitted", task.submitted)
    addTime("started", task.started)
    addEnd(task.ended, since: task.started)
    fields.append(Field("values", .variables(task.details?.end?.outputs.values ?? [])))
    add("stdout file", row.outputFile(isStderr: false))
    add("stderr file", row.outputFile(isStderr: true))
    let stderr = TailText.lastLines(Self.tailLines, of: task.details?.end?.stderrTail ?? [])
    let stdout = TailText.lastLines(Self.tailLines, of: task.details?.end?.stdoutTail ?? [])
    add(stderr.isEmpty ? "stdout" : "stderr", (stderr.isEmpty ? stdout : stderr).joined(separator: "\n"))
  }

  private static func state(of task: TaskView, phase: String, at now: WallTime) -> String {
    let shown = task.state.shown
    if task.state.isTerminal {
      return [.none, .cancelled].contains(task.reason)
        ? shown : "\(shown) (\(task.reason.words(status: task.status)))"
    }
    if phase != shown { return "\(shown) (\(phase))" }
    return task.started == .none
      ? shown : "\(shown) for \(Cell.length(from: task.started, to: .none, now: now))"
  }

  private mutating func addContainer(_ container: ContainerSpec?) {
    guard let container else { return }
    add("image", container.image + (container.pull == .missing ? "" : " (pull: \(container.pull.word))"))
    add("driver", container.driver ?? "")
    add("mounts", container.mounts.map(\.text).joined(separator: "\n"))
    add("network", container.network == .host ? "" : container.network.word)
  }

  private mutating func addRequest(of task: TaskView) {
    let resources = task.resources
    var parts = [Amounts.cpuCount(resources.cpuMillis), "\(Amounts.size(resources.memory)) memory"]
    if let most = task.memoryMax { parts[1] += " (up to \(Amounts.size(most)))" }
    if resources.disk > 0 { parts.append("\(Amounts.size(resources.disk)) disk") }
    parts += task.placement.units.map(\.words)
    if task.placement.isExclusive { parts.append("a whole node") }
    add("resources", parts.joined(separator: ", "))
    add("time limit", task.timeLimit.map(Amounts.span) ?? "")
    let constraints = task.constraints.filter { $0 != task.details?.container?.constraint }
    fields.append(Field("constraints", .strings(constraints.map(\.text))))
    add("priority", task.priority == 0 ? "" : "\(task.priority)")
    add("inherits", task.details?.prioritySource.map { "priority \($0.priority) from \($0.task)" } ?? "")
    addTime("begin", task.beginTime ?? .none)
    add("after", Self.list(task.details?.after ?? []))
    add("inputs", Self.list(task.inputs.filter { !DataName.isUpload($0) }))
    add("outputs", Self.list(task.outputs))
  }

  /// Names the first few items of a list.
  private static func list(_ names: [String]) -> String {
    let shown = names.prefix(5)
    let more = names.count > shown.count ? " and \(Amounts.count(names.count - shown.count)) more" : ""
    return shown.joined(separator: ", ") + more
  }

  private static func use(of task: TaskView) -> String {
    if let live = task.details?.live, let cpus = live.cpuMillis.last, let memory = live.memory.last {
      return "\(Amounts.cpuCount(cpus)), \(Amounts.size(memory)) memory"
    }
    guard task.usage.cpu != .zero || task.usage.memoryPeak > 0 else { return "" }
    return "\(Amounts.span(task.usage.cpu)) CPU time, \(Amounts.size(task.usage.memoryPeak)) peak memory"
  }

  private static func words(of use: ImageUse) -> String {
    use.digest.isEmpty ? use.driver : "\(use.driver), image \(use.digest)"
  }

  /// Lists the known attempts if there was more than one.
  private mutating func addAttempts(of task: TaskView) {
    guard task.attempts > 1, let known = task.details?.attempts else { return }
    let first = max(1, task.attempts - known.count + 1)
    let lines = known.enumerated().map { index, attempt in
      let outcome = AttemptFields.outcome(of: attempt)
      let reason =
        attempt.isOver && outcome == "failed" ? " (\(attempt.reason.words(status: attempt.status)))" : ""
      return "\(first + index). \(outcome)\(reason)" + (attempt.node.isEmpty ? "" : " on \(attempt.node)")
        + (attempt.image.map { " with \(Self.words(of: $0))" } ?? "")
    }
    add("attempts", lines.isEmpty ? "\(task.attempts)" : lines.joined(separator: "\n"))
  }

  private mutating func addCheckpoint(_ checkpoint: CheckpointStatus?) {
    guard let checkpoint else { return }
    let saved = checkpoint.saved.map { "\(Amounts.size(checkpoint.bytes)) saved at \(Timestamp.text($0))" }
    let resumed = checkpoint.resumedFrom.map { "resumed from \(Timestamp.text($0))" }
    let lines = [saved ?? "", resumed ?? "", checkpoint.problem].filter { !$0.isEmpty }
    add("checkpoint", lines.joined(separator: "\n"))
  }

  private mutating func addLocality(_ counts: LocalityCounts) {
    guard !counts.isEmpty else { return }
    let starts = [
      (counts.nodeLocal, "node-local"), (counts.rackLocal, "rack-local"), (counts.remote, "remote"),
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
