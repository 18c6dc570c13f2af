// Removes the parts of a task that only its owner and operators may see.

extension TaskView {
  /// Removes command, environment, names of files, output, and the messages that may quote them.
  ///
  /// An empty command without a container shows that the details were redacted.
  package mutating func redact() {
    inputs = []
    outputs = []
    outputFiles = .none
    shortValue = ""
    guard let fullDetails = details else { return }
    // Only the listed fields are copied, so that a new field is private until it is added here.
    var redactedDetails = Details(
      command: [],
      environment: [],
      after: fullDetails.after,
      end: nil,
      attempts: fullDetails.attempts
    )
    redactedDetails.durable = fullDetails.durable
    redactedDetails.queued = fullDetails.queued
    redactedDetails.prioritySource = fullDetails.prioritySource
    redactedDetails.cancelledBy = fullDetails.cancelledBy
    redactedDetails.serial = fullDetails.serial
    redactedDetails.notes.comment = fullDetails.notes.comment
    redactedDetails.ranksPerNode = fullDetails.ranksPerNode
    redactedDetails.members = fullDetails.members
    for i in redactedDetails.members.indices {
      redactedDetails.members[i].live = fullDetails.members[i].live.map {
        LiveUse(cpuMillis: $0.cpuMillis, memory: $0.memory, processes: $0.processes)
      }
    }
    for i in redactedDetails.attempts.indices { redactedDetails.attempts[i].image = nil }
    // The message of a task that never ran only names the failed dependency.
    redactedDetails.end = fullDetails.end.map {
      TaskEnd.Detail(message: isSkipped ? $0.message : "", pastAttempts: $0.pastAttempts)
    }
    for i in (fullDetails.end?.pastAttempts ?? []).indices {
      redactedDetails.end?.pastAttempts[i].image = nil
    }
    redactedDetails.live = fullDetails.live.map { liveUsage in
      var redactedUsage = LiveUse(
        cpuMillis: liveUsage.cpuMillis,
        memory: liveUsage.memory,
        processes: liveUsage.processes
      )
      redactedUsage.checkpoint = liveUsage.checkpoint
      redactedUsage.checkpoint?.problem = ""
      redactedUsage.progress = liveUsage.progress
      redactedUsage.progress?.message = ""
      return redactedUsage
    }
    details = redactedDetails
  }
}

extension Explanation {
  /// Redacts the task. The sentence about a failed task is replaced, because it quotes the task's message.
  package mutating func redact() {
    task.redact()
    if code == .ended, task.state == .failed, !task.isSkipped { sentence = task.sentenceOfFailure }
  }
}

extension TaskView {
  /// A sentence for users about where and why the task failed, without its message.
  package var sentenceOfFailure: String {
    "The task failed\(locationWords): \(reason.words(status: status))."
  }

  /// The end of a sentence about a result. The first node of a gang needn't be its cause.
  package var locationWords: String { node.isEmpty || nodes > 1 ? "" : " on node \(node.quoted)" }
}

extension Answer {
  /// Redacts the tasks that the caller may not read.
  package func redacted(for caller: Caller) -> Answer {
    func isPrivate(_ task: TaskView) -> Bool { !caller.may(.readJob, owner: task.user) }
    switch self {
    case .tasks(var views, let next):
      for i in views.indices where isPrivate(views[i]) { views[i].redact() }
      return .tasks(views, next: next)
    case .explained(var explanation):
      if isPrivate(explanation.task) { explanation.redact() }
      return .explained(explanation)
    case .schedules(let views):
      return .schedules(views.filter { caller.may(.readJob, owner: $0.schedule.job.user) })
    // Spans are redacted as records, together with those of the archive.
    case .spans: return .spans(SpanPage())
    case .pools(var view):
      guard !caller.may(.manageCluster, owner: "") else { return self }
      for i in view.pools.indices { view.pools[i].pool.redact() }
      return .pools(view)
    case .channels(var channels):
      for i in channels.indices where !caller.may(.manageCluster, owner: "") { channels[i].recipients = [] }
      return .channels(channels)
    case .messages(let messages): return .messages(messages.filter { caller.may(.readJob, owner: $0.user) })
    case .jobs, .waitingJobs, .nodes, .racks, .policy, .frameworks, .offers, .roles, .users, .overview,
      .fileNeeds, .usage, .share,
      .refused:
      return self
    }
  }
}

extension JobSpec {
  /// Keeps placeholders from naming the data set of an input, because the master can't check such a set.
  ///
  /// A leading colon makes the input a file of the job itself, whatever the placeholder contains.
  package mutating func pinInputSets() {
    for templateIndex in templates.indices {
      for (i, input) in templates[templateIndex].inputs.enumerated()
      where input.utf8.contains(UInt8(ascii: "%")) && !input.utf8.contains(UInt8(ascii: ":")) {
        templates[templateIndex].inputs[i] = ":" + input
      }
    }
  }
}
