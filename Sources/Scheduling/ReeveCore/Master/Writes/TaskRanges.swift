import ReeveModel

extension [TaskRange] {
  /// The ranges in order. Overlapping ones are joined, so that each task is included once.
  var distinct: [TaskRange] {
    guard count > 1 else { return self }
    var distinct: [TaskRange] = []
    for run in sorted(by: { $0.first < $1.first }) {
      guard let last = distinct.last, run.first < last.end else {
        distinct.append(run)
        continue
      }
      // Overlapping ranges belong to the same job, because no range spans two jobs.
      let end = Swift.max(last.end, run.end)
      distinct[distinct.count - 1].count = UInt32(end.rawValue - last.first.rawValue)
    }
    return distinct
  }

  var tasks: [TaskNumber] { flatMap { ($0.first.rawValue..<$0.end.rawValue).map { TaskNumber($0) } } }

  /// Whether a task is in one of the ranges, which must be distinct.
  func hasTask(_ task: TaskNumber) -> Bool {
    let i = partitioningIndex { $0.end > task }
    return i < count && self[i].first <= task
  }

  /// The tasks that aren't in `removedRanges`, which must be distinct.
  func subtracting(_ removedRanges: [TaskRange]) -> [TaskRange] {
    guard !removedRanges.isEmpty else { return self }
    var remainingRanges: [TaskRange] = []
    func keep(from first: TaskNumber, to end: TaskNumber) {
      if first < end {
        remainingRanges.append(TaskRange(first: first, count: UInt32(end.rawValue - first.rawValue)))
      }
    }
    for run in self {
      var first = run.first
      for other in removedRanges[removedRanges.partitioningIndex { $0.end > run.first }...] {
        guard other.first < run.end else { break }
        keep(from: first, to: other.first)
        first = other.end
      }
      keep(from: first, to: run.end)
    }
    return remainingRanges
  }
}

extension Dictionary where Key == TaskNumber {
  /// The keys within a range, sorted. Examines the range or the keys, whichever has fewer elements.
  func tasks(in run: TaskRange) -> [TaskNumber] {
    guard Int(run.count) < count else { return keys.filter { $0 >= run.first && $0 < run.end }.sorted() }
    return (run.first.rawValue..<run.end.rawValue).map { TaskNumber($0) }.filter { self[$0] != nil }
  }
}
