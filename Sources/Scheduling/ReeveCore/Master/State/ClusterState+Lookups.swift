package import ReeveModel

extension ClusterState {
  package var firstFreeAttempt: AttemptID { AttemptID(term: term, number: nextAttempt) }

  /// Number of the next template. The first is 0.
  package var nextTemplate: TemplateNumber { TemplateNumber(UInt32(templates.count)) }

  /// State of a task. `nil`: no task has this number.
  package func state(of task: TaskNumber) -> TaskState? {
    jobs.number(of: task).map { jobs[$0].states[jobs[$0].taskIndex(task)] }
  }

  /// Role whose share the job's tasks count towards.
  func role(ofJob job: JobNumber) -> String { frameworks[jobs[job].framework].info.role }
}
