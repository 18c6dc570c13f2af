import ReeveModel

extension JobFileReader {
  /// Adds a task to the columns.
  mutating func append(_ fields: TaskFields, at node: Int, _ owner: FieldOwner) throws(Refusal) {
    if let id = fields.id {
      guard isText(id) else {
        throw invalidValue(id, JobFileField(owner: owner, key: .id), "a string, such as \"fetch\"")
      }
      names.append(document.text(id))
    } else {
      names.append(job.addition.isEmpty ? "\(names.count)" : "\(names.count)-\(job.addition)")
    }
    guard fields.command != nil || fields.template.hasImage else {
      throw document.refusal(
        .invalid,
        at: node,
        field: "\(owner.path).command",
        "the task has no \"command\"",
        hint: "add one, such as [\"echo\", \"hello\"]"
      )
    }
    try appendArray(fields, owner)
    var template = fields.template
    // Other tasks get the variables later, so that each comparison of templates needn't read them.
    if let submitter, template.hasImage {
      template.inheritedEnvironment = submitter.environment(of: template)
    }
    template.directory = try directory(of: fields, owner)
    if let command = fields.command {
      template.command = try takeCommand(command, JobFileField(owner: owner, key: .command))
    }
    argumentEnds.append(UInt32(arguments.count))
    job.taskTemplates.append(number(of: template))
    afterNodes.append(UInt32(fields.after ?? 0))
  }

  /// The directory in which a task starts. `nil`: its sandbox.
  private func directory(of fields: TaskFields, _ owner: FieldOwner) throws(Refusal) -> String? {
    if let submitter { return submitter.directory(of: fields.template, isSandboxed: fields.isSandboxed) }
    if fields.isSandboxed == false, fields.template.directory == nil {
      throw document.refusal(
        .invalid,
        at: node(of: "\(owner.path).sandbox"),
        field: "\(owner.path).sandbox",
        "a job that is submitted over HTTP has no current directory",
        hint: "set the task's \"directory\", or leave \"sandbox\" out"
      )
    }
    return fields.template.directory
  }

  private mutating func appendArray(_ fields: TaskFields, _ owner: FieldOwner) throws(Refusal) {
    guard fields.array != nil || fields.values != nil || fields.grid != nil else { return }
    var array = TaskArray(entry: UInt32(job.taskTemplates.count), runs: [])
    if let node = fields.array {
      let field = JobFileField(owner: owner, key: .array)
      // A bare number looks like a count, but would be one index.
      guard isText(node), document.kind(node) != .number || document.nodes[node].isParameter else {
        throw invalidValue(
          node,
          field,
          #"indices, such as "0-9" for ten tasks, "7" for one, or "1-100:7%10""#
        )
      }
      (array.runs, array.parallel) = try placed(node, field) { text throws(Refusal) in
        try TaskArray.parse(text, field: "")
      }
    }
    if let node = fields.values {
      array.values = try list(node, JobFileField(owner: owner, key: .values).path)
    }
    if let node = fields.grid { array.grid = try grid(node, JobFileField(owner: owner, key: .grid)) }
    if array.runs.isEmpty { array.runs = [TaskArray.IndexRun(first: 0, count: UInt32(array.valueCount))] }
    job.arrays.append(array)
  }

  private func list(_ node: Int, _ path: String) throws(Refusal) -> PackedStrings {
    let validForm = #"a list with at least one value, such as ["a", "b"]"#
    guard document.kind(node) == .array else { throw invalidValue(node, path, validForm) }
    guard document.count(node) > 0 else {
      throw document.refusal(.invalid, at: node, field: path, "the list is empty", hint: "use \(validForm)")
    }
    var values = PackedStrings()
    for (_, value) in document.children(of: node) { values.append(document.written(value)) }
    return values
  }

  private func grid(_ node: Int, _ field: JobFileField) throws(Refusal) -> Grid {
    guard document.kind(node) == .object else {
      throw invalidValue(node, field, #"an object of lists, such as {"lr": [0.1, 0.01]}"#)
    }
    var axes: [Grid.Axis] = []
    for (key, values) in document.children(of: node) {
      let name = document.string(key)
      axes.append(Grid.Axis(name, try list(values, "\(field.path).\(name)")))
    }
    do throws(Refusal) { return try Grid(axes, field: field.path) } catch {
      throw document.refusal(error.code, at: node, field: error.field, error.message, hint: error.hint)
    }
  }

  /// Adds the arguments of a command.
  /// - Returns: the words before them, which belong to the template.
  private mutating func takeCommand(_ command: Int, _ field: JobFileField) throws(Refusal) -> [String] {
    let validForm = #"a list of strings, such as ["echo", "hello"], or one string for the shell"#
    switch document.kind(command) {
    case .string where document.nodes[command].length > 0:
      let (bytes, range) = document.text(command)
      // Most commands need no string, which is slow and would hide invalid UTF-8.
      guard bytes[range].starts(with: "#!".utf8), String(validating: bytes[range], as: UTF8.self) != nil
      else {
        arguments.append(document.text(command))
        return TextCommand.shell
      }
      let words = try placed(command, field, Script.command(ofText:))
      for word in words.own { arguments.append(word) }
      return words.shared
    case .array where document.count(command) > 0:
      for (_, word) in document.children(of: command) {
        guard isText(word) else {
          throw invalidValue(word, field, "a string in quotes for each word of the command")
        }
        if word > command + 1 { arguments.append(document.text(word)) }
      }
      return [document.string(command + 1)]
    case .string, .array:
      throw document.refusal(
        .invalid,
        at: command,
        field: field.path,
        "the command is empty",
        hint: "use \(validForm)"
      )
    default:
      throw invalidValue(command, field, validForm)
    }
  }

  private mutating func number(of template: TaskTemplate) -> UInt32 {
    // Most tasks have the template of the previous one, and comparing is cheaper than hashing.
    if let last = job.taskTemplates.last, job.templates[Int(last)] == template { return last }
    if let existingNumber = templateNumbers[template] { return existingNumber }
    let number = UInt32(job.templates.count)
    templateNumbers[template] = number
    job.templates.append(template)
    return number
  }
}

/// Resolves dependencies when all names are known.
extension JobFileReader {
  mutating func resolveDependencies() throws(Refusal) {
    // Duplicate names are rejected later, by `validate`.
    let index = NameIndex(of: job.taskNames)
    let layout = TaskLayout(of: job)
    for (task, node) in afterNodes.enumerated() {
      job.dependencyEnds.append(UInt32(job.dependencies.count))
      if node != 0 { try appendDependencies(Int(node), FieldOwner.task(task), index, layout) }
    }
  }

  private mutating func appendDependencies(
    _ afterNode: Int,
    _ owner: FieldOwner,
    _ index: NameIndex,
    _ layout: TaskLayout
  ) throws(Refusal) {
    let field = JobFileField(owner: owner, key: .after)
    guard document.kind(afterNode) == .array else {
      throw invalidValue(afterNode, field, "a list of task IDs, such as [\"fetch\"]")
    }
    for (_, entry) in document.children(of: afterNode) {
      let edge =
        document.kind(entry) == .object ? try conditional(entry, field) : ParsedDependency(task: entry)
      if edge.job != nil {
        try appendOuter(edge, field)
        continue
      }
      guard let name = edge.task, isText(name) else {
        throw invalidValue(entry, field, "a task ID, such as \"fetch\"")
      }
      let (bytes, range) = document.text(name)
      if let dependency = index.find(bytes, range, in: job.taskNames) {
        job.appendDependency(UInt32(dependency), edge.kind)
        continue
      }
      // The name may belong to a task of an array, or to an earlier part of the job that only the master
      // knows.
      let word = document.string(name)
      guard !job.addition.isEmpty || job.indices(named: word, layout, index) != nil else {
        throw unknownTask(name, field)
      }
      appendOuter(JobID(""), word, edge.kind)
    }
  }

  private mutating func appendOuter(_ id: JobID, _ task: String, _ kind: DependencyKind) {
    job.externalDependencies.append(
      ExternalDependency(entry: UInt32(job.dependencyEnds.count - 1), job: id, task: task, kind)
    )
  }

  private mutating func appendOuter(_ edge: ParsedDependency, _ field: JobFileField) throws(Refusal) {
    guard let node = edge.job, isText(node) else { return }
    if let task = edge.task, !isText(task) { throw invalidValue(task, field, "a task ID, such as \"fetch\"") }
    appendOuter(JobID(document.string(node)), edge.task.map(document.string) ?? "", edge.kind)
  }

  /// A parsed dependency.
  private struct ParsedDependency {
    /// The nodes that name the task and the job.
    var task: Int?
    var job: Int?
    var kind = DependencyKind()
  }

  /// Reads a dependency with conditions, such as `{"task": "fetch", "when": "failed"}`.
  ///
  /// `"each": true` connects the tasks of two arrays one by one. `"job"` names an earlier job.
  private func conditional(_ entry: Int, _ field: JobFileField) throws(Refusal) -> ParsedDependency {
    var edge = ParsedDependency()
    for (keyNode, value) in document.children(of: entry) {
      let word = document.string(keyNode)
      switch DependencyKey(rawValue: word) {
      case .task: edge.task = value
      case .job:
        guard isText(value) else { throw invalidValue(value, field, "a job ID, such as \"nightly-2\"") }
        edge.job = value
      case .when: edge.kind.condition = try condition(value, field)
      case .each:
        guard document.kind(value) == .bool else { throw invalidValue(value, field, "true or false") }
        edge.kind.isEach = document.string(value) == "true"
      case nil:
        let hint = suggestion(for: word, among: DependencyKey.allCases.map(\.rawValue))
        throw document.refusal(
          .unknownKey,
          at: keyNode,
          field: field.path,
          "unknown dependency key \(word.quoted)",
          hint: hint ?? "list all keys with `reeve schema`"
        )
      }
    }
    guard edge.task != nil || edge.job != nil else {
      throw invalidValue(entry, field, "{\"task\": \"fetch\", \"when\": \"succeeded\"}, or only the task ID")
    }
    return edge
  }

  private func condition(_ value: Int, _ field: JobFileField) throws(Refusal) -> DependencyKind.Condition {
    guard document.kind(value) == .string,
      let condition = DependencyKind.Condition.withinJob.first(where: { $0.word == document.string(value) })
    else {
      let validConditions = DependencyKind.Condition.withinJob.map(\.word.quoted)
      throw invalidValue(value, field, "one of \(validConditions.joined(separator: ", "))")
    }
    return condition
  }

  private func unknownTask(_ node: Int, _ field: JobFileField) -> Refusal {
    let name = document.string(node)
    // Suggestions consider only the first names, so that they stay fast in a huge job.
    let taskNames = (0..<min(job.taskNames.count, 100_000)).lazy.map { job.taskNames[$0] }
    return document.refusal(
      .unknownDependency,
      at: node,
      field: field.path,
      "task \(name.quoted) not found in this job",
      hint: suggestion(for: name, among: taskNames) ?? "use the ID of one of its tasks"
    )
  }
}

/// Finds fields in the file.
extension JobFileReader {
  /// Finds the node for a path such as `tasks[4].memory`.
  ///
  /// The result is the key of the task, otherwise the key in the defaults, otherwise the task. An unknown
  /// path leads to the root.
  func node(of path: String) -> Int {
    let parts = path.split(separator: ".", maxSplits: 1)
    guard let head = parts.first else { return 0 }
    guard head.hasPrefix("tasks["), head.hasSuffix("]"), let tasksNode,
      let index = Int(head.dropFirst(6).dropLast())
    else { return document.member(String(head), of: 0) ?? 0 }
    let task = document.children(of: tasksNode).dropFirst(index).first { _ in true }?.value ?? tasksNode
    guard parts.count == 2 else { return task }
    let key = String(parts[1])
    return document.member(key, of: task) ?? defaultsNode.flatMap { document.member(key, of: $0) } ?? task
  }
}
