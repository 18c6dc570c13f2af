package import ReeveModel

/// A copy of a job for use on other threads. It shares memory with the job until the job changes.
package struct JobCopy: Equatable, Sendable {
  /// Selects the jobs to copy.
  package enum Selection: Hashable, Sendable {
    /// Up to `limit` parts of a job, without the additions that have left it.
    case job(JobID, limit: Int = .max)
    /// A page of all parts that have tasks. Empty: no further one follows.
    case parts(JobID, PartFilter)
    /// The job with the key of a submission, and the job with a number.
    case key(String), number(JobNumber)
    /// Up to `limit` jobs, beginning with the job that contains the next task after this one.
    case after(TaskNumber, limit: Int)
    /// One job that keeps some others from being forgotten, because it needs more than their outcomes.
    case dependent(needing: [JobID])
  }

  package let number: JobNumber
  /// The first part of an open job. For other jobs, the job itself.
  package let head: JobNumber
  package let serial: UInt64
  package let firstTask: TaskNumber
  /// The number of tasks in the earlier parts of the job.
  package let position: Int
  /// The number of entries in all parts of the job.
  package let jobEntryCount: Int
  package let spec: JobSpec
  /// The user and the labels of the whole job. Later parts of an open job have none of their own.
  package let user: String
  package let labels: [TaskTemplate.Variable]
  package let layout: TaskLayout
  package let states: TaskStates
  package let unstartedEnds: RunLengthMap<UnstartedEnd>
  /// The templates of tasks with other resources than in `spec`.
  package let resized: RunLengthMap<TemplateNumber>
  package let submitted: WallTime
  package let ended: WallTime
  let externalTargets: [ExternalTarget]
  let hasRetriedEndedTasks: Bool
  /// The indices of the tasks that a power cut has hit.
  let hitByPowerCut: [Range<Int>]
  /// The jobs that reuse results of this one.
  package let reusers: [JobID]
  /// The file IDs that no job needs any more after the deletion of this one.
  package let deletable: [JobID]

  package var lastTask: TaskNumber { TaskNumber(firstTask.rawValue + UInt64(layout.count) - 1) }

  /// The indices of the tasks that never ran because a dependency failed. Their state is `failed`.
  package var dependencyFailures: [Range<Int>] {
    unstartedEnds.runs.filter { $0.value.reason == .dependencyFailed }.map(\.indices)
  }

  init(_ job: Job, in state: ClusterState) {
    ended = job.ended
    externalTargets = job.externalTargets
    hasRetriedEndedTasks = job.hasRetriedEndedTasks
    hitByPowerCut =
      job.isOfOpenJob
      ? [] : state.writes.marked.runs(in: .whole(job.number), state.jobs).map { $0.taskIndices }
    reusers = state.jobs.reusers(of: job.number).map { state.jobs[$0].spec.id }
    deletable = state.jobs.deletable(with: job.number).map { state.jobs[$0].spec.fileID }
    number = job.number
    serial = job.serial
    head = job.head
    firstTask = job.firstTask
    position = job.position
    jobEntryCount = state.jobs.open(job.head)?.entryCount ?? job.spec.entryCount
    spec = job.spec
    user = state.jobs[job.head].spec.user
    labels = state.jobs[job.head].spec.labels
    layout = job.layout
    resized = job.resized
    submitted = job.submitted
    states = job.states
    unstartedEnds = job.unstartedEnds
  }
}

extension MasterCore {
  func copies(_ selection: JobCopy.Selection) -> [JobCopy] {
    let jobs = cluster.state.jobs.jobs
    func copy(_ job: Job) -> JobCopy { JobCopy(job, in: cluster.state) }
    switch selection {
    case .job(let id, let limit):
      let parts = state.jobs[id].map(state.jobs.parts(of:)) ?? []
      return parts.prefix(limit).map { copy(state.jobs[$0]) }
    case .parts(let id, let filter):
      let parts = state.jobs[id].map { state.jobs.parts(of: $0, matching: filter) } ?? []
      return parts.map { copy(state.jobs[$0]) }
    case .key(let key): return cluster.state.jobs.ids.job(withKey: key).map { copies(.number($0)) } ?? []
    case .number(let number): return cluster.state.jobs.has(number) ? [copy(cluster.state.jobs[number])] : []
    case .after(let task, let limit):
      return jobs[cluster.state.jobs.index(after: task)...].prefix(limit).map(copy)
    case .dependent(let ids):
      let heads = Set(ids.compactMap { cluster.state.jobs[$0] })
      let dependent = state.dependent(needing: heads)?.job ?? pinnedJobs.revocableJob(needing: heads)?.job
      return dependent.map { copies(.number($0)) } ?? []
    }
  }

  /// The views of those tasks that exist.
  func views(of tasks: [TaskNumber]) -> [TaskView] {
    tasks.compactMap { task in
      cluster.state.jobs.number(of: task).map { view(of: task, in: $0, details: false) }
    }
  }
}
