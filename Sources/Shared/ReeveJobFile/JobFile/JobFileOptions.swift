package import ReeveModel

/// Values of the submitter that take precedence over those in a job file.
package struct JobFileOptions: Sendable {
  package var parameters: [String: String] = [:]
  /// Sorted by name, without repeats.
  package var environment: [TaskTemplate.Variable] = []
  package var secrets: [String] = []
  package var role: String?
  package var priority: Int32?
  package var beginTime: WallTime?
  /// Dependencies for the tasks that wait for no other task of the file. Their entries don't count.
  package var dependencies: [ExternalDependency] = []
  /// The submitter's files that the tasks name.
  package var localFiles = LocalFiles()

  /// The most that parameters, or the other options, may add to a job. A small request must not fill the master's memory.
  static let addedBytesMax = 128 << 20

  package init() {}
}

extension JobFileReader {
  mutating func apply(_ options: JobFileOptions) throws(Refusal) {
    if let role = options.role { job.role = role }
    let templateBytes = JobSpec.bytesMax(of: options.environment) + 16 * options.secrets.count
    let bytes = job.templates.count * templateBytes + job.entryCount * options.dependencies.count * 48
    guard bytes <= JobFileOptions.addedBytesMax else {
      throw Refusal(
        .tooLarge,
        field: "tasks",
        "the job is too large for these options",
        hint: "split the job"
      )
    }
    for i in job.templates.indices {
      if !options.environment.isEmpty {
        job.templates[i].environment = merged(job.templates[i].environment, options.environment)
      }
      if !options.secrets.isEmpty { job.templates[i].add(secrets: options.secrets) }
      if let priority = options.priority { job.templates[i].priority = priority }
      if let time = options.beginTime { job.templates[i].beginTime = time }
    }
    guard !options.dependencies.isEmpty else { return }
    for entry in 0..<job.entryCount where job.dependencyRange(entry).isEmpty {
      job.externalDependencies += options.dependencies.map {
        ExternalDependency(entry: UInt32(entry), job: $0.job, task: $0.task, $0.kind)
      }
    }
    job.externalDependencies.sort { $0.entry < $1.entry }
  }
}
