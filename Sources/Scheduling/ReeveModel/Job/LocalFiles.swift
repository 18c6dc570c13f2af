/// The files of the submitter that a job names. A job that resumes it compares them with its own.
package struct LocalFiles: Hashable, Sendable {
  package struct Stamp: Hashable, Sendable {
    /// The text by which the job names the file, after `%{index}` and `%{value}` are replaced.
    package var name: String
    package var bytes: Int64
    /// The time of the last change of its status. Unlike the time of modification, it can't be restored.
    package var changed: WallTime

    package init(name: String, bytes: Int64, changed: WallTime) {
      self.name = name
      self.bytes = bytes
      self.changed = changed
    }
  }

  /// Each file costs the client a call to its file system, and stays in the master's memory.
  package static let countMax = 2_000

  package var stamps: [Stamp] = []
  /// Whether the client has looked up all words. Only then does a missing stamp mean a missing file.
  package var isComplete = false

  package init() {}

  package var wireBytesMax: Int { stamps.reduce(0) { $0 + $1.name.utf8.count + 64 } }

  func validate() throws(Refusal) {
    if stamps.count > Self.countMax || stamps.contains(where: { $0.name.utf8.count > Limits.pathBytes }) {
      throw Refusal(
        .tooLarge,
        field: "local_files",
        "the list of \(stamps.count) local files is too large",
        hint: "send at most \(Self.countMax) names, each of at most \(Limits.pathBytes) bytes"
      )
    }
  }
}

// Finds names in any text, without knowing whether a shell reads it. `local_files.py` has the same rules.
extension LocalFiles {
  private static let quotes = Array("\"'".utf8)
  private static let wordSeparators = quotes + Array(" \t;&|()<`".utf8)
  private static let optionSeparators = wordSeparators + Array("=,:@".utf8)
  private static let separators = Set(optionSeparators + Array("\n>".utf8))

  /// The texts in an argument that may name a file: all of it, quoted parts, words, and parts of words.
  ///
  /// Comment lines and the targets of `>` are left out, because the task doesn't read them.
  package static func names(in argument: String) -> [String] {
    guard argument.utf8.contains(where: separators.contains) else { return [argument] }
    let lines = Array(argument.utf8).split(separator: UInt8(ascii: "\n")).filter { line in
      line.first(where: { !" \t".utf8.contains($0) }) != UInt8(ascii: "#")
    }
    var names = [argument]
    for text in lines.flatMap(withoutTargets) {
      for separators in [quotes, wordSeparators, optionSeparators] {
        names += text.split(whereSeparator: separators.contains).map { String(decoding: $0, as: UTF8.self) }
      }
    }
    var known: Set<String> = []
    return names.filter { $0.utf8.count <= Limits.pathBytes && known.insert($0).inserted }
  }

  private static func withoutTargets(_ line: ArraySlice<UInt8>) -> [ArraySlice<UInt8>] {
    let parts = line.split(separator: UInt8(ascii: ">"), omittingEmptySubsequences: false)
    return Array(parts.prefix(1))
      + parts.dropFirst().map { $0.drop(while: " \t\"'".utf8.contains).drop { !wordSeparators.contains($0) } }
  }
}

extension TaskTemplate {
  /// The texts that may name local files, apart from inherited variables.
  package var fileNames: [String] {
    // The text of a submitted script counts instead of its file.
    let isScript = ScriptCall.words(in: command) != nil
    let words = isScript ? Array(ScriptCall.withoutDirectives(command).dropFirst()) : command
    return (words + chosenEnvironment.map(\.value)).flatMap(LocalFiles.names)
      + (container.map { [$0.image] + $0.mounts.map(\.source) } ?? [])
  }
}

extension TaskArray {
  private static let wholeValue = "%{value}"

  /// Selects the names that differ between the tasks, and adds their value and its fields.
  package func patterns(among names: [String]) -> [String] {
    names.filter { $0.utf8.contains(UInt8(ascii: "%")) && $0 != Self.wholeValue }
      + (values.isEmpty ? [] : [Self.wholeValue]) + fieldNames.map { "%{value.\($0)}" }
  }

  /// Replaces `%{index}` and `%{value}` for one task. A value can itself be a command.
  package func fileNames(_ patterns: [String], at element: Int) -> [String] {
    let placeholders = Placeholders(
      job: JobID("%{job}"),
      task: "%{task}",
      attempt: .none,
      index: index(element),
      value: value(at: element)
    )
    return zip(patterns, placeholders.expand(all: patterns)).flatMap { pattern, text in
      pattern == Self.wholeValue ? LocalFiles.names(in: text) : [text]
    }
  }
}
