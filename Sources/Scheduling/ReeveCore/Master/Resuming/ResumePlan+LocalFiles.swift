import ReeveModel

// Compares the files that the clients of both jobs have recorded.
extension ResumePlan {
  /// Tasks that name a file which is gone, or which changed while the earlier job ran.
  struct DoubtfulFile: Sendable {
    var indices: Range<Int>
    var name: String
    /// The last change of a named file that the job hasn't created. Tasks that had ended by then saw another content.
    var replaced: WallTime?
  }

  /// The kernel takes the times of files from a clock that lags by up to one tick.
  private static let clockTickMicros: Int64 = 10_000

  /// Lets tasks run whose files have changed. If the earlier job has no record of a file, its time decides.
  ///
  /// The earlier job may itself have written or removed a file, as `gzip` does. Such files are only doubtful.
  mutating func compareLocalFiles() {
    let now = spec.localFiles
    let before = old.spec.localFiles
    guard now.stamps != before.stamps else { return }
    let names = Set(now.stamps.map(\.name))
    let known = Dictionary(grouping: before.stamps, by: \.name)
    let start = WallTime(microseconds: old.submitted.microseconds - Self.clockTickMicros)
    var changed: Set<String> = []
    var doubtful = now.isComplete ? Set(known.keys).subtracting(names) : []
    var replaced: [String: WallTime] = [:]
    for stamp in now.stamps {
      let wasMissing = known[stamp.name] == nil && before.isComplete
      if known[stamp.name]?.contains(stamp) ?? (!wasMissing && stamp.changed < start) { continue }
      if stamp.changed >= start, stamp.changed <= old.ended {
        doubtful.insert(stamp.name)
        if !wasMissing { replaced[stamp.name] = stamp.changed }
      } else {
        changed.insert(stamp.name)
      }
    }
    for (indices, name) in tasks(naming: changed) { run(indices, because: "file \(name) changed") }
    doubtfulFiles = tasks(naming: doubtful).map {
      DoubtfulFile(indices: $0.indices, name: $0.name, replaced: replaced[$0.name])
    }
    // The client sends the files that have changed last, so those beyond the limit may have changed, too.
    guard now.stamps.count == LocalFiles.countMax, now.stamps.allSatisfy({ $0.changed > old.ended }) else {
      return
    }
    for (entry, reaches) in reachesLocalFiles.enumerated() where reaches {
      run(layout.indices(ofEntry: entry), because: "\(LocalFiles.countMax) or more files changed")
    }
  }

  /// Lets tasks run that had ended before one of their files was replaced, such as for a retry of other tasks.
  mutating func checkDoubtfulFiles(_ evidence: Evidence) {
    for file in doubtfulFiles {
      guard let replaced = file.replaced else { continue }
      for i in file.indices
      where reasons[i] == nil && evidence.result(origin(of: i))?.ended ?? .none < replaced {
        run(i..<i + 1, because: "file \(file.name) changed")
      }
    }
  }

  /// Each use of one of these names, with the tasks that make it.
  private func tasks(naming names: Set<String>) -> [(indices: Range<Int>, name: String)] {
    guard !names.isEmpty else { return [] }
    let shared = spec.templates.map { $0.fileNames + $0.effectiveInheritance.map(\.value) }
    let sharedMatches = shared.map { $0.filter(names.contains) }
    var found: [(indices: Range<Int>, name: String)] = []
    for entry in oldEntries.indices {
      let template = Int(spec.taskTemplates[entry])
      let indices = layout.indices(ofEntry: entry)
      let own = spec.arguments[entry].flatMap(LocalFiles.names)
      found += (sharedMatches[template] + own.filter(names.contains)).map { (indices, $0) }
      guard let array = spec.array(ofEntry: entry) else { continue }
      let patterns = array.patterns(among: shared[template] + own)
      for i in indices where !patterns.isEmpty && reasons[i] == nil {
        let matches = array.fileNames(patterns, at: i - indices.lowerBound).filter(names.contains)
        found += matches.map { (i..<i + 1, $0) }
      }
    }
    return found
  }

  /// Whether the tasks of each entry can find files of the user, so that they may read some without a stamp.
  var reachesLocalFiles: [Bool] {
    let shared = spec.templates.map { template -> Bool? in
      if template.directory != nil || template.container?.mounts.isEmpty == false { return true }
      if template.hasImage { return false }
      let variables = template.chosenEnvironment + template.effectiveInheritance
      return (template.command + variables.map(\.value)).contains(where: Self.hasLocalPath) ? true : nil
    }
    let hasSlash = spec.arguments.strings.bytes.contains(UInt8(ascii: "/"))
    return oldEntries.indices.map { entry in
      if let answer = shared[Int(spec.taskTemplates[entry])] { return answer }
      let lists = spec.array(ofEntry: entry).map { $0.grid?.axes.map(\.values) ?? [$0.values] } ?? []
      return hasSlash && spec.arguments[entry].contains(where: Self.hasLocalPath)
        || lists.contains { $0.bytes.contains(UInt8(ascii: "/")) }
    }
  }

  private static let systemPaths = ["/bin", "/dev/null", "/sbin", "/usr/"]

  /// Whether a text has something like an absolute path outside of the system's directories.
  private static func hasLocalPath(_ text: String) -> Bool {
    text.utf8.split { " \t\n\"'=:,;<>(|&@`".utf8.contains($0) }.contains { part in
      ["/", "~", "$HOME", "${HOME"].contains { part.starts(with: $0.utf8) }
        ? !systemPaths.contains { part.starts(with: $0.utf8) }
        : part.first == UInt8(ascii: "-") && part.contains(UInt8(ascii: "/"))
    }
  }
}
