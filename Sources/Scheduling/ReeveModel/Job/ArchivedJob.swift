/// A finished job, or ended additions of an open job, with everything that the master's state had about them.
///
/// They keep their numbers. In the archive, each addition that has left its job has a row of its own.
package struct ArchivedJob: Hashable, Sendable {
  /// In the order of their numbers. Never empty.
  package var parts: [SnapshotJob]
  /// Whether the first part only describes the job, and has no tasks. Queries can then do without the real one.
  package var isAddition = false
  /// `nil`: the job belongs to the queue.
  package var framework: SnapshotFramework?
  /// The other jobs whose results this one reuses, or that reuse its results.
  package var relatives: [JobNumber] = []
  package var resizedTemplates: [ResizedTemplate] = []
  package var outputs = OutputRecords()
  package var repeats: [NumberedTask<RepeatRecord>] = []
  package var dataSetPins: [DataSetPins] = []
  package var cancellations: [CommandRecord] = []
  /// The tasks that a power cut has hit. Only `node` and `marked` are set.
  package var writes: [SnapshotWrites] = []

  package init(parts: [SnapshotJob]) { self.parts = parts }

  package var head: JobNumber { parts[0].job.number }
  /// The parts that have left the master's state.
  package var movedParts: ArraySlice<SnapshotJob> { parts.dropFirst(isAddition ? 1 : 0) }
  package var number: JobNumber { parts[movedParts.startIndex].job.number }
  /// The numbers of its rows in the archive.
  package var rowNumbers: [JobNumber] { isAddition ? movedParts.map(\.job.number) : [head] }

  /// The size of the definitions in bytes.
  package var wireBytesMax: Int { parts.reduce(0) { $0 + $1.job.spec.wireBytesMax } }

  /// The tasks of the first part that reaches beyond a task.
  package func tasks(after last: TaskNumber) -> TaskRange? {
    parts.lazy.map { TaskRange(first: $0.job.firstTask, count: UInt32($0.states.count)) }.first {
      $0.count > 0 && $0.end.rawValue - 1 > last.rawValue
    }
  }

  /// Adds later additions of the same job, so that all return in one step.
  package mutating func append(_ additions: ArchivedJob) {
    parts += additions.movedParts
    resizedTemplates += additions.resizedTemplates
    outputs.blocks += additions.outputs.blocks
    outputs.rows += additions.outputs.rows
    repeats += additions.repeats
    cancellations += additions.cancellations
    writes += additions.writes
  }
}

/// Finds jobs in the archive.
package enum ArchiveKey: Hashable, Sendable {
  /// The number of a row.
  case number(JobNumber)
  case task(TaskNumber)
  /// One of `ArchiveRow.names`, or a serial that one of them covers. Several jobs can share it.
  case name(String)
  /// The additions of a job that have a trait.
  case trait(AdditionTrait, of: JobNumber)
  /// The first additions of a job that pass a filter.
  case additions(PartFilter, of: JobNumber)
  /// The rows with a name that have the next tasks after a task.
  case page(named: String, after: TaskNumber)
}

/// A job for the archive, with the values that find and list it.
package struct ArchiveRow: Hashable, Sendable {
  package var job: ArchivedJob
  /// It lacks `keptUntil`, which depends on the master's settings.
  package var progress: JobProgress
  /// Distinct texts that only the core interprets.
  package var names: [String]
  /// The latest end of the job and of those that reuse its results.
  package var lastUse: WallTime
  /// The limit for all archived jobs of the job's user.
  package var ownerBytesMax: Int64

  package init(
    job: ArchivedJob,
    progress: JobProgress,
    names: [String],
    lastUse: WallTime,
    ownerBytesMax: Int64
  ) {
    self.ownerBytesMax = ownerBytesMax
    self.job = job
    self.progress = progress
    self.names = names
    self.lastUse = lastUse
  }

  package var fileID: JobID { job.parts[0].job.spec.fileID }

  /// One range for each part that has tasks.
  package var tasks: [TaskRange] {
    job.parts.map { TaskRange(first: $0.job.firstTask, count: UInt32($0.states.count)) }.filter {
      $0.count > 0
    }
  }
}

/// Sums of the jobs that have left the master's state, so that the totals of the cluster don't fall.
package struct RemovedJobs: Hashable, Sendable {
  package var jobs = 0
  package var tasks = TaskCounts()
  package var dependencyFailures = 0
  /// Forgotten data sets that are named like a shared directory, with the first job that can't have read them.
  /// Only the jobs before a cluster's first removal have such names.
  package var forgottenSets: [JobID: JobNumber] = [:]

  package init() {}

  package var isEmpty: Bool { jobs <= 0 && tasks.ended == 0 }
}
