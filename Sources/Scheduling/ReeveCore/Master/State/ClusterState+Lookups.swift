package import ReeveModel

extension ClusterState {
  package var firstFreeAttempt: AttemptID { AttemptID(term: term, number: nextAttempt) }

  package var userRecords: [String: UserRecord] { limits.records }

  /// Number of the next template. The first is 0.
  package var nextTemplate: TemplateNumber { TemplateNumber(UInt32(templates.end)) }

  /// Current attempt of a task. `nil`: the given attempt has ended or isn't the current one.
  @inline(__always) package func current(_ task: TaskNumber, _ attempt: AttemptID) -> ActiveTask? {
    guard let activeTask = active[task], activeTask.attempt == attempt else { return nil }
    return activeTask
  }

  /// State of a task. `nil`: no task has this number.
  package func state(of task: TaskNumber) -> TaskState? {
    jobs.number(of: task).map { jobs[$0].states[jobs[$0].taskIndex(task)] }
  }

  /// `JOB`, or `USER@JOB` if other users have a job with the same ID.
  func fullName(ofJob job: JobNumber) -> String {
    let isAmbiguous = jobs.ids.all(jobs[job].spec.id).contains { jobs[$0].spec.user != jobs[job].spec.user }
    return "\(isAmbiguous ? jobs[job].spec.qualifiedID : jobs[job].spec.id)"
  }

  /// `JOB/TASK`, or `USER@JOB/TASK` if other users have a job with the same ID.
  package func fullName(of task: TaskNumber) -> String {
    let job = jobs.job(of: task)
    return "\(fullName(ofJob: job))/\(jobs[job].name(at: jobs[job].taskIndex(task)))"
  }

  /// Role whose share the job's tasks count towards.
  func role(ofJob job: JobNumber) -> String {
    let role = jobs[job].spec.role
    return role.isEmpty ? frameworks[jobs[job].framework].info.role : role
  }
}

extension ClusterState {
  func makeReceipt(for id: CommandID, _ outcome: CommandReceipt.Outcome, at wall: WallTime) -> CommandReceipt
  {
    CommandReceipt(id: id, outcome: outcome, issued: wall, nextAttempt: firstFreeAttempt)
  }
}

extension JobTable {
  /// Converts task numbers to indices in their jobs. Consecutive ranges of one job are grouped.
  func taskIndices(of runs: [TaskRange]) -> [(job: JobNumber, taskIndices: [Range<Int>])] {
    var indicesByJob: [(job: JobNumber, taskIndices: [Range<Int>])] = []
    for run in runs {
      let job = job(of: run.first, guess: indicesByJob.last?.job ?? JobNumber(0))
      if indicesByJob.last?.job != job { indicesByJob.append((job, [])) }
      indicesByJob[indicesByJob.count - 1].taskIndices.append(self[job].taskIndices(run))
    }
    return indicesByJob
  }

  /// The users of some tasks. A range may span several jobs.
  func owners(of runs: [TaskRange]) -> Set<UserNumber> {
    var owners: Set<UserNumber> = []
    for run in runs {
      var next = run.first
      while next < run.end, let job = number(of: next) {
        owners.insert(user(of: job))
        next = self[job].task(self[job].count)
      }
    }
    return owners
  }
}
