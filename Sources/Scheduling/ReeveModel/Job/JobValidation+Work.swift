extension JobSpec {
  /// The budget for work that the master does for a job in one turn. It grows only linearly with the job.
  var workBudget: WorkBudget {
    WorkBudget(steps: WorkBudget.stepsMax + 16 * WorkBudget.itemSteps * entryCount)
  }

  /// Rejects a job whose parts multiply to far more work than its size suggests.
  package func validateWork() throws(Refusal) {
    var budget = workBudget
    // Templates share these variables in a message.
    for template in templates where !budget.spend(steps: 4 * template.inheritedEnvironment.count) {
      throw Refusal(tooMany: "inherited variables", field: "tasks", hint: "pass fewer variables")
    }
    for array in arrays {
      let entry = Int(array.entry)
      // The queue has a row for each task within the limit, and looks up their shape.
      let constraintBytes =
        array.parallel > 0 ? templates[Int(taskTemplates[entry])].constraints.wireBytesMax : 0
      guard budget.spend(items: 4 * min(Int(array.parallel), array.count), steps: constraintBytes) else {
        throw Refusal(
          tooMany: "tasks at a time (\(array.parallel))",
          field: "tasks[\(entry)].array",
          hint: "lower the limit after '%', or leave it out"
        )
      }
      let count =
        dependencyRange(entry).count { dependencyKind($0).isEach }
        + externalDependencies[outerRange(entry)].count { $0.kind.isEach }
      // The end of each target checks all the others.
      let checks = min(count * count, 2 * WorkBudget.stepsMax)
      guard budget.spend(items: checks, steps: checks * (array.count / 16)) else {
        throw Refusal(
          tooMany: "dependencies with \"each\" (\(count) of \(array.count) tasks)",
          field: "tasks[\(entry)].after",
          hint: "depend on whole arrays instead"
        )
      }
    }
  }
}

extension Refusal {
  package init(tooMany things: String, field: String, hint: String) {
    self.init(.tooLarge, field: field, "the master would need too long for so many \(things)", hint: hint)
  }
}
