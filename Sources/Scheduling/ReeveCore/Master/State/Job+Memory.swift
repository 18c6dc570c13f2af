import ReeveModel

// Tasks that ran out of memory and are retried with more.
extension Job {
  /// Index of each template's first memory step among the job's templates. See `SubmittedJob.templates`.
  static func stepTemplates(of spec: JobSpec) -> [UInt32] {
    guard spec.templates.contains(where: { $0.memoryMax != nil }) else { return [] }
    var next = UInt32(spec.templates.count)
    return spec.templates.map { template in
      defer { next += UInt32(template.memorySteps.count) }
      return next
    }
  }

  /// Template of a task as submitted, without memory steps.
  private func submittedTemplate(at taskIndex: Int) -> TaskTemplate {
    spec.templates[Int(spec.taskTemplates[layout.entry(at: taskIndex)])]
  }

  /// Chooses the next memory step for a task that ran out of memory.
  /// - Returns: The step, counted from 1. 0: the task already had its maximum.
  func memoryStep(after end: TaskEnd) -> UInt8 {
    let taskIndex = taskIndex(end.task)
    let step = submittedTemplate(at: taskIndex).memoryStep(
      after: Int(memorySteps[taskIndex] ?? 0),
      peak: end.usage.memoryPeak
    )
    return UInt8(step ?? 0)
  }

  /// Whether the templates have these memory steps.
  func areSteps(_ steps: RunLengthMap<UInt8>) -> Bool {
    steps.runs.allSatisfy { run in
      run.value > 0
        && run.indices.allSatisfy { submittedTemplate(at: $0).memorySteps.count >= Int(run.value) }
    }
  }
}
