/// The condition of a dependency, and whether it applies task by task.
package struct DependencyKind: Hashable, Sendable {
  package enum Condition: UInt8, Sendable, CaseIterable {
    /// The task succeeded. For an array: every task did.
    case succeeded
    /// The task failed. For an array: all tasks ended and at least one failed. Cancelled isn't failed.
    case failed
    /// The task ended in any way. For an array: every task did.
    case ended
    /// The task runs or has ended. For a job: no task is pending.
    case started
    /// The task ended without success. For an array: all tasks ended and at least one didn't succeed.
    case unsuccessful

    /// The conditions that also work between the tasks of one job.
    package static let withinJob: [Condition] = [.succeeded, .failed, .ended]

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
  /// Whether one of the entry's dependencies with this flag suffices.
  package var isAlternative = false
  /// Whether an unknown target counts as met, and `isEach` pairs tasks by their indices instead of their positions.
  package var followsSlurm = false
  /// Whether the master has added the dependency, for the earlier runs of a schedule.
  package var isImplied = false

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

  /// The parts of `code`.
  private enum Mask {
    static let condition: UInt8 = 0b111
    static let each: UInt8 = 1 << 3
    static let alternative: UInt8 = 1 << 4
    static let slurm: UInt8 = 1 << 5
    static let implied: UInt8 = 1 << 6
    static let unused: UInt8 = 1 << 7
  }

  /// The kind as one byte for columns. 0: the default, `succeeded`.
  package var code: UInt8 {
    func bit(_ isSet: Bool, _ mask: UInt8) -> UInt8 { isSet ? mask : 0 }
    return condition.rawValue | bit(isEach, Mask.each) | bit(isAlternative, Mask.alternative)
      | bit(followsSlurm, Mask.slurm) | bit(isImplied, Mask.implied)
  }

  package init?(code: UInt8) {
    guard code & Mask.unused == 0, let condition = Condition(rawValue: code & Mask.condition) else {
      return nil
    }
    self.init(condition, isEach: code & Mask.each != 0)
    isAlternative = code & Mask.alternative != 0
    followsSlurm = code & Mask.slurm != 0
    isImplied = code & Mask.implied != 0
  }

  /// Whether the kind works only for a target in another job.
  package var needsOtherJob: Bool {
    isAlternative || followsSlurm || isImplied || !Condition.withinJob.contains(condition)
  }

  /// Whether the master evaluates the dependency anew at each change, because a count of unmet edges can't express it.
  package var isReevaluated: Bool { isAlternative || condition == .started }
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
