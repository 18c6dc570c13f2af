/// References from entries of a job to outputs of other tasks. `%{fetch.rows}` is output `rows` of `fetch`.
///
/// If no task has the name before the dot, the text isn't a reference and stays as it is.
package struct OutputReferences: Hashable, Sendable {
  package struct Reference: Hashable, Sendable {
    /// Index of the entry that contains the reference.
    package var entry: Int
    /// `TASK.KEY`, the text in the braces.
    package var name: String
    package var key: String
    package var source: Source
  }

  /// The tasks whose output is used.
  package enum Source: Hashable, Sendable {
    /// All tasks at these indices of the job.
    case tasks(Range<Int>)
    /// The array task with the same position as the referring task. The array starts at this index.
    case sameElement(from: Int)
    /// An external dependency, by index. The job had this task before the current addition.
    case external(Int)
  }

  /// Sorted by entry.
  private let all: [Reference]
  /// Keys that other tasks refer to, by entry.
  private let referred: [Int: Set<String>]
  /// The tasks whose files the patterns among the inputs select, by entry.
  package private(set) var producers: [Int: [InputProducer]] = [:]

  /// An estimate of the memory. It can far exceed the size of the job, because tasks share templates.
  package var storedBytes: Int {
    all.reduce(producers.values.reduce(0) { $0 + 64 + 32 * $1.count }) { $0 + 96 + $1.key.utf8.count }
  }

  /// Creates an empty list.
  package init() {
    all = []
    referred = [:]
  }

  /// - Parameters:
  ///   - spec: the job.
  ///   - isAccepted: whether the master has accepted the job, so that no budget applies.
  /// - Throws: a refusal if an entry refers to a task that it doesn't depend on, or if the job's budget runs out.
  /// - Complexity: without references, one fast pass over the bytes of the commands.
  package init(of spec: JobSpec, isAccepted: Bool = false) throws(Refusal) {
    var budget = isAccepted ? WorkBudget(steps: .max) : spec.workBudget
    try self.init(toValuesIn: spec, &budget)
    producers = try spec.inputProducers(&budget)
  }

  private init(toValuesIn spec: JobSpec, _ budget: inout WorkBudget) throws(Refusal) {
    var templateReferences = spec.templates.map { template in
      Self.dotted(
        in: template.command + template.environment.map(\.value) + template.inputs + template.outputs
      )
        + Self.dotted(in: template.directory.map { [$0] } ?? [])
    }
    let hasArgumentPlaceholder = spec.arguments.strings.bytes.hasPercent
    guard hasArgumentPlaceholder || templateReferences.contains(where: { !$0.isEmpty }) else {
      self.init()
      return
    }
    var finder = Finder(spec)
    // Filter the names once for all entries with the same template.
    for i in templateReferences.indices where !templateReferences[i].isEmpty {
      templateReferences[i] = finder.meaningful(Set(templateReferences[i]))
    }
    var allReferences: [Reference] = []
    for entry in 0..<spec.entryCount {
      var names = templateReferences[Int(spec.taskTemplates[entry])]
      if hasArgumentPlaceholder {
        spec.arguments.strings.bytes.withUnsafeBufferPointer { bytes in
          for word in spec.arguments.range(entry) {
            names += Self.dotted(in: .init(rebasing: bytes[spec.arguments.strings.range(word)]))
          }
        }
      }
      // Each reference searches the dependencies of its entry.
      let searchSteps = spec.dependencyRange(entry).count / 4 + 16 * spec.outerRange(entry).count
      guard budget.spend(items: 6 * names.count, steps: 4 * names.byteCount + names.count * searchSteps)
      else {
        throw Refusal(
          tooMany: "references to values of other tasks",
          field: "tasks[\(entry)].command",
          hint: "use arrays, or pass shared values in a file"
        )
      }
      var seenNames: Set<String> = []
      for name in names where seenNames.insert(name).inserted {
        if let reference = try finder.reference(name, from: entry) { allReferences.append(reference) }
      }
    }
    self.init(allReferences, referred: finder.referred)
  }

  private init(_ allReferences: [Reference], referred: [Int: Set<String>]) {
    self.all = allReferences
    self.referred = referred
  }

  package var isEmpty: Bool { all.isEmpty && producers.isEmpty }

  package subscript(entry: Int) -> ArraySlice<Reference> {
    let start = all.partitioningIndex { $0.entry >= entry }
    return all[start..<all.partitioningIndex { $0.entry > entry }]
  }

  /// Keys of an entry's outputs that other tasks refer to.
  package func keys(of entry: Int) -> Set<String> { referred[entry] ?? [] }

  /// Entries whose outputs other tasks refer to.
  package var entries: [Int] { Array(referred.keys) }

  private static func dotted(in words: [String]) -> [String] {
    words.flatMap { word in Array(word.utf8).withUnsafeBufferPointer { dotted(in: $0) } }
  }

  /// Finds the texts in `%{…}` that consist of a name, a dot and a key.
  private static func dotted(in word: UnsafeBufferPointer<UInt8>) -> [String] {
    var dottedWords: [String] = []
    var start: Int?
    for i in word.indices {
      if word[i] == UInt8(ascii: "{"), i > 0, word[i - 1] == UInt8(ascii: "%") {
        start = i > 1 && word[i - 2] == UInt8(ascii: "%") ? nil : i + 1
      }
      guard word[i] == UInt8(ascii: "}"), let first = start else { continue }
      start = nil
      guard let dot = word[first..<i].lastIndex(of: UInt8(ascii: ".")), dot > first,
        TaskOutputs.isKey(word[(dot + 1)..<i])
      else { continue }
      dottedWords.append(String(decoding: word[first..<i], as: UTF8.self))
    }
    return dottedWords
  }
}

/// Resolves the names of tasks in references.
private struct Finder {
  private let spec: JobSpec
  private let layout: TaskLayout
  private lazy var index = NameIndex(of: spec.taskNames)
  private lazy var ownTargets = spec.ownTargets()
  private lazy var external = Set(spec.externalDependencies.lazy.filter(spec.isOwn).map(\.task))
  /// In these entries, `%{value.lr}` is a field, even if a task has the name "value".
  private lazy var entriesWithFields = Set(
    spec.arrays.filter { !$0.fieldNames.isEmpty }.map { Int($0.entry) }
  )
  private(set) var referred: [Int: Set<String>] = [:]

  init(_ spec: JobSpec) {
    self.spec = spec
    layout = TaskLayout(of: spec)
  }

  /// The names that could refer to a task of the job, sorted.
  mutating func meaningful(_ names: Set<String>) -> [String] {
    names.sorted().filter { name in
      guard let (task, _) = Self.parts(of: name) else { return false }
      return spec.indices(named: task, layout, index) != nil || external.contains(task)
        || JobSpec.numbered(task).map { external.contains($0.stem) } ?? false
    }
  }

  /// Resolves a reference. `nil`: no task has this name.
  mutating func reference(_ name: String, from entry: Int) throws(Refusal) -> OutputReferences.Reference? {
    if name.hasPrefix(ValueFields.prefix), entriesWithFields.contains(entry) { return nil }
    guard let (task, key) = Self.parts(of: name), let source = try source(task, key, for: name, from: entry)
    else { return nil }
    return OutputReferences.Reference(entry: entry, name: name, key: key, source: source)
  }

  /// Splits a name at its last dot, because task names may contain dots.
  private static func parts(of name: String) -> (task: String, key: String)? {
    name.lastIndex(of: ".").map { (String(name[..<$0]), String(name[name.index(after: $0)...])) }
  }

  private mutating func source(
    _ task: String,
    _ key: String,
    for name: String,
    from entry: Int
  ) throws(Refusal) -> OutputReferences.Source? {
    guard let indices = spec.indices(named: task, layout, index) else {
      return try outerSource(task, for: name, from: entry)
    }
    let target = layout.entry(at: indices.lowerBound)
    let targetIndices = layout.indices(ofEntry: target)
    referred[target, default: []].insert(key)
    for edge in spec.dependencyRange(entry) where Int(spec.dependencies[edge]) == target {
      try refuseFailed(spec.dependencyKind(edge), of: task, for: name, from: entry)
      guard spec.dependencyKind(edge).isEach else { return .tasks(indices) }
      if indices == targetIndices { return .sameElement(from: targetIndices.lowerBound) }
    }
    for i in spec.outerRange(entry) {
      guard let waited = ownTargets[i], waited.clamped(to: indices) == indices else { continue }
      try refuseFailed(spec.externalDependencies[i].kind, of: task, for: name, from: entry)
      guard spec.externalDependencies[i].kind.isEach else { return .tasks(indices) }
      if indices == targetIndices { return .sameElement(from: targetIndices.lowerBound) }
    }
    let ownName = spec.taskNames[entry]
    throw Refusal(
      .invalid,
      field: "tasks[\(entry)].after",
      target == entry
        ? "%{\(name)} refers to a value of task \(ownName.quoted) itself, which isn't known before the "
          + "task ends"
        : "%{\(name)} refers to a value of task \(task.quoted), but \(ownName.quoted) doesn't depend on "
          + "that task",
      hint: target == entry ? "refer to another task" : "add \(task.quoted) to its dependencies"
    )
  }

  /// Resolves a reference to a task that the job had before this addition.
  private func outerSource(
    _ task: String,
    for name: String,
    from entry: Int
  ) throws(Refusal) -> OutputReferences.Source? {
    let waited = spec.outerRange(entry).filter { spec.isOwn(spec.externalDependencies[$0]) }
    if let i = waited.first(where: { spec.externalDependencies[$0].task == task }) {
      try refuseFailed(spec.externalDependencies[i].kind, of: task, for: name, from: entry)
      return .external(i)
    }
    // This submission doesn't say which task of the earlier array is meant.
    guard let (stem, _) = JobSpec.numbered(task),
      waited.contains(where: { spec.externalDependencies[$0].task == stem })
    else { return nil }
    throw Refusal(
      .invalid,
      field: "tasks[\(entry)].after",
      "%{\(name)} refers to a value of task \(task.quoted), but \(spec.taskNames[entry].quoted) "
        + "depends on the whole array \(stem.quoted), which was submitted earlier",
      hint: "add \(task.quoted) to its dependencies"
    )
  }

  private func refuseFailed(
    _ kind: DependencyKind,
    of task: String,
    for name: String,
    from entry: Int
  ) throws(Refusal) {
    if kind.condition == .failed {
      throw Refusal(
        .invalid,
        field: "tasks[\(entry)].after",
        "%{\(name)} refers to a value of task \(task.quoted), but \(spec.taskNames[entry].quoted) only "
          + "runs if that task fails, and failed tasks set no values",
        hint: "refer to another task, or pass the value in a file"
      )
    }
  }
}

extension [UInt8] {
  /// Whether a byte is `%`. The loop has no branch, so the compiler vectorises it.
  package var hasPercent: Bool {
    withUnsafeBufferPointer { $0.reduce(0 as UInt8) { $0 | ($1 == UInt8(ascii: "%") ? 1 : 0) } } != 0
  }
}
