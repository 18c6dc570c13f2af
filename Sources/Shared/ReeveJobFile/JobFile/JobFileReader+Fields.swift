import ReeveModel

/// The values of a task or of `defaults`. Keys that are only allowed in tasks remain nodes, which are read
/// later.
struct TaskFields {
  var template = TaskTemplate()
  var id: Int?
  var command: Int?
  var after: Int?
  var array: Int?
  var values: Int?
  var grid: Int?
  /// The value of `gpus` in the object that is being read. It is applied to `template` after `resources`.
  var gpus: Int?
  /// Whether the task starts in its sandbox. `nil`: it hasn't chosen.
  var isSandboxed: Bool?
  /// The container settings of the object that is being read. They are applied to `template` at its end.
  var container = ContainerSettings()
}

extension JobFileReader {
  /// Reads the fields of an object. Fields that are missing have their values from `base`.
  func readFields(of node: Int, _ owner: FieldOwner, over base: TaskFields) throws(Refusal) -> TaskFields {
    guard document.kind(node) == .object else {
      throw document.refusal(
        .invalid,
        at: node,
        field: owner.path,
        "expected an object",
        hint: "use a form such as {\"cpus\": 1, \"memory\": \"1GiB\"}"
      )
    }
    var fields = base
    var directory: Int? = nil
    var sandbox: Int? = nil
    var hasResources = false
    for (keyNode, value) in document.children(of: node) {
      let key = try key(at: keyNode, of: owner)
      if key == .directory { directory = value }
      if key == .sandbox { sandbox = value }
      if key == .resources { hasResources = true }
      try read(value, key, owner, into: &fields)
    }
    if let value = fields.gpus.take() {
      let field = JobFileField(owner: owner, key: .gpus)
      if hasResources, fields.template.placement.units[CustomResourceAmount.gpuName] != nil {
        throw invalidValue(value, field, "either \"gpus\" or \"gpu\" under \"resources\", not both")
      }
      fields.template.placement.units.setGPUs(try gpus(of: value, field.path))
    }
    if let sandbox, directory != nil, document.string(sandbox) == "true" {
      throw invalidValue(
        sandbox,
        JobFileField(owner: owner, key: .sandbox),
        "either a directory or \"sandbox\": true, not both"
      )
    }
    fields.template.container = fields.container.container(
      over: base.template.container,
      in: submitter?.directory
    )
    fields.container = ContainerSettings()
    return fields
  }

  private func key(at node: Int, of owner: FieldOwner) throws(Refusal) -> TaskKey {
    let word = document.string(node)
    guard let key = TaskKey(rawValue: word) else {
      let intendedKey = TaskKey(foreignWord: word)?.rawValue ?? word
      let hint =
        TaskKey.isMemoryMax(word)
        ? "write it as \"memory\": {\"request\": \"1GiB\", \"max\": \"8GiB\"}"
        : suggestion(for: intendedKey, among: TaskKey.allCases.map(\.rawValue))
      throw document.refusal(
        .unknownKey,
        at: node,
        field: "\(owner.path).\(word)",
        "unknown task key \(word.quoted)",
        hint: hint ?? "list all keys with `reeve schema`"
      )
    }
    if case .defaults = owner, !key.hasDefault {
      throw document.refusal(
        .invalid,
        at: node,
        field: "\(owner.path).\(word)",
        "\(word.quoted) can't have a default",
        hint: "move it from \"defaults\" into the tasks"
      )
    }
    return key
  }

  /// Reads an amount of memory, such as `1GiB` or `{request: 1GiB, max: 8GiB}`.
  func readMemory(_ value: Int, _ field: JobFileField, into template: inout TaskTemplate)
    throws(Refusal)
  {
    var request: Int64? = nil
    var memoryLimit: Int64? = nil
    if document.kind(value) == .object {
      for (keyNode, value) in document.children(of: value) {
        let word = document.string(keyNode)
        switch MemoryKey(rawValue: word) {
        case .request: request = try bytes(of: value, field)
        case .max: memoryLimit = try bytes(of: value, field)
        case nil: throw unknownKey(word, at: keyNode, of: field, among: MemoryKey.allCases.map(\.rawValue))
        }
      }
      guard request != nil else {
        throw invalidValue(
          value,
          field,
          "an object with a \"request\", such as {\"request\": \"1GiB\", \"max\": \"8GiB\"}"
        )
      }
    } else {
      request = try bytes(of: value, field)
    }
    let memory = request ?? 0
    template.resources.memory = memory
    template.memoryLimit = memory > 0 ? memory : nil
    template.memoryMax = memoryLimit
  }

  func warning(of value: Int, _ field: JobFileField) throws(Refusal) -> TimeWarning {
    guard document.kind(value) == .string else {
      throw invalidValue(value, field, #"a signal and a time, such as "USR1@60s""#)
    }
    return try placed(value, field) { text throws(Refusal) in try TimeWarning.parse(text, field: "") }
  }

  /// Reads a rule, such as `state` or `{directory: state, every: 5m, warning: USR1@10s}`.
  func checkpointRule(of value: Int, _ field: JobFileField) throws(Refusal) -> CheckpointRule {
    guard document.kind(value) == .object else {
      guard document.kind(value) == .string else {
        throw invalidValue(
          value,
          field,
          #"a directory, such as "state", or {"directory": "state", "every": "5m"}"#
        )
      }
      return CheckpointRule(directory: DeclaredPath.directory(document.string(value)))
    }
    var rule = CheckpointRule(directory: "")
    for (keyNode, value) in document.children(of: value) {
      let word = document.string(keyNode)
      guard let key = CheckpointKey(rawValue: word) else {
        throw unknownKey(word, at: keyNode, of: field, among: CheckpointKey.allCases.map(\.rawValue))
      }
      switch key {
      case .directory: rule.directory = DeclaredPath.directory(try text(of: value, "\(field.path).\(word)"))
      case .every: rule.interval = try duration(of: value, field)
      case .warning: rule.warning = try warning(of: value, field)
      }
    }
    if rule.directory.isEmpty {
      throw invalidValue(value, field, "an object with a \"directory\", such as {\"directory\": \"state\"}")
    }
    return rule
  }

  /// Creates a refusal for an unknown key in the object of a field.
  func unknownKey(_ word: String, at node: Int, of field: JobFileField, among validKeys: [String]) -> Refusal
  {
    document.refusal(
      .unknownKey,
      at: node,
      field: "\(field.path).\(word)",
      "unknown key \(word.quoted) in \(field.key.rawValue)",
      hint: suggestion(for: word, among: validKeys) ?? "use one of: \(validKeys.joined(separator: ", "))"
    )
  }

  func constraints(of value: Int, _ field: JobFileField) throws(Refusal) -> [AttributeConstraint] {
    guard document.kind(value) == .array else {
      throw invalidValue(value, field, #"a list of constraints, such as ["gpu=a100", "zone!=c"]"#)
    }
    var constraints: [AttributeConstraint] = []
    for (_, entry) in document.children(of: value) {
      guard document.kind(entry) == .string else {
        throw invalidValue(entry, field, #"a constraint, such as "gpu=a100", "zone=a,b" or "zone!=c""#)
      }
      constraints.append(
        try placed(entry, field) { text throws(Refusal) in
          try AttributeConstraint(parsing: text, field: "")
        }
      )
    }
    return constraints
  }

  func texts(of value: Int, _ field: JobFileField) throws(Refusal) -> [String] {
    guard document.kind(value) == .array else {
      throw invalidValue(value, field, #"a list of names, such as ["scene.dat"]"#)
    }
    var texts: [String] = []
    for (_, entry) in document.children(of: value) {
      guard isText(entry) else { throw invalidValue(entry, field, #"a name, such as "scene.dat""#) }
      texts.append(document.string(entry))
    }
    return texts
  }

  func nodeLossChoice(of value: Int, _ field: JobFileField) throws(Refusal) -> NodeLossChoice {
    guard document.kind(value) == .string, let choice = NodeLossChoice(word: try text(of: value, field.path))
    else { throw invalidValue(value, field, "\"requeue\", \"wait\" or \"fail\"") }
    return choice
  }

  func cpuMillis(of value: Int, _ field: JobFileField) throws(Refusal) -> Int64 {
    switch document.kind(value) {
    case .number, .string:
      try placed(value, field) { text throws(Refusal) in try Quantity.cpuMillis(text, field: "") }
    default: throw invalidValue(value, field, "a number of CPUs, such as 2, 0.5 or \"500m\"")
    }
  }

  func bytes(of value: Int, _ field: JobFileField) throws(Refusal) -> Int64 {
    switch document.kind(value) {
    case .number:
      try placed(value, field) { text throws(Refusal) in try Quantity.bytes(number: text, field: "") }
    case .string:
      try placed(value, field) { text throws(Refusal) in try Quantity.bytes(text, field: "") }
    default: throw invalidValue(value, field, "a size, such as \"512MiB\", or a number of bytes")
    }
  }

  func duration(of value: Int, _ field: JobFileField) throws(Refusal) -> TimeSpan {
    switch document.kind(value) {
    case .number:
      try placed(value, field) { text throws(Refusal) in try Quantity.duration(number: text, field: "") }
    case .string:
      try placed(value, field) { text throws(Refusal) in try Quantity.duration(text, field: "") }
    default:
      throw invalidValue(value, field, "a duration, such as \"10m\" or \"1h30m\", or a number of seconds")
    }
  }

  func beginTime(of value: Int, _ field: JobFileField) throws(Refusal) -> WallTime {
    guard document.kind(value) == .string else {
      throw invalidValue(value, field, #"a time, such as "18:30" or "2026-12-24T18:30""#)
    }
    return try placed(value, field) { text throws(Refusal) in try BeginTime.parse(text, field: "") }
  }

  func priority(of value: Int, _ field: JobFileField) throws(Refusal) -> Int32 {
    guard document.kind(value) == .number, let integer = ExactDecimal(document.string(value))?.integer,
      let priority = Int32(exactly: integer)
    else {
      throw invalidValue(
        value,
        field,
        "a whole number from \(Limits.priority.lowerBound) to \(Limits.priority.upperBound)"
      )
    }
    return priority
  }

  /// Adds the position and the field to a refusal of `read`.
  func placed<Result>(
    _ value: Int,
    _ field: JobFileField,
    _ read: (String) throws(Refusal) -> Result
  ) throws(Refusal) -> Result {
    do throws(Refusal) {
      return try read(document.string(value))
    } catch {
      throw document.refusal(error.code, at: value, field: field.path, error.message, hint: error.hint)
    }
  }

  /// Merges two sorted lists. Variables in `overrides` win.
  func merged(_ base: [TaskTemplate.Variable], _ overrides: [TaskTemplate.Variable]) -> [TaskTemplate
    .Variable]
  {
    if base.isEmpty { return overrides }
    let ownNames = Set(overrides.map(\.name))
    return (base.filter { !ownNames.contains($0.name) } + overrides).sorted { $0.name < $1.name }
  }
}

extension JobFileReader {
  func invalidValue(_ value: Int, _ field: JobFileField, _ validForm: String) -> Refusal {
    invalidValue(value, field.path, validForm)
  }

  /// Creates a refusal for a wrong value. `validForm` describes a valid one.
  func invalidValue(_ value: Int, _ path: String, _ validForm: String) -> Refusal {
    document.refusal(.invalid, at: value, field: path, problem(with: value), hint: "use \(validForm)")
  }

  private func problem(with value: Int) -> String {
    switch document.kind(value) {
    case .null, .bool, .number: "invalid value \(document.string(value))"
    case .string: "invalid value \(document.string(value).quoted)"
    case .array: "unexpected list"
    case .object: "unexpected object"
    }
  }

  /// Whether a value can be read as text.
  ///
  /// Numbers are accepted, as in `id: 7`. Booleans aren't, because a program may expect `True` or `1` instead
  /// of `true`.
  func isText(_ value: Int) -> Bool {
    let kind = document.kind(value)
    return kind == .string || kind == .number || kind == .bool && document.nodes[value].isParameter
  }

  func text(of value: Int, _ path: @autoclosure () -> String) throws(Refusal) -> String {
    guard isText(value) else { throw invalidValue(value, path(), "a string in quotes") }
    return document.string(value)
  }

  /// Reads an object of strings, and sorts it by name.
  func variables(of value: Int, _ path: String) throws(Refusal) -> [TaskTemplate.Variable] {
    guard document.kind(value) == .object else {
      throw invalidValue(value, path, "an object of strings, such as {\"MODE\": \"fast\"}")
    }
    var variables: [TaskTemplate.Variable] = []
    for (keyNode, child) in document.children(of: value) {
      let name = document.string(keyNode)
      variables.append(.init(name: name, value: try text(of: child, "\(path).\(name)")))
    }
    return variables.sorted { $0.name < $1.name }
  }
}
