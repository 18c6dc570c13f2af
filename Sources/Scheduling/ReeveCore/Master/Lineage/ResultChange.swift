import ReeveModel

/// Compares the new results of a task with those that other tasks may have read.
struct ResultChange {
  let task: TaskNumber
  let job: JobNumber
  /// The new records. With a result, these are all files of the task.
  private(set) var files: [WrittenFile] = []
  /// The files that nodes can delete.
  private(set) var replacedFiles: [WrittenFile] = []
  /// Whether the task had ended with other files or values.
  private(set) var isDifferentRepeat = false
  /// The paths whose readers may get another file from now on.
  private(set) var paths: Set<String> = []
  /// The version of the new results, still with the earlier sources.
  private(set) var lineage: Lineage
  private(set) var distantReaders: Set<TaskNumber> = []
  /// Another task that was the only writer of one of the new paths, and has distant readers.
  private(set) var rival: NumberedTask<String>?

  /// Whether no reader is affected.
  var isHarmless: Bool { !isDifferentRepeat && paths.isEmpty }

  /// Without `isResult`, the outputs are files that a running attempt has published.
  init(to outputs: TaskOutputs, isResult: Bool, of task: TaskNumber, in state: ClusterState) {
    self.task = task
    job = state.jobs.job(of: task)
    let old = state.outputs[task] ?? TaskOutputs()
    lineage = old.lineage
    var hasNewOutput = false
    for var file in outputs.files {
      if let known = old.file(at: file.path) {
        if known.digest == file.digest {
          file.distantReaders = known.distantReaders
        } else {
          markChanged(known)
        }
        // Launches on their way can still read an equal file.
        if known.origin != file.origin, known.digest != file.digest { replacedFiles.append(known) }
        file.isDeclared = file.isDeclared || known.isDeclared
      } else {
        hasNewOutput = hasNewOutput || file.isDeclared
      }
      files.append(file)
    }
    // Files that earlier attempts of this series have published stay.
    for known in isResult ? old.files : [] where outputs.file(at: known.path) == nil {
      guard known.isOutdated else {
        files.append(known)
        continue
      }
      markChanged(known)
      replacedFiles.append(known)
    }
    if state.jobs[job].hasRetriedEndedTasks, mayHaveBeenRead(old, in: state) {
      let values = state.referencedOutputs(outputs, of: state.jobs[job].taskIndex(task), in: job).values
      isDifferentRepeat = hasNewOutput || !paths.isEmpty || isResult && values != old.values
    }
    if isDifferentRepeat { for file in old.files + files where file.isDeclared { markChanged(file) } }
    if !isHarmless || differsFromResumed(outputs, in: state) { lineage.since = state.firstFreeAttempt }
    lineage.resumedDigest = 0
    for file in outputs.files where old.file(at: file.path) == nil { findRival(for: file.path, in: state) }
  }

  /// Whether the task had other results in the job that its own has resumed.
  private func differsFromResumed(_ outputs: TaskOutputs, in state: ClusterState) -> Bool {
    lineage.resumedDigest != 0
      && lineage.resumedDigest
        != state.referencedOutputs(outputs, of: state.jobs[job].taskIndex(task), in: job).digest
  }

  /// Whether dependents may have run after an earlier series. With `when`, they may have done without its files.
  private func mayHaveBeenRead(_ old: TaskOutputs, in state: ClusterState) -> Bool {
    let index = state.jobs[job].taskIndex(task)
    return !old.values.isEmpty || old.files.contains { $0.isDeclared || $0.isOutdated }
      || state.edges(to: index..<index + 1, of: job, withWholeEntry: true).contains {
        $0.kind.condition == .ended
      }
  }

  private mutating func markChanged(_ file: WrittenFile) {
    paths.insert(file.path)
    distantReaders.formUnion(file.distantReaders)
  }

  /// A second writer makes a path ambiguous for the distant readers of the first one.
  private mutating func findRival(for path: String, in state: ClusterState) {
    // A third one counts too, because a reader may have written the path itself.
    let writers = state.outputs.writers(of: path, in: state.jobs[job].head, limit: 3)
    for writer in writers.count <= 2 ? writers : [] {
      guard let file = state.outputs[writer]?.file(at: path), !file.distantReaders.isEmpty else { continue }
      markChanged(file)
      rival = NumberedTask(task: writer, value: path)
    }
  }
}
