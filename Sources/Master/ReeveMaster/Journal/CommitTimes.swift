import DequeModule
import ReeveModel
import ReeveRuntime
import Synchronization

/// Remembers when the latest jobs and assignments became durable. The details of a task contain these times.
final class CommitTimes: Sendable {
  private struct State {
    /// Both sorted in ascending order.
    var jobs: Deque<(tasks: Range<UInt64>, at: WallTime)> = []
    var assignments: Deque<(first: AttemptID, at: WallTime)> = []
  }

  private let state = Mutex(State())
  private static let count = 10_000

  func recordEntry(_ entry: JournalEntry) {
    switch entry {
    case .jobSubmitted(let job):
      let first = job.firstTask.rawValue
      let row = (first..<first + UInt64(job.spec.count), BootClock().now().wall)
      state.withLock { Self.append(row, to: &$0.jobs) }
    case .assigned(_, let first, _), .gangAssigned(_, let first, _):
      let row = (first, BootClock().now().wall)
      state.withLock { Self.append(row, to: &$0.assignments) }
    default: break
    }
  }

  private static func append<Row>(_ row: Row, to rows: inout Deque<Row>) {
    if rows.count == count { rows.removeFirst() }
    rows.append(row)
  }

  /// Fills in the known times of tasks that are shown with details.
  func fill(_ views: inout [TaskView]) {
    for i in views.indices where views[i].details != nil {
      let task = views[i].number.rawValue
      state.withLock { state in
        views[i].details?.durable = state.jobs.last { $0.tasks.contains(task) }?.at ?? .none
        for attemptIndex in views[i].details?.attempts.indices ?? 0..<0 {
          guard let attempt = views[i].details?.attempts[attemptIndex].attempt, attempt != .none,
            let oldest = state.assignments.first, oldest.first <= attempt
          else { continue }
          views[i].details?.attempts[attemptIndex].assigned =
            state.assignments.last { $0.first <= attempt }?.at ?? .none
        }
      }
    }
  }
}
