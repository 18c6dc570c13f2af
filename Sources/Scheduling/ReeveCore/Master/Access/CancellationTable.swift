import ReeveModel

/// The user that cancelled each task. A range of tasks takes as much memory as one task.
struct CancellationTable: Equatable, Sendable {
  private var users: [JobNumber: RunLengthMap<String>] = [:]

  var isEmpty: Bool { users.isEmpty }

  /// `nil`: no user has cancelled the task in this series.
  func user(at index: Int, of job: JobNumber) -> String? { users[job]?[index] }

  /// The users that cancelled tasks of these parts of a job, each once.
  func users(of parts: some Sequence<JobNumber>) -> [String] {
    var userNames: [String] = []
    for part in parts {
      for run in users[part]?.runs ?? [] where !userNames.contains(run.value) { userNames.append(run.value) }
    }
    return userNames
  }

  /// Sets the user of tasks. `nil`: the tasks begin a new series.
  mutating func set(_ user: String?, of tasks: [TaskRange], in jobs: JobTable) {
    guard user != nil || !isEmpty else { return }
    for (job, indices) in jobs.taskIndices(of: tasks) {
      users[job, default: RunLengthMap()].set(indices, to: user)
      if users[job]?.isEmpty == true { users[job] = nil }
    }
  }

  /// The content as records for a snapshot, in the order of the tasks. `nil`: of all jobs.
  func records(of parts: [JobNumber]? = nil, in jobs: JobTable) -> [CommandRecord] {
    (parts ?? users.keys.sorted()).flatMap { job in
      (users[job]?.runs ?? []).map { run in
        let tasks = TaskRange(first: jobs[job].task(Int(run.first)), count: run.count)
        return CommandRecord(user: run.value, command: OperatorCommand.cancel.journalName, cancelled: [tasks])
      }
    }
  }
}
