package import ReeveAPI
package import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_Job {
  package init(_ job: JobProgress) {
    self.init()
    jobID = job.id.text
    name = job.name
    number = Int64(clamping: job.serial)
    comment = job.comment
    user = job.user
    role = job.role
    if let held = job.occupancy { occupancy = Reeve_Api_V1_Occupancy(held) }
    frameworkID = job.framework?.text ?? ""
    labels = job.labels.byName
    state = Reeve_Api_V1_JobState(job)
    taskCounts = Reeve_Api_V1_TaskCounts(job.counts)
    taskCounts.dependencyFailed = Int32(clamping: job.dependencyFailures)
    open = job.isOpen
    createTime = Google_Protobuf_Timestamp(job.submitted)
    if job.ended != .none { endTime = Google_Protobuf_Timestamp(job.ended) }
    reusedBy = job.reuser?.text ?? ""
    if job.keptUntil != .none { filesExpireTime = Google_Protobuf_Timestamp(job.keptUntil) }
    cancellingUsers = job.cancelledBy
    stopped = job.isStopped
    powerCutTaskCount = Int32(clamping: job.hitByPowerCut)
    dataWarnings = job.dataWarnings
    lostOutputRepeats = Int32(clamping: job.repeats.lost)
    changedInputRepeats = Int32(clamping: job.repeats.outdated)
    requeues = Int32(clamping: job.repeats.requeued)
    reason = Reeve_Api_V1_FailureReason(job.reason)
    let exit = ExitReport(job)
    if let code = exit.code { exitCode = code }
    if let number = exit.signal { signal = number }
    if let work = job.work {
      progress.unit = work.unit
      progress.total = work.total
      progress.running = work.running
      progress.completed = work.completed
      progress.failed = work.failed
    }
    guard !job.locality.isEmpty else { return }
    locality.nodeLocalStarts = job.locality.nodeLocal
    locality.rackLocalStarts = job.locality.rackLocal
    locality.remoteStarts = job.locality.remote
    locality.remoteBytes = job.locality.remoteBytes
  }
}

extension Reeve_Api_V1_JobState {
  package init(_ job: JobProgress) { self = Self.byWord[job.shown] ?? .unspecified }

  /// The name in the model. `nil`: the state is unspecified.
  var word: String? { Self.byWord.first { $0.value == self }?.key }

  private static let byWord: [String: Self] = [
    "pending": .pending, "running": .running, "completed": .completed, "failed": .failed,
    "cancelled": .cancelled,
  ]
}

extension Reeve_Api_V1_TaskCounts {
  package init(_ counts: TaskCounts) {
    self.init()
    total = Int32(clamping: counts.total)
    pending = Int32(clamping: counts.pending)
    running = Int32(clamping: counts.running)
    completed = Int32(clamping: counts[.succeeded])
    failed = Int32(clamping: counts[.failed])
    cancelled = Int32(clamping: counts.shownCancelled)
    blocked = Int32(clamping: counts[.blocked])
    queued = Int32(clamping: counts[.queued])
    notNeeded = Int32(clamping: counts[.skipped])
  }
}

extension JobProgress {
  /// Upper bound of the size of the job's message in bytes.
  var messageBytesMax: Int {
    let texts = cancelledBy.reduce(id.text.utf8.count + name.utf8.count + user.utf8.count) {
      $0 + $1.utf8.count + 3
    }
    return (work == nil ? 240 : 304) + (framework.map { $0.text.utf8.count + 4 } ?? 0) + texts
      + JobSpec.bytesMax(of: labels) + comment.utf8.count
  }
}
