import DequeModule
import HeapModule
package import ReeveModel

/// Consecutive ready tasks of one job with the same rank.
package struct ReadyTaskRange: Comparable, Hashable, Sendable {
  package var rank: Double
  package var first: TaskNumber
  package var count: UInt32
  package var job: JobNumber

  package init(rank: Double, first: TaskNumber, count: UInt32 = 1, job: JobNumber) {
    self.rank = rank
    self.first = first
    self.count = count
    self.job = job
  }

  package var place: QueuePosition { QueuePosition(rank: rank, task: first) }

  package static func < (a: ReadyTaskRange, b: ReadyTaskRange) -> Bool { a.place < b.place }

  /// Number of tasks before a position.
  package func count(before limit: QueuePosition) -> Int {
    if rank != limit.rank { return rank < limit.rank ? Int(count) : 0 }
    return limit.task <= first ? 0 : Int(min(UInt64(count), limit.task.rawValue - first.rawValue))
  }
}

/// Position of a task in the queue.
package struct QueuePosition: Comparable, Sendable {
  package var rank: Double
  package var task: TaskNumber

  package init(rank: Double, task: TaskNumber) {
    self.rank = rank
    self.task = task
  }

  package static func < (a: QueuePosition, b: QueuePosition) -> Bool {
    a.rank == b.rank ? a.task < b.task : a.rank < b.rank
  }

  /// Position directly after this one.
  var next: QueuePosition { QueuePosition(rank: rank, task: TaskNumber(task.rawValue + 1)) }

  /// Position after all tasks.
  static let last = QueuePosition(rank: .infinity, task: TaskNumber(.max))

  /// Position with a rank that is higher by `offset`.
  func moved(by offset: Double) -> QueuePosition { QueuePosition(rank: rank + offset, task: task) }
}

/// Ready tasks of one lane, sorted by position.
///
/// Most tasks arrive in order and are appended to a deque. Others, such as retried tasks, go into a heap. The
/// first task is the smaller of the two fronts.
package struct ReadyTasks: Sendable {
  private var ordered = Deque<ReadyTaskRange>()
  private var late = Heap<ReadyTaskRange>()
  /// Number of tasks in all ranges.
  package private(set) var count = 0

  package init() {}

  package var isEmpty: Bool { count == 0 }

  package var front: ReadyTaskRange? {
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
    guard var run = front else { return nil }
    let isLate = ordered.first.map { run < $0 } ?? true
    let allowed = min(most, Int(run.count), limit.map(run.count(before:)) ?? .max)
    guard allowed > 0 else { return nil }
    count -= allowed
    var rest = run
    rest.first = TaskNumber(run.first.rawValue + UInt64(allowed))
    rest.count -= UInt32(allowed)
    run.count = UInt32(allowed)
    if isLate {
      _ = late.popMin()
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

  /// Removes tasks from all ranges.
  /// - Parameter gone: The tasks, in ascending order.
  /// - Returns: The number of removed tasks.
  /// - Complexity: O(ranges).
  package mutating func remove(_ gone: [TaskRange]) -> Int {
    var hit: [ReadyTaskRange] = []
    for run in ordered where run.overlaps(gone) { hit.append(run) }
    for run in late.unordered where run.overlaps(gone) { hit.append(run) }
    guard !hit.isEmpty else { return 0 }
    let before: Int = count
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

  /// Number of tasks before a position.
  /// - Complexity: O(ranges).
  package func count(before limit: QueuePosition) -> Int {
    // Binary search for the last ordered range that starts before the position.
    var (low, high) = (0, ordered.count)
    while low < high {
      let middle = (low + high) / 2
      if ordered[middle].place < limit { low = middle + 1 } else { high = middle }
    }
    var tasks = 0
    for i in 0..<low { tasks += ordered[i].count(before: limit) }
    return late.unordered.reduce(tasks) { $0 + $1.count(before: limit) }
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

  private func part(from start: TaskNumber, to end: TaskNumber) -> ReadyTaskRange {
    ReadyTaskRange(rank: rank, first: start, count: UInt32(end.rawValue - start.rawValue), job: job)
  }
}
