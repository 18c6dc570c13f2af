/// Replaces placeholders in a command, environment or path when a task is launched.
///
/// Placeholders are `%{index}`, `%{value}`, `%{value.lr}`, `%{job}`, `%{task}`, `%{attempt}`, `%{node}`, and
/// `%{fetch.rows}` for an output of another task. `%%{name}` becomes `%{name}`. Any other `%` stays as it is.
package struct Placeholders: Sendable {
  package var job: JobID
  private let task: String
  private let attempt: AttemptID
  private let index: UInt32?
  private let value: String?
  package let fields: ValueFields
  /// The name of the node. `nil`: `%{node}` stays as it is.
  package var node: String?
  /// The fields of the value and the outputs of other tasks, by their placeholders.
  private var named: [String: String] = [:]
  /// The text of the launch's `InputBinding`.
  private var bindingText: String?

  /// - Parameters:
  ///   - job: the job's ID.
  ///   - task: the task's name.
  ///   - attempt: the attempt's ID. `.none`: `%{attempt}` stays as it is.
  ///   - index: the array index. `nil`: `%{index}` stays as it is.
  ///   - value: the array value. `nil`: `%{value}` stays as it is.
  ///   - node: the name of the node. `nil`: `%{node}` stays as it is.
  ///   - outputs: outputs of other tasks that the task refers to.
  package init(
    job: JobID,
    task: String,
    attempt: AttemptID,
    index: UInt32?,
    value: String?,
    node: String? = nil,
    outputs: [ReferredOutput] = []
  ) {
    self.job = job.plain
    self.task = task
    self.attempt = attempt
    self.index = index
    self.value = value
    self.node = node
    fields = value.map(ValueFields.init(of:)) ?? ValueFields([])
    for field in fields.all { named[ValueFields.prefix + field.name] = field.value }
    for output in outputs {
      if output.name == InputBinding.key {
        bindingText = output.value
      } else {
        named[output.name] = output.value
      }
    }
  }

  /// The work of reading the fields, for a `WorkBudget`. With a grid, the size of the job doesn't bound it.
  package var steps: Int { named.isEmpty ? 0 : 8 * (value?.utf8.count ?? 0) }

  private func replacement(for name: String) -> String? {
    switch name {
    case "index": index.map { String($0) }
    case "value": value
    case "job": job.text
    case "task": task
    case "attempt": attempt == .none ? nil : "\(attempt)"
    case "node": node
    default: named[name] ?? paddedNumber(name)
    }
  }

  private func paddedNumber(_ text: String) -> String? {
    guard let (name, width) = Self.padding(in: text), let number = replacement(for: name) else { return nil }
    return String(repeating: "0", count: max(0, width - number.count)) + number
  }

  /// The most digits to which a number is padded, as in Slurm.
  package static let widthMax = 10

  /// Splits `index:4`, which asks for at least four digits. `nil`: the text has another form.
  static func padding(in text: String) -> (name: String, width: Int)? {
    guard let colon = text.firstIndex(of: ":"), let width = UInt8(text[colon...].dropFirst()),
      width <= widthMax
    else { return nil }
    let name = String(text[..<colon])
    return name == "index" || SlurmVariable.numberNames.contains(name) ? (name, Int(width)) : nil
  }

  /// Replaces the placeholders in a word. Inserted values aren't expanded again.
  ///
  /// Once the result is longer than any argument or path may be, the remaining placeholders stay. Otherwise a
  /// small job could take all memory of the master, a rack scheduler or an agent.
  package func expand(_ word: String) -> String {
    // Fast path, because few words have placeholders.
    guard word.utf8.contains(UInt8(ascii: "%")) else { return word }
    var word = word
    return word.withUTF8 { bytes in
      var result = [UInt8]()
      var unparsed = bytes[...]
      result.reserveCapacity(bytes.count + 16)
      while result.count <= Limits.argumentBytes, let percent = unparsed.firstIndex(of: UInt8(ascii: "%")) {
        result += unparsed[..<percent]
        unparsed = unparsed[(percent + 1)...]
        if let name = Self.braced(atStartOf: unparsed),
          let text = replacement(for: String(decoding: name, as: UTF8.self))
        {
          result += text.utf8
          unparsed = unparsed[(name.endIndex + 1)...]
        } else {
          result.append(UInt8(ascii: "%"))
          if Self.name(atStartOf: unparsed) != nil { unparsed = unparsed.dropFirst() }
        }
      }
      result += unparsed
      return String(decoding: result, as: UTF8.self)
    }
  }

  /// The bytes in a `{…}` at the start of a text. The search ends at the next `%{`, so that a word is read once.
  private static func braced(atStartOf text: Slice<UnsafeBufferPointer<UInt8>>) -> Slice<
    UnsafeBufferPointer<UInt8>
  >? {
    guard text.first == UInt8(ascii: "{") else { return nil }
    for i in text.startIndex + 1..<text.endIndex {
      if text[i] == UInt8(ascii: "}") { return text[text.startIndex + 1..<i] }
      if text[i] == UInt8(ascii: "{"), text[i - 1] == UInt8(ascii: "%") { break }
    }
    return nil
  }

  /// The name in a `%{name}` at the start of a text. `nil`: the text starts otherwise.
  package static func name(atStartOf text: some Collection<UInt8>) -> String? {
    guard text.starts(with: "%{".utf8) else { return nil }
    let name = text.dropFirst(2).prefix { $0 == UInt8(ascii: ".") || TaskOutputs.isKey(CollectionOfOne($0)) }
    guard !name.isEmpty, text[name.endIndex...].first == UInt8(ascii: "}") else { return nil }
    return String(decoding: name, as: UTF8.self)
  }

  /// Finds the placeholders of a text, without the escaped ones.
  package static func find(in text: ArraySlice<UInt8>) -> [(name: String, range: Range<Int>)] {
    let percent = UInt8(ascii: "%")
    var found: [(name: String, range: Range<Int>)] = []
    for i in text.indices where text[i] == percent && (i == text.startIndex || text[i - 1] != percent) {
      if let name = name(atStartOf: text[i...]) { found.append((name, i..<i + name.utf8.count + 3)) }
    }
    return found
  }

  /// Returns the word that expands to `text`.
  package static func escaping(_ text: String) -> String {
    let bytes = Array(text.utf8)
    let percent = UInt8(ascii: "%")
    var escaped: [UInt8] = []
    for i in bytes.indices {
      if bytes[i] == percent, name(atStartOf: bytes[i...]) != nil { escaped.append(percent) }
      escaped.append(bytes[i])
    }
    return String(decoding: escaped, as: UTF8.self)
  }

  /// Reverses `escaping`.
  static func unescaping(_ word: String) -> String {
    let percent = UInt8(ascii: "%")
    guard word.utf8.contains(percent) else { return word }
    let bytes = Array(word.utf8)
    let kept = bytes.indices.filter { bytes[$0] != percent || name(atStartOf: bytes[($0 + 1)...]) == nil }
    return String(decoding: kept.map { bytes[$0] }, as: UTF8.self)
  }

  /// The files that a task reads. Without the master's binding, names stay unbound, and patterns are left out.
  /// - Throws: a refusal if a name is invalid.
  package func names(ofInputs inputs: [String], in fileID: JobID) throws(Refusal) -> [DataName] {
    var names: [DataName] = []
    for text in expand(paths: inputs.filter { PathPattern.text(ofInput: $0) == nil }) {
      names.append(try DataName(parsing: text, of: fileID, field: "inputs"))
    }
    guard let bindingText else { return names }
    let binding = try InputBinding(parsing: bindingText)
    for (i, origin) in zip(names.indices, binding.origins) { names[i] = names[i].bound(to: origin) }
    return names + binding.matches
  }

  /// Replaces the placeholders in the arguments or the variables of a task.
  ///
  /// Once the results are longer than any command may be, the remaining words stay as they are.
  package func expand(all words: [String]) -> [String] {
    var bytes = 0
    return words.map { word in
      guard bytes <= Limits.commandBytes else { return word }
      let result = expand(word)
      bytes += result.utf8.count
      return result
    }
  }

  /// Replaces the placeholders in inputs or outputs. A value can start with `./`, as in the output of `find`.
  package func expand(paths: [String]) -> [String] { expand(all: paths).map(DeclaredPath.file) }

  /// Replaces the placeholders in the values of variables, with the limit of `expand(all:)`.
  package func expand(variables: [TaskTemplate.Variable]) -> [TaskTemplate.Variable] {
    zip(variables, expand(all: variables.map(\.value))).map {
      TaskTemplate.Variable(name: $0.name, value: $1)
    }
  }
}

extension JobSpec {
  /// The placeholders that all attempts of a task share.
  package func placeholders(at taskIndex: Int, _ layout: TaskLayout, values: [ReferredOutput] = [])
    -> Placeholders
  {
    Placeholders(
      job: id,
      task: taskName(at: taskIndex, layout),
      attempt: .none,
      index: arrayIndex(at: taskIndex, layout),
      value: arrayValue(at: taskIndex, layout),
      outputs: values
    )
  }
}
