import DequeModule
import ReeveModel

/// Times at which the latest ranges of tasks entered the queue.
struct EnqueueTimes: Sendable {
  private var rows: Deque<(run: TaskRange, at: WallTime)> = []
  private static let count = 1_024

  mutating func recordEnqueued(_ run: TaskRange, at wall: WallTime) {
    if rows.count == Self.count { rows.removeFirst() }
    rows.append((run, wall))
  }

  /// Time at which a task entered the queue. `.none`: too long ago.
  func time(of task: TaskNumber) -> WallTime {
    rows.last { $0.run.first <= task && task < $0.run.end }?.at ?? .none
  }
}
