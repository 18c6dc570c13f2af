import ReeveModel

/// The tasks of one answer. Their number is limited, because long commands and file lists could make the
/// message too large.
struct ShownTasks {
  var views: [TaskView] = []
  /// The size of all texts, except the names of tasks.
  private var textBytes = 0
  private var budget = WorkBudget(steps: WorkBudget.stepsMax / 4)
  private var reasons: PendingReasons
  private static let bytesMax = 2 << 20

  init(_ count: Int, reasons: PendingReasons) {
    self.reasons = reasons
    views.reserveCapacity(count)
  }

  var isFull: Bool { textBytes >= Self.bytesMax || budget.isExhausted }

  /// Counts the values that a view shares with the following ones of its template. The message contains them
  /// once.
  mutating func countCommon(of view: TaskView) {
    textBytes +=
      Self.bytes(view.inputs) + Self.bytes(view.outputs) + JobSpec.bytesMax(of: view.labels)
      + view.constraints.wireBytesMax + view.placement.units.wireBytesMax
      + view.placement.antiAffinity.utf8.count
      + 4
  }

  /// Says in the last view why its task is pending.
  mutating func addReason(at taskIndex: Int, of job: Job) {
    let earlierNodeCount = reasons.examinedNodeCount
    views[views.count - 1].pendingReason = reasons.reason(at: taskIndex, of: job)
    budget.spend(steps: reasons.examinedNodeCount - earlierNodeCount)
  }

  /// Counts the value and the details of the last view, and the work of finding them.
  mutating func countDetails(steps: Int) {
    budget.spend(steps: steps)
    textBytes += views[views.count - 1].shortValue.utf8.count
    guard let details = views.last?.details else { return }
    textBytes +=
      Self.bytes(details.command) + Self.bytes(details.after) + JobSpec.bytesMax(of: details.environment)
      + (details.value?.utf8.count ?? 0) + details.notes.byteCount + (details.container?.wireBytesMax ?? 0)
  }

  private static func bytes(_ words: [String]) -> Int { words.reduce(0) { $0 + $1.utf8.count + 6 } }
}
