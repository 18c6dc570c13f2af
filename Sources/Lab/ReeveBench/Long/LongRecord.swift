import ReeveModel

/// The results in a journal, and the first start under each leader.
struct LongRecord {
  private struct Leadership {
    /// `nil`: the leader has assigned no task.
    var firstAttempt: AttemptID?
    /// The earliest start of its own attempts. Those of an earlier leader can start without any master.
    var firstStart: WallTime?
  }

  private var leaderships: [Leadership] = []
  private var failures = 0
  private var outputs = 0

  mutating func add(_ entry: JournalEntry) {
    switch entry {
    case .termBegan: leaderships.append(Leadership())
    case .assigned(_, let first, _):
      guard let current = leaderships.indices.last, leaderships[current].firstAttempt == nil else { return }
      leaderships[current].firstAttempt = first
    case .ended(let ends): for end in ends { add(end) }
    case .calledOff(let ranges, _, _): failures += ranges.reduce(0) { $0 + Int($1.count) }
    default: break
    }
  }

  private mutating func add(_ end: TaskEnd) {
    guard end.reason == .none else { return failures += 1 }
    outputs += end.detail?.outputs.files.count ?? 0
    guard let i = leaderships.lastIndex(where: { $0.firstAttempt.map { $0 <= end.attempt } ?? false }) else {
      return
    }
    leaderships[i].firstStart = min(leaderships[i].firstStart ?? end.started, end.started)
  }

  /// Returns the figures. `kills` has the times of the plain kill, and of that during a snapshot.
  /// - Throws: a refusal if a task hasn't completed, or if none has started after a kill.
  func figures(_ scenario: String, kills: [WallTime]) throws(Refusal) -> [Figure] {
    guard failures == 0 else { throw Refusal(.conflict, "\(failures) tasks haven't completed") }
    var figures = [
      Figure("\(scenario).outputs", Double(outputs), "files"),
      Figure("\(scenario).leaders", Double(leaderships.count), "leaders"),
    ]
    var starts = leaderships.compactMap(\.firstStart)[...]
    var kills = kills[...]
    for name in ["next_start", "next_start_after_snapshot"] {
      guard let kill = kills.popFirst(), let i = starts.firstIndex(where: { $0 > kill }) else {
        throw Refusal(.conflict, "the run was too short to measure \(name)")
      }
      figures.append(
        Figure("\(scenario).\(name)", Double(starts[i].microseconds - kill.microseconds) / 1e6, "s")
      )
      starts = starts[(i + 1)...]
    }
    return figures
  }
}
