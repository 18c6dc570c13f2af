package import ReeveModel

/// Job that tasks can be added to, or could be before it was closed.
///
/// Each addition is a part: a `Job` with its own number but the same ID.
package struct OpenJob: Equatable, Sendable {
  /// Parts by number. The first one represents the whole job.
  package private(set) var parts: [JobNumber] = []
  /// Tasks of all parts in each state.
  package var counts = TaskCounts()
  package private(set) var closed = WallTime.none
  /// Reason why the whole job was stopped. `.none`: the job is open, or was closed normally.
  package private(set) var closedFor = FailureReason.none
  package var ended = WallTime.none
  private var partNames: [String: JobNumber] = [:]
  /// Entries by name. Empty once the job is closed, because no more names can conflict.
  private var entries: [String: Location] = [:]
  /// Entry names that end in a number, such as `tile.3`: the numbers by the part before the dot.
  private var numericSuffixesByStem: [String: Set<UInt32>] = [:]

  /// Index of an entry in a part of the job.
  struct Location: Equatable, Sendable {
    var part: JobNumber
    var entry: Int
  }

  package var isOpen: Bool { closed == .none }
  package var isStopped: Bool { closedFor != .none }
  package var isOver: Bool { !isOpen && counts.unfinished == 0 }

  /// Adds a part.
  /// - Returns: `false` if another part has the same name.
  mutating func append(_ part: Job) -> Bool {
    parts.append(part.number)
    counts += part.counts
    if isOpen { noteNames(of: part) }
    return partNames.updateValue(part.number, forKey: part.spec.addition) == nil
  }

  mutating func close(_ reason: FailureReason, at wall: WallTime) {
    (closed, closedFor) = (wall, reason)
    (entries, numericSuffixesByStem) = ([:], [:])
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
}
