import ReeveModel

/// The templates of resized tasks. Tasks with the same template and the same change share one.
struct ResizedTemplates: Equatable, Sendable {
  /// In the order of their numbers.
  private(set) var rows: [ResizedTemplate] = []
  private(set) var numbers: [ResourceChange: [TemplateNumber: TemplateNumber]] = [:]

  mutating func add(_ template: ResizedTemplate) {
    rows.append(template)
    numbers[template.change, default: [:]][template.base] = template.number
  }

  /// Adds templates with earlier numbers.
  mutating func insert(_ templates: [ResizedTemplate]) {
    for template in templates { add(template) }
    rows.sort { $0.number < $1.number }
  }
}

// Templates never change, because racks and nodes keep copies. A resized task gets another one.
extension ClusterState {
  func kind(of template: TemplateNumber) -> TaskKind { kinds[template.index] }

  /// A job with more entries was generated. Its commands run once each, so only their common mean is useful.
  private static let distinctEntriesMax = 64

  /// The narrower kind for forecasts, if a task adds arguments or a shell command to its template.
  func kindWithArguments(of task: TaskNumber, in job: JobNumber, _ template: TemplateNumber) -> TaskKind? {
    guard !jobs[job].spec.arguments.strings.isEmpty, jobs[job].framework == .batch else { return nil }
    let entry = jobs[job].layout.entry(at: jobs[job].taskIndex(task))
    guard
      jobs[job].spec.arguments.count <= Self.distinctEntriesMax
        || jobs[job].layout.indices(ofEntry: entry).count > 1
    else { return nil }
    return kind(of: template).adding(jobs[job].spec.arguments, at: entry)
  }

  /// The template for the next attempt of a task.
  func template(of task: TaskNumber) -> TemplateNumber {
    let job = jobs.job(of: task)
    return jobs.template(at: jobs[job].taskIndex(task), of: job)
  }

  /// Extends the tables that have a row for each template.
  mutating func noteNewTemplates() { noteTemplates(kinds.end..<templates.end) }

  mutating func noteTemplates(_ numbers: some Sequence<Int>) {
    for number in numbers {
      kinds.skip(to: number)
      holdings.skip(to: number)
      kinds.append(computedKind(ofTemplate: number))
      holdings.append(computedHolding(ofTemplate: number))
    }
    kinds.skip(to: templates.end)
    holdings.skip(to: templates.end)
  }

  func computedKind(ofTemplate number: Int) -> TaskKind {
    TaskKind(of: templates[number], in: jobs[jobs.job(of: TemplateNumber(UInt32(number)))].spec)
  }

  func computedHolding(ofTemplate number: Int) -> NodeRegistry.Holding {
    NodeRegistry.Holding(of: templates[number])
  }

  /// Splits tasks into ranges that share a template.
  func pieces(of runs: [TaskRange]) -> [(job: JobNumber, taskIndices: Range<Int>, template: TemplateNumber)] {
    var pieces: [(job: JobNumber, taskIndices: Range<Int>, template: TemplateNumber)] = []
    for (job, ranges) in jobs.taskIndices(of: runs) {
      for var remaining in ranges {
        while let first = remaining.first {
          let end = jobs[job].end(ofTasksLike: first, before: remaining.upperBound)
          pieces.append((job, first..<end, jobs.template(at: first, of: job)))
          remaining = end..<remaining.upperBound
        }
      }
    }
    return pieces
  }

  /// Leaves out the tasks that keep their GPUs, nodes and constraints: they run, or their lost attempt may be resumed.
  /// - Throws: a refusal if no task is left, or if those tasks would miss a change that they could get.
  func unplaced(among tasks: [TaskRange], for change: ResourceChange) throws(Refusal) -> [TaskRange] {
    let placed =
      active.compactMap { $0.value.hasStarted || change.nodes != nil ? $0.key : nil }
      + retryStates.compactMap { $0.value.missing != nil && state(of: $0.key) == .queued ? $0.key : nil }
    let selected = placed.filter(tasks.distinct.hasTask).sorted()
    let others = tasks.subtracting(jobs.ranges(ofSorted: selected))
    if let task = selected.first, others.isEmpty || change.affectsAmounts {
      throw Refusal(
        .conflict,
        field: "task",
        "task \(fullName(of: task)) may be running, so it keeps its GPUs, nodes and constraints",
        hint: others.isEmpty
          ? "name a waiting task, or cancel it and use `reeve retry --cancelled` with the same options"
          : "change these for the waiting tasks first, and the rest in a second command"
      )
    }
    return others
  }

  mutating func resize(_ runs: [TaskRange], by change: ResourceChange) {
    for (job, taskIndices, base) in pieces(of: runs) {
      let number = resizedTemplates.numbers[change]?[base] ?? nextTemplate
      if number == nextTemplate {
        let row = ResizedTemplate(number: number, base: base, change: change)
        templates.append(templates[base.index].resized(by: change))
        resizedTemplates.add(row)
        jobs.add(row, bytes: templates[row.number.index].resizedBytes)
      }
      jobs[job].resized.set([taskIndices], to: number)
    }
    noteNewTemplates()
  }
}
