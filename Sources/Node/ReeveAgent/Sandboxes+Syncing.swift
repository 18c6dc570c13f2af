import ReeveRuntime
import ReeveModel
import ReeveNode

// Makes the output of tasks durable that have published files.
extension Sandboxes {
  /// Syncs the output of an attempt that has succeeded. If that fails, so does the attempt.
  func syncOutput(of end: inout TaskEnd, name: String) {
    do { try archive.sync(task: name, attempt: end.attempt) } catch {
      end.override(by: .dataMissing)
      var detail = end.detail ?? TaskEnd.Detail()
      detail.message = "The command succeeded, but its output couldn't be stored: \(error)."
      end.detail = detail
    }
  }

  /// Syncs the output so far, and the supervisor's record of the slot.
  ///
  /// Errors are ignored, because the task may have replaced the files or ended meanwhile.
  @concurrent func syncOutput(ofRunning attempt: AttemptID, name: String) async {
    let slot = directory(of: attempt, name: name)
    await withTaskExecutorPreference(FileThreads.shared) {
      for path in ["stdout", "stderr", ".", "..", "../../exits"] {
        try? GroupSync.shared.sync(["\(slot)/\(path)"])
      }
    }
  }
}
