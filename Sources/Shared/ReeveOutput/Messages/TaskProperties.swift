package import ReeveAPI
import ReeveModel

extension Reeve_Api_V1_Task {
  /// The name as it is in lists: `JOB/TASK`.
  package var fullName: String { jobID + "/" + taskID }

  /// Whether a rack has the task, and hasn't started it yet.
  package var isAssigned: Bool { pendingPhase == .assigned || isFetching }
  package var isFetching: Bool { pendingPhase == .fetchingImage || pendingPhase == .fetchingInputs }

  /// Whether an attempt has started since the task was submitted or retried by a user.
  package var hasRun: Bool { hasStartTime || attemptCount > (isAssigned ? 1 : 0) }

  /// Whether the task never ran because of how another one ended.
  package var isSkipped: Bool { reason == .notNeeded || reason == .dependencyFailed && attemptCount == 0 }

  /// The file to which the last attempt writes a stream. `nil`: Reeve keeps the output.
  package func outputFile(isStderr: Bool) -> String? {
    let file = isStderr ? details.stderrPath : details.stdoutPath
    guard !file.isEmpty else { return nil }
    return Placeholders(
      job: JobID(jobID),
      task: taskID,
      attempt: AttemptID(text: attemptID) ?? AttemptID.none,
      index: hasArrayIndex ? UInt32(clamping: arrayIndex) : nil,
      value: nil,
      node: node
    ).expand(file)
  }
}

extension Reeve_Api_V1_TaskDetails {
  var hasContainer: Bool { network != .unspecified }

  /// The requested custom resources, including a fraction of a GPU.
  var units: [CustomResourceAmount] {
    let wholeUnits = customResources.sortedByKey.map { CustomResourceAmount($0.key, $0.value) }
    return gpus > 0 && gpus < 1
      ? (wholeUnits + [CustomResourceAmount(gpuMillis: gpus.millis)]).inOrder : wholeUnits
  }
}

extension Reeve_Api_V1_TaskCounts {
  package var unfinished: Int { Int(pending) + Int(running) }
  package var ended: Int { Int(total) - unfinished }
  /// Number of tasks that failed by themselves.
  package var ownFailures: Int { Int(failed - dependencyFailed) }
  /// Number of tasks that never ran because of how others ended.
  var skipped: Int { Int(notNeeded) + Int(dependencyFailed) }
  /// Number of tasks that a user or `maxFailures` has cancelled.
  var stopped: Int { Int(cancelled - notNeeded) }
}

extension Reeve_Api_V1_TaskRecord {
  /// One of the tasks that this record stands for.
  package func element(_ offset: Int32) -> Self {
    var task = self
    task.position = position + offset
    task.arrayIndex = arrayIndex + offset * arrayStep
    task.count = 1
    if number > 0 { task.number += Int64(offset) }
    return task
  }
}
