import ReeveRuntime
import Foundation
import Logging
import ReeveCloud
import ReeveModel
import ReeveNode
import ReeveStorage

/// Stores checkpoints in S3 as `CLUSTER/jobs/JOB/checkpoints/TASK/ATTEMPT-SERIAL.tar.zst`.
///
/// Several clusters can share a prefix. Each call blocks its thread, for a time that the client limits.
struct CheckpointBucket: CheckpointStore {
  let s3: S3Client
  let root: S3Location
  let fence: FencingRecord
  /// A directory for archives on their way from or to the bucket.
  let scratch: String
  let log: Logger

  func list(_ task: String) throws(DataError) -> [Checkpoint] {
    let prefix = try prefix(of: task)
    return try Self.wait { try await s3.list(prefix) }
      .compactMap { Checkpoint(fileName: $0.key.dropFirst(prefix.key.count)) }.sorted(by: >)
  }

  func keep(
    _ checkpoint: Checkpoint,
    of task: String,
    _ fill: (String) throws(DataError) -> Bool
  ) throws(DataError) {
    let object = try prefix(of: task).appending(checkpoint.fileName)
    let path = try scratchFile()
    defer { unlink(path) }
    guard try fill(path) else { return }
    try Self.wait { try await s3.upload(file: path, to: object) }
    do {
      try delete(list(task).filter { $0 <= checkpoint }.dropFirst(Checkpoint.keptPerTask), of: task)
    } catch {
      // The new checkpoint is saved, and the next one tries again.
      log.warning("old checkpoints not removed", metadata: ["task": "\(task)", "reason": "\(error)"])
    }
  }

  func read(
    _ checkpoint: Checkpoint,
    of task: String,
    _ body: (String) throws(DataError) -> Void
  ) throws(DataError) {
    let object = try prefix(of: task).appending(checkpoint.fileName)
    let path = try scratchFile()
    defer { unlink(path) }
    if let savedAt = try Self.wait(for: { try await s3.download(object, toFile: path) }).modified {
      // Users see the age of the state from which a task continues.
      try? FileManager.default.setAttributes([.modificationDate: savedAt], ofItemAtPath: path)
    }
    try body(path)
  }

  func drop(_ task: String, upTo attempt: AttemptID) throws(DataError) {
    try delete(list(task).filter { $0.attempt <= attempt }, of: task)
  }

  private func delete(_ checkpoints: some Sequence<Checkpoint>, of task: String) throws(DataError) {
    let prefix = try prefix(of: task)
    for checkpoint in checkpoints {
      try Self.wait { try await s3.delete(prefix.appending(checkpoint.fileName)) }
    }
  }

  private func prefix(of task: String) throws(DataError) -> S3Location {
    guard let cluster = fence.cluster else {
      throw DataError(.system, "the node hasn't joined a cluster yet")
    }
    let job = task.prefix { $0 != "/" }
    let name = Checkpoint.directoryName(of: String(task.dropFirst(job.count + 1)))
    let storage = JobStorage(root, of: "\(cluster)", with: s3)
    return storage.checkpoints(of: JobID(String(job))).appending("\(name)/")
  }

  private func scratchFile() throws(DataError) -> String {
    guard mkdir(scratch, 0o700) == 0 || errno == EEXIST else {
      throw DataError(.system, "can't create \(scratch): \(String(cString: strerror(errno)))")
    }
    return "\(scratch)/\(UUID().uuidString)"
  }

  private static func wait<Value: Sendable>(
    for body: @escaping @concurrent @Sendable () async throws -> Value
  ) throws(DataError) -> Value {
    do { return try ReservedThreads.wait(for: body) } catch {
      // Only a damaged checkpoint lets a task continue from an older one.
      throw DataError(
        (error as? CloudError)?.code == S3Client.checksumMismatch ? .damaged : .system,
        "\(error)"
      )
    }
  }
}
