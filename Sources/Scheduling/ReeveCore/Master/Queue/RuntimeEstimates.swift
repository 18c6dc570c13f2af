import ReeveModel

/// Inputs of a task's rank that aren't in the journal.
struct RankFactors: Sendable {
  var estimates = RuntimeEstimates()
  /// Empty if the policy ignores priorities.
  var priorities = InheritedPriorities()
  var chains = RemainingChains()
}

/// Estimated run times that queued tasks were ranked by. Newer estimates may exist.
struct RuntimeEstimates: Sendable {
  private struct KindEstimate: Sendable {
    /// Estimated run time. `nil`: unknown.
    var time: TimeSpan?
    var templates: Set<TemplateNumber> = []
  }

  private var estimatesByKind: [TaskKind: KindEstimate] = [:]
  /// Number of templates of all kinds.
  private var templateCount = 0
  private static let leastRoom = 1_024
  private var room = leastRoom

  init() {}

  var isEmpty: Bool { estimatesByKind.isEmpty }

  /// Estimate that the queued tasks of a kind were ranked by. `nil`: no task of this kind is queued.
  subscript(kind: TaskKind) -> TimeSpan?? { estimatesByKind[kind].map(\.time) }

  /// Records that tasks of a template were enqueued.
  /// - Parameters:
  ///   - template: template of the tasks.
  ///   - kind: kind of the tasks.
  ///   - time: estimated run time. Ignored if tasks of this kind are already queued.
  ///   - isWaiting: whether a template may still have queued tasks. Others are removed when the table has
  ///     doubled.
  mutating func recordEnqueued(
    _ template: TemplateNumber,
    of kind: TaskKind,
    _ time: TimeSpan?,
    isWaiting: (TemplateNumber) -> Bool
  ) {
    let isNew = estimatesByKind[kind, default: KindEstimate(time: time)].templates.insert(template).inserted
    if isNew { templateCount += 1 }
    guard templateCount > room else { return }
    estimatesByKind = estimatesByKind.mapValues {
      KindEstimate(time: $0.time, templates: $0.templates.filter(isWaiting))
    }
    .filter { !$0.value.templates.isEmpty }
    templateCount = estimatesByKind.values.reduce(0) { $0 + $1.templates.count }
    room = max(Self.leastRoom, 2 * templateCount)
  }

  /// Removes the estimate of a kind.
  /// - Returns: Templates whose tasks must be requeued, by number.
  mutating func forget(_ kind: TaskKind) -> [TemplateNumber] {
    let templates = (estimatesByKind.removeValue(forKey: kind)?.templates ?? []).sorted()
    templateCount -= templates.count
    return templates
  }
}
