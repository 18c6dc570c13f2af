package import ReeveModel

/// Decides which tasks of a new job reuse the results of an earlier one. In case of doubt, a task runs.
///
/// The initializer compares both jobs. The runtime then collects `Evidence` about files, and calls `check`.
package struct ResumePlan: Sendable {
  /// The reason why a task runs. It has no strings, because each task has one.
  enum Reason: Equatable, Sendable {
    case forced, added, notCompleted, moved, dependenciesChanged
    /// An index in `texts`.
    case text(Int32)
    /// The index of a task that runs.
    case dependency(Int32)
  }

  package let spec: JobSpec
  package let old: JobCopy
  let layout: TaskLayout
  private let dependents: Dependents
  /// The entry of the old job for each entry, and its task for each task. -1: none.
  private(set) var oldEntries: [Int] = []
  private(set) var counterparts: [Int32]
  /// `nil`: the task is reused.
  private(set) var reasons: [Reason?]
  private var texts: [String] = []
  /// Tasks that need a single task, besides those in `dependents`.
  var readers: [Int: [Range<Int>]] = [:]
  /// Arrays in which reused tasks have another index than before.
  private var movedEntries: Set<Int> = []
  var doubtfulFiles: [DoubtfulFile] = []
  /// See `JobFiles.values`.
  var values: [Int: TaskOutputs] = [:]
  /// The attempts whose published files the new job takes over.
  package internal(set) var attempts: Set<AttemptID> = []

  /// Compares a valid job with the job that it resumes.
  /// - Throws: a refusal if `rerun` names no task or array of the new job.
  /// - Complexity: O(tasks + dependencies + bytes of both jobs).
  package init(_ spec: JobSpec, resuming old: JobCopy, rerun: [String]) throws(Refusal) {
    self.spec = spec
    self.old = old
    layout = TaskLayout(of: spec)
    dependents = Dependents(of: spec)
    counterparts = Array(repeating: -1, count: layout.count)
    reasons = Array(repeating: nil, count: layout.count)
    let names = rerun.isEmpty ? nil : NameIndex(of: spec.taskNames)
    for name in rerun {
      guard let indices = spec.indices(named: name, layout, names) else {
        throw Refusal(
          .invalid,
          field: "resume.rerun",
          "step \(name.quoted) not found in the new job",
          hint: "name a task or an array, such as \(spec.taskNames[0].quoted)"
        )
      }
      run(indices, .forced)
    }
    matchTasks()
    compareSettings()
    compareLocalFiles()
    if spec.hasDependencies || old.spec.hasDependencies { compareDependencies() }
  }

  /// Lets tasks run. The first reason of a task stays.
  mutating func run(_ indices: Range<Int>, _ reason: Reason) {
    for i in indices where reasons[i] == nil { reasons[i] = reason }
  }

  mutating func run(_ indices: Range<Int>, because text: String) {
    if texts.last != text { texts.append(text) }
    run(indices, .text(Int32(texts.count - 1)))
  }

  /// The task that ran for the counterpart of a task.
  func origin(of taskIndex: Int) -> TaskNumber {
    let oldIndex = Int(counterparts[taskIndex])
    if old.spec.hasFiles, let origin = old.spec.files.origin(of: oldIndex) { return origin }
    return TaskNumber(old.firstTask.rawValue + UInt64(oldIndex))
  }

  private mutating func matchTasks() {
    let names = spec.taskNames
    let oldNames = old.spec.taskNames
    if names == oldNames {
      oldEntries = Array(0..<names.count)
    } else {
      let index = NameIndex(of: oldNames)
      oldEntries = (0..<names.count).map { index.find(names.bytes, names.range($0), in: oldNames) ?? -1 }
    }
    for (entry, oldEntry) in oldEntries.enumerated() where oldEntry >= 0 {
      switch (layout.array(ofEntry: entry), old.layout.array(ofEntry: oldEntry)) {
      case (nil, nil):
        counterparts[layout.indices(ofEntry: entry).lowerBound] = Int32(
          old.layout.indices(ofEntry: oldEntry).lowerBound
        )
      case (let array?, let oldArray?): matchElements(of: spec.arrays[array], with: old.spec.arrays[oldArray])
      default: break
      }
    }
    var states = old.states
    for indices in old.hitByPowerCut { states.fill(indices, .failed, keepingHeld: false) }
    for i in reasons.indices where counterparts[i] < 0 || states[Int(counterparts[i])] != .succeeded {
      run(i..<i + 1, counterparts[i] < 0 ? .added : .notCompleted)
    }
  }

  /// Matches by value, so that a new sample may be anywhere in its list. Without values, the index counts.
  private mutating func matchElements(of array: TaskArray, with oldArray: TaskArray) {
    let entry = Int(array.entry)
    let start = layout.indices(ofEntry: entry).lowerBound
    let oldStart = old.layout.indices(ofEntry: Int(oldArray.entry)).lowerBound
    if array.runs == oldArray.runs, array.values == oldArray.values, array.grid == oldArray.grid {
      for i in 0..<array.count { counterparts[start + i] = Int32(oldStart + i) }
      return
    }
    let template = spec.templates[Int(spec.taskTemplates[entry])]
    let texts = template.expandedTexts + template.logNames + spec.arguments[entry]
    let usesIndex = Self.mentions(Self.indexWords, in: texts)
    let findMatch = array.positions(in: oldArray, isOrderKept: Self.mentions(Self.valueWords, in: texts))
    for i in 0..<array.count {
      guard let match = findMatch(i) else { continue }
      counterparts[start + i] = Int32(oldStart + match)
      guard oldArray.index(match) != array.index(i) else { continue }
      if usesIndex { run(start + i..<start + i + 1, .moved) } else { movedEntries.insert(entry) }
    }
  }

  /// Lets all tasks run that depend on a task that runs.
  mutating func propagate() {
    guard !dependents.isEmpty || !readers.isEmpty else { return }
    var pending = Array(reasons.indices.filter { reasons[$0] != nil }.reversed())
    var isEntryDone = Array(repeating: false, count: spec.entryCount)
    while let task = pending.popLast() {
      func mark(_ indices: Range<Int>) {
        for i in indices where reasons[i] == nil {
          reasons[i] = .dependency(Int32(task))
          pending.append(i)
        }
      }
      for indices in readers[task] ?? [] { mark(indices) }
      guard !dependents.isEmpty else { continue }
      let entry = layout.entry(at: task)
      let edges = dependents[entry]
      let element = task - layout.indices(ofEntry: entry).lowerBound
      for edge in edges.eachEdges {
        mark(layout.indices(ofEntry: Int(edge.entry)).dropFirst(element).prefix(1))
      }
      guard !isEntryDone[entry] else { continue }
      isEntryDone[entry] = true
      for edge in edges.wholeEdges { mark(layout.indices(ofEntry: Int(edge.entry))) }
    }
  }
}

extension TaskArray {
  /// Returns a function that finds a task's position in `old`, and takes each only once. A grid matches only a grid.
  ///
  /// With `isOrderKept`, the fields of both values must have the same order.
  fileprivate func positions(in old: TaskArray, isOrderKept: Bool) -> (Int) -> Int? {
    if valueCount == 0, old.valueCount == 0 { return { old.element(ofIndex: index($0)) } }
    if let grid, let oldGrid = old.grid, !isOrderKept || grid.axes.map(\.name) == oldGrid.axes.map(\.name) {
      return grid.positions(in: oldGrid)
    }
    guard !values.isEmpty else { return { _ in nil } }
    func key(_ value: String) -> [UInt8] { isOrderKept ? Array(value.utf8) : ValueFields.unordered(value) }
    var unused = Dictionary(grouping: (0..<old.values.count).reversed()) { key(old.values[$0]) }
    return { unused[key(values[$0])]?.popLast() }
  }
}

// Results.
extension ResumePlan {
  /// The notes for the new job, without its file ID.
  package var files: JobFiles {
    var runs: [RunLengthMap<Int>.ValueRun] = []
    let oldReused = old.spec.files.reused
    var i = 0
    while let start = reasons[i...].firstIndex(where: { $0 == nil }) {
      let count = oldReused.run(in: Int(counterparts[start])..<old.layout.count).indices.count
      let end = min(start + count, reasons.count)
      i = start + 1
      while i < end, reasons[i] == nil, counterparts[i] == counterparts[i - 1] + 1 { i += 1 }
      runs.append(.init(first: UInt32(start), count: UInt32(i - start), origin(of: start).index - start))
    }
    var files = JobFiles()
    files.source = old.number
    files.sourceEnded = old.ended
    files.reused = RunLengthMap(runs, end: layout.count) ?? RunLengthMap()
    files.values = values.filter { reasons[$0.key] == nil }
    files.counterparts = counterpartOffsets
    return files
  }

  /// See `JobFiles.counterparts`.
  private var counterpartOffsets: RunLengthMap<Int> {
    var runs: [RunLengthMap<Int>.ValueRun] = []
    for i in counterparts.indices where counterparts[i] >= 0 {
      if i > 0, counterparts[i - 1] >= 0, counterparts[i] == counterparts[i - 1] + 1 {
        runs[runs.count - 1].count += 1
      } else {
        runs.append(.init(first: UInt32(i), count: 1, old.firstTask.index + Int(counterparts[i]) - i))
      }
    }
    return RunLengthMap(runs, end: layout.count) ?? RunLengthMap()
  }

  /// The first tasks that run, with a reason for users.
  package func explanations(limit: Int) -> [(task: String, reason: String)] {
    reasons.indices.filter { reasons[$0] != nil }.prefix(limit).map { i in
      let text: String =
        switch reasons[i] {
        case .forced, nil: "named by --rerun"
        case .added: "new task"
        case .notCompleted:
          old.states[Int(counterparts[i])] == .succeeded ? "hit by a power cut" : "didn't complete"
        case .moved: "index changed"
        case .dependenciesChanged: "dependencies changed"
        case .text(let index): texts[Int(index)]
        case .dependency(let task): "depends on \(spec.taskName(at: Int(task), layout)), which runs"
        }
      return (spec.taskName(at: i, layout), text)
    }
  }

  /// Sentences about reused steps that may depend on changes that can't be noticed.
  ///
  /// If no task is reused, the only sentence has the most common reason among the first tasks.
  package var warnings: [String] {
    guard reasons.contains(nil) else {
      let first = zip(reasons, explanations(limit: 1_000))
      var counts: [String: Int] = [:]
      for (reason, explanation) in first {
        if case .dependency = reason { continue }
        counts[explanation.reason, default: 0] += 1
      }
      return counts.max { ($0.value, $0.key) < ($1.value, $1.key) }.map { ["no task is reused: \($0.key)"] }
        ?? []
    }
    let shownMax = 5
    let templates = spec.taskTemplates
    func warning(_ problem: String, _ applies: (Int) -> Bool) -> String? {
      let entries = templates.indices.filter {
        applies($0) && layout.indices(ofEntry: $0).contains { reasons[$0] == nil }
      }
      guard !entries.isEmpty else { return nil }
      let names = entries.prefix(shownMax).map { spec.taskNames[$0] }.joined(separator: ", ")
      return "\(problem): \(names)"
        + (entries.count > shownMax ? " and \(entries.count - shownMax) more" : "")
    }
    let seesFiles = reachesLocalFiles
    let unchecked = spec.localFiles.isComplete ? "that Reeve can't check" : "that the client hasn't recorded"
    let doubts = doubtfulFiles.filter { reasons[$0.indices].contains(nil) }
    let doubtfulEntries = Set(doubts.map { layout.entry(at: $0.indices.lowerBound) })
    let hasOldID = spec.templates.map {
      $0.isForSlurm && Self.mentions(Self.slurmJobWords, in: $0.command + $0.logNames)
    }
    let hasTag = spec.templates.map(\.hasMutableImage)
    let hasSecrets = spec.templates.map { !$0.secrets.isEmpty }
    return [
      warning("reused steps may read files in your directory \(unchecked)") { seesFiles[$0] },
      doubts.first.flatMap {
        warning(
          "reused steps name files that are gone or changed while the earlier job ran, such as \($0.name.quoted)",
          doubtfulEntries.contains
        )
      },
      warning("reused steps keep the earlier job's ID in their files") { hasOldID[Int(templates[$0])] },
      warning("reused steps name their image without a digest, so it may have changed") {
        hasTag[Int(templates[$0])]
      },
      warning("reused steps have secrets, which may have new values") { hasSecrets[Int(templates[$0])] },
      warning("reused tasks have another REEVE_ARRAY_INDEX now", movedEntries.contains),
    ].compactMap(\.self)
  }
}
