import Foundation
import ReeveModel

extension TaskEnd {
  /// The line that tells the readers of an attempt's error output why it was stopped. `nil`: it wasn't.
  ///
  /// It has the form of Slurm's line, because people and scripts search their logs for that.
  func stopNotice(of tag: AttemptMetadata, on nodeName: String) -> String? {
    // Users see only the output of a gang's first member.
    guard tag.memberRank ?? 0 == 0, let cause = reason.causeOfStop else { return nil }
    let time = Date(ended).formatted(.iso8601)
    return "reeve: error: *** JOB \(tag.job.stem) ON \(nodeName) CANCELLED AT \(time)\(cause) ***\n"
  }
}

extension FailureReason {
  fileprivate var causeOfStop: String? {
    switch self {
    case .cancelled, .jobStopped, .inputChanged: ""
    case .timedOut: " DUE TO TIME LIMIT"
    case .outOfMemory: " DUE TO LACK OF MEMORY"
    case .outOfDisk: " DUE TO LACK OF DISK SPACE"
    // Agents get this reason for drains and windows, too.
    case .preempted: " DUE TO PREEMPTION OR MAINTENANCE"
    case .interrupted: " DUE TO NODE INTERRUPTION"
    case .requeued: " DUE TO JOB REQUEUE"
    case .nodeLost, .exitUnknown: " DUE TO NODE FAILURE"
    case .gangStopped: " DUE TO A STOP ON ANOTHER NODE"
    case .none, .exitCode, .signal, .couldNotStart, .dependencyFailed, .notNeeded, .dataMissing,
      .dataUnavailable, .imageMissing, .driverFailed:
      nil
    }
  }
}
