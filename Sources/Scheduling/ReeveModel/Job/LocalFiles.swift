/// The files of the submitter that a job names. A job that resumes it compares them with its own.
package struct LocalFiles: Hashable, Sendable {
  package struct Stamp: Hashable, Sendable {
    /// The word by which the job names the file, after `%{index}` and `%{value}` are replaced.
    package var name: String
    package var bytes: Int64
    package var modified: WallTime
    /// The value of a parameter can also be a part of a word.
    package var isParameter: Bool

    package init(name: String, bytes: Int64, modified: WallTime, isParameter: Bool) {
      (self.name, self.bytes, self.modified, self.isParameter) = (name, bytes, modified, isParameter)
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
    guard stamps.count > Self.countMax || stamps.contains(where: { $0.name.utf8.count > Limits.pathBytes })
    else { return }
    throw Refusal(
      .tooLarge,
      field: "local_files",
      "the list of \(stamps.count) local files is too large",
      hint: "send at most \(Self.countMax) names, each of at most \(Limits.pathBytes) bytes"
    )
  }
}

extension TaskTemplate {
  /// The words that may name local files, apart from inherited variables.
  package var fileWords: [String] {
    (ScriptCall.words(in: command).map { Array($0.dropFirst()) } ?? command) + chosenEnvironment.map(\.value)
      + (container.map { [$0.image] + $0.mounts.map(\.source) } ?? [])
  }
}

extension TaskArray {
  /// Selects the words that differ between the tasks, and adds their value and its fields.
  package func patterns(among words: [String]) -> [String] {
    words.filter { $0.utf8.contains(UInt8(ascii: "%")) && $0.utf8.count <= Limits.pathBytes }
      + (values.isEmpty ? [] : ["%{value}"]) + fieldNames.map { "%{value.\($0)}" }
  }

  /// Replaces `%{index}` and `%{value}` for one task.
  package func expand(_ patterns: [String], at element: Int) -> [String] {
    Placeholders(
      job: JobID("%{job}"),
      task: "%{task}",
      attempt: .none,
      index: index(element),
      value: value(at: element)
    )
    .expand(all: patterns)
  }
}
