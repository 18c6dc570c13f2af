/// Decides about a task when its node is lost during an attempt.
package enum NodeLossChoice: UInt8, Sendable, CaseIterable {
  /// Requeue the task. The lost attempt may still run, but its result is ignored.
  case requeue
  /// Wait until the node returns or is removed. Two attempts never overlap.
  case wait
  /// Fail the task, also after an eviction. See `TaskTemplate.mayRunAgain`.
  case fail

  /// The name in files and options.
  package var word: String { "\(self)" }

  package init?(word: String) {
    guard let choice = Self.allCases.first(where: { $0.word == word }) else { return nil }
    self = choice
  }
}
