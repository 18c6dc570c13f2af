extension JobSpec {
  /// The core looks for likely mistakes in one turn, so it examines only the start of a large job.
  private static let reviewedBytesMax = 128 << 10

  /// Names the first values of a valid job that probably won't reach their tasks as the user means them.
  ///
  /// These are warnings, because each such text can also be meant as it is.
  package var valueWarnings: [Refusal] {
    var budget = WorkBudget(steps: Self.reviewedBytesMax)
    for array in arrays where !budget.isExhausted {
      let entry = Int(array.entry)
      let review = ValueReview(array, templates[Int(taskTemplates[entry])], command(entry), &budget)
      let warnings = [review.lookalike, review.oddValue].compactMap { $0 }
      guard !warnings.isEmpty else { continue }
      let suffix = entryCount > 1 ? " (task \(taskNames[entry].quoted))" : ""
      return warnings.map {
        Refusal(.invalid, field: "tasks[\(entry)].\($0.field)", $0.message + suffix, hint: $0.hint)
      }
    }
    return []
  }
}

/// Compares the first values of an array with the texts that use them.
private struct ValueReview {
  private let task: TaskTemplate
  private let isGrid: Bool
  /// The words of the command, the paths and the variables.
  private let texts: [String]
  /// The values of each placeholder, such as `value.lr`.
  private var columns: [String: [String]] = [:]

  /// The bytes that are examined of the command, and of each list. Longer lists are data, and not typed by hand.
  private static let textBytesMax = 64 << 10
  private static let listBytesMax = 4 << 10

  init(_ array: TaskArray, _ task: TaskTemplate, _ command: [String], _ budget: inout WorkBudget) {
    self.task = task
    isGrid = array.grid != nil
    let paths = [task.directory, task.outputFiles.stdout, task.outputFiles.stderr].compactMap { $0 }
    let all = command + paths + task.outputs + task.inputs + task.chosenEnvironment.map(\.value)
    texts = Self.start(of: all, bytes: Self.textBytesMax)
    func sample(_ values: PackedStrings, bytes: Int) -> [String] {
      Self.start(of: (0..<values.count).lazy.map { values[$0] }, bytes: bytes)
    }
    let axes = array.grid?.axes ?? []
    for axis in axes {
      columns[ValueFields.prefix + axis.name] = sample(axis.values, bytes: Self.listBytesMax / axes.count)
    }
    for value in sample(array.values, bytes: Self.listBytesMax) {
      columns["value", default: []].append(value)
      for field in ValueFields(of: value).all {
        columns[ValueFields.prefix + field.name, default: []].append(field.value)
      }
    }
    budget.spend(on: all + columns.values.joined())
  }

  /// The first texts. The last one may be cut.
  private static func start(of texts: some Sequence<String>, bytes: Int) -> [String] {
    var kept: [String] = []
    var room = bytes
    for text in texts {
      guard room > 0 else { break }
      kept.append(String(decoding: text.utf8.prefix(room), as: UTF8.self))
      room -= text.utf8.count + 1
    }
    return kept
  }

  /// The right placeholder for each name that a user may write.
  private var meanings: [String: String] {
    let bytes = Array(texts.joined(separator: " ").utf8)
    let starts = bytes.indices.filter { "%RS".utf8.contains(bytes[$0]) }
    func uses(_ words: String...) -> Bool {
      starts.contains { i in words.contains { bytes[i...].starts(with: $0.utf8) } }
    }
    var meanings: [String: String] = [:]
    // These names are common in scripts, so they count only if the task doesn't use the real ones.
    if !uses("%{index", "REEVE_ARRAY_INDEX", "SLURM_ARRAY_TASK_ID") { meanings["index"] = "index" }
    if let name = columns.keys.min(), !uses("%{value}", "%{value.", "REEVE_ARRAY_VALUE", "REEVE_VALUE_") {
      for word in ["value", ""] { meanings[word] = name }
    }
    for name in columns.keys.sorted() where name != "value" {
      let field = String(name.dropFirst(ValueFields.prefix.count))
      for word in [field, name] { meanings[word] = name }
      if field != field.uppercased() { meanings["REEVE_VALUE_" + field] = name }
    }
    for variable in task.environment { meanings[variable.name] = nil }
    return meanings
  }

  /// A text such as `{lr}` in place of `%{value.lr}`.
  var lookalike: Refusal? {
    let meanings = meanings
    for text in texts {
      guard let found = Lookalike.placeholder(in: ArraySlice(text.utf8), meanings: meanings) else { continue }
      let noun = found.meaning == "index" ? "index" : "value"
      let problem = "\(found.text) isn't replaced by the task's \(noun)"
      return Refusal(.invalid, field: "command", problem, hint: "write %{\(found.meaning)} for it")
    }
    return nil
  }

  /// A value that looks like several ones, or like a placeholder.
  var oddValue: Refusal? {
    func warning(_ value: String, _ problem: String, hint: String) -> Refusal {
      let message = "the value \(TaskView.shortened(value).quoted) \(problem)"
      return Refusal(.invalid, field: isGrid ? "grid" : "values", message, hint: hint)
    }
    let fields = meanings.filter {
      $0.value.hasPrefix(ValueFields.prefix) && !["", "value"].contains($0.key)
    }
    for (_, values) in columns.sorted(by: { $0.key < $1.key }) {
      for value in values {
        let bytes = ArraySlice(value.utf8)
        if values.count == 1 ? Lookalike.isList(value) : Lookalike.isRange(value) {
          return warning(value, "goes to one task as text", hint: "for a task per number, list each number")
        }
        if !Placeholders.find(in: bytes).isEmpty || Lookalike.placeholder(in: bytes, meanings: fields) != nil
        {
          return warning(value, "keeps its placeholder as text", hint: "use placeholders only in the command")
        }
        if isGrid, value.contains("="), !values[0].contains("=") {
          return warning(value, "looks like another parameter", hint: "repeat --grid for each parameter")
        }
        if isGrid, value.hasPrefix(" ") {
          return warning(value, "starts with a space", hint: "write no space after a comma")
        }
      }
    }
    return nil
  }
}
