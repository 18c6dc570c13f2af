import HeapModule
import ReeveModel

/// Failed tasks whose retry is delayed.
struct BackoffQueue: Sendable {
  private var backoffEnds: [TaskNumber: Instant] = [:]
  private var retryTimes = Heap<BackOff>()

  private struct BackOff: Comparable {
    var retryAt: Instant
    var task: TaskNumber
    static func < (a: BackOff, b: BackOff) -> Bool { (a.retryAt, a.task) < (b.retryAt, b.task) }
  }

  var isEmpty: Bool { backoffEnds.isEmpty }

  func contains(_ task: TaskNumber) -> Bool { !backoffEnds.isEmpty && backoffEnds[task] != nil }

  /// Tasks of a range that aren't in back-off.
  func undelayed(in run: TaskRange) -> [TaskRange] {
    guard !backoffEnds.isEmpty else { return [run] }
    return [run].subtracting(backoffEnds.tasks(in: run).map { TaskRange(first: $0, count: 1) })
  }

  mutating func add(_ task: TaskNumber, until instant: Instant) {
    backoffEnds[task] = instant
    retryTimes.insert(BackOff(retryAt: instant, task: task))
  }

  mutating func remove(_ task: TaskNumber) { if !backoffEnds.isEmpty { backoffEnds[task] = nil } }

  mutating func remove(_ run: TaskRange) {
    for task in backoffEnds.tasks(in: run) { backoffEnds[task] = nil }
  }

  /// Removes and returns tasks whose back-off has ended.
  mutating func takeDue(at now: Instant) -> [TaskNumber] {
    var tasks: [TaskNumber] = []
    while let first = retryTimes.min, first.retryAt <= now {
      retryTimes.removeMin()
      // Entries are outdated if the task has ended or failed again since.
      if backoffEnds[first.task] == first.retryAt {
        backoffEnds[first.task] = nil
        tasks.append(first.task)
      }
    }
    return tasks
  }

  var nextDeadline: Instant? { retryTimes.min?.retryAt }
}
