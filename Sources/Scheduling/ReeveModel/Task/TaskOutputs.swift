/// The small values and the files that a task passes to other tasks.
package struct TaskOutputs: Hashable, Sendable {
  /// Sorted by key, without repeats.
  package private(set) var values: [TaskTemplate.Variable] = []
  /// Sorted by path, without repeats.
  package private(set) var files: [WrittenFile] = []
  /// Only the master sets it.
  package var lineage = Lineage()

  package init() {}

  /// - Throws: a refusal if a key or value is invalid, or if they are too large. The last value of a key
  ///   counts.
  package init(_ values: [TaskTemplate.Variable]) throws(Refusal) { try set(values) }

  init(sortedValues: [TaskTemplate.Variable], sortedFiles: [WrittenFile], lineage: Lineage) {
    values = sortedValues
    files = sortedFiles
    self.lineage = lineage
  }

  package var isEmpty: Bool { values.isEmpty && files.isEmpty && !lineage.hasPast }

  /// A checksum of the values and of the files.
  package var digest: UInt64 {
    values.reduce(files.reduce(1) { $0 &+ $1.digest }) { $0 &+ StableHash("\($1.name)=\($1.value)").value }
  }

  package var wireBytesMax: Int {
    16 + JobSpec.bytesMax(of: values) + WrittenFile.wireBytesMax(of: files.lazy.map { $0.path })
      + lineage.wireBytesMax
  }

  package func file(at path: String) -> WrittenFile? { index(ofFile: path).map { files[$0] } }

  private func index(ofFile path: String) -> Int? {
    let index = files.partitioningIndex { $0.path >= path }
    return index < files.count && files[index].path == path ? index : nil
  }

  /// Adds files, or replaces those with the same paths.
  package mutating func set(files newFiles: [WrittenFile]) {
    var added: [String: WrittenFile] = [:]
    for file in newFiles {
      if let index = index(ofFile: file.path) { files[index] = file } else { added[file.path] = file }
    }
    guard !added.isEmpty else { return }
    files += added.values
    files.sort { $0.path < $1.path }
  }

  package mutating func outdateFiles() { for i in files.indices { files[i].isOutdated = true } }

  package mutating func removeFiles() {
    files = []
    lineage = Lineage()
  }

  package subscript(key: String) -> String? {
    let index = values.partitioningIndex { $0.name >= key }
    return index < values.count && values[index].name == key ? values[index].value : nil
  }

  /// All files, and the values with the given keys.
  package func only(_ keys: Set<String>) -> TaskOutputs {
    var filtered = self
    filtered.values.removeAll { !keys.contains($0.name) }
    return filtered
  }

  /// Adds or replaces values. If one is invalid, none changes.
  package mutating func set(_ newVariables: [TaskTemplate.Variable]) throws(Refusal) {
    var byKey = Dictionary(uniqueKeysWithValues: values.map { ($0.name, $0.value) })
    for variable in newVariables {
      guard Self.isKey(variable.name.utf8) else {
        throw Refusal(
          .invalid,
          field: "output",
          "invalid key \(variable.name.quoted)",
          hint: "use letters, digits, '_' and '-', such as best-score=0.93"
        )
      }
      try refuseNUL(variable.value, noun: "value of \(variable.name)", field: "output")
      byKey[variable.name] = variable.value
    }
    let bytes = byKey.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }
    guard bytes <= Limits.outputBytes else {
      throw Refusal(
        .tooLarge,
        field: "output",
        "the task's keys and values would have \(bytes) bytes, but the limit is \(Limits.outputBytes)",
        hint: "write large values to a file and publish it"
      )
    }
    values = byKey.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }.sorted { $0.name < $1.name }
  }

  /// Whether `bytes` form a valid key.
  static func isKey(_ bytes: some Collection<UInt8>) -> Bool {
    !bytes.isEmpty
      && bytes.allSatisfy { byte in
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
          UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: "-"):
          true
        default: false
        }
      }
  }
}

/// The value of a placeholder such as `%{fetch.rows}` in a launch.
package struct ReferredOutput: Hashable, Sendable {
  /// `TASK.KEY`, or `InputBinding.key`.
  package var name: String
  package var value: String
  /// Why the value is missing, as a sentence. The task then can't start. Empty: the value exists.
  package var problem: String

  package init(name: String, value: String = "", problem: String = "") {
    self.name = name
    self.value = value
    self.problem = problem
  }
}
