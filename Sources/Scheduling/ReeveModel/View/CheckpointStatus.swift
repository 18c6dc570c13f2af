/// The checkpoints of a running attempt.
package struct CheckpointStatus: Hashable, Sendable {
  /// When the last checkpoint was saved. `nil`: never.
  package var saved: WallTime?
  /// Total size of its files.
  package var bytes: Int64
  /// When the checkpoint that the attempt resumed from was saved. `nil`: it started from the beginning.
  package var resumedFrom: WallTime?
  /// Why the last save or the resumption failed. Empty: it succeeded.
  package var problem: String

  package init(
    saved: WallTime? = nil,
    bytes: Int64 = 0,
    resumedFrom: WallTime? = nil,
    problem: String = ""
  ) {
    self.saved = saved
    self.bytes = bytes
    self.resumedFrom = resumedFrom
    self.problem = problem
  }
}
