package import ReeveModel

/// Checks a journal in one pass, even if it has millions of tasks. `ReferenceLedger` would be too large for
/// that.
///
/// A task has one attempt at a time, and one end per series, which is that of the last attempt. An attempt is
/// assigned once and starts once. Before that, the task's dependencies within its job have ended.
package struct RecordAudit: Sendable {
  /// Tasks that were submitted together.
  private struct AuditedPart: Sendable {
    let spec: JobSpec
    let layout: TaskLayout
    /// The index of the first task in `tasks`.
    let first: Int
    var ended = TaskCounts()
  }

  private struct AuditedTask: Sendable {
    /// The last attempt that the task got.
    var attempt = AttemptID.none
    /// The state of the task. Blocked tasks are `queued`, too.
    var state = TaskState.queued
    /// Whether the task has ended in any series. Dependents that were ready stay so in a new series.
    var hasEnded = false

    mutating func end(as state: TaskState) {
      self.state = state
      hasEnded = true
    }
  }

  private var parts: [AuditedPart] = []
  private var partsOf: [JobID: [Int]] = [:]
  private var tasks: [AuditedTask] = []
  /// Where the numbers of tasks jump, because a term has followed a torn end. `offset` leads to the index.
  private var gaps = [(first: TaskNumber(0), offset: 1)]
  private var term = Term(0)
  private var maySkipNumbers = false
  private var highest = AttemptID.none
  /// The first problems, as sentences.
  package private(set) var findings: [String] = []
  private static let findingsMax = 10

  package init() {}

  package var taskCount: Int { tasks.count }

  /// Checks the next entry of the journal. The first call needs the first entry.
  package mutating func checkEntry(_ entry: JournalEntry) {
    switch entry {
    case .termBegan(let next):
      maySkipNumbers = maySkipNumbers || next.rawValue > term.rawValue + 1
      term = next
    case .jobSubmitted(let job): add(job)
    case .assigned(_, let first, let numbers):
      if first <= highest { reportViolation("attempt \(first) is given after \(highest)") }
      for (offset, number) in numbers.enumerated() { assign(first.advanced(by: offset), to: number) }
      highest = max(highest, first.advanced(by: numbers.count - 1))
    case .gangAssigned(let task, let first, let nodes):
      if first <= highest { reportViolation("attempt \(first) is given after \(highest)") }
      assign(first, to: task)
      highest = max(highest, first.advanced(by: nodes.count - 1))
    case .started(let starts): for start in starts { move(start.attempt, of: start.task, to: .running) }
    case .resumed(let starts): for start in starts { resume(start.attempt, of: start.task) }
    case .returned(let attempts), .lost(let attempts, _):
      for name in attempts { move(name.attempt, of: name.task, to: .queued) }
    case .retried(let ends): for end in ends { move(end.attempt, of: end.task, to: .queued) }
    case .ended(let ends): for end in ends { move(end.attempt, of: end.task, to: end.reason.outcome) }
    case .calledOff(let runs, let reason, _): for run in runs { endUnstarted(run, as: reason.outcome) }
    case .seriesBegan(let runs): for run in runs { beginSeries(run) }
    default: break
    }
  }

  /// Compares the journal of a cluster at rest with the answers that clients got.
  /// - Parameters:
  ///   - acknowledged: the number of acknowledged tasks of each job.
  ///   - shown: the last progress that was shown of these jobs.
  package mutating func close(acknowledged: [JobID: Int], shown: [(id: JobID, counts: TaskCounts)]) {
    for i in tasks.indices where !tasks[i].state.isTerminal {
      reportViolation(
        "\(name(of: i)) has not ended: it is \(tasks[i].state), and had attempt \(tasks[i].attempt)"
      )
    }
    for (id, count) in acknowledged {
      let earlierTaskCount = (partsOf[id] ?? []).reduce(0) { $0 + parts[$1].layout.count }
      if earlierTaskCount != count {
        reportViolation(
          "of job \(id) \(count) tasks were acknowledged, and \(earlierTaskCount) are on record"
        )
      }
    }
    let shownIDs = Set(shown.map(\.id))
    for id in acknowledged.keys where !shownIDs.contains(id) {
      reportViolation("job \(id) was acknowledged, and is not shown")
    }
    for job in shown {
      var counts = TaskCounts()
      for part in partsOf[job.id] ?? [] { counts += parts[part].ended }
      if counts != job.counts {
        reportViolation(
          "job \(job.id) is shown with \(Self.text(job.counts)); on record are \(Self.text(counts))"
        )
      }
    }
  }

  private static func text(_ counts: TaskCounts) -> String {
    let countTexts = TaskState.allCases.filter { counts[$0] > 0 }.map { "\(counts[$0]) \($0)" }
    return countTexts.isEmpty ? "no tasks" : countTexts.joined(separator: ", ")
  }

  // MARK: Journal entries

  private mutating func add(_ job: SubmittedJob) {
    if exchange(&maySkipNumbers, with: false), position(of: job.firstTask) > tasks.count {
      gaps.append((job.firstTask, job.firstTask.index - tasks.count))
    }
    if position(of: job.firstTask) != tasks.count {
      reportViolation("job \(job.spec.id) begins with task \(job.firstTask), after \(tasks.count)")
    }
    partsOf[job.spec.id, default: []].append(parts.count)
    parts.append(AuditedPart(spec: job.spec, layout: TaskLayout(of: job.spec), first: tasks.count))
    tasks.append(contentsOf: repeatElement(AuditedTask(), count: parts[parts.count - 1].layout.count))
  }

  private mutating func assign(_ attempt: AttemptID, to number: TaskNumber) {
    guard let i = index(of: number) else { return }
    if tasks[i].state != .queued {
      reportViolation(
        "\(name(of: i)) gets attempt \(attempt) while it is \(tasks[i].state) with \(tasks[i].attempt)"
      )
    }
    if let openDependency = firstOpenDependency(of: i) {
      reportViolation("\(name(of: i)) gets attempt \(attempt) before \(name(of: openDependency)) has ended")
    }
    tasks[i].attempt = attempt
    tasks[i].state = .assigned
  }

  private func firstOpenDependency(of taskIndex: Int) -> Int? {
    let part = parts[part(of: taskIndex)]
    guard !part.spec.dependencies.isEmpty else { return nil }
    let entry = part.layout.entry(at: taskIndex - part.first)
    for edge in part.spec.dependencyRange(entry) {
      var indices = part.layout.indices(ofEntry: Int(part.spec.dependencies[edge]))
      if part.spec.dependencyKind(edge).isEach {
        let elementOffset =
          indices.lowerBound + taskIndex - part.first - part.layout.indices(ofEntry: entry).lowerBound
        indices = elementOffset..<elementOffset + 1
      }
      if let unfinishedIndex = indices.first(where: { !tasks[part.first + $0].hasEnded }) {
        return part.first + unfinishedIndex
      }
    }
    return nil
  }

  private mutating func move(_ attempt: AttemptID, of number: TaskNumber, to state: TaskState) {
    guard let i = index(of: number) else { return }
    let task = tasks[i]
    guard task.attempt == attempt, task.state.hasAttempt, task.state != state else {
      return reportViolation(
        "attempt \(attempt) of \(name(of: i)) becomes \(state); the task was \(task.state) with \(task.attempt)"
      )
    }
    guard state.isTerminal else { return tasks[i].state = state }
    tasks[i].end(as: state)
    parts[part(of: i)].ended[state] += 1
  }

  /// Resumes an attempt whose lost node has returned. The task must have no other attempt.
  private mutating func resume(_ attempt: AttemptID, of number: TaskNumber) {
    guard let i = index(of: number) else { return }
    guard tasks[i].state == .queued, attempt <= tasks[i].attempt else {
      return reportViolation(
        "attempt \(attempt) of \(name(of: i)) is resumed; the task was \(tasks[i].state) with \(tasks[i].attempt)"
      )
    }
    tasks[i].attempt = attempt
    tasks[i].state = .running
  }

  private mutating func endUnstarted(_ run: TaskRange, as state: TaskState) {
    for number in run.first.rawValue..<run.end.rawValue {
      guard let i = index(of: TaskNumber(number)) else { return }
      if tasks[i].state != .queued {
        reportViolation("\(name(of: i)) is called off while it is \(tasks[i].state) with \(tasks[i].attempt)")
      }
      tasks[i].end(as: state)
      parts[part(of: i)].ended[state] += 1
    }
  }

  private mutating func beginSeries(_ run: TaskRange) {
    for number in run.first.rawValue..<run.end.rawValue {
      guard let i = index(of: TaskNumber(number)) else { return }
      if tasks[i].state.isTerminal { parts[part(of: i)].ended[tasks[i].state] -= 1 }
      tasks[i].state = .queued
    }
  }

  // MARK: Names

  private func position(of number: TaskNumber) -> Int {
    number.index - (gaps.last { $0.first <= number }?.offset ?? 1)
  }

  private mutating func index(of number: TaskNumber) -> Int? {
    if tasks.indices.contains(position(of: number)) { return position(of: number) }
    reportViolation("task \(number) is spoken of, and was never submitted")
    return nil
  }

  private func part(of taskIndex: Int) -> Int { parts.partitioningIndex { $0.first > taskIndex } - 1 }

  private func name(of taskIndex: Int) -> String {
    let part = parts[part(of: taskIndex)]
    return "\(part.spec.id)/\(part.spec.taskName(at: taskIndex - part.first, part.layout))"
  }

  private mutating func reportViolation(_ violation: String) {
    if findings.count < Self.findingsMax { findings.append(violation) }
  }
}
