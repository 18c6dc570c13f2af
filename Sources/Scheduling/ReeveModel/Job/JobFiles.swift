/// The master's notes about the files and the reused results of a job. Most jobs have none.
package struct JobFiles: Hashable, Sendable {
  /// The permanent name under which nodes and the object storage keep the files. `nil`: the job's ID.
  package var id: JobID?
  /// Whether a user has deleted the files. They stay while another job reuses them.
  package var isDeleted = false
  /// The resumed job. 0: none.
  package var source = JobNumber(0)
  /// The end of the resumed job when it was compared. Another time shows a retry.
  package var sourceEnded = WallTime.none
  /// The reused tasks. Index plus value is the number of the task that ran.
  package var reused = RunLengthMap<Int>()
  /// The tasks that the resumed job has too, until the submission. Index plus value is their number there.
  package var counterparts = RunLengthMap<Int>()
  /// The files of reused tasks, and the values that other tasks refer to, by index.
  package var values: [Int: TaskOutputs] = [:]
  /// The file IDs of the jobs that keep the files of reused tasks, sorted.
  package var keptIDs: [JobID] = []

  package init() {}

  /// The task of an earlier job that ran instead of the one at an index. `nil`: that one isn't reused.
  package func origin(of taskIndex: Int) -> TaskNumber? {
    reused[taskIndex].map { TaskNumber(UInt64(taskIndex + $0)) }
  }

  package var reusedCount: Int { reused.runs.reduce(0) { $0 + Int($1.count) } }

  package var wireBytesMax: Int {
    let runs = reused.runs.count + counterparts.runs.count
    return values.values.reduce(128 + 32 * runs + (Limits.jobIDBytes + 2) * keptIDs.count) {
      $0 + $1.wireBytesMax
    }
  }

  /// Keeps jobs without notes small.
  indirect enum Box: Hashable, Sendable {
    case absent
    case kept(JobFiles)
  }
}

extension JobSpec {
  package var hasFiles: Bool { if case .kept = boxedFiles { true } else { false } }

  package var files: JobFiles {
    get { if case .kept(let files) = boxedFiles { files } else { JobFiles() } }
    set { boxedFiles = newValue == JobFiles() ? .absent : .kept(newValue) }
  }

  /// The name of the job's files and of its data set. Unlike the ID, it never passes to another job.
  package var fileID: JobID { hasFiles ? files.id ?? id : id }
}

extension DataName {
  /// Whether an input comes from outside a job, so that it can change although the job doesn't.
  package func isForeign(to fileID: JobID) -> Bool { self.set != fileID.text && !isUpload }

  /// The share of this input in `TaskEnd.Detail.inputDigest`, which is the sum of all shares (FNV-1a).
  ///
  /// For an object in S3, the version in its name replaces the checksum.
  package func digest(_ checksum: DataChecksum) -> UInt64 {
    let bytes: [UInt8] = Array(path.utf8) + (isObject ? Array(self.set.utf8) : checksum.bytes)
    return bytes.reduce(into: StableHash()) { $0.add($1) }.value
  }
}
