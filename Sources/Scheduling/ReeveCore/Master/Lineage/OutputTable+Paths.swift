package import ReeveModel

// Searches by path.
extension OutputTable {
  /// Finds the first tasks of a job that have written a path.
  /// - Parameters:
  ///   - path: the path of the file.
  ///   - head: the first part of the job.
  ///   - ranges: the tasks to search. `nil`: the whole job.
  ///   - limit: the search ends with this many tasks.
  ///   - budget: counts the work.
  ///   - isWanted: other writers are left out.
  /// - Returns: the tasks in ascending order. They are invalid if the budget runs out.
  package func writers(
    of path: String,
    in head: JobNumber,
    among ranges: [TaskRange]? = nil,
    limit: Int,
    _ budget: inout WorkBudget,
    where isWanted: (TaskNumber) -> Bool = { _ in true }
  ) -> [TaskNumber] {
    var found: [TaskNumber] = []
    for task in Self.select(rowsByPath[path, in: head], near: ranges, width: 1, &budget) {
      guard found.count < limit, budget.spend(items: 1) else { break }
      if isWanted(task) { found.append(task) }
    }
    guard blocksByForm.has(head) else { return found }
    for (form, ending) in PathForm.all(of: path) where budget.spend(items: 1, steps: path.utf8.count) {
      let end = found.count + limit
      for first in Self.select(
        blocksByForm[form.text, in: head],
        near: ranges,
        width: OutputBlock.tasksMax,
        &budget
      ) {
        guard found.count < end, budget.spend(items: 1), let i = blockIndex(of: first) else { break }
        let tasks = blocks[i].extent.tasks
        for range in ranges?.overlapping(tasks) ?? [tasks] where budget.spend(items: 1) {
          for task in blocks[i].writers(of: form, ending: ending, in: range) {
            guard found.count < end, budget.spend(items: 1) else { break }
            if isWanted(task) { found.append(task) }
          }
        }
      }
    }
    return Array(found.sorted().prefix(limit))
  }

  /// The same without a budget, for the whole job.
  package func writers(of path: String, in head: JobNumber, limit: Int) -> [TaskNumber] {
    var budget = WorkBudget(steps: .max)
    return writers(of: path, in: head, limit: limit, &budget)
  }

  /// The entries of an index that reach into some ranges, if each stands for `width` tasks.
  ///
  /// It visits the entries or the ranges, whichever are fewer.
  private static func select(
    _ entries: [TaskNumber],
    near ranges: [TaskRange]?,
    width: Int,
    _ budget: inout WorkBudget
  ) -> some Sequence<TaskNumber> {
    guard let ranges else { return [entries[...]].joined() }
    budget.spend(items: 1, steps: 16 * min(entries.count, ranges.count))
    if entries.count < ranges.count {
      let near = entries.filter { !ranges.overlapping(TaskRange(first: $0, count: UInt32(width))).isEmpty }
      return [near[...]].joined()
    }
    var rest = entries[...]
    let slices: [ArraySlice<TaskNumber>] = ranges.map { range in
      let start = rest.partitioningIndex { $0.index + width > range.first.index }
      let end = rest[start...].partitioningIndex { $0 >= range.end }
      rest = rest[end...]
      return entries[start..<end]
    }
    return slices.joined()
  }

  /// Whether a test accepts one of a job's paths. It gets similar paths as one pattern.
  func hasPath(in head: JobNumber, where test: (String) -> Bool) -> Bool {
    rowsByPath.paths(in: head).contains(where: test)
      || blocksByForm.paths(in: head).contains { test(PathForm(text: $0).pattern) }
  }

  /// One of a job's paths, for a hint. `nil`: it has none.
  func examplePath(in head: JobNumber) -> String? {
    let first = blocksByForm.paths(in: head).min().flatMap { blocksByForm[$0, in: head].first }
    let packed = first.flatMap(blockIndex(of:)).map { blocks[$0].rows } ?? []
    return (packed.flatMap { $0.value.files.map(\.path) } + rowsByPath.paths(in: head)).min()
  }

  /// The tasks of a range without the blocks in which no path starts and ends like one of the patterns.
  func tasks(in range: TaskRange, mayMatch patterns: [String], _ budget: inout WorkBudget) -> [TaskRange] {
    var unmatched: [TaskRange] = []
    for i in blockIndices(in: range) {
      let paths = blocks[i].forms.map(\.pattern)
      guard budget.spend(on: paths) else { break }
      let mayMatch = paths.contains { path in
        patterns.contains { !budget.spend(steps: 8) || PathPattern.mayOverlap($0, path, &budget) }
      }
      if !mayMatch { unmatched.append(blocks[i].extent.tasks) }
    }
    guard budget.spend(steps: 32 * min(rows.count, unmatched.taskCount)) else { return [range] }
    let others = ClusterState.rows(of: unmatched, in: rows).map { TaskRange(first: $0.task, count: 1) }
    return [range].subtracting(unmatched.subtracting(others))
  }
}

extension [TaskRange] {
  fileprivate func overlapping(_ range: TaskRange) -> ArraySlice<TaskRange> {
    let start = partitioningIndex { $0.end > range.first }
    return self[start..<self[start...].partitioningIndex { $0.first >= range.end }]
  }
}
