package import ReeveModel

/// Job with its dependency graph and the states of its tasks. In an open job, each addition is a `Job` of its
/// own.
///
/// Tasks are identified by their index in the job. An array is one entry, and each of its tasks takes half a
/// byte.
package struct Job: Equatable, Sendable {
  package let number: JobNumber
  /// First part of an open job, which represents the whole job. Other jobs are their own head.
  package let head: JobNumber
  /// Framework that owns the tasks.
  package let framework: FrameworkNumber
  package internal(set) var spec: JobSpec
  package let layout: TaskLayout
  package let firstTask: TaskNumber
  /// The number of tasks in the earlier parts of the job.
  package let position: Int
  package let firstTemplate: TemplateNumber
  package let submitted: WallTime
  package internal(set) var externalTargets: [ExternalTarget]
  /// Constraints for all tasks of the job, in addition to their own.
  let constraints: [AttributeConstraint]
  /// Whether the time limits of its tasks are constraints.
  let needsTimeLeft: Bool
  /// The term of the submission.
  let term: Term
  /// The number that users see. An addition to an open job takes none, and has the last one before it.
  package let serial: UInt64
  /// See `JobSpec.numbersTasks`.
  package let numbersTasks: Bool
  let isForSlurm: Bool
  /// Whether the kind of a dependency `isReevaluated`. `unmet` doesn't count those.
  private(set) var hasReevaluatedEdges = false
  /// The latest end of a task since the last retry by a user. Ends from several nodes arrive in any order.
  var latestEndTime = WallTime.none
  package var ended: WallTime { counts.unfinished == 0 ? latestEndTime : .none }
  /// The first free attempt when the whole job last ended. Only its first part has it.
  var attemptAfterEnd = AttemptID.none
  package private(set) var counts = TaskCounts()
  package private(set) var states: TaskStates
  /// Number of unmet edges for each entry, without `each` edges. Empty: no task has dependencies.
  package private(set) var unmet: [UInt32] = []
  /// Results of the tasks of each array.
  private var outcomes: [DependencyOutcome]
  /// Priorities that differ from the template's.
  package private(set) var priorities = RunLengthMap<Int32>() {
    didSet { lowestSetPriority = priorities.runs.reduce(.max) { min($0, $1.value) } }
  }
  private var lowestSetPriority = Int32.max
  package private(set) var unstartedEnds = RunLengthMap<UnstartedEnd>()
  /// Templates of tasks with other resources than submitted.
  package internal(set) var resized = RunLengthMap<TemplateNumber>()
  /// Whether ended tasks of this job were retried.
  private(set) var hasRetriedEndedTasks = false
  /// Lowest and highest priority of the templates.
  private let templatePriorities: ClosedRange<Int32>
  /// Number of tasks that failed because of a dependency.
  private(set) var dependencyFailures = 0
  package var lastEnd = LastEnd() {
    didSet { if lastEnd.reason != .none { reasons.formUnion(FailureReasons(lastEnd.reason)) } }
  }
  /// The reasons for which tasks have ended, in any series.
  package private(set) var reasons: FailureReasons = []
  /// Ended attempts with inputs. The first part of an open job counts for all parts.
  package var locality = LocalityCounts()
  /// All ended attempts. The first part of an open job counts for all parts.
  package var usage = UsageSum()
  /// Attempts that were lost or evicted, and whose task was queued again. The first part counts for all.
  package var requeues: UInt32 = 0
  private let graph: Dependents
  /// The `each` dependencies of arrays, by entry.
  private var eachDependencies: [Int: [EachDependency]] = [:]
  /// References of entries to the outputs of other tasks.
  private(set) var references: OutputReferences
  /// The memory of this part without its values, retries and resized templates.
  private(set) var definitionBytes = 0
  /// Whether a launch can take much work, so that the `LaunchPacer` must count each one.
  let isPaced: Bool
  /// See `JobSpec.inputSets`.
  let inputSets: [String]

  /// Creates a job whose tasks are queued, or blocked if it has dependencies.
  ///
  /// `ClusterState` then queues the blocked tasks that are ready.
  init(_ job: SubmittedJob, head: JobNumber, framework: FrameworkNumber = .batch) {
    number = job.number
    self.head = head
    self.framework = framework
    spec = job.spec
    layout = TaskLayout(of: job.spec)
    firstTask = job.firstTask
    position = job.position
    firstTemplate = job.firstTemplate
    submitted = job.submitted
    externalTargets = job.externalTargets
    constraints = job.constraints
    needsTimeLeft = job.needsTimeLeft
    term = job.term
    serial = job.serial
    numbersTasks = job.spec.numbersTasks
    isForSlurm = job.spec.isForSlurm
    graph = Dependents(of: job.spec)
    references = OutputReferences(ofAccepted: job.spec)
    let sets = job.spec.inputSets
    inputSets = sets
    isPaced =
      !references.isEmpty || !sets.isEmpty && job.spec.hasCostlyProducers
      || LaunchCost.costlySteps(of: job.spec) > 0 || job.spec.hasCostlyPreferences
    let priorities = job.spec.templates.lazy.map(\.priority)
    templatePriorities = (priorities.min() ?? 0)...(priorities.max() ?? 0)
    outcomes = Array(repeating: DependencyOutcome(), count: job.spec.arrays.count)
    let state: TaskState = job.spec.hasDependencies ? .blocked : .queued
    states = TaskStates(state, count: layout.count)
    counts[state] = layout.count
    indexDefinition()
  }

  private mutating func indexDefinition() {
    hasReevaluatedEdges = spec.externalDependencies.contains { $0.kind.isReevaluated }
    eachDependencies = EachDependency.all(of: spec, number, externalTargets, layout)
    definitionBytes = computeDefinitionBytes()
  }

  /// The caller must count the unmet edges again.
  mutating func amend(_ amendment: JobAmendment) {
    amendment.apply(to: &spec)
    externalTargets = amendment.targets
    references = OutputReferences(ofAccepted: spec)
    if !spec.hasDependencies { unmet = [] }
    indexDefinition()
  }

  package var count: Int { layout.count }
  var isOfOpenJob: Bool { spec.isOpen || !spec.addition.isEmpty }
  var isAddition: Bool { head != number }
  var tasks: TaskRange { run(0..<count) }

  package func task(_ taskIndex: Int) -> TaskNumber { TaskNumber(firstTask.rawValue + UInt64(taskIndex)) }
  @inline(__always) package func taskIndex(_ task: TaskNumber) -> Int {
    Int(task.rawValue) - Int(firstTask.rawValue)
  }
  @inline(__always) package func has(_ task: TaskNumber) -> Bool {
    task >= firstTask && taskIndex(task) < layout.count
  }
  func run(_ taskIndices: Range<Int>) -> TaskRange {
    TaskRange(first: task(taskIndices.lowerBound), count: UInt32(taskIndices.count))
  }
  func taskIndices(_ run: TaskRange) -> Range<Int> {
    taskIndex(run.first)..<taskIndex(run.first) + Int(run.count)
  }

  @inline(__always) func template(at taskIndex: Int) -> TemplateNumber {
    if !resized.isEmpty, let template = resized[taskIndex] { return template }
    return TemplateNumber(firstTemplate.rawValue + spec.taskTemplates[layout.entry(at: taskIndex)])
  }

  package func name(at taskIndex: Int) -> String { spec.taskName(at: taskIndex, layout) }
}

// States.
extension Job {
  /// Changes the state of a task.
  /// - Returns: The old state.
  @inline(__always) @discardableResult mutating func move(_ taskIndex: Int, to next: TaskState) -> TaskState {
    let state = states[taskIndex]
    precondition(
      state.canBecome(next),
      "task \(taskIndex) of \(spec.id) cannot go from \(state) to \(next)"
    )
    states[taskIndex] = next
    counts[state] -= 1
    counts[next] += 1
    guard !outcomes.isEmpty, state.isTerminal || next.isTerminal, let array = layout.array(at: taskIndex)
    else {
      return state
    }
    outcomes[array].count(state, -1)
    outcomes[array].count(next, 1)
    return state
  }

  /// Changes the states of some tasks of one entry.
  mutating func move(_ taskIndices: Range<Int>, to next: TaskState) {
    let array = layout.array(at: taskIndices.lowerBound)
    var start = taskIndices.lowerBound
    while start < taskIndices.upperBound {
      let (state, _, run) = states.run(in: start..<taskIndices.upperBound)
      precondition(state.canBecome(next), "tasks \(run) of \(spec.id) cannot go from \(state) to \(next)")
      counts[state] -= run.count
      if let array { outcomes[array].count(state, -run.count) }
      start = run.upperBound
    }
    states.fill(taskIndices, next, keepingHeld: true)
    counts[next] += taskIndices.count
    if let array { outcomes[array].count(next, taskIndices.count) }
  }

  mutating func setHeld(_ isHeld: Bool, _ taskIndices: Range<Int>) { states.setHeld(isHeld, at: taskIndices) }

  /// Compresses the states of an ended job, if all its tasks ended the same way.
  mutating func compact() { states.compact() }

  /// Restores the states from a snapshot.
  /// - Returns: `false` if the snapshot doesn't fit the tasks of this job.
  mutating func restore(_ savedJob: SnapshotJob) -> Bool {
    guard savedJob.states.count == count, let priorities = RunLengthMap(savedJob.priorities, end: count),
      let unstartedEnds = RunLengthMap(savedJob.unstartedEnds, end: count),
      let resized = RunLengthMap(savedJob.resized, end: count)
    else { return false }
    latestEndTime = savedJob.ended
    attemptAfterEnd = savedJob.attemptAfterEnd
    lastEnd = savedJob.lastEnd
    reasons = savedJob.reasons
    locality = savedJob.locality
    usage = savedJob.usage
    requeues = savedJob.requeues
    self.priorities = priorities
    self.unstartedEnds = unstartedEnds
    self.resized = resized
    hasRetriedEndedTasks = savedJob.hasRetriedEndedTasks
    countDependencyFailures()
    states = savedJob.states
    countStates()
    return true
  }

  mutating func completeReusedTasks() {
    for run in spec.files.reused.runs { states.fill(run.indices, .succeeded, keepingHeld: false) }
    countStates()
  }

  /// Counts the states of a new job after they were set.
  private mutating func countStates() {
    counts = TaskCounts()
    forEachRun(in: 0..<count) { state, _, taskIndices in counts[state] += taskIndices.count }
    for (array, taskIndices) in layout.arrays.enumerated() {
      forEachRun(in: taskIndices.start..<taskIndices.end) { outcomes[array].count($0, $2.count) }
    }
  }
}

// Settings that users change.
extension Job {
  func priority(at taskIndex: Int) -> Int32 {
    // `??` would copy the whole job for its right side.
    if !priorities.isEmpty, let priority = priorities[taskIndex] { return priority }
    return spec.templates[Int(spec.taskTemplates[layout.entry(at: taskIndex)])].priority
  }

  /// Whether all tasks have the same priority.
  var hasOnePriority: Bool { priorities.isEmpty && templatePriorities.count == 1 }

  /// Whether tasks of an entry may have a higher priority than their dependencies.
  func mayRaiseOthers(entry: Int) -> Bool {
    !priorities.isEmpty || !spec.outerRange(entry).isEmpty
      || spec.templates[Int(spec.taskTemplates[entry])].priority > templatePriorities.lowerBound
  }

  /// Lower bound for the priorities of some tasks. `taskIndices` must be one task, an entry or the whole job.
  func lowestPriority(in taskIndices: Range<Int>) -> Int32 {
    if taskIndices.count == 1 || hasOnePriority, let first = taskIndices.first { return priority(at: first) }
    return min(templatePriorities.lowerBound, lowestSetPriority)
  }

  mutating func setPriority(_ priority: Int32, _ indexRanges: [Range<Int>]) {
    priorities.set(indexRanges, to: priority)
  }

  mutating func noteUnstartedEnds(_ indexRanges: [Range<Int>], _ end: UnstartedEnd) {
    unstartedEnds.set(indexRanges, to: end)
    if end.reason == .dependencyFailed { dependencyFailures += indexRanges.reduce(0) { $0 + $1.count } }
  }

  /// Blocks ended tasks again, so that they can run in a new series.
  mutating func reopen(_ indexRanges: [Range<Int>]) {
    let layout = layout
    for taskIndices in indexRanges {
      layout.forEachEntry(in: taskIndices) { move($1, to: .blocked) }
    }
    unstartedEnds.set(indexRanges, to: nil)
    countDependencyFailures()
    latestEndTime = .none
    hasRetriedEndedTasks = true
    guard spec.hasFiles else { return }
    spec.files.reused.set(indexRanges, to: nil)
    spec.files.isDeleted = false
  }

  private mutating func countDependencyFailures() {
    dependencyFailures = unstartedEnds.runs.reduce(0) {
      $0 + ($1.value.reason == .dependencyFailed ? Int($1.count) : 0)
    }
  }
}

// Dependency graph.
extension Job {
  /// Entries that wait for an entry.
  func dependents(ofEntry entry: Int) -> Dependents.EntryEdges { graph[entry] }

  var hasDependents: Bool { !graph.isEmpty }

  /// Results of an entry's tasks, and whether all of them have ended.
  private func outcomes(ofEntry entry: Int) -> (DependencyOutcome, isOver: Bool) {
    guard let array = layout.array(ofEntry: entry) else {
      let state = states[layout.indices(ofEntry: entry).lowerBound]
      return (DependencyOutcome(state), state.isTerminal)
    }
    return (outcomes[array], outcomes[array].ended == layout.arrays[array].count)
  }

  func isOver(entry: Int) -> Bool { outcomes(ofEntry: entry).isOver }

  /// Whether an entry as a whole meets a condition.
  func isMet(_ condition: DependencyKind.Condition, byEntry entry: Int) -> Bool {
    let (outcomes, isOver) = outcomes(ofEntry: entry)
    return isOver && outcomes.satisfies(condition)
  }

  /// Reason why an entry can't meet a condition in this series. `.none`: the condition is met or can still be
  /// met.
  func verdict(_ condition: DependencyKind.Condition, byEntry entry: Int) -> FailureReason {
    let (outcomes, isOver) = outcomes(ofEntry: entry)
    return outcomes.verdict(condition, isOver: isOver)
  }

  /// Whether a target meets a condition. `taskIndices` must be one task or a whole entry.
  func isMet(_ condition: DependencyKind.Condition, by taskIndices: Range<Int>) -> Bool {
    guard taskIndices.count == 1 else {
      return isMet(condition, byEntry: layout.entry(at: taskIndices.lowerBound))
    }
    let state = states[taskIndices.lowerBound]
    return state.isTerminal && DependencyOutcome(state).satisfies(condition)
  }

  func verdict(_ condition: DependencyKind.Condition, by taskIndices: Range<Int>) -> FailureReason {
    guard taskIndices.count == 1 else {
      return verdict(condition, byEntry: layout.entry(at: taskIndices.lowerBound))
    }
    let state = states[taskIndices.lowerBound]
    return DependencyOutcome(state).verdict(condition, isOver: state.isTerminal)
  }

  /// Whether all dependencies of an entry are met, except `each` dependencies.
  func isReady(entry: Int) -> Bool { unmet.isEmpty || unmet[entry] == 0 }

  func eachDependencies(ofEntry entry: Int) -> [EachDependency] {
    eachDependencies.isEmpty ? [] : eachDependencies[entry] ?? []
  }

  /// Notes that an edge of an entry is met.
  /// - Returns: Whether it was the last unmet edge.
  mutating func markEdgeMet(_ entry: Int) -> Bool {
    unmet[entry] -= 1
    return unmet[entry] == 0
  }

  /// Notes that a met edge of an entry is unmet again.
  mutating func unmeet(_ entry: Int) { unmet[entry] += 1 }

  /// Counts the unmet edges of each entry from the states of the tasks.
  /// - Parameter externalUnmet: whether each external dependency is unmet. `each` dependencies count as met.
  mutating func recountUnmet(externalUnmet: [Bool]) {
    guard spec.hasDependencies else { return }
    var unmet = [UInt32](repeating: 0, count: spec.entryCount)
    for entry in 0..<spec.entryCount {
      for edge in spec.dependencyRange(entry) {
        let kind = spec.dependencyKind(edge)
        if !kind.isEach, !isMet(kind.condition, byEntry: Int(spec.dependencies[edge])) { unmet[entry] += 1 }
      }
    }
    for (external, isUnmet) in zip(spec.externalDependencies, externalUnmet) where isUnmet {
      unmet[Int(external.entry)] += 1
    }
    self.unmet = unmet
  }
}

extension OutputReferences {
  /// Invalid references were rejected at the submission.
  fileprivate init(ofAccepted spec: JobSpec) {
    self = spec.hasDependencies ? (try? Self(of: spec, isAccepted: true)) ?? Self() : Self()
  }
}
