// Words for users about why tasks failed or never ran.

extension FailureReason {
  /// The reason in words: `exit code 3`, `signal 9`, `out of memory`.
  package func words(status: Int32) -> String {
    switch self {
    case .exitCode: "exit code \(status)"
    case .signal: "signal \(-status)"
    default: String(code.map { $0 == "-" ? " " : $0 })
    }
  }
}

extension TaskView {
  /// Whether the task never ran because of how another one ended.
  package var isSkipped: Bool {
    state == .skipped || state == .failed && reason == .dependencyFailed && attempts == 0
  }

  /// How the task ended, after its name: `failed (exit code 3)`, `was cancelled`.
  package var outcome: String {
    switch state {
    case .failed: "failed (\(reason.words(status: status)))"
    case .cancelled: "was cancelled"
    case .skipped: "wasn't needed"
    case .succeeded: "completed"
    case .blocked, .queued, .assigned, .running: "is \(state.shown)"
    }
  }

  /// The next step if the program is missing because a whole shell command was passed as one word.
  ///
  /// `nil`: the failure has another reason.
  package var shellHint: String? {
    guard reason == .couldNotStart, status == 127, let command = details?.command, command.count == 1,
      command[0].unicodeScalars.contains(where: Self.shellSyntax.contains)
    else { return nil }
    // A script in one word would fill the screen.
    let isShort = command[0].utf8.count <= 200 && !command[0].contains { $0.isNewline }
    return "The command is a single word. To run it in a shell, use: sh -c "
      + (isShort ? command[0].shellWord : "'…'")
  }

  /// The next step after a failure. `nil`: none is known.
  package var failureHint: String? { programHint ?? sandboxHint ?? outputHint ?? pipeHint ?? limitHint }

  /// Says why Reeve has repeated the task or its readers. `nil`: it hasn't.
  package var rerunNote: String? {
    guard let repeats = details?.repeats, repeats.losses > 0 || repeats.changes > 0 else { return nil }
    let times = repeats.losses > 1 ? " (\(repeats.losses) repeats)" : ""
    let loss =
      "\(state.isTerminal ? "ran" : "runs") again because its output \(repeats.lostPath.quoted) was lost\(times)"
    let change =
      "its results differed, so \(Amounts.count(Int(repeats.outdatedTasks), "other task")) ran again"
    return repeats.changes == 0 ? loss : repeats.losses == 0 ? change : "\(loss); \(change)"
  }

  /// The command that retries the task with twice the amount that it ran out of, or with all that a node has.
  private var limitHint: String? {
    guard let largest = details?.largestRequest else { return nil }
    func hint(_ option: String, _ value: String) -> String {
      if details?.hasTerminal == true { return "Start it again with `--\(option) \(value)`." }
      return "Give it more with `reeve retry \(fullName.shellWord) --\(option) \(value)`."
    }
    func hint(_ option: String, request: Int64, used: Int64, most: Int64) -> String {
      // A peak at the limit can be slightly above it.
      let mebibytes = min((used > request + request / 8 ? used : request) >> 19, most >> 20)
      guard mebibytes << 20 > request else {
        return "No suitable node has more. List the nodes with `reeve nodes`."
      }
      return hint(option, mebibytes % 1_024 == 0 ? "\(mebibytes >> 10)GiB" : "\(mebibytes)MiB")
    }
    switch reason {
    case .outOfMemory:
      return hint(
        "memory",
        request: resources.memory,
        used: max(usage.memoryPeak, 1 << 20),
        most: largest.memory
      )
    case .outOfDisk:
      return hint("disk", request: resources.disk, used: max(usage.writeBytes, 512 << 20), most: largest.disk)
    case .timedOut: return timeLimit.map { hint("time", Quantity.text(min($0 + $0, Limits.timeLimit))) }
    default: return nil
    }
  }

  /// Says what a power cut may have destroyed. `nil`: none has hit the task.
  package var powerCutNote: String? {
    guard isHitByPowerCut else { return nil }
    let files = hasDurableOutputs ? "files other than its declared outputs" : "its files and its output"
    return "node \(node.quoted) had a power cut or a crash soon after the task ended, so \(files) may be lost"
  }

  /// Whether the node has synced declared outputs and the log before it reported the result.
  package var hasDurableOutputs: Bool { state == .succeeded && !outputs.isEmpty }

  /// A shell reports SIGPIPE as exit code 141.
  package var pipeHint: String? {
    guard reason == .exitCode, status == 141 else { return nil }
    return "A program wrote to a pipe that its reader, such as `head`, had closed. "
      + "If you expect that, put `set +o pipefail` before the line."
  }

  /// The next step if the node couldn't execute the program's file. `nil`: the failure has another reason.
  private var programHint: String? {
    guard reason == .couldNotStart, status == 126, let program = details?.command.first,
      let message = details?.end?.message
    else { return nil }
    if message.hasSuffix("Exec format error.") {
      return "A script needs a first line such as #!/bin/sh. A binary must be built for the node's processor."
    }
    guard message.hasSuffix("Permission denied."), program.contains("/") else { return nil }
    return "Make it executable with `chmod +x \(program.shellWord)`."
  }

  /// The next step if a relative path led nowhere, because it starts at the sandbox.
  private var sandboxHint: String? {
    guard let details, details.startsInSandbox, shellHint == nil, let program = details.command.first else {
      return nil
    }
    let lacksProgram =
      reason == .couldNotStart && status == 127 && program.contains("/") && !program.hasPrefix("/")
    let errors = String(decoding: details.end?.stderrTail ?? [], as: UTF8.self)
    let lacksFile = reason == .exitCode && errors.contains("No such file or directory")
    guard lacksProgram || lacksFile else { return nil }
    return "The task starts in its sandbox, which has only its inputs and uploads. "
      + "Use absolute paths, or send your files with --upload."
  }

  /// The next step if the command hasn't left a declared output in the sandbox.
  private var outputHint: String? {
    guard reason == .dataMissing, let details, let message = details.end?.message,
      message.contains("couldn't be published")
    else { return nil }
    if message.hasSuffix("isn't a regular file.") {
      return "For the files of a directory, declare a pattern such as 'results/*'."
    }
    guard message.hasSuffix("not found.") else { return nil }
    return details.startsInSandbox
      ? "The task must write this file in its sandbox. To name a log, use --stdout instead."
      : "Reeve looks for outputs in $REEVE_SANDBOX. Write them there, or leave out the task's directory."
  }

  private static let shellSyntax = Set(" \t\n|&;<>()$`*?\"'".unicodeScalars)
}
