import ReeveModel

/// Tells which tasks must run alone, because they may have crashed their nodes.
///
/// When a node is lost, any of its tasks may be the cause. After some losses, a task therefore runs alone on
/// its node. If it loses that node, too, it fails. Its former neighbours don't.
struct Suspicion: Sendable {
  /// Number of lost nodes after which a task runs alone.
  let lossesMax: UInt8
  /// Whether a task has reached `lossesMax` since this master became the leader. Until then, lookups are
  /// skipped.
  private(set) var isRaised = false

  /// - Parameter failsAfter: number of losses with which a task fails.
  init(failsAfter: UInt8) { lossesMax = max(1, failsAfter) - 1 }

  mutating func recordRetryState(_ retryState: RetryState) { if covers(retryState) { isRaised = true } }

  func covers(_ task: TaskNumber, in state: ClusterState) -> Bool {
    isRaised && state.retryStates[task].map(covers) ?? false
  }

  private func covers(_ retryState: RetryState) -> Bool { lossesMax > 0 && retryState.losses >= lossesMax }
}

extension TemplateNumber {
  /// Marks templates for tasks that run alone. Ordinary numbers stay below this bit, because each template
  /// takes some hundred bytes of memory.
  private static let aloneBit: UInt32 = 1 << 31

  /// Same template for a task that runs alone on its node.
  var alone: TemplateNumber { TemplateNumber(rawValue | Self.aloneBit) }
  var isAlone: Bool { rawValue & Self.aloneBit != 0 }
  /// Template as submitted.
  var submitted: TemplateNumber { TemplateNumber(rawValue & ~Self.aloneBit) }
}

extension ClusterState {
  /// Template that a task is launched with now.
  func launchTemplate(
    of task: TaskNumber,
    at taskIndex: Int,
    in job: JobNumber,
    _ suspicion: Suspicion
  ) -> TemplateNumber {
    let jobTemplate = jobs.template(at: taskIndex, of: job)
    return suspicion.covers(task, in: self) ? jobTemplate.alone : jobTemplate
  }

  /// Splits tasks into those that run alone, each by itself, and the rest.
  func split(
    _ taskIndices: Range<Int>,
    of job: JobNumber,
    by suspicion: Suspicion
  ) -> [(taskIndices: Range<Int>, areAlone: Bool)] {
    guard suspicion.isRaised else { return [(taskIndices, false)] }
    var parts: [(taskIndices: Range<Int>, areAlone: Bool)] = []
    for taskIndex in taskIndices {
      let isAlone = suspicion.covers(jobs[job].task(taskIndex), in: self)
      if !isAlone, let last = parts.last, !last.areAlone {
        parts[parts.count - 1].taskIndices = last.taskIndices.lowerBound..<taskIndex + 1
      } else {
        parts.append((taskIndex..<taskIndex + 1, isAlone))
      }
    }
    return parts
  }

  /// Shape of a template, including templates for tasks that run alone.
  func shape(of template: TemplateNumber) -> Shape {
    var shape = templates[template.submitted.index].shape
    if template.isAlone { shape.placement.isExclusive = true }
    if let constraint = barConstraint(of: template.submitted) {
      shape.constraints = (shape.constraints + [constraint]).normalised
    }
    return shape
  }

  /// Template as sent to racks and nodes.
  func launched(_ template: TemplateNumber) -> TaskTemplate {
    var launched = templates[template.submitted.index]
    if template.isAlone { launched.placement.isExclusive = true }
    if let constraint = barConstraint(of: template.submitted) {
      launched.constraints = (launched.constraints + [constraint]).normalised
    }
    return launched
  }
}
