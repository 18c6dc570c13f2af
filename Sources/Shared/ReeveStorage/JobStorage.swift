package import ReeveCloud
package import ReeveModel

/// The files of one cluster's jobs in an object storage. Agents write them, and the leader reads and deletes
/// them.
///
/// The objects never change. Their keys begin with `PREFIX/CLUSTER/jobs/JOB/`, and continue with:
///
/// - `index/NODE/FIRST-LAST-BATCH`: a `StoredBatch` with attempts from `FIRST` to `LAST`. It is written last.
/// - `parts/BATCH/N`: the bytes of their output and their files.
/// - `data/PATH_CHECKSUM/ATTEMPT-CHECKSUM`: a published file.
/// - `data/PATH_CHECKSUM/ATTEMPT-CHECKSUM=SIZE=JOB`: an empty object that refers to the same file of another job.
/// - `incoming/`: the parts of an upload that no node could take.
/// - `checkpoints/`: the checkpoints of its tasks, which agents manage while the job runs.
///
/// All methods throw `CloudError`.
package struct JobStorage: Sendable {
  let s3: S3Client
  private let root: S3Location

  /// - Parameters:
  ///   - location: the bucket and the prefix. Clusters can share them.
  ///   - cluster: the ID of the cluster that owns the files.
  ///   - s3: the client.
  package init(_ location: S3Location, of cluster: String, with s3: S3Client) {
    self.s3 = s3
    root = location.appending(cluster)
  }

  /// The place of a job's files. An upload's data set counts as a job.
  func directory(of job: JobID) -> S3Location { root.appending("jobs/\(job)") }

  /// The place of the checkpoints of a job's tasks.
  package func checkpoints(of job: JobID) -> S3Location { directory(of: job).appending("checkpoints") }

  /// Lists the objects below a location.
  func objects(under location: S3Location) async throws -> [S3Object] {
    var prefix = location
    prefix.key += "/"
    return try await s3.list(prefix)
  }

  private var marker: S3Location { root.appending("cluster") }

  /// Tries each kind of request that a leader makes, and leaves a marker for agents.
  package func check() async throws {
    try await s3.put(Array("This directory belongs to a cluster of Reeve.\n".utf8), to: marker)
    _ = try await s3.get(marker)
    _ = try await objects(under: root.appending("unused"))
    try await s3.delete(root.appending("unused"))
  }

  /// Checks that a leader uses this storage. A bucket of the same name may be on another server.
  package func checkMarker() async throws {
    do { _ = try await s3.get(marker) } catch let error as CloudError where error.cause == .notFound {
      throw CloudError(
        .invalid,
        "the master hasn't written \(marker)",
        hint: "check that it can write there, and that it uses the same endpoint"
      )
    }
  }

  /// The jobs that have files.
  package func jobs() async throws -> [JobID] {
    try await s3.directories(under: root.appending("jobs")).map { JobID($0) }
  }

  /// When the last file of a job was stored. `nil`: it has none.
  package func lastChange(of job: JobID) async throws -> WallTime? {
    try await objects(under: directory(of: job)).map(\.stored).max()
  }

  /// Deletes all files of a job.
  /// - Returns: whether there were any.
  @discardableResult package func delete(_ job: JobID) async throws -> Bool {
    guard try await !s3.list(directory(of: job).appending(""), limit: 1).isEmpty else { return false }
    // Without the indexes, readers never see a part of a batch.
    try await s3.deleteAll(under: directory(of: job).appending("index"))
    try await s3.deleteAll(under: directory(of: job))
    return true
  }
}
