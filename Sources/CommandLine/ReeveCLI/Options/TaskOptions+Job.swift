import ReeveJobFile
import ReeveModel

extension TaskOptions {
  /// Creates a job with one entry from the command line. The job isn't validated yet.
  func job(command: [String]) throws -> JobSpec {
    if command.isEmpty, let image { return try job(command: [], called: Self.name(ofImage: image)) }
    guard let program = command.first else {
      throw UsageError("missing command", hint: "write it after --, such as `reeve submit -- echo hello`")
    }
    return try job(command: command, called: Interpreters.script(of: command) ?? Self.lastPart(of: program))
  }

  /// Creates a job with one entry. `base` names its task, and also the job if there is no `--name`.
  func job(
    command: [String],
    called base: String,
    inheriting variables: VariableChoice? = nil
  ) throws -> JobSpec {
    // A whole script in one word is too long for a name, or has several lines.
    let isLine =
      base.utf8.count <= Limits.nameBytes && base.unicodeScalars.allSatisfy { $0.isPrintable || $0 == " " }
    let ownName = name ?? (isLine ? base : "task")
    var job = JobSpec(id: try jobID(), name: ownName, labels: try jobLabels())
    job.templates = [try template(command, in: try submitterContext(variables ?? variableChoice))]
    job.append(
      name: TaskName.isValid(base) ? base : "task",
      template: 0,
      arguments: EmptyCollection<String>(),
      after: EmptyCollection<UInt32>()
    )
    job.role = try jobRole() ?? ""
    job.notes.comment = comment ?? ""
    try messages.apply(to: &job)
    job.isHeld = hold
    job.mayWaitForNodes = allowPending
    job.externalDependencies = try after.map { try Self.outerDependency($0) }
    return job
  }

  /// The options that apply to a job file. `parameters` are the values of `--param`.
  func fileOptions(parameters: [String]) throws -> JobFileOptions {
    var options = JobFileOptions()
    for text in parameters {
      guard let parameter = TaskTemplate.Variable(parsing: text) else {
        throw UsageError(
          "invalid parameter \(text.quoted) for --param",
          hint: "write NAME=VALUE, such as size=10"
        )
      }
      guard options.parameters.updateValue(parameter.value, forKey: parameter.name) == nil else {
        throw UsageError(
          "--param sets \(parameter.name.quoted) twice",
          hint: "set it once, and write a list as a,b"
        )
      }
    }
    options.environment = try variables()
    options.secrets = secrets
    options.role = try jobRole()
    options.priority = priority
    options.beginTime = begin
    options.dependencies = try after.map { try Self.outerDependency($0) }
    return options
  }

  static func lastPart(of path: String) -> String { path.split(separator: "/").last.map(String.init) ?? path }

  /// The value of `--role`. An empty one is rejected, because it would silently mean the default.
  func jobRole() throws -> String? {
    if let role { try TaskName.validate(role, of: "role", field: "--role") }
    return role
  }

  func jobLabels() throws -> [TaskTemplate.Variable] {
    Self.sorted(
      try labels.map { text in
        guard let label = TaskTemplate.Variable(parsing: text) else {
          throw UsageError(
            "invalid label \(text.quoted) for --label",
            hint: "write NAME=VALUE, such as team=imaging"
          )
        }
        return label
      }
    )
  }

  private func template(_ command: [String], in context: SubmitterContext) throws -> TaskTemplate {
    var resources = TaskTemplate.defaultResources
    if let cpus { resources.cpuMillis = cpus }
    if let memory { resources.memory = memory }
    if let disk { resources.disk = disk }
    if memory == nil, memoryMax != nil {
      throw UsageError(
        "--memory-max needs --memory",
        hint: "add the memory that the task starts with, such as --memory 1GiB"
      )
    }
    var template = TaskTemplate(
      command: command,
      environment: try variables(),
      secrets: Set(secrets).sorted(),
      inheritedEnvironment: context.environment,
      umask: context.umask,
      hasTerminal: false,
      standardInput: .empty,
      resources: resources,
      // The default memory is no limit, because the user hasn't chosen it.
      memoryLimit: memory.flatMap { $0 > 0 ? $0 : nil },
      memoryMax: memoryMax,
      constraints: try constraints.map { text throws(Refusal) in
        try AttributeConstraint(parsing: text, field: "--constraint")
      },
      preferences: try prefer.map { text throws(Refusal) in
        try AttributeConstraint(parsing: text, field: "--prefer")
      },
      placement: PlacementRequest(
        rule: placement,
        units: try requestedUnits(),
        isExclusive: exclusive,
        antiAffinity: apart ?? "",
        antiAffinityDomain: apartBy ?? .node
      ),
      nodes: try nodeCount() ?? 1,
      sameRack: sameRack,
      ranksPerNode: try Self.checked(perNode, of: "--per-node", atMost: Limits.ranksPerNode),
      timeLimit: time,
      deadline: deadline,
      beginTime: begin,
      grace: grace ?? TaskTemplate.defaultGrace,
      priority: priority ?? 0,
      onNodeLoss: onNodeLoss ?? .requeue,
      directory: directory,
      outputFiles: OutputFiles(stdout: stdout, stderr: stderr, appends: appendOutput),
      retry: try retryRule(),
      warning: try warn.map { text throws(Refusal) in try TimeWarning.parse(text, field: "--warn") },
      // The labels of the command line are the job's.
      labels: [],
      inputs: inputs.map(DeclaredPath.file),
      outputs: outputs.map(DeclaredPath.file),
      checkpoint: try checkpointRule(),
      container: try container(in: context)
    )
    template.inheritedEnvironment = context.environment(of: template)
    template.directory = context.directory(of: template)
    return template
  }

  private func variables() throws -> [TaskTemplate.Variable] {
    Self.sorted(
      try environment.map { text in
        if let variable = TaskTemplate.Variable(parsing: text) { return variable }
        guard let value = try ProcessEnvironment.value(of: text) else {
          throw UsageError(
            "--env: the variable \(text.quoted) isn't set in this shell",
            hint: "write NAME=VALUE, or export the variable first"
          )
        }
        return TaskTemplate.Variable(name: text, value: value)
      }
    )
  }

  /// Sorts variables by name. The last value of a name counts.
  private static func sorted(_ variables: [TaskTemplate.Variable]) -> [TaskTemplate.Variable] {
    var byName: [String: String] = [:]
    for variable in variables { byName[variable.name] = variable.value }
    return byName.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }.sorted {
      $0.name < $1.name
    }
  }

  /// The value of `--nodes`, if it is given.
  func nodeCount() throws -> Int? { try Self.checked(nodes, of: "--nodes", atMost: Limits.gangNodes) }

  private static func checked(_ count: Int?, of option: String, atMost limit: Int) throws -> Int? {
    guard let count, count < 1 || count > limit else { return count }
    throw UsageError.outOfRange(option, count, use: "1 to \(limit)")
  }

  /// The number of devices that the task sees. `nil`: no option names GPUs.
  func requestedGPUCount() throws -> Int64? {
    try requestedUnits()[CustomResourceAmount.gpuName]?.count ?? (gpus == nil ? nil : 0)
  }

  /// The custom resources of `--resource` and `--gpus`.
  private func requestedUnits() throws -> [CustomResourceAmount] {
    var requested = try UnitOptions.units(units, isRequest: true)
    guard let gpus else { return requested }
    if let other = requested[CustomResourceAmount.gpuName] {
      throw UsageError.conflict("--gpus", "--resource \(other.text)")
    }
    requested.setGPUs(try CustomResourceAmount.gpus(gpus, field: "--gpus"))
    return requested
  }
}

extension TaskTemplate.Variable {
  /// Parses `NAME=VALUE`. `nil`: the text has no equals sign.
  init?(parsing text: String) {
    // An accent at the start of the value would form one character with the sign.
    let scalars = text.unicodeScalars
    guard let equals = scalars.firstIndex(of: "=") else { return nil }
    self.init(name: String(scalars[..<equals]), value: String(scalars[equals...].dropFirst()))
  }
}
