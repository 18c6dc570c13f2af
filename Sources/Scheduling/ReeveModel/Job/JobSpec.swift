/// A submitted job: columns of entries with shared templates. An entry is a task or an array.
///
/// Each column has one item per entry. Dependencies are a compressed sparse row: entry `i` waits for the
/// entries `dependencies[dependencyRange(i)]`.
package struct JobSpec: Hashable, Sendable {
  /// Empty before the submission of a job without a chosen ID. The master then gives it a number.
  package var id: JobID
  /// Random text of the client that identifies this submission, so that it can repeat a call. Empty: none.
  package var key: String
  package var name: String
  package var user: String
  /// The role whose share the tasks use. The master fills an empty one, except in the job of a framework.
  package var role = ""
  /// Sorted by name, without repeats.
  package var labels: [TaskTemplate.Variable]
  /// Number of failed tasks after which the job is stopped. 0: no limit.
  package var failuresMax: UInt32
  /// Whether all tasks are held from the start.
  package var isHeld: Bool
  /// Whether to accept tasks that fit on no current node, because larger nodes will come.
  package var mayWaitForNodes: Bool
  /// Whether tasks can be added until the job is closed. An open job may start empty.
  package var isOpen: Bool
  /// Whether the job waits for its user's other jobs with the same name. See `SingletonTable`.
  package var isSingleton = false
  /// Name of this addition to the open job `id`, so that repeated submissions are recognised.
  ///
  /// Empty: a job of its own.
  package var addition: String
  package var templates: [TaskTemplate]
  package var taskNames: PackedStrings
  package var taskTemplates: [UInt32]
  package var arguments: PackedLists
  package var dependencyEnds: [UInt32]
  package var dependencies: [UInt32]
  /// `DependencyKind.code` per dependency. Empty: all have the default kind.
  package var dependencyKinds: [UInt8]
  /// Sorted by entry.
  package var arrays: [TaskArray]
  /// Sorted by entry.
  package var externalDependencies: [ExternalDependency]
  package var localFiles = LocalFiles()
  var boxedFiles = JobFiles.Box.absent
  var boxedNotes = JobNotes.Box.absent

  package init(id: JobID, name: String = "", user: String = "", labels: [TaskTemplate.Variable] = []) {
    self.id = id
    key = ""
    self.name = name
    self.user = user
    self.labels = labels
    failuresMax = 0
    isHeld = false
    mayWaitForNodes = false
    isOpen = false
    addition = ""
    templates = []
    taskNames = PackedStrings()
    taskTemplates = []
    arguments = PackedLists()
    dependencyEnds = []
    dependencies = []
    dependencyKinds = []
    arrays = []
    externalDependencies = []
  }

  package var entryCount: Int { taskTemplates.count }

  /// Number of tasks in all entries.
  package var count: Int { arrays.reduce(entryCount) { $0 + $1.count - 1 } }

  package var hasDependencies: Bool { !dependencies.isEmpty || !externalDependencies.isEmpty || isSingleton }

  /// Whether a repeated request describes the same tasks.
  ///
  /// A script can repeat an addition from another terminal. The master adapts the dependencies of Slurm.
  package func isSame(as other: JobSpec) -> Bool { comparable == other.comparable }

  private var comparable: JobSpec {
    var job = self
    job.key = ""
    job.boxedFiles = .absent
    job.notes.submitDirectory = ""
    job.notes.scriptPath = ""
    job.externalDependencies.removeAll { $0.kind.followsSlurm }
    for i in job.templates.indices {
      job.templates[i].inheritedEnvironment = templates[i].effectiveInheritance
    }
    return job
  }

  package func dependencyRange(_ entry: Int) -> Range<Int> {
    (entry == 0 ? 0 : Int(dependencyEnds[entry - 1]))..<Int(dependencyEnds[entry])
  }

  /// The range of an entry's dependencies in `externalDependencies`.
  package func outerRange(_ entry: Int) -> Range<Int> {
    guard !externalDependencies.isEmpty else { return 0..<0 }
    let start = externalDependencies.partitioningIndex { $0.entry >= UInt32(entry) }
    return start..<externalDependencies[start...].partitioningIndex { $0.entry > UInt32(entry) }
  }

  /// The array at an entry. `nil`: the entry is a single task.
  package func array(ofEntry entry: Int) -> TaskArray? {
    let i = arrays.partitioningIndex { $0.entry >= UInt32(entry) }
    return i < arrays.count && arrays[i].entry == UInt32(entry) ? arrays[i] : nil
  }

  package func dependencyKind(_ edge: Int) -> DependencyKind {
    dependencyKinds.isEmpty
      ? DependencyKind() : DependencyKind(code: dependencyKinds[edge]) ?? DependencyKind()
  }

  /// The full command of an entry, with placeholders.
  package func command(_ entry: Int) -> [String] {
    templates[Int(taskTemplates[entry])].command + arguments[entry]
  }

  package mutating func append(
    name: String,
    template: Int,
    arguments entryArguments: some Sequence<String>,
    after: some Sequence<UInt32>
  ) {
    taskNames.append(name)
    taskTemplates.append(UInt32(template))
    arguments.append(entryArguments)
    dependencies.append(contentsOf: after)
    if !dependencyKinds.isEmpty {
      dependencyKinds.append(contentsOf: repeatElement(0, count: dependencies.count - dependencyKinds.count))
    }
    dependencyEnds.append(UInt32(dependencies.count))
  }

  /// Adds a dependency to the last entry.
  package mutating func appendDependency(_ entry: UInt32, _ kind: DependencyKind) {
    if kind.code != 0, dependencyKinds.isEmpty {
      dependencyKinds = Array(repeating: 0, count: dependencies.count)
    }
    dependencies.append(entry)
    if kind.code != 0 || !dependencyKinds.isEmpty { dependencyKinds.append(kind.code) }
    dependencyEnds[dependencyEnds.count - 1] = UInt32(dependencies.count)
  }
}

extension JobSpec {
  /// Upper bound of the job's size on the wire and in the journal, in bytes. Usually close.
  package var wireBytesMax: Int {
    let texts =
      id.text.utf8.count + key.utf8.count + name.utf8.count + user.utf8.count + addition.utf8.count
      + role.utf8.count + notes.byteCount
    let strings = arguments.strings
    let columns =
      taskNames.bytes.count + Self.bytesMax(of: entryCount, upTo: taskNames.bytes.count)
      + Self.bytesMax(of: entryCount, upTo: templates.count)
      + strings.bytes.count + Self.bytesMax(of: strings.count, upTo: strings.bytes.count)
      + Self.bytesMax(of: entryCount, upTo: strings.count)
      + Self.bytesMax(of: entryCount, upTo: dependencies.count)
      + Self.bytesMax(of: dependencies.count, upTo: entryCount) + dependencyKinds.count
    let arraysSize = arrays.reduce(0) { sum, array in
      sum + 32 + 24 * array.runs.count + array.values.bytes.count
        + Self.bytesMax(of: array.values.count, upTo: array.values.bytes.count)
    }
    let gridsSize = arrays.reduce(0) { $0 + ($1.grid?.wireBytesMax ?? 0) }
    let external = externalDependencies.reduce(0) { $0 + 48 + $1.job.text.utf8.count + $1.task.utf8.count }
    let totalBytes = templates.reduce(
      256 + texts + columns + arraysSize + gridsSize + external + Self.bytesMax(of: labels)
    ) {
      $0 + $1.wireBytesMax
    }
    return totalBytes - sharedEnvironmentBytes + localFiles.wireBytesMax + (hasFiles ? files.wireBytesMax : 0)
  }

  /// Size of inherited variables that a template shares with the previous one. They are sent only once.
  private var sharedEnvironmentBytes: Int {
    templates.indices.dropFirst().reduce(0) { sum, index in
      let inherited = templates[index].inheritedEnvironment
      return inherited == templates[index - 1].inheritedEnvironment ? sum + Self.bytesMax(of: inherited) : sum
    }
  }

  /// Upper bound of the size of `count` varints, with seven bits per byte.
  private static func bytesMax(of count: Int, upTo largest: Int) -> Int {
    count * max(1, (Int.bitWidth - largest.leadingZeroBitCount + 6) / 7)
  }

  package static func bytesMax(of variables: [TaskTemplate.Variable]) -> Int {
    variables.reduce(0) { $0 + $1.name.utf8.count + $1.value.utf8.count + 24 }
  }
}

extension TaskTemplate {
  /// Upper bound of the template's size on the wire, in bytes.
  package var wireBytesMax: Int {
    let files = [outputFiles.stdout, outputFiles.stderr].compactMap(\.self)
    let texts = [command, secrets, inputs, outputs, files].joined().reduce(0) { $0 + $1.utf8.count + 6 }
    return 320 + placement.antiAffinity.utf8.count + texts + JobSpec.bytesMax(of: environment)
      + JobSpec.bytesMax(of: inheritedEnvironment) + JobSpec.bytesMax(of: labels)
      + constraints.wireBytesMax + preferences.wireBytesMax + placement.units.wireBytesMax
      + (directory?.utf8.count ?? 0)
      + standardInput.count + (checkpoint?.directory.utf8.count ?? 0) + 2
      * retry.exitCodes.count + 2
      * retry.reasons.count + (container?.wireBytesMax ?? 0)
  }
}
