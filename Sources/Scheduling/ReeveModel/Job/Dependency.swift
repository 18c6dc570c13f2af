/// The condition of a dependency, and whether it applies task by task.
package struct DependencyKind: Hashable, Sendable {
  package enum Condition: UInt8, Sendable, CaseIterable {
    /// The task succeeded. For an array: every task did.
    case succeeded
    /// The task failed. For an array: all tasks ended and at least one failed. Cancelled isn't failed.
    case failed
    /// The task ended in any way. For an array: every task did.
    case ended

    /// The name in files and options.
    package var word: String { "\(self)" }

    package init?(word: String) {
      guard let condition = Self.allCases.first(where: { $0.word == word }) else { return nil }
      self = condition
    }
  }

  package var condition: Condition
  /// Whether each array task waits only for its counterpart in the other array.
  package var isEach: Bool

  package init(_ condition: Condition = .succeeded, isEach: Bool = false) {
    self.condition = condition
    self.isEach = isEach
  }

  /// The text after a name in a job file: `failed`, `each` or `failed:each`.
  package var words: String {
    guard isEach else { return condition.word }
    return condition == .succeeded ? "each" : "\(condition.word):each"
  }

  package init?(words: some StringProtocol) {
    self.init()
    let words = words.split(separator: ":", omittingEmptySubsequences: false)
    guard (1...2).contains(words.count) else { return nil }
    isEach = words.last == "each"
    guard words.count == 2 || !isEach else { return }
    guard let condition = Condition(word: String(words[0])), words.count == 1 || isEach else { return nil }
    self.condition = condition
  }

  /// The kind as one byte for columns. 0: the default, `succeeded`.
  package var code: UInt8 { condition.rawValue | (isEach ? 4 : 0) }

  package init?(code: UInt8) {
    guard code < 8, let condition = Condition(rawValue: code & 3) else { return nil }
    self.init(condition, isEach: code & 4 != 0)
  }
}

/// A dependency that `JobSpec.dependencies` can't express.
///
/// Its target is an earlier job or a part of it, one array task of the same job, or an earlier task of an
/// open job.
package struct ExternalDependency: Hashable, Sendable {
  /// Index of the waiting entry in its job.
  package var entry: UInt32
  /// The job to wait for. Empty: the same job.
  package var job: JobID
  /// Name of an entry or a task. Empty: the whole job, or with `isEach` its only array.
  package var task: String
  package var kind: DependencyKind

  package init(entry: UInt32, job: JobID, task: String = "", _ kind: DependencyKind = DependencyKind()) {
    self.entry = entry
    self.job = job
    self.task = task
    self.kind = kind
  }

  package var isOwn: Bool { job.text.isEmpty }

  /// The dependency in the format of job files, without its kind.
  package var description: String { isOwn ? task : task.isEmpty ? job.text : "\(job)/\(task)" }
}
