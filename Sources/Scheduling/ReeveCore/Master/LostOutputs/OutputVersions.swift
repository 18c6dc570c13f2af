import ReeveModel

/// The oldest valid versions of the outputs of repeated tasks.
///
/// Older files survive on absent nodes and in the object storage. Each reader's launch therefore excludes them.
struct OutputVersions: Equatable, Sendable {
  /// The tasks that haven't completed again yet, each with the first attempt ID of its round.
  fileprivate(set) var rounds: [TaskNumber: AttemptID] = [:]
  /// The producer and the oldest valid attempt, by data set and path.
  fileprivate var files: [String: [String: NumberedTask<AttemptID>]] = [:]

  /// `.none`: all versions are valid.
  func oldest(of name: DataName) -> AttemptID { files[name.set]?[name.path]?.value ?? AttemptID.none }

  mutating func remove(_ tasks: [TaskRange], dataSets: [String]) {
    rounds = rounds.filter { !tasks.hasTask($0.key) }
    for dataSet in dataSets { files[dataSet] = nil }
  }

  /// A snapshot has them among the lost outputs, as rows without repeats. Rounds have no path.
  var rows: [NumberedTask<LostOutput>] {
    var result: [NumberedTask<LostOutput>] = []
    func add(_ task: TaskNumber, _ path: String, _ attempt: AttemptID) {
      result.append(
        NumberedTask(task: task, value: LostOutput(path: path, repeats: 0, remadeBefore: attempt))
      )
    }
    for (task, attempt) in rounds { add(task, "", attempt) }
    for paths in files.values { for (path, row) in paths { add(row.task, path, row.value) } }
    return result.sorted { ($0.task, $0.value.path) < ($1.task, $1.value.path) }
  }
}

extension ClusterState {
  mutating func restoreOutput(_ row: NumberedTask<LostOutput>) {
    if row.value.repeats > 0 {
      lostOutputs[row.task] = row.value
    } else if row.value.path.isEmpty {
      versions.rounds[row.task] = row.value.remadeBefore
    } else {
      outdate([row.value.path], of: row.task, before: row.value.remadeBefore)
    }
  }

  /// Notes that completed tasks run again.
  mutating func noteRepeats(of tasks: [TaskRange]) {
    let first = firstFreeAttempt
    for (job, taskIndices, template) in pieces(of: tasks) where !templates[template.index].outputs.isEmpty {
      for taskIndex in taskIndices {
        let task = jobs[job].task(taskIndex)
        versions.rounds[task] = first
      }
    }
  }

  /// Outdates the earlier outputs of a repeated task that has ended. Without `end`, it didn't start.
  mutating func outdateOutputs(of task: TaskNumber, after end: TaskEnd? = nil) {
    guard let first = versions.rounds[task] else { return }
    let job = jobs.job(of: task)
    var finder = ProducerFinder()
    var paths: [String] = finder.outputs(of: jobs[job].taskIndex(task), in: job, self).paths
    if let end, end.reason == FailureReason.none {
      if let detail = end.detail { paths += detail.outputs.files }
      versions.rounds[task] = nil
    }
    outdate(paths, of: task, before: first)
  }

  private mutating func outdate(_ paths: [String], of task: TaskNumber, before attempt: AttemptID) {
    let dataSet = jobs[jobs.job(of: task)].spec.fileID.text
    for path in paths where !path.isEmpty {
      if let known = versions.files[dataSet]?[path], known.value >= attempt { continue }
      versions.files[dataSet, default: [:]][path] = NumberedTask(task: task, value: attempt)
    }
  }

  /// Whether a task has inputs from a job with outdated outputs.
  func mayReadOutdatedFiles(_ taskIndex: Int, in job: JobNumber) -> Bool {
    guard !versions.files.isEmpty else { return false }
    let fileID = jobs[job].spec.fileID
    return templates[jobs[job].template(at: taskIndex).index].inputs.contains { input in
      let dataSet = DataName.set(of: input, in: fileID)
      return versions.files[dataSet] != nil || dataSet.utf8.contains(UInt8(ascii: "%"))
    }
  }

  /// Puts the oldest valid attempt of each input before the values of a launch, unless all versions are valid.
  func addingVersions(to values: [ReferredOutput], of taskIndex: Int, in job: JobNumber) -> [ReferredOutput] {
    let inputs = templates[jobs[job].template(at: taskIndex).index].inputs
    let fileID = jobs[job].spec.fileID
    var attempts: [AttemptID] = []
    for text in placeholders(of: taskIndex, in: job, values: values).expand(inputs: inputs) {
      // The node reports an invalid name.
      guard let name = try? DataName(parsing: text, of: fileID) else { return values }
      attempts.append(versions.oldest(of: name))
    }
    guard attempts.contains(where: { $0 != AttemptID.none }) else { return values }
    let list: String = attempts.map { $0.description }.joined(separator: " ")
    return [ReferredOutput(name: ReferredOutput.versionsKey, value: list)] + values
  }
}

extension ReferredOutput {
  /// No placeholder has this name.
  fileprivate static let versionsKey = "/versions"

  /// Reads the oldest valid attempts from the values of a launch. `inputs` are all its inputs, in their order.
  static func oldestVersions(of inputs: [DataName], in values: [ReferredOutput]) -> [DataName: AttemptID] {
    guard let list = values.first, list.name == versionsKey else { return [:] }
    let words: [Substring] = list.value.split(separator: " ")
    var attempts: [DataName: AttemptID] = [:]
    for (input, word) in zip(inputs, words) { attempts[input] = AttemptID(text: word) }
    return attempts
  }
}

extension DataItem {
  /// Whether an attempt before this one has written the file. Files in shared directories have no attempt.
  func predates(_ attempt: AttemptID) -> Bool { origin != AttemptID.none && origin < attempt }
}
