import ReeveModel

/// Finds the tasks of one job that reuse the results of given tasks.
struct ReusedTasks {
  /// The tasks that ran, in ascending order, each with the first task that reuses them.
  private let runs: [(origins: TaskRange, first: TaskNumber)]

  init(of job: Job) {
    let runs = job.spec.files.reused.runs.map { run in
      let origin = TaskNumber(UInt64(Int(run.first) + run.value))
      return (origins: TaskRange(first: origin, count: run.count), first: job.task(Int(run.first)))
    }
    self.runs = runs.sorted { $0.origins.first < $1.origins.first }
  }

  func copies(of tasks: [TaskRange]) -> [TaskRange] {
    var copies: [TaskRange] = []
    for range in tasks {
      for run in runs[runs.partitioningIndex { $0.origins.end > range.first }...] {
        guard run.origins.first < range.end else { break }
        let start = max(range.first, run.origins.first).rawValue
        let end = min(range.end, run.origins.end).rawValue
        let first = TaskNumber(run.first.rawValue + start - run.origins.first.rawValue)
        copies.append(TaskRange(first: first, count: UInt32(end - start)))
      }
    }
    return copies
  }
}

extension JobTable {
  /// The tasks of all jobs that reuse the results of these tasks.
  func copies(of tasks: [TaskRange]) -> [TaskRange] {
    let related = Set(Set(tasks.map { job(of: $0.first) }).flatMap { relatives(of: $0) })
    return related.sorted().flatMap { ReusedTasks(of: self[$0]).copies(of: tasks) }
  }
}
