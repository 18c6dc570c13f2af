package import ReeveModel

// Selection of tasks by users.
extension ClusterState {
  /// Finds the tasks that a selector matches, sorted by number. Each range belongs to one job.
  package func select(_ selector: TaskSelector) -> Result<[TaskRange], Refusal> {
    var names = EntryFinder()
    return select(selector, &names)
  }

  /// Finds the tasks of many selectors, for a caller that examines each task. Unknown names are left out.
  package func select(each selectors: Set<TaskSelector>) throws(Refusal) -> [TaskSelector: [TaskRange]] {
    var names = EntryFinder()
    var found = [TaskSelector: [TaskRange]]()
    for selector in selectors {
      guard !names.budget.isExhausted else { throw Refusal.tooManySelectors }
      found[selector] = try? select(selector, &names).get()
      // Parts of an array can overlap.
      if selector.task != nil { names.budget.spend(steps: 4 * (found[selector]?.taskCount ?? 0)) }
    }
    return found
  }

  /// Finds the tasks for one of many selectors. `names` caches name lookups for all of them.
  func select(_ selector: TaskSelector, _ names: inout EntryFinder) -> Result<[TaskRange], Refusal> {
    do throws(Refusal) {
      guard !names.budget.isExhausted else { throw Refusal.tooManySelectors }
      let parts: [(job: JobNumber, taskIndices: [Range<Int>])] =
        selector.job.isEmpty
        ? jobs.jobs.map { ($0.number, [0..<$0.count]) } : try taskIndices(of: selector, &names)
      var runs: [TaskRange] = []
      for (job, ranges) in parts {
        names.budget.spend(items: ranges.count)
        guard
          selector.user == nil || selector.user == jobs[jobs[job].head].spec.user
        else { continue }
        if selector.label != nil { names.budget.spend(steps: 16 * jobs[job].spec.entryCount) }
        if selector.state != nil { names.budget.spend(steps: ranges.reduce(0) { $0 + $1.count } / 4) }
        runs += narrow(ranges, of: job, by: selector)
      }
      names.budget.spend(items: runs.count)
      return .success(runs)
    } catch { return .failure(error) }
  }

  /// Adds matching tasks to a page, starting after the last task of the previous page.
  func select(_ selector: TaskSelector, onto page: inout TaskPage) throws(Refusal) {
    guard selector.job.isEmpty else {
      var names = EntryFinder()
      for (job, indexRanges) in try taskIndices(of: selector, &names) {
        select(indexRanges, of: job, by: selector, onto: &page)
        if page.next != 0 { return }
      }
      return
    }
    for i in jobs.index(after: TaskNumber(page.last))..<jobs.jobs.count {
      let job = jobs.jobs[i].number
      select([0..<jobs[job].count], of: job, by: selector, onto: &page)
      if page.next != 0 { return }
    }
  }

  /// Adds matching tasks with an attempt on a node. Only active attempts are searched, because they are few.
  func select(_ selector: TaskSelector, on node: String, onto page: inout TaskPage) throws(Refusal) {
    guard let number = registry.node(named: node) else {
      throw Refusal(
        .notFound,
        field: "node",
        "node \(node.quoted) not found",
        hint: "list all nodes with `reeve nodes`"
      )
    }
    let selected: [TaskRange]? =
      try selector.job.isEmpty
      ? nil
      : taskIndices(of: selector).flatMap { job, ranges in ranges.map { jobs[job].run($0) } }
    let attemptsOnNode = attemptsOnNodes.filter { [last = page.last] task, attempt in
      task.rawValue > last && attempt.node == number
    }
    for task in attemptsOnNode.map(\.task).sorted() {
      let job = jobs.job(of: task)
      let taskRange = TaskRange(first: task, count: 1)
      let taskIndices = jobs[job].taskIndices(taskRange)
      if selected?.hasTask(task) == false { continue }
      guard page.scansLeft > 0 else { return page.cut() }
      page.addTasks(narrow([taskIndices], of: job, by: selector), of: taskRange, scanned: 1)
    }
  }

  private func taskIndices(of selector: TaskSelector) throws(Refusal) -> [(
    job: JobNumber, taskIndices: [Range<Int>]
  )] {
    var names = EntryFinder()
    return try taskIndices(of: selector, &names)
  }

  private func select(
    _ indexRanges: [Range<Int>],
    of job: JobNumber,
    by selector: TaskSelector,
    onto page: inout TaskPage
  ) {
    let first = Int(jobs[job].firstTask.rawValue)
    for range in indexRanges {
      while true {
        let start = max(range.lowerBound, Int(page.last) + 1 - first)
        guard start < range.upperBound else { break }
        guard page.scansLeft > 0 else { return page.cut() }
        if hasNothing(job, of: selector) {
          return page.pass(over: jobs[job].run(0..<jobs[job].count))
        }
        // Checking states is cheap, so more tasks are checked at once without a label.
        let (reach, cost) = selector.label == nil ? (Self.statesMax, 32) : (page.scansLeft, 1)
        let part = start..<min(range.upperBound, start + reach)
        let selectedRanges = narrow([part], of: job, by: selector)
        page.addTasks(
          selectedRanges,
          of: jobs[job].run(part),
          scanned: 1 + selectedRanges.count + part.count / cost
        )
      }
    }
  }

  /// Finds the parts of a job that a selector names. States and labels aren't checked yet.
  private func taskIndices(
    of selector: TaskSelector,
    _ names: inout EntryFinder
  ) throws(Refusal) -> [(job: JobNumber, taskIndices: [Range<Int>])] {
    if let head = jobs[JobID(selector.job)] {
      if let task = selector.task { return [try taskIndices(ofTask: task, in: head, &names)] }
      return jobs.parts(of: head).map { ($0, [0..<jobs[$0].count]) }
    }
    if selector.task == nil, let indexed = TaskSelector.indexed(selector.job),
      let head = jobs[JobID(indexed.name)]
    {
      names.budget.spend(items: jobs.parts(of: head).count)
      guard indexed.followsSlurm, jobs[head].hasSeveralEntries else {
        return [try taskIndices(indexed.ranges, ofOnlyArrayIn: head)]
      }
      guard names.budget.spend(steps: jobs.parts(of: head).count * indexed.ranges.count) else {
        throw Refusal(tooMany: "indices", field: "job", hint: "name fewer at once")
      }
      let tasks = jobs.tasks(at: indexed.ranges, in: head)
      if !tasks.isEmpty { return tasks.map { ($0.job, Self.merged($0.taskIndices)) } }
    }
    if selector.task == nil, let (part, taskIndex) = jobs.task(numbered: JobID(selector.job)) {
      return [(part, [taskIndex..<taskIndex + 1])]
    }
    throw noJob(selector.job)
  }

  private func taskIndices(
    ofTask name: String,
    in head: JobNumber,
    _ names: inout EntryFinder
  ) throws(Refusal) -> (JobNumber, [Range<Int>]) {
    if let entryLocation = names.find(name, in: head, of: jobs) {
      return (
        entryLocation.part,
        [jobs[entryLocation.part].layout.indices(ofEntry: entryLocation.entry)]
      )
    }
    if let indexed = TaskSelector.indexed(name),
      let entryLocation = names.find(indexed.name, in: head, of: jobs),
      let array = jobs[entryLocation.part].layout.array(ofEntry: entryLocation.entry)
    {
      return (entryLocation.part, try taskIndices(indexed.ranges, of: array, in: entryLocation.part))
    }
    throw Refusal(
      .notFound,
      field: "task",
      "task \"\(name)\" not found in job \"\(jobs[head].spec.id)\"",
      hint: "list its tasks with `reeve ps \(fullName(ofJob: head))`"
    )
  }

  private func taskIndices(_ ranges: [ClosedRange<UInt32>], ofOnlyArrayIn head: JobNumber) throws(Refusal)
    -> (
      JobNumber, [Range<Int>]
    )
  {
    let arrays = jobs.arrays(of: head)
    guard arrays.count == 1 else {
      let id = fullName(ofJob: head)
      throw Refusal(
        .notFound,
        field: "task",
        arrays.isEmpty
          ? "job \"\(id)\" has no array"
          : "job \"\(id)\" has several arrays",
        hint: arrays.isEmpty ? "name a task as \(id)/TASK" : "name a task as \(id)/ARRAY.INDEX"
      )
    }
    return (arrays[0].part, try taskIndices(ranges, of: arrays[0].array, in: arrays[0].part))
  }

  private func taskIndices(
    _ ranges: [ClosedRange<UInt32>],
    of array: Int,
    in number: JobNumber
  ) throws(Refusal) -> [Range<Int>] {
    let start = jobs[number].layout.arrays[array].start
    var selectedIndices: [Range<Int>] = []
    for range in ranges {
      let elements = jobs[number].spec.arrays[array].elements(within: range)
      guard !elements.isEmpty else {
        let indices = range.count == 1 ? "\(range.lowerBound)" : "\(range.lowerBound)-\(range.upperBound)"
        throw Refusal(
          .notFound,
          field: "task",
          "index \(indices) not found in job \"\(jobs[number].spec.id)\"",
          hint: "list its tasks with `reeve ps \(fullName(ofJob: number))`"
        )
      }
      selectedIndices.append(start + elements.lowerBound..<start + elements.upperBound)
    }
    return Self.merged(selectedIndices)
  }

  /// Sorts ranges and joins those that overlap or touch.
  private static func merged(_ ranges: [Range<Int>]) -> [Range<Int>] {
    var merged: [Range<Int>] = []
    for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) {
      if let last = merged.last, range.lowerBound <= last.upperBound {
        merged[merged.count - 1] = last.lowerBound..<max(last.upperBound, range.upperBound)
      } else {
        merged.append(range)
      }
    }
    return merged
  }

  private func narrow(_ indexRanges: [Range<Int>], of job: JobNumber, by selector: TaskSelector)
    -> [TaskRange]
  {
    if hasNothing(job, of: selector) { return [] }
    var runs: [TaskRange] = []
    for range in indexRanges where !range.isEmpty {
      for run in labelled(range, of: job, selector.label) {
        guard let state = selector.state else {
          runs.append(jobs[job].run(run), joining: true)
          continue
        }
        runs += jobs[job].runs(in: run) { taskState, _ in taskState.shown == state }
      }
    }
    return runs
  }

  /// Whether the user or the labels of a job rule out all its tasks.
  private func hasNothing(_ number: JobNumber, of selector: TaskSelector) -> Bool {
    let head = jobs[number].head
    if let user = selector.user, user != jobs[head].spec.user { return true }
    guard let label = selector.label, !jobs[head].spec.labels.contains(label) else {
      return false
    }
    let templates = jobs[number].spec.templates
    // With more templates, tasks are checked one by one. A page limits their number.
    return templates.count <= Self.templatesMax && !templates.contains { $0.labels.contains(label) }
  }

  private static let templatesMax = 1_000
  private static let statesMax = 50_000

  /// Finds tasks with a label of their own or of their job. All tasks of an entry have the same labels.
  private func labelled(
    _ range: Range<Int>,
    of number: JobNumber,
    _ label: TaskTemplate.Variable?
  ) -> [Range<Int>] {
    guard let label, !jobs[jobs[number].head].spec.labels.contains(label) else {
      return [range]
    }
    let job = jobs[number]
    var labelledRanges: [Range<Int>] = []
    // The last result is reused, because neighbouring tasks mostly share a template.
    var template = UInt32.max
    var hasLabel = false
    var taskIndex = range.lowerBound
    while taskIndex < range.upperBound {
      let entry = job.layout.entry(at: taskIndex)
      let end = min(job.layout.indices(ofEntry: entry).upperBound, range.upperBound)
      defer { taskIndex = end }
      let templateIndex = job.spec.taskTemplates[entry]
      if templateIndex != template {
        template = templateIndex
        hasLabel = job.spec.templates[Int(templateIndex)].labels.contains(label)
      }
      guard hasLabel else { continue }
      if let last = labelledRanges.last, last.upperBound == taskIndex {
        labelledRanges[labelledRanges.count - 1] = last.lowerBound..<end
      } else {
        labelledRanges.append(taskIndex..<end)
      }
    }
    return labelledRanges
  }

  func noMatchingTasks(_ selector: TaskSelector) -> Refusal {
    var narrowed: [String] = []
    if let state = selector.state { narrowed.append("is \(state)") }
    if let label = selector.label { narrowed.append("has the label \(label.name)=\(label.value)") }
    if let user = selector.user { narrowed.append("belongs to the user \(user)") }
    if narrowed.isEmpty {
      return Refusal(.notFound, field: "task", "\(selector.description.quoted) has no tasks")
    }
    let jobSuffix = selector.job.isEmpty ? "" : " of \(selector.description.quoted)"
    return Refusal(
      .notFound,
      field: "task",
      "no task\(jobSuffix) \(narrowed.joined(separator: " and "))",
      hint: "list the jobs with `reeve ps`"
    )
  }

  func severalTasks(_ selector: TaskSelector, _ runs: [TaskRange]) -> Refusal {
    guard let first = runs.first, let job = jobs.number(of: first.first) else {
      return Refusal(
        .notFound,
        field: "task",
        "no task matches \(selector.description.quoted)",
        hint: "list the jobs with `reeve ps`"
      )
    }
    let isWholeJob = selector.isWholeJob && jobs[JobID(selector.job)] != nil
    let count = isWholeJob ? jobs.counts(of: jobs[job].head).total : runs.taskCount
    return Refusal(
      .invalid,
      field: "task",
      "\(selector.description.quoted) selects \(count) tasks",
      hint: "name one, such as \(fullName(of: first.first)), or list them with `reeve "
        + "ps \(fullName(ofJob: job))`"
    )
  }

  func noJob(_ id: String) -> Refusal {
    Refusal(
      .notFound,
      field: "job",
      "job \(id.quoted) not found",
      hint: jobs.arrayHint(for: id) ?? "list all jobs with `reeve ps --all`"
    )
  }
}
