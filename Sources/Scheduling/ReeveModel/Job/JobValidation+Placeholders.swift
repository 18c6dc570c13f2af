extension JobSpec {
  private static let commonPlaceholders = ["job", "task", "attempt", "node"]

  /// Rejects placeholders that would reach a task unreplaced, or changed by a shell. The job's columns must match.
  ///
  /// This isn't part of `validate`, because scripts for other schedulers must run unchanged. With `onlyFields`,
  /// unknown placeholders pass.
  package func validatePlaceholders(onlyFields: Bool = false) throws(Refusal) {
    let shared = templates.map(\.placeholderUses)
    let hasOwn = arguments.strings.bytes.hasPercent
    guard hasOwn || shared.contains(where: { !$0.isEmpty }) else { return }
    var references: OutputReferences?
    for entry in 0..<entryCount {
      var uses = shared[Int(taskTemplates[entry])]
      for word in arguments.range(entry) where hasOwn {
        let text = arguments.strings.bytes[arguments.strings.range(word)]
        for found in Placeholders.find(in: text) { uses.append(("command", found.name)) }
      }
      var values: Set<String>?
      var fields: [String: String] = [:]
      for (key, name) in uses {
        if key != "prefer", name.utf8.contains(UInt8(ascii: ".")) {
          if references == nil {
            // References can be resolved only in a valid job.
            try validateContents()
            references = try OutputReferences(of: self)
          }
          if values == nil { values = Set(references?[entry].map(\.name) ?? []) }
          if values?.contains(name) == true { continue }
        }
        if isField(name, of: entry) {
          fields[String(name.dropFirst(ValueFields.prefix.count))] = key
          continue
        }
        if !onlyFields, let (message, hint) = problem(with: name, under: key, of: entry) {
          throw Refusal(.invalid, field: "tasks[\(entry)].\(key)", message, hint: hint)
        }
      }
      if !fields.isEmpty { try array(ofEntry: entry)?.require(fields) }
      if let array = array(ofEntry: entry), !fields.isEmpty || uses.contains(where: { $0.name == "value" }) {
        try array.requireUnchanged(in: ShellSlot.all(in: command(entry)))
      }
    }
  }

  /// Escapes the texts in a submitted script that aren't placeholders, such as `%{http_code}`.
  ///
  /// The script reaches its task as before, but passes `validatePlaceholders`. It must be the job's only entry.
  package mutating func escapeUnknownPlaceholders() {
    func escaped(_ word: String, under key: String) -> String {
      var bytes = Array(word.utf8)
      let uses = Placeholders.find(in: bytes[...])
      for (name, range) in uses.reversed()
      where !isField(name, of: 0) && problem(with: name, under: key, of: 0) != nil {
        bytes.insert(UInt8(ascii: "%"), at: range.lowerBound)
      }
      return String(decoding: bytes, as: UTF8.self)
    }
    var task = templates[0]
    task.command = task.command.map { escaped($0, under: "command") }
    for i in task.environment.indices {
      task.environment[i].value = escaped(task.environment[i].value, under: "env")
    }
    templates[0] = task
  }

  private func isField(_ name: String, of entry: Int) -> Bool {
    name.hasPrefix(ValueFields.prefix) && array(ofEntry: entry)?.valueCount ?? 0 > 0
  }

  /// A message and a hint. `nil`: the entry has a value for the placeholder.
  private func problem(with name: String, under key: String, of entry: Int) -> (String, String)? {
    switch name {
    case "index":
      if array(ofEntry: entry) != nil { return nil }
      return (
        "%{index} has no value, because the task isn't an array", "add indices with --array or \"array\""
      )
    case "value":
      if array(ofEntry: entry)?.valueCount ?? 0 > 0 { return nil }
      return ("%{value} has no value, because the task has no list", "add one with --each-line or \"values\"")
    case _ where name.hasPrefix(ValueFields.prefix):
      return ("%{\(name)} has no value, because the task has no grid", "add one with --grid or \"grid\"")
    case _ where key == "prefer" && name != "job" && name != "task":
      return ("%{\(name)} has no value in a preference", "use %{value} or %{index}")
    case "node" where key == "inputs" || key == "outputs":
      return ("%{node} has no value in \(key)", "use %{task} or %{index}")
    case _
    where SlurmVariable.numberNames.contains(name) && key != "inputs" && key != "outputs"
      && templates[Int(taskTemplates[entry])].isForSlurm:
      return nil
    case "planned", "planned_date":
      if templates[Int(taskTemplates[entry])].plannedPlaceholders.contains(name) { return nil }
      return ("%{\(name)} has no value outside of a schedule", "use `reeve schedules set`, or write a time")
    case _ where Self.commonPlaceholders.contains(name): return nil
    default:
      var known = Self.commonPlaceholders + ["index", "value"]
      if let dot = name.lastIndex(of: ".") {
        let tasks = dependencies[dependencyRange(entry)].map { taskNames[Int($0)] }
        known = (tasks + ["params"]).map { "\($0)\(name[dot...])" }.filter { $0 != name }
      }
      if array(ofEntry: entry)?.fieldNames.contains(name) == true {
        return ("unknown placeholder %{\(name)}", "use %{value.\(name)}")
      }
      let escape = "to pass this text to your program, write %%{\(name)}"
      return (
        "unknown placeholder %{\(name)}",
        nearest(to: name, among: known).map { "use %{\($0)}; \(escape)" } ?? escape
      )
    }
  }
}

extension TaskArray {
  /// Checks that a shell passes on each value as it is.
  fileprivate func requireUnchanged(in slots: [ShellSlot]) throws(Refusal) {
    let slots = Dictionary(grouping: slots, by: \.name)
    func check(_ value: String, as name: String, variable: @autoclosure () -> String) throws(Refusal) {
      if slots[name]?.contains(where: { $0.changes(value.utf8) }) == true {
        throw Refusal(
          .invalid,
          field: "tasks[\(entry)].command",
          "the shell could read the value \(TaskView.shortened(value).quoted) of %{\(name)} as code",
          hint: "write \"$\(variable())\" to pass it unchanged; if it is code, put eval before the command"
        )
      }
    }
    func check(_ value: String, ofField name: String) throws(Refusal) {
      try check(value, as: ValueFields.prefix + name, variable: ValueFields.variable(for: name))
    }
    let hasFields = slots.keys.contains { $0.hasPrefix(ValueFields.prefix) }
    guard hasFields || slots["value"] != nil else { return }
    for element in 0..<(grid == nil ? values.count : 1) {
      let text = value(at: element) ?? ""
      try check(text, as: "value", variable: "REEVE_ARRAY_VALUE")
      guard hasFields else { continue }
      for field in ValueFields(of: text).all { try check(field.value, ofField: field.name) }
    }
    for axis in grid?.axes ?? [] {
      for i in 0..<axis.values.count {
        try check(axis.values[i], ofField: axis.name)
        if !axis.values[i].isEmpty { try check(axis.values[i], as: "value", variable: "REEVE_ARRAY_VALUE") }
      }
    }
  }

  /// Checks that each value has some fields. `keys` has the key of the job file that uses each field.
  fileprivate func require(_ keys: [String: String]) throws(Refusal) {
    for element in 0..<(grid == nil ? values.count : 1) {
      let text = value(at: element) ?? ""
      let names = ValueFields(of: text).all.map(\.name)
      if let name = Set(keys.keys).subtracting(names).min(), let key = keys[name] {
        let subject = grid == nil ? "value \(element + 1), \(TaskView.shortened(text).quoted)," : "the grid"
        throw Refusal(
          .invalid,
          field: "tasks[\(entry)].\(key)",
          "\(subject) has no field \(name.quoted) for %{value.\(name)}",
          hint: names.isEmpty
            ? "use %{value}, or JSON objects with 1 to \(ValueFields.countMax) fields"
            : "add it, or use one of: \(names.prefix(20).map(\.quoted).joined(separator: ", "))"
        )
      }
    }
  }
}

extension TaskTemplate {
  /// The names of the placeholders under each key of a job file, without repeats.
  fileprivate var placeholderUses: [(key: String, name: String)] {
    var uses: [(key: String, name: String)] = []
    func add(_ key: String, _ texts: some Sequence<String>) {
      var names: Set<String> = []
      for text in texts where text.utf8.contains(UInt8(ascii: "%")) {
        for found in Placeholders.find(in: ArraySlice(text.utf8)) where names.insert(found.name).inserted {
          uses.append((key, found.name))
        }
      }
    }
    add("command", command)
    add("env", environment.lazy.map(\.value))
    add("directory", CollectionOfOne(directory ?? ""))
    add("prefer", preferences.flatMap(\.values))
    add("inputs", inputs)
    add("outputs", outputs)
    return uses
  }
}
