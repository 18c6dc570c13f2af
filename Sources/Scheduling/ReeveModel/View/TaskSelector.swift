/// Selects tasks by job, name, state, label and user.
package struct TaskSelector: Hashable, Sendable {
  /// A job ID, optionally with array indices, such as `nightly.1-100`. Empty: all jobs.
  package var job: String
  /// Name of an entry or a task, or an array with indices. `nil`: all tasks of the job.
  package var task: String?
  /// A state as shown to users. `nil`: all.
  package var state: String?
  /// A label of the task or its job. `nil`: all.
  package var label: TaskTemplate.Variable?
  /// The owner of the job. `nil`: all users.
  package var user: String?

  package init(
    job: String,
    task: String? = nil,
    state: String? = nil,
    label: TaskTemplate.Variable? = nil,
    user: String? = nil
  ) {
    self.job = job
    self.task = task
    self.state = state
    self.label = label
    self.user = user
  }

  package var isWholeJob: Bool {
    !job.isEmpty && task == nil && state == nil && label == nil && user == nil
  }

  /// Whether `job` can also name tasks of an array, by their indices or by a serial.
  package var mayNameTasks: Bool { Self.indexed(job) != nil || JobID(job).isNumber }

  package init(job: JobID, task: String? = nil) { self.init(job: job.text, task: task) }

  /// A name with array indices after its last dot.
  package struct Indexed: Hashable, Sendable {
    package var name: String
    package var ranges: [ClosedRange<UInt32>]
    /// Whether it was written as `12_3`. In a job with several entries, these indices are positions of tasks.
    package var followsSlurm = false

    package init(name: String, ranges: [ClosedRange<UInt32>]) {
      self.name = name
      self.ranges = ranges
    }
  }

  /// Parses `tile.17`, `tile.1-100` or `tile.1,5-7`, and Slurm's `12_3` or `12_[1,5-7%2]`. `nil`: no indices.
  package static func indexed(_ text: String) -> Indexed? {
    // The name of an owner can contain both separators.
    let plain = text.lastIndex(of: "@").map { text[$0...].dropFirst() } ?? text[...]
    if let dot = plain.lastIndex(of: "."), dot != plain.startIndex {
      return indexed(text[..<dot], plain[dot...].dropFirst())
    }
    guard let separator = plain.firstIndex(of: "_"), JobID(String(plain[..<separator])).isNumber else {
      return nil
    }
    var indices = plain[separator...].dropFirst()
    if indices.first == "[", indices.last == "]" {
      indices = indices.dropFirst().dropLast().prefix { $0 != "%" }
    }
    var result = indexed(text[..<separator], indices)
    result?.followsSlurm = true
    return result
  }

  private static func indexed(_ name: Substring, _ indices: Substring) -> Indexed? {
    var ranges: [ClosedRange<UInt32>] = []
    for part in indices.split(separator: ",", omittingEmptySubsequences: false) {
      let ends = part.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
      guard let low = JobSpec.plainIndex(ends[0]), let high = JobSpec.plainIndex(ends[ends.count - 1]),
        low <= high
      else { return nil }
      ranges.append(low...high)
    }
    return Indexed(name: String(name), ranges: ranges)
  }

  /// The selector in the format of the command line, without state and user.
  package var description: String {
    if let task { return "\(job)/\(task)" }
    guard job.isEmpty else { return job }
    return label.map { "@\($0.name)=\($0.value)" } ?? "every job"
  }
}
