import ArgumentParser
import Glibc
import ReeveClient
import ReeveCommandClient
import ReeveJobFile
import ReeveModel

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
    var (task, arrayOptions) = (task, arrayOptions)
    for line in directives.reeveLines.reversed() {
      let directive = try Self.parse(line)
      task.fill(from: directive.task)
      arrayOptions.fill(from: directive.arrayOptions)
    }
    let replacesCPUs = task.cpus != nil
    var allocation = directives.allocation
    allocation.gpuOverride = try task.requestedGPUCount()
    allocation.nodeOverride = try task.nodeCount().map { Int64($0) }
    var notices = directives.notices.map { "line \($0.line): \($0.value)" }
    if directives.isForSlurm {
      guard allocation.nodes <= allocation.processes else {
        throw UsageError(
          "--nodes \(allocation.nodes) is more than the script's --ntasks=\(allocation.processes)",
          hint: "use fewer nodes, or raise --ntasks"
        )
      }
      if let notice = try await spread(&allocation, of: directives, besides: task) { notices.append(notice) }
      task.fill(from: try TaskOptions.slurm(directives, allocation, besides: task))
      if arrayOptions.givenOptions.isEmpty { arrayOptions.array = directives.array?.value }
      let isArray = !arrayOptions.givenOptions.isEmpty
      task.fillOutputFiles(from: directives, jobName: task.name ?? name, isArray: isArray)
    }
    if let notice = try task.dropUnusableSignal(of: directives) { notices.append(notice) }
    // The signal would end the shell, and with it the steps that save their state.
    let stepSignal = task.warn != nil && task.warn == directives.warning?.value ? directives.stepSignal : nil
    var job = try task.job(
      command: script.command(name: name, arguments: arguments, ignoring: stepSignal),
      called: name,
      inheriting: directives.variableChoice
    )
    try arrayOptions.apply(to: &job)
    if directives.isForSlurm {
      var namedJob = job
      namedJob.user = TaskOptions.localUser
      let slurmEnvironment = slurmVariables(
        of: namedJob,
        allocation,
        replacesCPUs: replacesCPUs,
        directory: files.upload == nil ? try TaskOptions.currentDirectory() : nil
      )
      job.templates[0].environment = slurmEnvironment.overridden(by: job.templates[0].environment)
    }
    try job.validate()
    return (job, notices)
  }

  private func readScript(_ path: String, arguments: [String]) throws -> Script {
    let command = ForeignWords.line("submit", path == "-" ? ["COMMAND"] : [path] + arguments)
    let bytes: [UInt8]
    do { bytes = try readFile(path) } catch let error as UsageError {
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
      let isJobFile = [".yaml", ".yml", ".json"].contains { path.hasSuffix($0) }
      throw UsageError(
        "\(path.quoted) isn't a script: its first line must start with #!",
        hint: isJobFile
          ? "for a job file, use `reeve submit -f \(path.shellWord)`"
          : "to run a command, use `\(command)`; for a job file, use -f"
      )
    }
    return try Script.read(bytes)
  }

  /// Gives a script the fewest nodes of the cluster that can hold its processes.
  /// - Returns: a notice for the user. `nil`: the script's own number of nodes is fixed, or suffices.
  private func spread(
    _ allocation: inout SlurmAllocation,
    of directives: ScriptDirectives,
    besides explicitOptions: TaskOptions
  ) async throws -> String? {
    let counts = allocation.largerNodeCounts
    guard !counts.isEmpty, explicitOptions.cpus == nil, !dryRun || resuming.resume != nil else { return nil }
    let inventory = try await connection.with { NodeInventory(try await $0.nodes(), try await $0.pools()) }
    let fewest = try ([allocation.nodes] + counts).first { count in
      var (allocation, options) = (allocation, explicitOptions)
      allocation.nodeOverride = count
      options.fill(from: try TaskOptions.slurm(directives, allocation, besides: explicitOptions))
      return inventory.canHold(try options.job(command: [], called: "script").templates[0])
    }
    guard let fewest else { return "no set of nodes can hold the script's \(allocation.processes) processes" }
    guard fewest > allocation.nodes else { return nil }
    allocation.nodeOverride = fewest
    return "the script gets \(fewest) nodes, because fewer can't hold its \(allocation.processes) processes"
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
  /// Converts `#SBATCH` directives to options. `explicitOptions` has the options that take precedence.
  fileprivate static func slurm(
    _ directives: ScriptDirectives,
    _ allocation: SlurmAllocation,
    besides explicitOptions: TaskOptions
  ) throws -> TaskOptions {
    var options = try parse([])
    options.name = directives.name?.value
    options.fill(from: allocation, besides: explicitOptions)
    options.disk = directives.disk?.value
    options.time = directives.time?.value
    options.begin = directives.begin?.value
    options.warn = directives.warning?.value
    options.priority = directives.priority?.value
    options.onNodeLoss = directives.onNodeLoss?.value
    options.after = directives.dependencies.map { "\($0.value.job):\($0.value.kind.words)" }
    options.directory = directives.directory?.value
    options.environment = directives.exports?.value.names ?? []
    options.hold = directives.isHeld
    options.sameRack = directives.sameRack
    return options
  }

  private mutating func fill(from allocation: SlurmAllocation, besides explicitOptions: TaskOptions) {
    nodes = Int(allocation.nodes)
    cpus = allocation.cpuMillis
    memory = allocation.memoryBytes(
      cpuMillis: explicitOptions.cpus ?? cpus ?? TaskTemplate.defaultResources.cpuMillis
    )
    exclusive = allocation.needsWholeNode
    constraints = allocation.constraints.map(\.text)
    units = allocation.units.map { "\($0.key)=\($0.value)" }.sorted()
  }

  /// Removes a `--signal` that can't precede the time limit, because Slurm accepts such a script.
  /// - Returns: a notice for the user. `nil`: nothing was removed.
  fileprivate mutating func dropUnusableSignal(of directives: ScriptDirectives) throws -> String? {
    guard let warning = directives.warning, warn == warning.value else { return nil }
    let before = try TimeWarning.parse(warning.value, field: "--signal").before
    if let time, before > .zero, before < time { return nil }
    warn = nil
    let reason = time.map { "unless its time is more than 0 and less than the limit of \(Quantity.text($0))" }
    return "line \(warning.line): --signal is ignored \(reason ?? "without --time")"
  }

  /// Takes the files of `#SBATCH` lines, unless the command line has others.
  fileprivate mutating func fillOutputFiles(
    from directives: ScriptDirectives,
    jobName: String,
    isArray: Bool
  ) {
    func path(_ name: ScriptDirectives.NumberedValue<SlurmFileName>?) -> String? {
      name?.value.path(jobName: jobName, user: Self.localUser, isArray: isArray)
    }
    stderr = stderr ?? path(directives.error) ?? (stdout == nil ? path(directives.output) : nil)
    stdout = stdout ?? path(directives.output)
    let names = [directives.output, directives.error].compactMap { $0?.value }
    guard !names.isEmpty else { return }
    // Under Slurm, tasks that share a file overwrite each other's output.
    let isShared = isArray && names.contains(where: \.isSharedByArray)
    appendOutput = appendOutput || isShared || directives.appendsOutput?.value ?? false
  }
}

extension ScriptDirectives {
  /// The variables that the script gets. As with `sbatch`, a script for Slurm gets all if it has no
  /// `--export`.
  fileprivate var variableChoice: VariableChoice {
    guard isForSlurm else { return .usual }
    return exports?.value.exportsAll ?? true ? .allButSlurm : .none
  }
}

extension ArrayOptions {
  /// Takes options that weren't given here from `other`.
  fileprivate mutating func fill(from other: ArrayOptions) {
    if givenOptions.isEmpty { (array, eachLine, fromJson) = (other.array, other.eachLine, other.fromJson) }
    maxFailures = maxFailures ?? other.maxFailures
  }
}

extension [TaskTemplate.Variable] {
  /// Merges two lists that are sorted by name. Variables in `overrides` win.
  fileprivate func overridden(by overrides: [TaskTemplate.Variable]) -> [TaskTemplate.Variable] {
    let names = Set(overrides.map(\.name))
    return (filter { !names.contains($0.name) } + overrides).sorted { $0.name < $1.name }
  }
}
