import ReeveModel

/// How long a task may run, and how long it is expected to. The queue, the allocator, pools and forecasts all ask this type.
struct TaskDuration: Sendable {
  /// The time limit. Only this bound lets a task pass a claim. `nil`: there is none.
  var limit: TimeSpan?
  /// The mean run time of earlier tasks of the same kind. `nil`: none has completed.
  let observed: TimeSpan?

  /// The run time by which tasks are ordered. The user's limit takes precedence, as in textbook policies. `nil`: unknown.
  var estimate: TimeSpan? { limit ?? observed }

  /// The likely total run time of an attempt that has reached an age. `nil`: unknown.
  ///
  /// A late attempt is expected to be twice as late in the end.
  func expected(atAge age: TimeSpan = .zero) -> TimeSpan? {
    guard let observed else { return limit }
    let total = age < observed ? observed : .microseconds(2 * age.microseconds - observed.microseconds)
    return min(total, limit ?? Limits.timeLimit)
  }
}

extension ClusterState {
  func duration(of template: TemplateNumber) -> TaskDuration {
    TaskDuration(limit: templates[template.index].timeLimit, observed: runTimes[kind(of: template)])
  }

  /// Also tells tasks apart by their arguments, and uses the exact mean. That costs a hash of the arguments.
  func duration(of task: TaskNumber, learnedBy runTimes: ObservedRunTimes) -> TaskDuration {
    let template = template(of: task)
    let kind = kindWithArguments(of: task, in: jobs.job(of: task), template) ?? kind(of: template)
    let mean = runTimes.recent[kind] ?? runTimes.older[kind]
    return TaskDuration(limit: templates[template.index].timeLimit, observed: mean?.time)
  }
}
