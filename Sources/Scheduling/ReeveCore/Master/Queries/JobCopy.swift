package import ReeveModel

/// A copy of a job for use on other threads. It shares memory with the job until the job changes.
package struct JobCopy: Equatable, Sendable {
  /// Selects the jobs to copy.
  package enum Selection: Hashable, Sendable {
    /// All parts of a job.
    case job(JobID)
    /// Up to `limit` jobs, beginning with the job that contains the next task after this one.
    case after(TaskNumber, limit: Int)
    /// Up to `limit` jobs below this number, the newest first. 0: begin with the newest.
    case before(UInt64, limit: Int)
  }

  package let number: JobNumber
  /// The first part of an open job. For other jobs, the job itself.
  package let head: JobNumber
  package let firstTask: TaskNumber
  package let spec: JobSpec
  /// The user and the labels of the whole job. Later parts of an open job have none of their own.
  package let user: String
  package let labels: [TaskTemplate.Variable]
  package let layout: TaskLayout
  package let states: TaskStates
  private let unstartedEnds: RunLengthMap<UnstartedEnd>

  /// The indices of the tasks that never ran because a dependency failed. Their state is `failed`.
  package var dependencyFailures: [Range<Int>] {
    unstartedEnds.runs.filter { $0.value.reason == .dependencyFailed }.map(\.indices)
  }

  init(_ job: Job, of headJob: Job) {
    number = job.number
    head = job.head
    firstTask = job.firstTask
    spec = job.spec
    (user, labels) = (headJob.spec.user, headJob.spec.labels)
    layout = job.layout
    (states, unstartedEnds) = (job.states, job.unstartedEnds)
  }
}

extension MasterCore {
  func copies(_ selection: JobCopy.Selection) -> [JobCopy] {
    let jobs = cluster.state.jobs.jobs
    func copy(_ job: Job) -> JobCopy { JobCopy(job, of: cluster.state.jobs[job.head]) }
    switch selection {
    case .job(let id):
      return cluster.state.jobs[id].map { head in
        cluster.state.jobs.parts(of: head).map { copy(cluster.state.jobs[$0]) }
      } ?? []
    case .after(let task, let limit):
      guard let first = cluster.state.jobs.number(of: TaskNumber(task.rawValue + 1)) else { return [] }
      return jobs[(first.index - 1)...].prefix(limit).map(copy)
    case .before(let number, let limit):
      let end = number == 0 ? jobs.count : Int(min(number - 1, UInt64(jobs.count)))
      return jobs[..<end].suffix(limit).reversed().map(copy)
    }
  }

  /// The views of those tasks that exist.
  func views(of tasks: [TaskNumber]) -> [TaskView] {
    tasks.compactMap { task in
      cluster.state.jobs.number(of: task).map { view(of: task, in: $0, details: false) }
    }
  }
}
