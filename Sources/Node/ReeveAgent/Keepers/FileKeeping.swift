import ReeveModel
import ReeveNode

/// Gives the new files of a node a second place: the object storage, or else another node.
protocol FileKeeping: Sendable {
  /// Notes an attempt whose files are in the archive. The master must not hear of its end earlier.
  /// - Parameters:
  ///   - attempt: The attempt.
  ///   - ended: The time of its end.
  ///   - isSilent: Whether it is known to have printed nothing.
  func add(_ attempt: ArchivedAttempt, ended: WallTime, isSilent: Bool)

  /// Notes files of the node's store.
  func add(_ names: [DataName])

  /// Stops copying the files of a job, so that the master can delete the copies.
  @concurrent func forget(_ job: JobID) async
}
