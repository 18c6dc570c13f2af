import ReeveModel

/// Arrays that limit how many of their tasks are active at once, with the tasks that wait for that.
struct ArrayThrottle: Sendable {
  private var arrays: [ArrayKey: ThrottledArray] = [:]

  struct ArrayKey: Hashable, Sendable {
    var job: JobNumber
    var array: Int
  }

  private struct ThrottledArray: Sendable {
    /// Tasks that count towards the limit, because they are in `ReadyQueue` or have an attempt.
    var countedTasks: Set<TaskNumber> = []
    var waiting = ReadyTasks()
  }

  var isEmpty: Bool { arrays.isEmpty }

  /// Adds waiting tasks of an array.
  mutating func add(_ run: ReadyTaskRange, of key: ArrayKey) {
    dropWaiting([TaskRange(first: run.first, count: run.count)], of: key)
    arrays[key, default: ThrottledArray()].waiting.push(run)
  }

  /// Up to this number, `admit` skips outdated tasks faster than a search finds them.
  private static let skippedMax = 1_000

  private mutating func dropWaiting(_ runs: [TaskRange], of key: ArrayKey) {
    if runs.taskCount > Self.skippedMax { _ = arrays[key]?.waiting.remove(runs) }
  }

  /// Removes waiting tasks of a job that will be added again.
  mutating func dropWaiting(_ runs: [TaskRange], of job: JobNumber) {
    for key in arrays.keys where key.job == job { _ = arrays[key]?.waiting.remove(runs) }
  }

  /// Counts a task towards the limit of its array.
  mutating func countTask(_ task: TaskNumber, of key: ArrayKey) {
    arrays[key, default: ThrottledArray()].countedTasks.insert(task)
  }

  /// Tasks of a range that count towards the limit, sorted.
  func countedTasks(_ run: ReadyTaskRange, of key: ArrayKey) -> [TaskNumber] {
    guard let admittedTasks = arrays[key]?.countedTasks, !admittedTasks.isEmpty else { return [] }
    let numbers = run.first.rawValue..<run.first.rawValue + UInt64(run.count)
    return admittedTasks.count < run.count
      ? admittedTasks.filter { numbers.contains($0.rawValue) }.sorted()
      : numbers.map { TaskNumber($0) }.filter(admittedTasks.contains)
  }

  func isCounted(_ task: TaskNumber, of key: ArrayKey) -> Bool {
    arrays[key]?.countedTasks.contains(task) ?? false
  }

  /// Stops counting a task towards the limit, because it has ended or is held.
  mutating func stopCounting(_ task: TaskNumber, of key: ArrayKey) { arrays[key]?.countedTasks.remove(task) }

  /// Removes tasks that have ended or are held. The ranges must be distinct.
  mutating func remove(_ runs: [TaskRange], of key: ArrayKey) {
    dropWaiting(runs, of: key)
    for run in runs {
      let range = ReadyTaskRange(rank: 0, first: run.first, count: run.count, job: key.job)
      for task in countedTasks(range, of: key) { stopCounting(task, of: key) }
    }
  }

  /// Takes waiting tasks of an array until its limit is reached.
  /// - Parameters:
  ///   - key: array of the tasks.
  ///   - limit: maximum number of tasks in the queue or with an attempt.
  ///   - isReady: whether a task is still ready, with the same rank.
  /// - Returns: The tasks, each as a range of its own.
  mutating func admit(_ key: ArrayKey, limit: Int, isReady: (TaskNumber, ReadyTaskRange) -> Bool)
    -> [ReadyTaskRange]
  {
    var admitted: [ReadyTaskRange] = []
    while let count = arrays[key]?.countedTasks.count, count < limit,
      let run = arrays[key]?.waiting.pop(1, before: nil)
    {
      guard isReady(run.first, run), arrays[key]?.countedTasks.insert(run.first).inserted == true else {
        continue
      }
      admitted.append(run)
    }
    return admitted
  }

  /// Removes an array whose tasks have all ended.
  mutating func forget(_ key: ArrayKey) { arrays[key] = nil }

  mutating func keep(only jobs: JobTable) { arrays = arrays.filter { jobs.has($0.key.job) } }

  /// Removes all arrays, so that they can be added again in another order.
  mutating func removeAll() { arrays = [:] }
}

extension ClusterState {
  /// Array of a task. `nil`: the task has none, or the array has no limit for active tasks.
  func arrayKey(of task: TaskNumber, _ job: JobNumber) -> ArrayThrottle.ArrayKey? {
    guard !jobs[job].spec.arrays.isEmpty else { return nil }
    return jobs[job].layout.array(at: jobs[job].taskIndex(task)).flatMap { limitKey(of: $0, in: job) }
  }

  func limitKey(of array: Int, in job: JobNumber) -> ArrayThrottle.ArrayKey? {
    jobs[job].spec.arrays[array].parallel > 0 ? ArrayThrottle.ArrayKey(job: job, array: array) : nil
  }
}
