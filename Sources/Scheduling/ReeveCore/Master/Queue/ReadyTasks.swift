import DequeModule
import HeapModule
package import ReeveModel

/// Consecutive ready tasks of one job with the same rank and chain.
package struct ReadyTaskRange: Comparable, Hashable, Sendable {
  package var rank: Double
  package var first: TaskNumber
  package var count: UInt32
  package var job: JobNumber
  /// The longest chain of dependent tasks that each of them begins, in seconds.
  package var chain: Float
  /// The part of the priority that doesn't count against other users.
  var excessPriority: Int32 = 0

  package init(rank: Double, first: TaskNumber, count: UInt32 = 1, job: JobNumber, chain: Float = 0) {
    self.rank = rank
    self.first = first
    self.count = count
    self.job = job
    self.chain = chain
  }

  package var position: QueuePosition {
    QueuePosition(rank: rank, tieBreaker: UInt64(job.rawValue) << 32 | UInt64(~chain.bitPattern), task: first)
  }

  /// The range of one of the tasks.
  func only(_ task: TaskNumber) -> ReadyTaskRange { part(from: task, to: TaskNumber(task.rawValue + 1)) }

  package static func < (a: ReadyTaskRange, b: ReadyTaskRange) -> Bool { a.position < b.position }

  /// Number of tasks before a position.
  package func count(before limit: QueuePosition) -> Int {
    if rank != limit.rank || position.tieBreaker != limit.tieBreaker {
      return position < limit ? Int(count) : 0
    }
    return limit.task <= first ? 0 : Int(min(UInt64(count), limit.task.rawValue - first.rawValue))
  }
}

/// Position of a task in the queue.
package struct QueuePosition: Comparable, Hashable, Sendable {
  package var rank: Double
  /// Decides between equal ranks: the earlier job, and then the longer chain.
  package var tieBreaker: UInt64
  package var task: TaskNumber

  package init(rank: Double, tieBreaker: UInt64 = 0, task: TaskNumber) {
    self.tieBreaker = tieBreaker
    self.rank = rank
    self.task = task
  }

  package static func < (a: QueuePosition, b: QueuePosition) -> Bool {
    a.rank != b.rank
      ? a.rank < b.rank : a.tieBreaker != b.tieBreaker ? a.tieBreaker < b.tieBreaker : a.task < b.task
  }

  /// Position directly after this one.
  var next: QueuePosition {
    QueuePosition(rank: rank, tieBreaker: tieBreaker, task: TaskNumber(task.rawValue + 1))
  }

  /// Position after all tasks of the same rank.
  var endOfRank: QueuePosition { QueuePosition(rank: rank, tieBreaker: .max, task: TaskNumber(.max)) }

  /// Position after all tasks.
  static let last = QueuePosition(rank: .infinity, tieBreaker: .max, task: TaskNumber(.max))
}

/// Ready tasks of one lane, sorted by position.
///
/// Most tasks arrive in order and are appended to a deque. Others, such as retried tasks, go into a heap. Tasks
/// whose inputs are located move into a window, from which they can leave in any order.
package struct ReadyTasks: Sendable {
  private var orderedRanges = Deque<ReadyTaskRange>()
  private var outOfOrder = Heap<ReadyTaskRange>()
  /// Single tasks, sorted. One that has left from the middle stays with a count of 0.
  private var window = Deque<ReadyTaskRange>()
  private(set) var windowCount = 0
  /// Number of tasks in all ranges.
  package private(set) var count = 0

  package init() {}

  package var isEmpty: Bool { count == 0 }

  package var front: ReadyTaskRange? { isFrontInWindow ? window.first : frontOutsideWindow }

  var isFrontInWindow: Bool { windowCount > 0 && frontOutsideWindow.map { !($0 < window[0]) } ?? true }

  private var frontOutsideWindow: ReadyTaskRange? {
    guard let a = orderedRanges.first else { return outOfOrder.min }
    guard let b = outOfOrder.min else { return a }
    return min(a, b)
  }

  package mutating func push(_ run: ReadyTaskRange) {
    count += Int(run.count)
    if let last = orderedRanges.last, run < last {
      outOfOrder.insert(run)
    } else {
      orderedRanges.append(run)
    }
  }

  /// Takes up to `countMax` tasks from the first range. All of them are before `limit`.
  package mutating func pop(_ countMax: Int, before limit: QueuePosition?) -> ReadyTaskRange? {
    guard isFrontInWindow else { return popOutsideWindow(countMax, before: limit) }
    let task = window[0]
    return countMax > 0 && limit.map { task.position < $0 } ?? true && removeFromWindow(task) ? task : nil
  }

  private mutating func popOutsideWindow(_ countMax: Int, before limit: QueuePosition?) -> ReadyTaskRange? {
    guard var run = frontOutsideWindow else { return nil }
    let isLate = orderedRanges.first.map { run < $0 } ?? true
    var allowedCount = min(countMax, Int(run.count), limit.map(run.count(before:)) ?? .max)
    guard allowedCount > 0 else { return nil }
    if isLate { outOfOrder.removeMin() }
    // A task can be in two ranges. Its entries must leave one after the other, so that callers notice that.
    if allowedCount > 1, let next = secondPosition(isFirstLate: isLate) {
      allowedCount = min(allowedCount, max(1, run.count(before: next)))
    }
    count -= allowedCount
    var remainingRange = run
    remainingRange.first = TaskNumber(run.first.rawValue + UInt64(allowedCount))
    remainingRange.count -= UInt32(allowedCount)
    run.count = UInt32(allowedCount)
    if isLate {
      if remainingRange.count > 0 { outOfOrder.insert(remainingRange) }
    } else if remainingRange.count > 0, orderedRanges.count == 1 || remainingRange < orderedRanges[1] {
      orderedRanges[0] = remainingRange
    } else {
      orderedRanges.removeFirst()
      // Ranges can overlap, so the rest may belong after the start of the next one.
      if remainingRange.count > 0 { outOfOrder.insert(remainingRange) }
    }
    return run
  }

  /// The position of the range after the first. A late first range has already left the heap.
  private func secondPosition(isFirstLate: Bool) -> QueuePosition? {
    let next = isFirstLate ? 0 : 1
    let position = min(
      next < orderedRanges.count ? orderedRanges[next].position : .last,
      outOfOrder.min?.position ?? .last,
      window.first?.position ?? .last
    )
    return position == .last ? nil : position
  }

  /// Moves the next task into the window, if that has fewer than `size` tasks or the task is the first of all.
  mutating func extendWindow(to size: Int) -> ReadyTaskRange? {
    guard windowCount < size || !isFrontInWindow, let task = popOutsideWindow(1, before: nil) else {
      return nil
    }
    let index = window.partitioningIndex { !($0 < task) }
    let isKnown = index < window.count && window[index].position == task.position
    if !isKnown || window[index].count == 0 {
      count = count + 1
      windowCount = windowCount + 1
    }
    if isKnown { window[index] = task } else { window.insert(task, at: index) }
    return task
  }

  /// - Returns: whether the task was in the window.
  mutating func removeFromWindow(_ task: ReadyTaskRange) -> Bool {
    let index = window.partitioningIndex { !($0 < task) }
    guard index < window.count, window[index] == task else { return false }
    window[index].count = 0
    count = count - 1
    windowCount = windowCount - 1
    while window.first?.count == 0 { window.removeFirst() }
    if window.count > 2 * windowCount + 64 { window.removeAll { $0.count == 0 } }
    return true
  }

  /// Returns the tasks of the window to the others.
  mutating func closeWindow() {
    outOfOrder.insert(contentsOf: window.filter { $0.count > 0 })
    window = []
    windowCount = 0
  }

  /// Removes tasks from all ranges.
  /// - Parameter removedRanges: The tasks, in ascending order.
  /// - Returns: The number of removed tasks.
  /// - Complexity: O(ranges).
  package mutating func remove(_ removedRanges: [TaskRange]) -> Int {
    let countBefore: Int = count
    for task in window.filter({ $0.count > 0 && $0.overlaps(removedRanges) }) { _ = removeFromWindow(task) }
    var overlapping: [ReadyTaskRange] = []
    for run in orderedRanges where run.overlaps(removedRanges) { overlapping.append(run) }
    for run in outOfOrder.unordered where run.overlaps(removedRanges) { overlapping.append(run) }
    guard !overlapping.isEmpty else { return countBefore - count }
    orderedRanges.removeAll { $0.overlaps(removedRanges) }
    outOfOrder = Heap(outOfOrder.unordered.filter { !$0.overlaps(removedRanges) })
    for run in overlapping { count -= Int(run.count) }
    for run in overlapping {
      for remainingRange in run.removing(removedRanges) { push(remainingRange) }
    }
    return countBefore - count
  }

  /// First ranges in order, with at least `countMax` tasks in total.
  package func first(_ countMax: Int) -> [ReadyTaskRange] {
    // Taking ranges from a copy is cheaper than sorting the whole heap.
    var late = outOfOrder
    if windowCount > 0 { late.insert(contentsOf: window.lazy.filter { $0.count > 0 }.prefix(countMax)) }
    var firstRanges: [ReadyTaskRange] = []
    var tasks = 0
    var next = 0
    while tasks < countMax {
      let a = next < orderedRanges.count ? orderedRanges[next] : nil
      let b = late.min
      guard let run = [a, b].compactMap({ $0 }).min() else { break }
      if run == b { late.removeMin() } else { next += 1 }
      firstRanges.append(run)
      tasks += Int(run.count)
    }
    return firstRanges
  }

  /// Up to `countMax` ranges of each inner list, in any order.
  func someRanges(_ countMax: Int) -> [ReadyTaskRange] {
    var ranges = Array(window.prefix(countMax).filter { $0.count > 0 })
    ranges += orderedRanges.prefix(countMax)
    return ranges + outOfOrder.unordered.prefix(countMax)
  }

  /// The first tasks in order, each as a range of its own.
  func firstTasks(_ countMax: Int) -> [ReadyTaskRange] {
    let tasks = first(countMax).lazy.flatMap { run in
      (0..<UInt64(run.count)).lazy.map { run.only(TaskNumber(run.first.rawValue + $0)) }
    }
    return Array(tasks.prefix(countMax))
  }

  /// Number of tasks before a position, counted up to `countMax`.
  /// - Complexity: O(ranges).
  package func count(before limit: QueuePosition, atMost countMax: Int = .max) -> Int {
    var tasks = 0
    func add(_ sorted: Deque<ReadyTaskRange>) {
      for run in sorted {
        guard run.position < limit, tasks < countMax else { return }
        tasks += run.count(before: limit)
      }
    }
    add(window)
    add(orderedRanges)
    for run in outOfOrder.unordered {
      guard tasks < countMax else { break }
      tasks += run.count(before: limit)
    }
    return min(tasks, countMax)
  }
}

extension ReadyTaskRange {
  private var end: TaskNumber { TaskNumber(first.rawValue + UInt64(count)) }

  /// Whether any of these tasks is in the range. They must be in ascending order.
  fileprivate func overlaps(_ removedRanges: [TaskRange]) -> Bool {
    let next = removedRanges.partitioningIndex { $0.end > first }
    return next < removedRanges.count && removedRanges[next].first < end
  }

  /// The parts of the range without these tasks, which must be in ascending order.
  fileprivate func removing(_ removedRanges: [TaskRange]) -> [ReadyTaskRange] {
    var remainingRanges: [ReadyTaskRange] = []
    var start = first
    let next = removedRanges.partitioningIndex { $0.end > first }
    for other in removedRanges[next...] {
      guard other.first < end else { break }
      if start < other.first { remainingRanges.append(part(from: start, to: other.first)) }
      start = max(start, other.end)
    }
    if start < end { remainingRanges.append(part(from: start, to: end)) }
    return remainingRanges
  }

  fileprivate func part(from start: TaskNumber, to end: TaskNumber) -> ReadyTaskRange {
    var part = self
    part.first = start
    part.count = UInt32(end.rawValue - start.rawValue)
    return part
  }
}
