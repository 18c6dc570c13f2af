import HeapModule
import ReeveModel

/// Templates whose tasks are ready, but must not start yet because of their begin time.
///
/// Templates are kept instead of tasks, because an array can have millions of tasks.
struct BeginTimes: Sendable {
  /// The range that contains the delayed tasks of each template. Other tasks may lie between them.
  private var delayedTasksByTemplate: [TemplateNumber: TaskRange] = [:]
  private var begins = Heap<Begin>()
  /// When to look at the wall clock again. `nil`: no template waits.
  private(set) var nextDeadline: Instant?

  private struct Begin: Comparable, Sendable {
    var beginsAt: WallTime
    var template: TemplateNumber
    static func < (a: Begin, b: Begin) -> Bool { (a.beginsAt, a.template) < (b.beginsAt, b.template) }
  }

  /// The wall clock can be set forward while tasks wait, so it is compared at least this often.
  private static let checkInterval = TimeSpan.seconds(60)

  /// Whether some tasks of a template must still wait. If so, `takeDue` returns the template later.
  mutating func delay(
    _ tasks: TaskRange,
    of template: TemplateNumber,
    until begin: WallTime?,
    at now: Now
  ) -> Bool {
    guard let begin, now.machineWall < begin else { return false }
    if let waitingRange = delayedTasksByTemplate[template] {
      let first = min(waitingRange.first, tasks.first)
      let count = max(waitingRange.end, tasks.end).rawValue - first.rawValue
      delayedTasksByTemplate[template] = TaskRange(first: first, count: UInt32(count))
    } else {
      delayedTasksByTemplate[template] = tasks
      begins.insert(Begin(beginsAt: begin, template: template))
      schedule(at: now)
    }
    return true
  }

  /// Removes and returns a template whose begin time has come, with the range of its delayed tasks.
  mutating func takeDue(at now: Now) -> (template: TemplateNumber, tasks: TaskRange)? {
    guard let first = begins.min else { return nil }
    defer { schedule(at: now) }
    guard first.beginsAt <= now.machineWall,
      let tasks = delayedTasksByTemplate.removeValue(forKey: first.template)
    else {
      return nil
    }
    begins.removeMin()
    return (first.template, tasks)
  }

  private mutating func schedule(at now: Now) {
    nextDeadline = begins.min.map { first in
      max(now.boot + .microseconds(1), now.nextCheck(for: first.beginsAt, every: Self.checkInterval))
    }
  }
}

extension SchedulingQueue {
  /// Makes tasks pending whose begin time has come, until more than `count` ranges are pending.
  ///
  /// The next turns take the rest. Many jobs often have the same begin time, such as the evening.
  mutating func beginDue(atMost count: Int, in state: ClusterState, at now: Now) {
    while pending.count <= count, let dueBegin = beginTimes.takeDue(at: now) {
      pending += state.queuedTasks(of: dueBegin.template, in: dueBegin.tasks)
    }
  }
}
