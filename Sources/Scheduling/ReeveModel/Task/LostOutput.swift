/// Records that a completed task runs again, because another task needs one of its outputs and no node has it.
package struct LostOutput: Hashable, Sendable {
  /// The output that was lost last.
  package var path: String
  /// The number of such rounds since the submission, or since a user retried the task.
  package var repeats: UInt8
  /// Attempts below this one were assigned before the last round ended. They may have missed its outputs.
  package var remadeBefore: AttemptID

  /// Limits the rounds. Otherwise a task that crashes its node after each run would never end.
  package static let repeatsMax: UInt8 = 3

  package init(path: String, repeats: UInt8, remadeBefore: AttemptID = .none) {
    self.path = path
    self.repeats = repeats
    self.remadeBefore = remadeBefore
  }
}
