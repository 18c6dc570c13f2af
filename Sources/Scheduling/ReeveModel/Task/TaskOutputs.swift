/// Small values that a successful task passes to other tasks. Sorted by key, without repeats.
package struct TaskOutputs: Hashable, Sendable {
  package private(set) var values: [TaskTemplate.Variable]

  /// The key under which the agent lists the published paths, one per line. Tasks can't set it.
  package static let filesKey = "/"

  package init() { values = [] }

  /// - Throws: a refusal if a key or value is invalid, or if they are too large. The last value of a key
  ///   counts.
  package init(_ values: [TaskTemplate.Variable]) throws(Refusal) {
    self.init()
    try set(values.filter { $0.name != Self.filesKey })
    if let list = values.last(where: { $0.name == Self.filesKey }) { files = list.value.pathLines }
  }

  /// The published paths, if the task's outputs have a wildcard. Empty: they have none, or too many files.
  package var files: [String] {
    get { self[Self.filesKey]?.pathLines ?? [] }
    set {
      values.removeAll { $0.name == Self.filesKey }
      let list = newValue.joined(separator: "\n")
      guard (1...Limits.outputPathBytes).contains(list.utf8.count) else { return }
      values.append(TaskTemplate.Variable(name: Self.filesKey, value: list))
      values.sort { $0.name < $1.name }
    }
  }

  package var isEmpty: Bool { values.isEmpty }

  package subscript(key: String) -> String? {
    let index = values.partitioningIndex { $0.name >= key }
    return index < values.count && values[index].name == key ? values[index].value : nil
  }

  /// The outputs with the given keys.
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
  /// `TASK.KEY`, or `TaskOutputs.filesKey` for the paths that the patterns among the inputs match.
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

extension String {
  /// The paths of a list with one per line. No data name contains a control character.
  var pathLines: [String] { utf8.split(separator: UInt8(ascii: "\n")).map { String(Substring($0)) } }
}
