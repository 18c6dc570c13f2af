package import ReeveModel

/// Job that tasks can be added to, or could be before it was closed.
///
/// Each addition is a part: a `Job` with its own number but the same ID. Ended additions can move to the archive.
package struct OpenJob: Equatable, Sendable {
  /// The parts in memory, by number. The first one represents the whole job.
  package private(set) var parts: [JobNumber] = []
  /// Tasks of all parts in each state, including archived ones.
  package var counts = TaskCounts()
  /// The entries of all parts, including archived ones.
  private(set) var entryCount = 0
  private(set) var archived = ArchivedAdditions()
  package private(set) var closed = WallTime.none
  /// Reason why the whole job was stopped, or `completion`. `.none`: the job is open, or was closed normally.
  package private(set) var closedFor = FailureReason.none
  package var ended = WallTime.none
  private var partNames: [String: JobNumber] = [:]
  /// Entries by name. Empty once the job is closed, because no more names can conflict.
  private var entries: [String: Location] = [:]
  /// Entry names that end in a number, such as `tile.3`: the numbers by the part before the dot.
  private var numericSuffixesByStem: [String: Set<UInt32>] = [:]

  /// The reason for closing a job whose failed tasks are no longer needed.
  static let completion = FailureReason.notNeeded

  /// Index of an entry in a part of the job.
  struct Location: Equatable, Sendable {
    var part: JobNumber
    var entry: Int
  }

  package var isOpen: Bool { closed == .none }
  package var isStopped: Bool { closedFor != .none && !isCompleted }
  /// Whether its owner has closed it as completed, so that its failed tasks don't count.
  var isCompleted: Bool { closedFor == Self.completion }
  package var isOver: Bool { !isOpen && counts.unfinished == 0 }

  /// Adds a part.
  /// - Returns: `false` if another part has the same name.
  mutating func append(_ part: Job) -> Bool {
    parts.insert(part.number, at: parts.partitioningIndex { $0 > part.number })
    counts += part.counts
    entryCount += part.spec.entryCount
    if isOpen { noteNames(of: part) }
    return partNames.updateValue(part.number, forKey: part.spec.addition) == nil
  }

  /// Removes additions, and keeps their sums.
  mutating func archive(_ additions: [Job]) {
    let numbers = Set(additions.map(\.number))
    parts.removeAll(where: numbers.contains)
    for part in additions {
      partNames[part.spec.addition] = nil
      forgetNames(of: part)
      archived.tasks += part.counts
      archived.entries += part.spec.entryCount
      archived.dependencyFailures += part.dependencyFailures
    }
  }

  /// Takes an archived addition out of all sums, before it is appended again.
  mutating func discount(_ addition: Job) {
    var rest = archived
    rest.tasks -= addition.counts
    rest.entries -= addition.spec.entryCount
    rest.dependencyFailures -= addition.dependencyFailures
    setArchived(rest)
  }

  mutating func setArchived(_ additions: ArchivedAdditions) {
    counts -= archived.tasks
    counts += additions.tasks
    entryCount += additions.entries - archived.entries
    archived = additions
  }

  mutating func close(_ reason: FailureReason, at wall: WallTime) {
    closed = wall
    closedFor = reason
    entries = [:]
    numericSuffixesByStem = [:]
  }

  func part(named name: String) -> JobNumber? { partNames[name] }

  /// Finds an entry by name. `nil`: there is none, or the job is closed.
  func location(ofEntry name: String) -> Location? { entries[name] }

  /// Whether an entry has the name of a task in an array. Always `false` once the job is closed.
  func hasEntry(calledLikeATaskOf array: TaskArray, named name: String) -> Bool {
    numericSuffixesByStem[name]?.contains { array.element(ofIndex: $0) != nil } ?? false
  }

  private mutating func noteNames(of part: Job) {
    for entry in 0..<part.spec.entryCount {
      let name = part.spec.taskNames[entry]
      entries[name] = Location(part: part.number, entry: entry)
      if let (stem, number) = JobSpec.numbered(name) {
        numericSuffixesByStem[stem, default: []].insert(number)
      }
    }
  }

  private mutating func forgetNames(of part: Job) {
    for entry in 0..<part.spec.entryCount {
      let name = part.spec.taskNames[entry]
      entries[name] = nil
      guard let (stem, number) = JobSpec.numbered(name) else { continue }
      numericSuffixesByStem[stem]?.remove(number)
      if numericSuffixesByStem[stem]?.isEmpty == true { numericSuffixesByStem[stem] = nil }
    }
  }
}
