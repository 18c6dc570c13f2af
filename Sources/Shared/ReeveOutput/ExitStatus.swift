package import ReeveAPI
package import ReeveModel

/// The exit codes of the command line.
package enum ExitStatus {
  package static let done: Int32 = 0
  package static let someFailed: Int32 = 1
  /// Wrong usage, or a file that can't be read.
  package static let usage: Int32 = 2
  package static let refused: Int32 = 3
  package static let notFound: Int32 = 4
  package static let denied: Int32 = 5
  /// The command may succeed if it is repeated.
  package static let unavailable: Int32 = 6
  package static let timedOut: Int32 = 124
  /// A task didn't run to its own end, or Reeve failed.
  package static let reeveFailed: Int32 = 125
  package static let interrupted: Int32 = 130

  package static func of(_ refusal: Refusal) -> Int32 {
    switch refusal.code {
    case .invalid, .unknownKey, .cycle, .unknownDependency, .duplicate, .exceedsLargestNode,
      .noMatchingNode, .conflict, .tooLarge:
      refused
    case .syntax: usage
    case .notFound: notFound
    case .denied: denied
    case .unavailable, .rateLimited: unavailable
    }
  }

  /// Returns the exit code after waiting for one task. If the task has a code, that is used.
  ///
  /// `status` is an exit code, or the negative number of a signal.
  package static func of(task state: TaskState, reason: FailureReason, status: Int32) -> Int32 {
    // A skipped task hasn't failed.
    if state == .succeeded || state == .skipped { return done }
    switch reason {
    case .exitCode, .signal: return taskExitCode(status)
    case .timedOut, .outOfMemory, .outOfDisk, .cancelled:
      // Reeve has stopped the task, so it hasn't succeeded, even if it exits with 0. In that case, the code
      // is that of SIGTERM.
      return status == 0 ? 128 + 15 : taskExitCode(status)
    case .couldNotStart:
      // These codes are used like in shells. 127: the program is missing. 126: it isn't executable.
      return [126, 127].contains(status) ? status : reeveFailed
    case .none, .nodeLost, .dependencyFailed, .exitUnknown, .jobStopped, .notNeeded, .preempted, .interrupted,
      .gangStopped, .requeued,
      .dataMissing,
      .dataUnavailable, .inputChanged, .imageMissing, .driverFailed:
      return reeveFailed
    }
  }

  private static func taskExitCode(_ status: Int32) -> Int32 { status < 0 ? 128 - status : status & 0xff }

  /// Returns the exit code after waiting for jobs.
  package static func of(_ jobs: [Reeve_Api_V1_Job]) -> Int32 {
    if let job = jobs.first, jobs.count == 1, job.taskCounts.total == 1, job.state != .completed,
      !job.stopped || job.failure != .none
    {
      return ofOneTask(job)
    }
    // A framework can complete although some of its tasks haven't.
    let areDone = jobs.allSatisfy {
      $0.state == .completed || $0.hasEndTime && !$0.stopped && hasOnlySuccesses($0.taskCounts)
    }
    return areDone ? done : someFailed
  }

  private static func ofOneTask(_ job: Reeve_Api_V1_Job) -> Int32 {
    of(task: hasOnlySuccesses(job.taskCounts) ? .succeeded : .failed, reason: job.failure, status: job.status)
  }

  private static func hasOnlySuccesses(_ counts: Reeve_Api_V1_TaskCounts) -> Bool {
    counts.completed + counts.notNeeded == counts.total
  }
}
