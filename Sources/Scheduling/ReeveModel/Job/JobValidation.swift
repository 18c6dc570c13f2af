/// All rules for valid jobs. The command line and the master share them, so they agree.
extension JobSpec {
  /// Throws a refusal for the first error in the job.
  ///
  /// Templates are checked once, not once per task, and names are checked as bytes.
  /// - Complexity: O(bytes of the job). 100,000 tasks take some milliseconds.
  package func validate() throws(Refusal) {
    try validateID()
    try validateContents()
  }

  /// Checks the ID and the key. A job of its own needs no ID.
  package func validateID() throws(Refusal) {
    if !id.text.isEmpty || !addition.isEmpty { try id.validate() }
    if addition.isEmpty { try id.validateChoice() }
    if !key.isEmpty { try JobID(key).validate(field: "key") }
  }

  /// Checks everything except the ID and the key.
  package func validateContents() throws(Refusal) {
    try validateCount()
    try validateColumns()
    try validateHead()
    try localFiles.validate()
    try validateTemplates()
    try validateNames()
    try validateCommands()
    try validateArrays()
    try validateOutputFiles()
    try validateDependencies()
    try validateOuterDependencies()
    try validateOuterKinds()
    try validateWork()
    _ = try OutputReferences(of: self)
    try DependencyGraph(of: withOwnDependencies()).validate()
    try validateProducers()
    try validateTemplateUse()
  }

  /// Rejects unused templates, because each one takes a number that the cluster never gets back.
  private func validateTemplateUse() throws(Refusal) {
    var isUsed = [Bool](repeating: false, count: templates.count)
    for template in taskTemplates { isUsed[Int(template)] = true }
    if let unused = isUsed.firstIndex(of: false) {
      throw Refusal(
        .invalid,
        field: "templates[\(unused)]",
        "no task uses template \(unused)",
        hint: "leave it out"
      )
    }
  }

  private func validateCount() throws(Refusal) {
    if entryCount == 0, !isOpen {
      throw Refusal(.invalid, field: "tasks", "the job has no tasks", hint: "add at least one task")
    }
    // Count step by step, because a sum of unchecked numbers could overflow.
    var count = entryCount
    for array in arrays {
      // An array counts as its tasks, not as an entry.
      count = array.runs.reduce(count - 1) { min($0 + Int($1.count), Limits.tasks + 1) }
    }
    if count > Limits.tasks {
      throw Refusal(
        .tooLarge,
        field: "tasks",
        "the job has "
          + "\(count > Limits.tasks && !arrays.isEmpty ? "more than \(Limits.tasks)" : "\(count)") "
          + "tasks, but the limit is \(Limits.tasks)",
        hint: "split it into several jobs"
      )
    }
  }

  /// Checks that the columns match. Only a faulty program sends others, so one message is enough.
  private func validateColumns() throws(Refusal) {
    let ends = [taskNames.count, arguments.count, dependencyEnds.count]
    let count = entryCount
    var agree = ends.allSatisfy { $0 == count } && Int(dependencyEnds.last ?? 0) == dependencies.count
    agree = agree && (dependencyKinds.isEmpty || dependencyKinds.count == dependencies.count)
    agree = agree && zip(dependencyEnds, dependencyEnds.dropFirst()).allSatisfy { $0 <= $1 }
    if agree { return }
    throw Refusal(
      .invalid,
      field: "tasks",
      "the job's columns don't match: \(count) templates, \(taskNames.count) names, "
        + "\(arguments.count) argument lists, \(dependencyEnds.count) dependency lists for "
        + "\(dependencies.count) dependencies"
    )
  }

  private func validateHead() throws(Refusal) {
    try validateLine(name, field: "name")
    try validateLine(user, field: "user")
    if !role.isEmpty { try TaskName.validate(role, of: "role", field: "role") }
    try labels.validateLabels(field: "labels")
    try notes.validate()
    if !addition.isEmpty { try validateAddition() }
    if isSingleton, entryCount != 1 || isOpen || !addition.isEmpty {
      let problem = "a singleton must be a closed job with one task or one array"
      throw Refusal(.invalid, field: "singleton", problem, hint: "depend on the earlier jobs by their IDs")
    }
  }

  /// Rejects settings that belong to the whole job. They were set when the job was opened.
  private func validateAddition() throws(Refusal) {
    try JobID(addition).validate(field: "addition")
    let givenFields = [
      ("name", !name.isEmpty), ("labels", !labels.isEmpty), ("maxFailures", failuresMax > 0),
      ("open", isOpen), ("comment", !notes.comment.isEmpty), ("notify", !notes.notify.isEmpty),
    ]
    for (field, isGiven) in givenFields where isGiven {
      throw Refusal(
        .invalid,
        field: field,
        "this setting applies to the whole job \(id.text.quoted) and was fixed when the job was opened",
        hint: "leave it out when you add tasks"
      )
    }
  }

  private func validateTemplates() throws(Refusal) {
    let limit = templates.count
    if let task = taskTemplates.firstIndex(where: { $0 >= limit }) {
      throw Refusal(
        .invalid,
        field: "tasks[\(task)]",
        "template \(taskTemplates[task]) not found (the job has \(limit) templates)"
      )
    }
    for (i, template) in templates.enumerated() {
      do throws(Refusal) {
        try template.validate(at: "")
      } catch {
        // Users know tasks, not templates, so the error names the first task with this template.
        let user = taskTemplates.firstIndex(of: UInt32(i))
        let path = user.map { "tasks[\($0)]" } ?? "templates[\(i)]"
        throw Refusal(error.code, field: path + error.field, error.message, hint: error.hint)
      }
    }
  }

  private func validateNames() throws(Refusal) {
    if let task = firstInvalidName() {
      throw TaskName.refusal(taskNames[task], field: "tasks[\(task)].id")
    }
    var index = NameIndex(capacity: entryCount)
    for task in 0..<entryCount {
      if let duplicateIndex = index.insert(task, of: taskNames) {
        throw Refusal(
          .duplicate,
          field: "tasks[\(task)].id",
          "task ID \(taskNames[task].quoted) is already used by tasks[\(duplicateIndex)]",
          hint: "give each task of a job its own ID"
        )
      }
    }
  }

  private func firstInvalidName() -> Int? {
    taskNames.bytes.withUnsafeBufferPointer { bytes in
      (0..<entryCount).first { !TaskName.isValid(bytes, taskNames.range($0)) }
    }
  }

  private func validateCommands() throws(Refusal) {
    let hasProgram = templates.map { !$0.command.isEmpty }
    for task in 0..<entryCount where !hasProgram[Int(taskTemplates[task])] {
      let argumentRange = arguments.range(task)
      if argumentRange.isEmpty, templates[Int(taskTemplates[task])].hasImage { continue }
      if argumentRange.isEmpty || arguments.strings.range(argumentRange.lowerBound).isEmpty {
        throw emptyProgram(at: "tasks[\(task)]")
      }
    }
    let words = arguments.strings
    if let word = words.firstWordWithNUL {
      try refuseNUL(words[word], noun: "argument", field: "tasks[\(task(ofWord: word))].command")
    }
    if let word = words.firstNotUTF8 {
      throw notUTF8(words[word], noun: "argument", field: "tasks[\(task(ofWord: word))].command")
    }
    if let word = (0..<words.count).first(where: { words.range($0).count > Limits.argumentBytes }) {
      throw tooLong(words.range(word).count, noun: "argument", field: "tasks[\(task(ofWord: word))].command")
    }
    let templateBytes = templates.map(\.commandBytes)
    let upperBound = words.bytes.count + wordBytes * words.count + (templateBytes.max() ?? 0)
    guard upperBound > Limits.commandBytes else { return }
    for task in 0..<entryCount {
      let bytes = bytes(ofArguments: task) + templateBytes[Int(taskTemplates[task])]
      if bytes > Limits.commandBytes { throw tooMuch(bytes, at: "tasks[\(task)]") }
    }
  }

  private func bytes(ofArguments task: Int) -> Int {
    let argumentRange = arguments.range(task)
    guard let last = argumentRange.last else { return 0 }
    let bytes =
      arguments.strings.range(argumentRange.lowerBound).lowerBound..<arguments.strings.range(last).upperBound
    return bytes.count + wordBytes * argumentRange.count
  }

  func notUTF8(_ text: String, noun: String, field: String) -> Refusal {
    Refusal(
      .invalid,
      field: field,
      "the \(noun) \(text.quoted) isn't valid UTF-8",
      hint: "pass binary data in a file"
    )
  }

  /// The entry whose own arguments contain the string at index `word`.
  private func task(ofWord word: Int) -> Int {
    arguments.ends.firstIndex { $0 > word } ?? 0
  }

  private func validateDependencies() throws(Refusal) {
    let count = entryCount
    for task in 0..<count {
      for edge in dependencyRange(task) {
        let dependency = Int(dependencies[edge])
        if dependency < count && dependency != task {
          if !dependencyKinds.isEmpty { try validateEach(edge, from: task) }
          continue
        }
        let field = "tasks[\(task)].after"
        if dependency >= count {
          throw Refusal(
            .unknownDependency,
            field: field,
            "the task depends on task \(dependency), but the job has only \(count) tasks",
            hint: "count tasks from 0"
          )
        }
        throw Refusal(
          .cycle,
          field: field,
          "task \(taskNames[task].quoted) depends on itself",
          hint: "remove it from its own dependencies"
        )
      }
    }
  }
}

extension PackedStrings {
  /// Index of the first string with a NUL byte.
  ///
  /// The minimum of all bytes is computed first because the compiler vectorises that.
  fileprivate var firstWordWithNUL: Int? {
    let smallestByte = bytes.withUnsafeBufferPointer { $0.reduce(UInt8.max) { min($0, $1) } }
    guard smallestByte == 0, let index = bytes.firstIndex(of: 0) else { return nil }
    return ends.firstIndex { $0 > index }
  }

  /// Index of the first string that isn't valid UTF-8.
  ///
  /// The bitwise OR of all bytes is computed first. If it is ASCII, no string needs a check.
  var firstNotUTF8: Int? {
    let bits = bytes.withUnsafeBufferPointer { $0.reduce(0 as UInt8) { $0 | $1 } }
    guard bits >= 0x80 else { return nil }
    return (0..<count).first { String(validating: bytes[range($0)], as: UTF8.self) == nil }
  }
}
