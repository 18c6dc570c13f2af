/// Mean run times of recently seen kinds of tasks.
package struct ObservedRunTimes: Hashable, Sendable {
  /// Two generations. The older one is dropped as a whole, which needs no time stamp per kind.
  package private(set) var recent: [TaskKind: Mean]
  package private(set) var older: [TaskKind: Mean]
  private static let generation = 4_096

  package init(recent: [TaskKind: Mean] = [:], older: [TaskKind: Mean] = [:]) {
    self.recent = recent
    self.older = older
  }

  package struct Mean: Hashable, Sendable {
    package var time = TimeSpan.zero
    /// The estimate used for ranking waiting tasks.
    ///
    /// The estimate follows the mean in steps, so that tasks don't change their position after each result.
    package var expected = TimeSpan.zero
    /// Number of results in the mean, up to `memory`.
    package var ends: UInt32 = 0

    package init() {}
  }

  package subscript(kind: TaskKind) -> TimeSpan? { (recent[kind] ?? older[kind])?.expected }

  /// Adds the run time of a successful task to a moving average.
  package mutating func recordRunTime(_ time: TimeSpan, of kind: TaskKind) {
    // Access by index avoids a second lookup.
    if let index = recent.index(forKey: kind) {
      recent.values[index] = recent.values[index].with(time)
      return
    }
    if recent.count >= Self.generation {
      older = recent
      recent = [:]
    }
    recent[kind] = (older[kind] ?? Mean()).with(time)
  }
}

extension ObservedRunTimes.Mean {
  private static let memory: UInt32 = 16

  fileprivate func with(_ runTime: TimeSpan) -> Self {
    var next = self
    next.ends = min(ends + 1, Self.memory)
    next.time.microseconds += (max(0, runTime.microseconds) - time.microseconds) / Int64(next.ends)
    let isFar = abs(next.time.microseconds - expected.microseconds) > expected.microseconds / 4
    if ends == 0 || isFar { next.expected = next.time }
    return next
  }
}

/// Tasks that are expected to run equally long: same user, job name, command and resources.
///
/// The hash is FNV-1a (Fowler, Noll and Vo), which is the same in every process.
package struct TaskKind: Hashable, Sendable {
  package let hash: UInt64

  package init(hash: UInt64) { self.hash = hash }

  /// Hashes the kind of a task. A job without a name uses its ID, so it shares no estimates.
  package init(of template: TaskTemplate, in job: JobSpec) {
    var hash = StableHash()
    func add(_ text: String) {
      hash.add(text)
      // This byte never occurs in UTF-8, so it separates the texts.
      hash.add(0xff)
    }
    add(job.user)
    add(job.name.isEmpty ? job.id.text : job.name)
    for word in template.command { add(word) }
    let resources = template.resources
    for amount in [resources.cpuMillis, resources.memory, resources.disk] { add(String(amount)) }
    self.hash = hash.value
  }

  /// Each end of a task hashes its arguments, so of long ones only the length and this many last bytes count.
  private static let argumentBytesMax = 1_024

  /// The tasks of this kind that have the arguments of an entry.
  package func adding(_ arguments: PackedLists, at entry: Int) -> TaskKind {
    let words = arguments.range(entry)
    let strings = arguments.strings
    let bytes =
      words.last.map { strings.range(words.lowerBound).lowerBound..<strings.range($0).upperBound } ?? 0..<0
    var added = StableHash()
    for byte in strings.bytes[bytes.suffix(Self.argumentBytesMax)] { added.add(byte) }
    return TaskKind(hash: hash &+ added.value &+ UInt64(bytes.count))
  }
}
