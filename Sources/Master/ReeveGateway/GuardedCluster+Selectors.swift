import ReeveModel

extension GuardedCluster {
  /// The core resolves all selectors of a command in one turn, and a search can visit all tasks.
  private static let searchesMax = 64

  /// Removes duplicates, and limits the selectors that make the core search the same tasks repeatedly.
  ///
  /// A selector without a job searches all jobs. One with a filter searches the tasks that it names. The first
  /// filter for each name isn't counted, so that one filter can apply to many jobs or tasks.
  static func bounded(_ selectors: [TaskSelector]) throws(Refusal) -> [TaskSelector] {
    guard selectors.count > 1 else { return selectors }
    var seenSelectors = Set<TaskSelector>(minimumCapacity: selectors.count)
    let distinct = selectors.filter { seenSelectors.insert($0).inserted }
    var searched: Set<TaskSelector> = []
    let searches = distinct.count { selector in
      if selector.job.isEmpty { return true }
      guard selector.state != nil || selector.label != nil || selector.user != nil else { return false }
      let name = TaskSelector(job: withoutRanges(selector.job), task: selector.task.map(withoutRanges))
      return !searched.insert(name).inserted
    }
    guard searches <= searchesMax else {
      throw Refusal(
        .tooLarge,
        field: "what",
        "\(searches) selectors search by state, label or user, but the limit is \(searchesMax)",
        hint: "split them into several requests, or name the jobs or tasks without a filter"
      )
    }
    return distinct
  }

  /// Ranges of one array can overlap, so they count as one name. A single index is a name of its own.
  private static func withoutRanges(_ name: String) -> String {
    guard let indexed = TaskSelector.indexed(name), indexed.ranges.count > 1 || indexed.ranges[0].count > 1
    else { return name }
    return indexed.name
  }
}
