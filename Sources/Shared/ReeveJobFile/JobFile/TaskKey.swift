import ReeveModel

/// The keys of a task.
///
/// Everything about a simple key stands in this file. The compiler finds missing parts.
package enum TaskKey: String, CaseIterable {
  case id, command, array, values, grid, cpus, memory, disk, time, deadline, warning, priority, retries, env,
    after,
    directory
  case begin, gpus, secrets, prefer
  case sandbox, stdin, grace, onNodeLoss, inputs, outputs, labels, constraints, placement, resources,
    exclusive,
    apart,
    apartBy, checkpoint
  case nodes, sameRack, perNode
  case stdout, stderr, appendOutput
  case image, driver, mounts, network, pull

  /// Whether the key is allowed under `defaults`.
  package var hasDefault: Bool {
    switch self {
    case .id, .command, .after, .array, .values, .grid: false
    default: true
    }
  }
}

extension JobFileReader {
  /// Reads the value of a key.
  func read(
    _ value: Int,
    _ key: TaskKey,
    _ owner: FieldOwner,
    into fields: inout TaskFields
  ) throws(Refusal) {
    let field = JobFileField(owner: owner, key: key)
    switch key {
    case .id: fields.id = value
    case .command: fields.command = value
    case .after: fields.after = value
    case .array: fields.array = value
    case .values: fields.values = value
    case .grid: fields.grid = value
    case .cpus: fields.template.resources.cpuMillis = try cpuMillis(of: value, field)
    case .memory: try readMemory(value, field, into: &fields.template)
    case .disk: fields.template.resources.disk = try bytes(of: value, field)
    case .time: fields.template.timeLimit = try duration(of: value, field)
    case .deadline: fields.template.deadline = try duration(of: value, field)
    case .begin: fields.template.beginTime = try beginTime(of: value, field)
    case .grace: fields.template.grace = try duration(of: value, field)
    case .priority: fields.template.priority = try priority(of: value, field)
    case .directory:
      fields.template.directory = try text(of: value, field.path)
      fields.isSandboxed = nil
    case .sandbox:
      fields.isSandboxed = try flag(value, field.path)
      if fields.isSandboxed == true { fields.template.directory = nil }
    case .stdin: fields.template.standardInput = try standardInput(of: value, field)
    case .stdout: fields.template.outputFiles.stdout = try text(of: value, field.path)
    case .stderr: fields.template.outputFiles.stderr = try text(of: value, field.path)
    case .appendOutput: fields.template.outputFiles.appends = try flag(value, field.path)
    case .env:
      let taskVariables = try variables(of: value, field.path)
      fields.template.environment = merged(fields.template.environment, taskVariables)
    case .secrets: fields.template.add(secrets: try texts(of: value, field))
    case .onNodeLoss: fields.template.onNodeLoss = try nodeLossChoice(of: value, field)
    case .labels:
      fields.template.labels = merged(fields.template.labels, try variables(of: value, field.path))
    case .constraints:
      let taskConstraints = try constraints(of: value, field)
      let constrainedAttributes = Set(taskConstraints.map(\.attribute))
      let otherConstraints = fields.template.constraints.filter {
        !constrainedAttributes.contains($0.attribute)
      }
      fields.template.constraints = (otherConstraints + taskConstraints).normalised
    case .placement: fields.template.placement.rule = try placementRule(of: value, field)
    case .gpus: fields.gpus = value
    case .resources: fields.template.placement.units = try units(of: value, field)
    case .exclusive: fields.template.placement.isExclusive = try flag(value, field.path)
    case .apart: fields.template.placement.antiAffinity = try apart(of: value, field)
    case .apartBy: fields.template.placement.antiAffinityDomain = try failureDomain(of: value, field)
    case .nodes: fields.template.nodes = try count(of: value, in: 1...Limits.gangNodes, field)
    case .prefer: fields.template.preferences = try constraints(of: value, field).normalised
    case .sameRack: fields.template.sameRack = try flag(value, field.path)
    case .perNode:
      let ranks = try count(of: value, in: 0...Limits.ranksPerNode, field)
      fields.template.ranksPerNode = ranks > 0 ? ranks : nil
    case .inputs: fields.template.inputs = try texts(of: value, field).map(DeclaredPath.file)
    case .outputs: fields.template.outputs = try texts(of: value, field).map(DeclaredPath.file)
    case .retries: fields.template.retry = try retryRule(of: value, field)
    case .warning: fields.template.warning = try warning(of: value, field)
    case .checkpoint: fields.template.checkpoint = try checkpointRule(of: value, field)
    case .image: fields.container.image = try text(of: value, field.path)
    case .driver: fields.container.driver = try text(of: value, field.path)
    case .mounts: fields.container.mounts = try mounts(of: value, field)
    case .network: fields.container.network = try network(of: value, field)
    case .pull: fields.container.pull = try pullPolicy(of: value, field)
    }
  }
}

/// The schema and the description of each key of a task.
extension TaskKey {
  var schema: SchemaValue {
    switch self {
    case .id: Self.idSchema
    case .command: Self.commandSchema
    case .cpus:
      ["description": "Number of CPUs, such as 2, 0.5 or \"500m\" (default: 1).", "$ref": "#/$defs/cores"]
    case .memory: Self.memorySchema
    case .disk: ["description": "Disk space, such as 10GiB (default: none).", "$ref": "#/$defs/size"]
    case .time:
      [
        "description": "Time limit, such as 10m (default: unlimited).",
        "$ref": "#/$defs/duration",
      ]
    case .deadline:
      [
        "description": "Time after submission by which the task should have ended, such as 6h.",
        "$ref": "#/$defs/duration",
      ]
    case .begin:
      [
        "description": "Earliest start, such as 18:30, 2026-12-24T18:30 or now+2h (default: at once).",
        "type": "string", "minLength": 1,
      ]
    case .grace:
      [
        "description": "Grace period between SIGTERM and SIGKILL, up to 1h (default: 5s).",
        "$ref": "#/$defs/duration",
      ]
    case .priority: Self.prioritySchema
    case .env:
      [
        "description": "Environment variables for the command, such as {MODE: fast}.",
        "$ref": "#/$defs/variables",
      ]
    case .secrets:
      [
        "description":
          "Secrets from `reeve secret set` that the command gets as variables, such as [API_KEY].",
        "$ref": "#/$defs/texts",
      ]
    case .after: Self.afterSchema
    case .directory:
      [
        "description":
          "Working directory (default: the directory where you submit the job, or the task's sandbox).",
        "$ref": "#/$defs/text",
      ]
    case .sandbox:
      [
        "description": """
        Start the command in its own empty directory (default: only with inputs, outputs or a \
        checkpoint, and over HTTP).
        """,
        "type": "boolean",
      ]
    case .stdin: ["description": "Text for the standard input of the command.", "$ref": "#/$defs/text"]
    case .stdout:
      [
        "description": "File on the node for standard output, such as logs/%{index}.txt.",
        "$ref": "#/$defs/text", "minLength": 1,
      ]
    case .stderr:
      ["description": "File on the node for standard error.", "$ref": "#/$defs/text", "minLength": 1]
    case .appendOutput:
      ["description": "Append to the output files instead of overwriting them.", "type": "boolean"]
    case .onNodeLoss: Self.nodeLossSchema
    case .array:
      [
        "description": """
        Run one task for each index: 0-999, 1-100:7 or 1,3,10-20. Append %50 to run at most 50 at \
        a time. The index is in REEVE_ARRAY_INDEX, and replaces %{index} in command and env.
        """,
        "type": "string", "pattern": "^[0-9]+([-,:0-9]*)(%[0-9]+)?$",
      ]
    case .values:
      [
        "description": """
        One value for each task of an array. The value is in REEVE_ARRAY_VALUE, and replaces \
        %{value} in command and env. Without \"array\", indices start at 0.
        """,
        "type": "array", "minItems": 1,
      ]
    case .grid:
      [
        "description":
          "Lists by name. One task runs for each combination, and finds its part in %{value.NAME}.",
        "type": "object", "additionalProperties": ["type": "array", "minItems": 1],
      ]
    case .warning:
      [
        "description": "Signal to send before the time limit, and how long before, such as USR1@60s.",
        "type": "string", "pattern": "^[A-Za-z0-9]+@.+$",
      ]
    case .checkpoint: Self.checkpointSchema
    case .retries: Self.retriesSchema
    case .image:
      [
        "description": """
        Container image to run in, such as python:3.13, or its path. The command is then optional. \
        With "", the container of the defaults doesn't apply.
        """,
        "$ref": "#/$defs/text",
      ]
    case .driver:
      [
        "description": "Driver that runs the container, such as docker (default: any that takes the image).",
        "$ref": "#/$defs/text",
      ]
    case .mounts:
      [
        "description":
          "Paths of the node for the container, each as SOURCE[:TARGET][:ro], such as /data:/mnt:ro.",
        "type": "array", "items": ["type": "string", "pattern": "^[^:]+(:[^:]+)?(:r[ow])?$"],
      ]
    case .network:
      [
        "description": "Network of the container: that of the node, or none (default: host).",
        "enum": .list(ContainerNetwork.allCases.map { .text($0.word) }),
      ]
    case .pull:
      [
        "description": "When the node pulls the image from its registry (default: missing).",
        "enum": .list(PullPolicy.allCases.map { .text($0.word) }),
      ]
    case .inputs:
      [
        "description":
          "Files to put into the task's sandbox: outputs of the same job, also as patterns, or SET:PATH.",
        "$ref": "#/$defs/texts",
      ]
    case .outputs:
      [
        "description":
          """
        Files from the task's sandbox that other tasks can read. Patterns with *, ? and [...] are \
        allowed.
        """,
        "$ref": "#/$defs/texts",
      ]
    case .constraints, .prefer:
      [
        "description": self == .prefer
          ? "Preferred nodes, such as node=a,b or node=%{value}."
          : "Required node attributes, such as gpu=a100, zone=a,b or zone!=c.",
        "type": "array", "items": ["type": "string", "pattern": "^[^=!,]+!?=[^,]+(,[^,]+)*$"],
      ]
    case .placement:
      [
        "description": """
        How to choose the node: pack takes the fullest one, spread the least loaded one (default: \
        see `reeve policy`).
        """,
        "enum": .list(PlacementRule.allCases.map { .text($0.word) }),
      ]
    case .gpus:
      [
        "description": "Number of GPUs, such as 2, or a fraction of one, such as 0.25 (default: 0).",
        "type": "number", "minimum": 0,
      ]
    case .resources:
      [
        "description": "Custom resources and their amounts, such as {licence: 2}.",
        "properties": ["gpu": ["description": "The same as gpus.", "type": "number", "minimum": 0]],
        "type": "object", "additionalProperties": ["type": "integer", "minimum": 1],
      ]
    case .exclusive:
      ["description": "Run no other task on the same node.", "type": "boolean"]
    case .apart:
      [
        "description": "Group name. Tasks of the same group never run on one node at the same time.",
        "type": "string", "minLength": 1, "maxLength": 64,
      ]
    case .apartBy:
      [
        "description":
          "Keep the tasks of the group on different nodes or in different racks (default: node).",
        "enum": .list(FailureDomain.allCases.map { .text($0.word) }),
      ]
    case .nodes:
      [
        "description":
          "Number of nodes on which the task runs at once. Resources apply to each (default: 1).",
        "type": "integer", "minimum": 1, "maximum": .number(Limits.gangNodes),
      ]
    case .sameRack: ["description": "Use only nodes of one rack.", "type": "boolean"]
    case .perNode:
      [
        "description": "Number of ranks on each node (default 0: the command runs once, on the first node).",
        "type": "integer", "minimum": 0, "maximum": .number(Limits.ranksPerNode),
      ]
    case .labels:
      [
        "description": "Labels for finding the task, in addition to the labels of its job.",
        "$ref": "#/$defs/variables",
      ]
    }
  }
}
