import ReeveModel

// Compares the files that the clients of both jobs have recorded.
extension ResumePlan {
  /// The kernel takes the times of files from a clock that lags by up to one tick.
  private static let clockTickMicros: Int64 = 10_000
  /// Each parameter is searched in all words. With more of them, all tasks count as affected.
  private static let searchedParametersMax = 64

  /// Lets tasks run whose files have changed.
  ///
  /// The earlier job may itself have written or removed a file, as `gzip` does. Such files cause only a warning.
  mutating func compareLocalFiles() {
    let (now, before) = (spec.localFiles, old.spec.localFiles)
    guard now.stamps != before.stamps else { return }
    let (names, known) = (Set(now.stamps.map(\.name)), Dictionary(grouping: before.stamps, by: \.name))
    var changed: [LocalFiles.Stamp] = []
    var doubtful = now.isComplete ? before.stamps.filter { !names.contains($0.name) } : []
    let start = WallTime(microseconds: old.submitted.microseconds - Self.clockTickMicros)
    for stamp in now.stamps {
      let isSame = known[stamp.name]?.contains { $0.bytes == stamp.bytes && $0.modified == stamp.modified }
      if isSame ?? !before.isComplete { continue }
      if stamp.modified >= start, stamp.modified <= old.ended {
        doubtful.append(stamp)
      } else {
        changed.append(stamp)
      }
    }
    for (indices, name) in tasks(naming: changed) { run(indices, because: "file \(name) changed") }
    doubtfulFiles = tasks(naming: doubtful)
  }

  private func tasks(naming stamps: [LocalFiles.Stamp]) -> [(indices: Range<Int>, name: String)] {
    guard !stamps.isEmpty else { return [] }
    let (names, parameters) = (Set(stamps.map(\.name)), stamps.filter(\.isParameter).map(\.name))
    guard parameters.count <= Self.searchedParametersMax else {
      return oldEntries.indices.map { (layout.indices(ofEntry: $0), parameters[0]) }
    }
    func name(in words: [String]) -> String? {
      words.first(where: names.contains) ?? parameters.first { Self.mentions([$0], in: words) }
    }
    let words = spec.templates.map(\.fileWords)
    let shared = zip(spec.templates, words).map { name(in: $1 + $0.effectiveInheritance.map(\.value)) }
    var found: [(indices: Range<Int>, name: String)] = []
    for entry in oldEntries.indices {
      let (template, indices) = (Int(spec.taskTemplates[entry]), layout.indices(ofEntry: entry))
      if let name = shared[template] ?? name(in: spec.arguments[entry]) {
        found.append((indices, name))
      } else if let array = spec.array(ofEntry: entry) {
        let patterns = array.patterns(among: words[template] + spec.arguments[entry])
        for i in indices where !patterns.isEmpty && reasons[i] == nil {
          let name = array.expand(patterns, at: i - indices.lowerBound).first(where: names.contains)
          if let name { found.append((i..<i + 1, name)) }
        }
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
