import ReeveModel

/// An option of `TaskOptions` that describes a single task.
struct TaskOption {
  let name: String
  /// Whether the option also applies to the tasks of a job file.
  let isForFiles: Bool
  let isGiven: (TaskOptions) -> Bool
  /// Takes the value from the second argument, unless the first one has its own. Lists are joined.
  let fill: (inout TaskOptions, TaskOptions) -> Void

  init<Value>(_ name: String, _ value: WritableKeyPath<TaskOptions, Value?>, isForFiles: Bool = false) {
    self.name = name
    self.isForFiles = isForFiles
    isGiven = { $0[keyPath: value] != nil }
    fill = { $0[keyPath: value] = $0[keyPath: value] ?? $1[keyPath: value] }
  }

  init(_ name: String, _ flag: WritableKeyPath<TaskOptions, Bool>, isForFiles: Bool = false) {
    self.name = name
    self.isForFiles = isForFiles
    isGiven = { $0[keyPath: flag] }
    fill = { $0[keyPath: flag] = $0[keyPath: flag] || $1[keyPath: flag] }
  }

  init(
    _ name: String,
    _ list: WritableKeyPath<TaskOptions, [String]>,
    joins: Bool = true,
    isForFiles: Bool = false
  ) {
    self.name = name
    self.isForFiles = isForFiles
    isGiven = { !$0[keyPath: list].isEmpty }
    fill = {
      let ownValues = $0[keyPath: list]
      // Own values come last, because the last value of a name counts.
      if joins || ownValues.isEmpty { $0[keyPath: list] = $1[keyPath: list] + ownValues }
    }
  }
}

extension TaskOptions {
  /// The given options that describe a single task.
  var taskOptionsGiven: [String] { Self.ofTask.filter { $0.isGiven(self) }.map(\.name) }

  /// The given options that a job file replaces by keys.
  var optionsReplacedByKeys: [String] {
    Self.ofTask.filter { $0.isGiven(self) && !$0.isForFiles }.map(\.name)
  }

  /// Takes options that weren't given here from `other`.
  mutating func fill(from other: TaskOptions) {
    var other = other
    // Both choose where the command starts.
    if directory != nil { other.sandbox = false }
    if sandbox { other.directory = nil }
    // A task can name a resource only once.
    var unitNames = Set(units.map { String($0.prefix { $0 != "=" }) })
    if gpus != nil { unitNames.insert(CustomResourceAmount.gpuName) }
    other.units.removeAll { unitNames.contains(String($0.prefix { $0 != "=" })) }
    if unitNames.contains(CustomResourceAmount.gpuName) { other.gpus = nil }
    for option in Self.ofTask { option.fill(&self, other) }
    name = name ?? other.name
    id = id ?? other.id
    role = role ?? other.role
    comment = comment ?? other.comment
    messages.fill(from: other.messages)
    labels = other.labels + labels
    hold = hold || other.hold
    allowPending = allowPending || other.allowPending
  }
}
