/// Replaces placeholders in a command, environment or path when a task is launched.
///
/// Placeholders are `%{index}`, `%{value}`, `%{job}`, `%{task}`, `%{attempt}`, `%{node}`, and `%{fetch.rows}` for an
/// output of another task. `%%{name}` becomes `%{name}`. Any other `%` stays as it is.
package struct Placeholders: Sendable {
  private let job: JobID
  private let task: String
  private let attempt: AttemptID
  private let index: UInt32?
  private let value: String?
  /// The name of the node. `nil`: `%{node}` stays as it is.
  package var node: String?
  private let outputs: [ReferredOutput]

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
    self.outputs = outputs
  }

  private var values: [(name: String, value: String)] {
    var values = [("%{job}", job.text), ("%{task}", task)]
    if attempt != .none { values.append(("%{attempt}", "\(attempt)")) }
    if let index { values.append(("%{index}", "\(index)")) }
    if let value { values.append(("%{value}", value)) }
    if let node { values.append(("%{node}", node)) }
    for output in outputs where output.name != TaskOutputs.filesKey {
      values.append(("%{\(output.name)}", output.value))
    }
    return values
  }

  /// Replaces the placeholders in a word. Inserted values aren't expanded again.
  ///
  /// Once the result is longer than any argument or path may be, the remaining placeholders stay. Otherwise a
  /// small job could take all memory of the master, a rack scheduler or an agent.
  package func expand(_ word: String) -> String {
    // Fast path, because few words have placeholders.
    guard word.utf8.contains(UInt8(ascii: "%")) else { return word }
    let values = values
    var (result, unparsed) = ("", word[...])
    while result.utf8.count <= Limits.argumentBytes, let percent = unparsed.firstIndex(of: "%") {
      result += unparsed[..<percent]
      unparsed = unparsed[percent...]
      if let placeholder = values.first(where: { unparsed.hasPrefix($0.name) }) {
        result += placeholder.value
        unparsed = unparsed.dropFirst(placeholder.name.count)
      } else {
        result.append("%")
        unparsed = unparsed.dropFirst(Self.name(atStartOf: unparsed.utf8.dropFirst()) == nil ? 1 : 2)
      }
    }
    return result + unparsed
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

  /// Replaces the placeholders in the inputs of a task, and its patterns by the files that the master has found.
  package func expand(inputs: some Sequence<String>) -> [String] {
    guard let list = outputs.last, list.name == TaskOutputs.filesKey else { return inputs.map { expand($0) } }
    let named = inputs.filter { PathPattern.text(ofInput: $0) == nil }.map { expand($0) }
    let paths = Set(named.compactMap(PathPattern.ownPath))
    return named + list.value.pathLines.filter { !paths.contains($0) }.map { ":" + $0 }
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

  /// Replaces the placeholders in the values of variables, with the limit of `expand(all:)`.
  package func expand(variables: [TaskTemplate.Variable]) -> [TaskTemplate.Variable] {
    zip(variables, expand(all: variables.map(\.value))).map {
      TaskTemplate.Variable(name: $0.name, value: $1)
    }
  }
}
