/// A combination in which an option of a task can't act. `rejected` and `reported` list all of them.
package struct OptionConflict: Sendable {
  /// The key of that option in job files.
  package let key: String
  let hint: String
  /// Describes the conflict. `nil`: the task doesn't have it.
  package let problem: @Sendable (TaskTemplate, OptionContext) -> String?

  init(_ key: String, hint: String, problem: @escaping @Sendable (TaskTemplate, OptionContext) -> String?) {
    self.key = key
    self.hint = hint
    self.problem = problem
  }

  init(_ key: String, _ message: String, hint: String, if applies: @escaping @Sendable (TaskTemplate) -> Bool)
  {
    self.init(key, hint: hint) { task, _ in applies(task) ? message : nil }
  }
}

/// The settings of a cluster and a user that can overrule options. The initial values overrule none.
package struct OptionContext: Sendable {
  package var policyName = ""
  package var looksAtPriorities = true
  package var looksAtDeadlines = true
  package var priorityMax = Int32.max
  package var hasDefaultTime = false
  /// The memory of tasks without a limit, in bytes. `nil`: they stay unlimited.
  package var defaultMemory: Int64?
  /// The time of the submission. `nil`: unknown.
  package var submitted: WallTime?

  package init() {}
}

extension TaskTemplate {
  /// Rejects options that contradict each other.
  package func validateCombination(at path: String) throws(Refusal) {
    let context = OptionContext()
    for conflict in OptionConflict.rejected {
      if let problem = conflict.problem(self, context) {
        throw Refusal(.invalid, field: "\(path).\(conflict.key)", problem, hint: conflict.hint)
      }
    }
  }
}

extension JobSpec {
  /// Names the options of a valid job that won't act. Each conflict appears once, with its first task.
  package func optionWarnings(in context: OptionContext = OptionContext()) -> [Refusal] {
    var warnings = jobWarnings
    for conflict in OptionConflict.reported {
      for i in templates.indices {
        guard var problem = conflict.problem(templates[i], context) else { continue }
        let entry = taskTemplates.firstIndex(of: UInt32(i)) ?? 0
        if entryCount > 1 { problem += " (task \(taskNames[entry].quoted))" }
        warnings.append(
          Refusal(.invalid, field: "tasks[\(entry)].\(conflict.key)", problem, hint: conflict.hint)
        )
        break
      }
    }
    return warnings
  }

  private var jobWarnings: [Refusal] {
    if entryCount == 0 {
      return [("hold", isHeld), ("allowPending", mayWaitForNodes)].filter(\.1).map { key, _ in
        let problem = "\(key.quoted) has no effect on tasks that you add later"
        return Refusal(.invalid, field: key, problem, hint: "set it when you add them")
      }
    }
    guard failuresMax == 1,
      dependencyKinds.contains(where: { DependencyKind(code: $0)?.condition != .succeeded })
    else { return [] }
    let problem = "the first failure stops the job, including the tasks that should run after a failure"
    return [Refusal(.invalid, field: "maxFailures", problem, hint: "submit these tasks as another job")]
  }
}
