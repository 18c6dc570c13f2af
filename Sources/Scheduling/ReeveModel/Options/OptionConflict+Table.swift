// The conflicts between options, for all ways to submit a task.
extension OptionConflict {
  /// Combinations with which a task can't run as requested.
  package static let rejected: [OptionConflict] = [
    OptionConflict("memory.max", hint: "set the memory that it starts with") { task, _ in
      guard let most = task.memoryMax, task.resources.memory == 0 || task.memoryLimit != task.resources.memory
      else { return nil }
      return "the task has a memory maximum of \(Quantity.text(bytes: most)), but no memory request"
    },
    OptionConflict("warning", hint: "set a longer limit with \"time\", or change the warning") { task, _ in
      guard let before = task.warning?.before, before <= .zero || before >= task.timeLimit ?? .zero else {
        return nil
      }
      let limit = task.timeLimit.map { " of \(Quantity.text($0))" } ?? ", which is missing"
      return "warning time \(Quantity.text(before)) must be more than 0 and less than the time limit\(limit)"
    },
    OptionConflict(
      "apartBy",
      "\"apartBy\" is set to \"rack\", but \"apart\" is missing",
      hint: "name the group of tasks to keep apart with \"apart\", such as web"
    ) { $0.placement.antiAffinityDomain == .rack && $0.placement.antiAffinity.isEmpty },
    OptionConflict(
      "secrets",
      "a pod can't get secrets, because other users can read its variables",
      hint: "use another driver"
    ) { $0.isPod && !$0.secrets.isEmpty },
    terminal("retries", "retries") { $0.retry.limit > 0 },
    terminal("checkpoint", "a checkpoint") { $0.checkpoint != nil },
    terminal("perNode", "ranks") { $0.ranksPerNode != nil },
    terminal("onNodeLoss", "another attempt after the loss of its node") { $0.mayRunAgain },
    terminal("stdin", "other standard input") { $0.standardInput != .empty },
    terminal("stdout", "an output file") { $0.outputFiles.stdout != nil },
    terminal("stderr", "an output file") { $0.outputFiles.stderr != nil },
    gang("memory.max", "have a memory maximum", hint: "request all the memory that each node needs") {
      $0.memoryMax != nil
    },
    gang("apartBy", "be kept apart by rack", hint: "keep it apart by node") {
      $0.placement.rackAntiAffinity != nil
    },
    gang("onNodeLoss", "wait for a lost node", hint: "use \"requeue\" or \"fail\"") {
      $0.onNodeLoss == .wait
    },
    gang("network", "run without a network", hint: "use the network \"host\"") {
      $0.container?.network == ContainerNetwork.none
    },
    gang("driver", "use the driver \"kubernetes\"", hint: "use a driver that runs containers on the node") {
      $0.isPod
    },
  ]

  /// Combinations that get a warning. They are valid, because defaults and scripts serve many tasks and clusters.
  package static let reported: [OptionConflict] = ofFailures + ofPlacement + ofCluster + [unexpandedVariable]

  private static let unexpandedVariable = OptionConflict(
    "env",
    hint: "write the whole value, or export the variable in a shell command"
  ) { task, _ in
    for variable in task.chosenEnvironment where variable.value.utf8.contains(UInt8(ascii: "$")) {
      let references = ["HOME", variable.name].flatMap { ["$\($0)", "${\($0)}"] }
      let parts = variable.value.split { $0 == ":" || $0 == "/" }
      guard let reference = parts.first(where: { references.contains(String($0)) }) else { continue }
      return "\(reference) in the variable \(variable.name.quoted) isn't expanded"
    }
    return nil
  }

  private static let ofFailures: [OptionConflict] = [
    OptionConflict(
      "retries",
      "the delay and the conditions for retries have no effect with 0 retries",
      hint: "set the number of retries"
    ) { $0.retry.limit == 0 && $0.retry != RetryRule() },
    OptionConflict("retries", "retrying on exit code 0 has no effect", hint: "use exit codes from 1 to 255") {
      $0.retry.exitCodes.contains(0)
    },
    OptionConflict(
      "retries",
      "retrying on \"preempted\" or \"interrupted\" has no effect, because the task is requeued anyway",
      hint: "leave out this reason"
    ) { $0.mayRunAgain && $0.retry.reasons.contains { $0.isEviction } },
    OptionConflict("retries", hint: "set a time limit") { task, context in
      guard task.retry.reasons.contains(.timedOut), task.timeLimit == nil, !context.hasDefaultTime else {
        return nil
      }
      return "retrying on \"timed-out\" has no effect without a time limit"
    },
    OptionConflict("retries", hint: "add an image, or leave out this reason") { task, _ in
      guard let reason = task.retry.reasons.first(where: { $0 == .imageMissing || $0 == .driverFailed }),
        task.container == nil
      else { return nil }
      return "retrying on \(reason.code.quoted) has no effect without a container"
    },
    OptionConflict("checkpoint", hint: "use a shorter interval") { task, _ in
      guard let interval = task.checkpoint?.interval, interval != CheckpointRule.defaultInterval,
        let limit = task.timeLimit, interval > limit
      else { return nil }
      return
        "the checkpoint interval of \(Quantity.text(interval)) is longer than the time limit of \(Quantity.text(limit))"
    },
    OptionConflict(
      "memory.max",
      "a task that must not run twice isn't restarted with more memory, so it can fail below its maximum",
      hint: "request all the memory that it needs"
    ) { !$0.mayRunAgain && $0.memoryMax != nil },
    OptionConflict(
      "warning",
      "the driver \"kubernetes\" can send only the signal TERM",
      hint: "use another driver"
    ) {
      $0.warning != nil && $0.isPod && $0.warning?.signalName != "TERM"
    },
    OptionConflict(
      "checkpoint",
      "the driver \"kubernetes\" fails tasks with a checkpoint",
      hint: "use another driver"
    ) {
      $0.checkpoint != nil && $0.isPod
    },
  ]

  private static let ofPlacement: [OptionConflict] = [
    OptionConflict(
      "sameRack",
      "the same rack has no effect for a task on one node",
      hint: "to keep several tasks in one rack, use a constraint"
    ) {
      $0.sameRack && !$0.isGang
    },
    OptionConflict(
      "placement",
      "a task on several nodes gets as few racks as possible, so \"spread\" counts only within them",
      hint: "leave out the placement, or request the same rack"
    ) { $0.placement.rule == .spread && $0.isGang && !$0.sameRack },
    OptionConflict("placement", hint: "to enforce a placement, use \"apart\" or a constraint") { task, _ in
      guard let rule = task.placement.rule, !task.isGang,
        !task.inputs.isEmpty
      else { return nil }
      return "nodes with the task's inputs or uploads take precedence over the placement \(rule.word.quoted)"
    },
  ]

  private static let ofCluster: [OptionConflict] = [
    OptionConflict("priority", hint: "ask an operator for the policy priority with the term \"priority\"") {
      task,
      context in
      guard task.priority != 0, !context.looksAtPriorities else { return nil }
      if context.policyName == "priority" {
        return "the priority has no effect, because no term of the criteria uses it"
      }
      return "the priority has no effect under the policy \(context.policyName)"
    },
    OptionConflict("priority", hint: "an operator can change this with `reeve users set USER --max-priority`")
    { task, context in
      guard task.priority != 0, context.looksAtPriorities, task.priority > context.priorityMax else {
        return nil
      }
      return
        "priority \(task.priority) orders your own tasks, but counts as \(context.priorityMax) against other users"
    },
    OptionConflict("deadline", hint: "ask an operator to add it, or set a time limit to stop the task") {
      task,
      context in
      guard task.deadline != nil, !context.looksAtDeadlines else { return nil }
      return
        "the deadline has no effect, because the policy \(context.policyName) lacks the term \"deadline\""
    },
    OptionConflict("deadline", hint: "count the deadline from the submission") { task, context in
      guard let deadline = task.deadline, let begin = task.beginTime, let submitted = context.submitted,
        begin.microseconds >= submitted.microseconds + deadline.microseconds
      else { return nil }
      return "the deadline of \(Quantity.text(deadline)) passes before the begin time"
    },
    OptionConflict("memory", hint: "request the memory that the task needs") { task, context in
      guard let bytes = context.defaultMemory, task.memoryLimit == nil,
        task.resources.memory == 0 || task.placement.isExclusive
      else { return nil }
      let request = task.placement.isExclusive ? "a whole node" : "unlimited memory"
      return
        "the task requests \(request), but gets your default memory limit of \(Quantity.text(bytes: bytes))"
    },
  ]

  /// A setting that would repeat a task with a terminal, or that needs its standard streams.
  private static func terminal(
    _ key: String,
    _ noun: String,
    if isSet: @escaping @Sendable (TaskTemplate) -> Bool
  ) -> OptionConflict {
    OptionConflict(key, "a task with a terminal can't have \(noun)", hint: "leave out this option, or --pty")
    {
      $0.hasTerminal && isSet($0)
    }
  }

  private static func gang(
    _ key: String,
    _ action: String,
    hint: String,
    if isSet: @escaping @Sendable (TaskTemplate) -> Bool
  ) -> OptionConflict {
    OptionConflict(key, hint: hint) { task, _ in
      task.isGang && isSet(task) ? "a task on \(task.nodes) nodes can't \(action)" : nil
    }
  }
}

extension TaskTemplate {
  fileprivate var isPod: Bool { container?.driver == "kubernetes" }
}
