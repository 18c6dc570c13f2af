import ArgumentParser
import Glibc
import ReeveClient
import ReeveCommandClient
import ReeveJobFile
import ReeveModel
import ReeveSlurm

/// The options that a `#REEVE` line may contain.
private struct LineOptions: ParsableArguments {
  @OptionGroup var task: TaskOptions
  @OptionGroup var arrayOptions: ArrayOptions
}

/// Scripts that contain their own options.
extension SubmitOptions {
  /// Creates the job of a script, with notices for its user.
  func job(
    fromScript path: String,
    arguments: [String]
  ) async throws -> (job: JobSpec, notices: [String]) {
    let script = try readScript(path, arguments: arguments)
    let directives = script.directives
    let name = path == "-" ? "script" : TaskOptions.lastPart(of: path)
    var task = task
    var arrayOptions = arrayOptions
    for line in directives.reeveLines.reversed() {
      let directive = try Self.parse(line)
      task.fill(from: directive.task)
      arrayOptions.fill(from: directive.arrayOptions)
    }
    guard directives.isForSlurm else {
      var job = try task.job(command: script.command(name: name, arguments: arguments), called: name)
      try arrayOptions.apply(to: &job)
      return (job, directives.notices)
    }
    var request = try task.overriding(try directives.slurmRequest())
    task.name = task.name ?? request[.jobName]?.value
    if !task.sandbox { task.directory = task.directory ?? request[.chdir]?.value }
    // `--memory-max` needs the memory that the task starts with.
    if task.memoryMax != nil { task.memory = task.memory ?? request.memoryBytes }
    let variables = task.envAll ? .allButSlurm : request.variableChoice
    var job = try task.job(command: [], called: name, inheriting: variables)
    try arrayOptions.apply(to: &job)
    var inventory: ClusterInventory?
    if request.needsInventory, !dryRun || resuming.resume != nil {
      inventory = try await connection.with { [request] in try await ClusterInventory(for: request, $0) }
    }
    let directory = files.upload == nil ? try SubmitterContext.currentDirectory() : nil
    try request.apply(to: &job, submittedIn: directory, inventory)
    if path != "-" { job.notes.scriptPath = try SubmitterContext.absolutePath(path) }
    job.templates[0].command = request.command(of: script, name: name, arguments: arguments, in: job)
    return (job, directives.notices + request.notices + request.warnings)
  }

  private func readScript(_ path: String, arguments: [String]) throws -> Script {
    let command = ForeignWords.line("submit", path == "-" ? ["COMMAND"] : [path] + arguments)
    let bytes: [UInt8]
    do { bytes = try readFile(path) } catch let error as UsageError {
      // The shell has split the values, or has expanded braces.
      if !arrayOptions.grid.isEmpty, arguments.contains("--") {
        throw UsageError(
          "--grid takes one word, but \(path.quoted) follows it",
          hint: "separate the values with commas, such as seed=1,2,3, and repeat --grid for each parameter"
        )
      }
      throw UsageError(error.message, hint: "to run a command, use `\(command)`")
    }
    guard Script.isScript(bytes) else {
      // The shell has expanded a pattern, and its second file looks like a script.
      if arrayOptions.eachLine != nil, arguments.contains("--") {
        throw UsageError(
          "--each-line takes one file, but \(path.quoted) follows it",
          hint: ArrayOptions.filesHint
        )
      }
      throw UsageError(
        "\(path.quoted) isn't a script: its first line must start with #!",
        hint: "to run a command, use `\(command)`; for a job file, use -f"
      )
    }
    return try Script.read(bytes)
  }

  /// Parses the options of a `#REEVE` line.
  private static func parse(_ line: ScriptDirectives.NumberedValue<[String]>) throws(Refusal) -> LineOptions {
    do {
      return try LineOptions.parse(line.value)
    } catch {
      let problem =
        UsageError(fromParser: error, in: CommandPath(Reeve.self, ["submit"]), words: line.value)
        ?? UsageError("--help works only on the command line", hint: "remove it from the script")
      let option = problem.field.isEmpty ? "" : "\(problem.field): "
      throw Refusal(.invalid, "line \(line.line): #REEVE: \(option)\(problem.message)", hint: problem.hint)
    }
  }
}

extension TaskOptions {
  /// Removes the parts of a script's request that these options replace.
  fileprivate func overriding(_ request: SlurmRequest) throws -> SlurmRequest {
    var request = request
    if let argument = request[.wait] ?? request[.testOnly] ?? request[.wrap] {
      throw argument.refusal(
        "only sbatch has this option",
        hint: "remove it, or submit the script with sbatch"
      )
    }
    if warn != nil { try request.reset(.signal) }
    if role != nil { try request.reset(.account) }
    for option in [SlurmOption.mem, .memPerCPU, .memPerGPU] where memory != nil { try request.reset(option) }
    try request.allocation.complete()
    request.time = time ?? request.time
    request.disk = disk ?? request.disk
    request.priority = priority ?? request.priority
    request.onNodeLoss = onNodeLoss ?? request.onNodeLoss
    request.allocation.cpuMillisOverride = cpus
    request.allocation.gpuOverride = try requestedGPUCount()
    request.allocation.nodeOverride = try nodeCount().map { Int64($0) }
    let allocation = request.allocation
    guard allocation.nodes <= allocation.processes else {
      throw UsageError(
        "--nodes \(allocation.nodes) is more than the script's --ntasks=\(allocation.processes)",
        hint: "use fewer nodes, or raise --ntasks"
      )
    }
    return request
  }
}

extension ArrayOptions {
  /// Takes options that weren't given here from `other`.
  fileprivate mutating func fill(from other: ArrayOptions) {
    if givenOptions.isEmpty {
      array = other.array
      grid = other.grid
      eachLine = other.eachLine
      fromJson = other.fromJson
      fromCsv = other.fromCsv
    }
    maxFailures = maxFailures ?? other.maxFailures
  }
}
