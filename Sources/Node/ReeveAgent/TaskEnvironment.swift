import Foundation
import ReeveCore
import ReeveNode
import ReeveModel
import ReeveRuntime

/// Creates the environment variables of tasks.
struct TaskEnvironment {
  /// Variables that inherited ones replace.
  private let defaultVariables: [String]
  /// Variables that replace inherited ones.
  private let overridingVariables: [String]
  private let directory: String
  private let nodeCPUs: Int64
  private let partitions: [String]
  let shortPath: ShortSlotsPath
  private let slurm: SlurmCommands
  /// The GPUs of the machine. `nil`: there are none.
  private let gpus: GPUs?
  private let filtersGPUs: Bool
  /// The variables that tasks with the same inheritance share. They are kept, because a node may start
  /// thousands of tasks per second.
  private let cachedVariables = LatestValue<SharedVariables>()

  private struct SharedVariables: Sendable {
    var inherited: [TaskTemplate.Variable]
    var account: Account?
    var variables: [String]
    /// Whether the variables say how many threads programs start.
    var hasThreads: Bool
    /// The variables that turn off the binding of Open MPI, unless they are inherited.
    var unbinding: [String]
    /// The marks of `GeneratedVariables` for `variables` and `unbinding`.
    var marks: [String]
  }

  /// Programs with OpenMP, and many libraries for linear algebra, start as many threads as this says. By
  /// default, it is one for each CPU of the machine.
  private static let threadCountVariable = "OMP_NUM_THREADS"
  /// By default, Open MPI 4 and 5 pin the ranks of each task to the machine's first CPUs.
  private static let bindingVariables = [
    "OMPI_MCA_hwloc_base_binding_policy", "PRTE_MCA_hwloc_default_binding_policy",
  ]

  /// The variables that tasks get from the agent, if they are set.
  private static func agentVariables(_ names: [String]) -> [String] {
    names.compactMap { name in ProcessInfo.processInfo.environment[name].map { "\(name)=\($0)" } }
  }

  private static let defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
  private static let identity = ["HOME", "USER", "LOGNAME"]

  /// Adds the directory of this program, because tasks can call `reeve`.
  private static func searchPath(_ path: String) -> String {
    path.split(separator: ":").contains(Executable.directory[...]) ? path : "\(path):\(Executable.directory)"
  }

  /// - Parameters:
  ///   - node: The name of the node.
  ///   - directory: The node's directory, which contains the slots.
  ///   - socket: The path of the socket for requests of tasks.
  ///   - units: The custom resources of the node.
  ///   - cpuMillis: The CPUs of the node.
  ///   - partitions: The node's values of the attribute `partition`.
  ///   - filtersGPUs: Whether a task can open only its own GPUs.
  init(
    node: String,
    in directory: String,
    socket: String?,
    units: [CustomResourceAmount],
    cpuMillis: Int64,
    partitions: [String],
    filtersGPUs: Bool
  ) {
    let path = Self.searchPath(Self.defaultPath)
    // Python would otherwise keep its lines in a buffer, and lose them when it is stopped.
    defaultVariables =
      ["PATH=\(path)", "PYTHONUNBUFFERED=1"] + Self.agentVariables(["LANG", "TZ"] + Self.identity)
    overridingVariables =
      ["REEVE_NODE=\(node)", "REEVE_LOGIN_SOCKET=\(TaskLogins.path(in: directory))"]
      + (socket.map { ["REEVE_SOCKET=\($0)"] } ?? [])
    self.filtersGPUs = filtersGPUs
    self.directory = directory
    self.partitions = partitions
    nodeCPUs = cpuMillis / 1_000
    shortPath = ShortSlotsPath(in: directory)
    slurm = SlurmCommands(in: directory, cpuMillis: cpuMillis)
    // The operator may know of GPUs that aren't found.
    gpus = GPUs.local ?? (units["gpu"] == nil ? nil : GPUs(.cuda))
  }

  /// - Parameters:
  ///   - spawn: The attempt to start.
  ///   - placeholders: The values for placeholders in the task's own variables.
  ///   - slot: The slot of the attempt.
  ///   - account: The user that runs the task. `nil`: the agent's user.
  /// - Returns: All variables, as `NAME=value`.
  func variables(
    of spawn: AgentEffect.Spawn,
    _ placeholders: Placeholders,
    in slot: Slot,
    as account: Account?
  ) -> [String] {
    let template = spawn.template
    let sandbox = "\(directory)/\(slot.path)/work"
    // A container doesn't have the link.
    let isOnNode = template.container == nil
    let temporary = isOnNode ? shortPath.temporary(of: slot) : "\(directory)/\(slot.temporary)"
    let cores = max(1, template.resources.cpuMillis / 1_000)
    let inherited = shared(inheriting: template.inheritedEnvironment, as: account)
    var variables = inherited.variables
    var marks = inherited.marks
    variables += [
      "REEVE_JOB_ID=\(spawn.job)", "REEVE_TASK_ID=\(spawn.name)", "REEVE_ATTEMPT=\(spawn.attempt)",
      "REEVE_SANDBOX=\(sandbox)", "REEVE_MESSAGES=\(directory)/\(slot.messages)", "REEVE_CPUS=\(cores)",
      "PWD=\(template.directory.map(placeholders.expand) ?? sandbox)",
      "TMPDIR=\(temporary)",
    ]
    // A task with a node for itself may use all of its CPUs.
    let isExclusive = template.placement.isExclusive
    let ranks = Int64(template.ranksPerNode ?? 1)
    let isForSlurm = template.isForSlurm
    let processCPUs = isForSlurm ? template.cpusOfEachSlurmProcess : nil
    if !inherited.hasThreads, !isExclusive || ranks > 1 || processCPUs != nil {
      let threads = processCPUs ?? max(1, (isExclusive ? nodeCPUs : cores) / ranks)
      variables.append("\(Self.threadCountVariable)=\(threads)")
      // Only the command shows whether the user has chosen the same number.
      if !spawn.mentions(variables[variables.count - 1]), !spawn.mentions("export OMP_NUM_THREADS=") {
        marks.append("\(Self.threadCountVariable):\(threads)")
      }
      // `srun -c` replaces this default. It couldn't tell if the user had chosen the same number.
      if isForSlurm, !spawn.mentions("\(Self.threadCountVariable)="),
        !template.environment.contains(where: { $0.name == Self.threadCountVariable })
      {
        variables.append("REEVE_STEP_THREADS=\(threads)")
      }
    }
    if !isExclusive { variables += inherited.unbinding }
    if let index = spawn.index { variables.append("REEVE_ARRAY_INDEX=\(index)") }
    if let value = spawn.value { variables += ["REEVE_ARRAY_VALUE=\(value)"] + placeholders.fields.variables }
    if let rule = template.checkpoint {
      variables.append("REEVE_CHECKPOINT=\(sandbox)/\(rule.directory)")
    }
    let taskVariables = placeholders.expand(variables: template.environment).map {
      "\($0.name)=\($0.value)"
    }
    // Scripts bring their own `SLURM_SUBMIT_DIR`, unless they work on uploaded files.
    if isForSlurm {
      variables = variables.overridden(
        by: slurm.variables(of: spawn, as: account) + ["SLURM_SUBMIT_DIR=\(sandbox)"]
      )
    }
    let unitVariables = customResourceVariables(of: spawn)
    variables = variables.overridden(by: unitVariables).overridden(by: taskVariables)
    // Drivers and `srun` renumber the GPUs, so these marks have no values.
    marks += unitVariables.map { String($0.variableName) } + template.secrets
    if isForSlurm {
      if let requested = template[slurm: .partition], requested.contains(",") {
        let partition = SlurmVariable.partition(among: requested, ofNode: partitions)
        variables = variables.overridden(by: ["\(SlurmVariable.partition.rawValue)=\(partition)"])
      }
      variables = slurm.prependingToPath(by: variables, of: spawn)
      let added = Set(variables).subtracting(inherited.variables).sorted()
      marks += added.filter { $0.hasPrefix("SLURM") || $0.hasPrefix("BASH_") }.map(\.mark)
    }
    return variables + [list(of: marks, for: template)]
  }

  /// The variable for `GeneratedVariables`, without the marks for variables that the user has set.
  private func list(of marks: [String], for template: TaskTemplate) -> String {
    var marks = marks
    if !template.environment.isEmpty {
      let chosen = Set(template.chosenEnvironment.map { $0.name[...] })
      marks.removeAll { chosen.contains(Substring($0.utf8.prefix { $0 != UInt8(ascii: ":") })) }
      if template.isForSlurm { marks.append("PATH:\(slurm.directory)") }
    }
    return "\(GeneratedVariables.listName)=\(marks.joined(separator: " "))"
  }

  /// The variables of the process that submitted the task, with those that all tasks have.
  private func shared(inheriting inherited: [TaskTemplate.Variable], as account: Account?) -> SharedVariables
  {
    if let latest = cachedVariables.value, latest.inherited == inherited, latest.account == account {
      return latest
    }
    let texts = inherited.filter { !$0.name.hasPrefix("REEVE_") && !["PWD", "TMPDIR"].contains($0.name) }.map
    { variable in
      "\(variable.name)=\(variable.name == "PATH" ? Self.searchPath(variable.value) : variable.value)"
    }
    let identity = account.map { ["HOME=\($0.home)", "USER=\($0.name)", "LOGNAME=\($0.name)"] } ?? []
    let variables = defaultVariables.overridden(by: texts).overridden(by: identity + overridingVariables)
    let unbinding = Self.bindingVariables.filter { name in !inherited.contains { $0.name == name } }.map {
      "\($0)=none"
    }
    let added = Set(variables + unbinding).subtracting(texts + overridingVariables)
    var marks = ["PWD", "TMPDIR"] + added.filter { !$0.hasPrefix("PATH=") }.map(\.mark).sorted()
    let path = inherited.first { $0.name == "PATH" }?.value ?? Self.defaultPath
    if Self.searchPath(path) != path { marks.append("PATH:\(Executable.directory)") }
    let sharedVariables = SharedVariables(
      inherited: inherited,
      account: account,
      variables: variables,
      hasThreads: inherited.contains { $0.name == Self.threadCountVariable },
      unbinding: unbinding,
      marks: marks
    )
    cachedVariables.value = sharedVariables
    return sharedVariables
  }

  /// The variables for custom resources: their IDs, or the number if they have none. The runtimes of GPUs
  /// have their own. A task without GPUs sees none.
  private func customResourceVariables(of spawn: AgentEffect.Spawn) -> [String] {
    let unitVariables = spawn.units.map { unit in
      "\(unit.variable)=\(unit.ids.isEmpty ? "\(unit.count)" : unit.ids.joined(separator: ","))"
    }
    guard let gpus else { return unitVariables }
    return unitVariables + gpus.variables(showing: spawn.units.gpuIDs, isFiltered: filtersGPUs)
  }
}

extension [String] {
  /// Adds variables, which replace those with the same name.
  func overridden(by overrides: [String]) -> [String] {
    guard !overrides.isEmpty else { return self }
    let names = Set(overrides.map(\.variableName))
    return filter { !names.contains($0.variableName) } + overrides
  }
}

extension String {
  /// `NAME=value` as a mark of `GeneratedVariables`.
  fileprivate var mark: String { GeneratedVariables.mark(of: String(variableName), value: variableValue) }

  /// The part before the equals sign.
  var variableName: Substring { Substring(utf8.prefix { $0 != UInt8(ascii: "=") }) }

  /// The part after the equals sign.
  var variableValue: String { String(decoding: utf8.dropFirst(variableName.utf8.count + 1), as: UTF8.self) }
}
