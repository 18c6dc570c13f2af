import ReeveModel

/// Selects the tasks for one page of a listing.
///
/// A page can be short or even empty if a filter skips many tasks. This keeps a single query from delaying
/// others.
struct TaskPage {
  /// Ranges of selected tasks. Each belongs to one job.
  private(set) var runs: [TaskRange] = []
  /// The number of the last task examined. 0: none yet.
  private(set) var last: UInt64
  private var room: Int
  private var scanBudget = Self.examinedMax
  private var isCut = false

  private static let examinedMax = 50_000

  /// - Parameters:
  ///   - after: `next` of the previous page. 0: this is the first page.
  ///   - limit: the maximum number of tasks.
  init(after: UInt64, limit: Int) {
    last = after
    room = limit
  }

  /// The position for the next page. 0: there are no more tasks.
  var next: UInt64 { isCut ? last : 0 }

  /// The number of tasks that may still be examined.
  var scansLeft: Int { room > 0 ? max(0, scanBudget) : 0 }

  /// Ends the page before the last task.
  mutating func cut() { isCut = true }

  /// Adds the matching tasks of `part` until the page is full.
  mutating func addTasks(_ matchingRanges: [TaskRange], of part: TaskRange, scanned: Int) {
    self.scanBudget -= scanned
    for run in matchingRanges {
      guard room > 0 else { return }
      let count = min(room, Int(run.count))
      runs.append(TaskRange(first: run.first, count: UInt32(count)))
      room -= count
      last = run.first.rawValue + UInt64(count) - 1
      if count < run.count { return }
    }
    last = part.end.rawValue - 1
  }

  /// Skips a job. This counts as one examined task.
  mutating func pass(over job: TaskRange) {
    scanBudget -= 1
    last = job.end.rawValue - 1
  }
}
