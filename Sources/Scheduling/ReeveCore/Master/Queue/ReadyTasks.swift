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

  package init(rank: Double, first: TaskNumber, count: UInt32 = 1, job: JobNumber, chain: Float = 0) {
    self.rank = rank
    self.first = first
    self.count = count
    self.job = job
    self.chain = chain
  }

  package var place: QueuePosition {
    QueuePosition(rank: rank, order: UInt64(job.rawValue) << 32 | UInt64(~chain.bitPattern), task: first)
  }

  /// The range of one of the tasks.
  func only(_ task: TaskNumber) -> ReadyTaskRange { part(from: task, to: TaskNumber(task.rawValue + 1)) }

  package static func < (a: ReadyTaskRange, b: ReadyTaskRange) -> Bool { a.place < b.place }

  /// Number of tasks before a position.
  package func count(before limit: QueuePosition) -> Int {
    if rank != limit.rank || place.order != limit.order { return place < limit ? Int(count) : 0 }
    return limit.task <= first ? 0 : Int(min(UInt64(count), limit.task.rawValue - first.rawValue))
  }
}

/// Position of a task in the queue.
package struct QueuePosition: Comparable, Sendable {
  package var rank: Double
  /// Decides between equal ranks: the earlier job, and then the longer chain.
  package var order: UInt64
  package var task: TaskNumber

  package init(rank: Double, order: UInt64 = 0, task: TaskNumber) {
    self.order = order
    self.rank = rank
    self.task = task
  }

  package static func < (a: QueuePosition, b: QueuePosition) -> Bool {
    a.rank != b.rank ? a.rank < b.rank : a.order != b.order ? a.order < b.order : a.task < b.task
  }

  /// Position directly after this one.
  var next: QueuePosition { QueuePosition(rank: rank, order: order, task: TaskNumber(task.rawValue + 1)) }

  /// Position after all tasks of the same rank.
  var endOfRank: QueuePosition { QueuePosition(rank: rank, order: .max, task: TaskNumber(.max)) }

  /// Position after all tasks.
  static let last = QueuePosition(rank: .infinity, order: .max, task: TaskNumber(.max))
}

/// Ready tasks of one lane, sorted by position.
///
/// Most tasks arrive in order and are appended to a deque. Others, such as retried tasks, go into a heap. Tasks
/// whose inputs are located move into a window, from which they can leave in any order.
package struct ReadyTasks: Sendable {
  private var ordered = Deque<ReadyTaskRange>()
  private var late = Heap<ReadyTaskRange>()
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
    guard let a = ordered.first else { return late.min }
    guard let b = late.min else { return a }
    return min(a, b)
  }

  package mutating func push(_ run: ReadyTaskRange) {
    count += Int(run.count)
    if let last = ordered.last, run < last {
      late.insert(run)
    } else {
      ordered.append(run)
    }
  }

  /// Takes up to `most` tasks from the first range. All of them are before `limit`.
  package mutating func pop(_ most: Int, before limit: QueuePosition?) -> ReadyTaskRange? {
    guard isFrontInWindow else { return popOutsideWindow(most, before: limit) }
    let task = window[0]
    return most > 0 && limit.map { task.place < $0 } ?? true && removeFromWindow(task) ? task : nil
  }

  private mutating func popOutsideWindow(_ most: Int, before limit: QueuePosition?) -> ReadyTaskRange? {
    guard var run = frontOutsideWindow else { return nil }
    let isLate = ordered.first.map { run < $0 } ?? true
    var allowed = min(most, Int(run.count), limit.map(run.count(before:)) ?? .max)
    guard allowed > 0 else { return nil }
    if isLate { late.removeMin() }
    // A task can be in two ranges. Its entries must leave one after the other, so that callers notice that.
    if allowed > 1, let next = secondPosition(isFirstLate: isLate) {
      allowed = min(allowed, max(1, run.count(before: next)))
    }
    count -= allowed
    var rest = run
    rest.first = TaskNumber(run.first.rawValue + UInt64(allowed))
    rest.count -= UInt32(allowed)
    run.count = UInt32(allowed)
    if isLate {
      if rest.count > 0 { late.insert(rest) }
    } else if rest.count > 0, ordered.count == 1 || rest < ordered[1] {
      ordered[0] = rest
    } else {
      ordered.removeFirst()
      // Ranges can overlap, so the rest may belong after the start of the next one.
      if rest.count > 0 { late.insert(rest) }
    }
    return run
  }

  /// The position of the range after the first. A late first range has already left the heap.
  private func secondPosition(isFirstLate: Bool) -> QueuePosition? {
    let next = isFirstLate ? 0 : 1
    let position = min(
      next < ordered.count ? ordered[next].place : .last,
      late.min?.place ?? .last,
      window.first?.place ?? .last
    )
    return position == .last ? nil : position
  }

  /// Moves the next task into the window, if that has fewer than `size` tasks or the task is the first of all.
  mutating func extendWindow(to size: Int) -> ReadyTaskRange? {
    guard windowCount < size || !isFrontInWindow, let task = popOutsideWindow(1, before: nil) else {
      return nil
    }
    let index = window.partitioningIndex { !($0 < task) }
    let isKnown = index < window.count && window[index].place == task.place
    if !isKnown || window[index].count == 0 { (count, windowCount) = (count + 1, windowCount + 1) }
    if isKnown { window[index] = task } else { window.insert(task, at: index) }
    return task
  }

  /// - Returns: whether the task was in the window.
  mutating func removeFromWindow(_ task: ReadyTaskRange) -> Bool {
    let index = window.partitioningIndex { !($0 < task) }
    guard index < window.count, window[index] == task else { return false }
    window[index].count = 0
    (count, windowCount) = (count - 1, windowCount - 1)
    while window.first?.count == 0 { window.removeFirst() }
    if window.count > 2 * windowCount + 64 { window.removeAll { $0.count == 0 } }
    return true
  }

  /// Returns the tasks of the window to the others.
  mutating func closeWindow() {
    late.insert(contentsOf: window.filter { $0.count > 0 })
    (window, windowCount) = ([], 0)
  }

  /// Removes tasks from all ranges.
  /// - Parameter gone: The tasks, in ascending order.
  /// - Returns: The number of removed tasks.
  /// - Complexity: O(ranges).
  package mutating func remove(_ gone: [TaskRange]) -> Int {
    let before: Int = count
    for task in window.filter({ $0.count > 0 && $0.overlaps(gone) }) { _ = removeFromWindow(task) }
    var hit: [ReadyTaskRange] = []
    for run in ordered where run.overlaps(gone) { hit.append(run) }
    for run in late.unordered where run.overlaps(gone) { hit.append(run) }
    guard !hit.isEmpty else { return before - count }
    ordered.removeAll { $0.overlaps(gone) }
    late = Heap(late.unordered.filter { !$0.overlaps(gone) })
    for run in hit { count -= Int(run.count) }
    for run in hit {
      for rest in run.removing(gone) { push(rest) }
    }
    return before - count
  }

  /// First ranges in order, with at least `most` tasks in total.
  package func first(_ most: Int) -> [ReadyTaskRange] {
    // Taking ranges from a copy is cheaper than sorting the whole heap.
    var late = late
    if windowCount > 0 { late.insert(contentsOf: window.lazy.filter { $0.count > 0 }.prefix(most)) }
    var found: [ReadyTaskRange] = []
    var tasks = 0
    var next = 0
    while tasks < most {
      let a = next < ordered.count ? ordered[next] : nil
      let b = late.min
      guard let run = [a, b].compactMap({ $0 }).min() else { break }
      if run == b { late.removeMin() } else { next += 1 }
      found.append(run)
      tasks += Int(run.count)
    }
    return found
  }

  /// The first tasks in order, each as a range of its own.
  func firstTasks(_ most: Int) -> [ReadyTaskRange] {
    let tasks = first(most).lazy.flatMap { run in
      (0..<UInt64(run.count)).lazy.map { run.only(TaskNumber(run.first.rawValue + $0)) }
    }
    return Array(tasks.prefix(most))
  }

  /// Number of tasks before a position, counted up to `most`.
  /// - Complexity: O(ranges).
  package func count(before limit: QueuePosition, atMost most: Int = .max) -> Int {
    var tasks = 0
    func add(_ sorted: Deque<ReadyTaskRange>) {
      for run in sorted {
        guard run.place < limit, tasks < most else { return }
        tasks += run.count(before: limit)
      }
    }
    add(window)
    add(ordered)
    for run in late.unordered {
      guard tasks < most else { break }
      tasks += run.count(before: limit)
    }
    return min(tasks, most)
  }
}

extension ReadyTaskRange {
  private var end: TaskNumber { TaskNumber(first.rawValue + UInt64(count)) }

  /// Whether any of these tasks is in the range. They must be in ascending order.
  fileprivate func overlaps(_ gone: [TaskRange]) -> Bool {
    let next = gone.partitioningIndex { $0.end > first }
    return next < gone.count && gone[next].first < end
  }

  /// The parts of the range without these tasks, which must be in ascending order.
  fileprivate func removing(_ gone: [TaskRange]) -> [ReadyTaskRange] {
    var rest: [ReadyTaskRange] = []
    var start = first
    let next = gone.partitioningIndex { $0.end > first }
    for other in gone[next...] {
      guard other.first < end else { break }
      if start < other.first { rest.append(part(from: start, to: other.first)) }
      start = max(start, other.end)
    }
    if start < end { rest.append(part(from: start, to: end)) }
    return rest
  }

  fileprivate func part(from start: TaskNumber, to end: TaskNumber) -> ReadyTaskRange {
    ReadyTaskRange(
      rank: rank,
      first: start,
      count: UInt32(end.rawValue - start.rawValue),
      job: job,
      chain: chain
    )
  }
}
