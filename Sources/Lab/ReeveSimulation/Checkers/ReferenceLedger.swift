import ReeveModel

/// The state that follows from durable entries, computed simply and without the master's own tables.
struct ReferenceLedger: Sendable {
  var jobs: [JobID: LedgerJob] = [:]
  /// The jobs of frameworks, which place their own tasks without a policy.
  private(set) var frameworkJobs: Set<JobID> = []
  var parts: [JobNumber: LedgerPart] = [:]
  /// All tasks in the order of their numbers, which begin at 1.
  var tasks: [LedgerTask] = []
  private(set) var gangs: [TaskNumber: LedgerGang] = [:]
  private(set) var highestAttempt = AttemptID.none
  private(set) var highestTerm = Term(0)
  private(set) var highestGeneration = Generation.none
  private(set) var policy = PolicySetting()
  private(set) var users: [String: UserRecord] = [:]
  /// The nodes that refuse each user, or have lately.
  private(set) var barredNodes: [String: Set<NodeNumber>] = [:]
  /// Whether only priorities count. Simulated operators then give all users the same weight.
  private(set) var hasPlainCriteria = true
  /// The effective priority of each task: its own, or that of the most urgent dependent.
  private(set) var urgencies: [Int32] = []
  private(set) var shapeIndices: [Shape: Int] = [:]
  private(set) var racks = 0
  private(set) var nodes = 0
  /// The simulated time of the current event.
  var now = Instant(microseconds: 0)
  /// The latest wall time that a master put into the journal.
  private(set) var lastWall = WallTime.none
  /// The names of the nodes in the node registry.
  private(set) var nodeNames: [NodeNumber: String] = [:]
  private(set) var nodesWithWindows: Set<NodeNumber> = []
  private(set) var unfinishedCount = 0
  /// Whether nodes can lose files. A dependent task then waits while the node of a dependency is away.
  private var hasUnsyncedFiles = false
  private var taskOf: [AttemptID: Int] = [:]

  func task(_ number: TaskNumber) -> LedgerTask? {
    number.rawValue >= 1 && number.rawValue <= UInt64(tasks.count) ? tasks[number.index - 1] : nil
  }

  func task(of attempt: AttemptID) -> TaskNumber? { taskOf[attempt].map { TaskNumber(UInt64($0)) } }

  /// Whether the attempt is the current one of its task, and hasn't ended.
  func isCurrent(_ attempt: AttemptID) -> Bool {
    guard let number = taskOf[attempt] else { return false }
    if let gang = gangs[TaskNumber(UInt64(number))] {
      return attempt >= gang.first && gang.ends[attempt] == nil
    }
    return tasks[number - 1].attempt == attempt && tasks[number - 1].state.hasAttempt
  }

  func isUnstarted(_ attempt: AttemptID) -> Bool {
    isCurrent(attempt) && taskOf[attempt].map { tasks[$0 - 1].state } == .assigned
  }

  /// Whether the task has ended with this attempt.
  func hasEnded(_ attempt: AttemptID) -> Bool {
    guard let number = taskOf[attempt] else { return false }
    return tasks[number - 1].attempt == attempt && tasks[number - 1].state.isTerminal
  }

  /// The tasks that depend on a task or on its whole job.
  func dependents(of number: Int) -> [Int] {
    tasks[number - 1].dependents + (jobs[tasks[number - 1].job]?.dependents ?? [])
  }

  mutating func updateUrgencies() {
    urgencies = tasks.indices.map { min(tasks[$0].priority, users[tasks[$0].user]?.limits.priority ?? .max) }
    var blockedTasks = tasks.indices.filter { tasks[$0].state == .blocked }
    while let i = blockedTasks.popLast() {
      for edge in tasks[i].edges {
        let targets = edge.wholeJob.flatMap { jobs[$0]?.tasks } ?? edge.targets
        for target in targets.map({ $0 - 1 }) where urgencies[target] < urgencies[i] {
          guard !tasks[target].state.isTerminal else { continue }
          urgencies[target] = urgencies[i]
          if tasks[target].state == .blocked { blockedTasks.append(target) }
        }
      }
    }
  }

  private mutating func index(of shape: Shape) -> Int {
    let index = shapeIndices[shape] ?? shapeIndices.count
    shapeIndices[shape] = index
    return index
  }

  func selector(at index: Int) -> TaskSelector? {
    parts[tasks[index].part].map {
      TaskSelector(job: $0.spec.id, task: $0.spec.taskName(at: index + 1 - $0.firstTask, $0.layout))
    }
  }

  func tasks(in runs: [TaskRange]) -> [TaskNumber] {
    runs.flatMap { run in (run.first.rawValue..<run.end.rawValue).map { TaskNumber($0) } }
  }

  mutating func apply(_ entry: JournalEntry) {
    record(entry)
    for part in parts.values.filter(\.spec.isSingleton).sorted(by: { $0.firstTask < $1.firstTask }) {
      for number in part.tasks { queueIfReady(number) }
    }
  }

  private mutating func record(_ entry: JournalEntry) {
    switch entry {
    case .termBegan(let term): highestTerm = max(highestTerm, term)
    case .jobSubmitted(let job): add(job)
    case .assigned(_, let first, let numbers):
      for (offset, number) in numbers.enumerated() { assign(first.advanced(by: offset), to: number) }
    case .gangAssigned(let task, let first, let nodes):
      gangs[task] = LedgerGang(first: first, nodes: nodes)
      assign(first, members: nodes.count, to: task)
    case .membersStarted(let starts): for start in starts { gangs[start.task]?.started.insert(start.attempt) }
    case .membersEnded(let ends): for end in ends { gangs[end.task]?.ends[end.attempt] = end }
    case .returned(let attempts): for a in attempts { tasks[a.task.index - 1].requeue() }
    case .lost(let attempts, _): for a in attempts { tasks[a.task.index - 1].lose(a.attempt) }
    case .started(let starts): for start in starts { run(start.task.index) }
    case .resumed(let starts):
      for start in starts {
        run(start.task.index)
        tasks[start.task.index - 1].attempt = start.attempt
        tasks[start.task.index - 1].missing = .none
        tasks[start.task.index - 1].assignedTemplate = tasks[start.task.index - 1].template
        tasks[start.task.index - 1].isHeld = false
      }
    case .ended(let ends):
      hasUnsyncedFiles = hasUnsyncedFiles || ends.contains { $0.epoch != .none }
      for end in ends { finish(end.task.index, end.reason) }
    case .retried(let ends): for end in ends { retry(end) }
    case .calledOff(let runs, let reason, let wall):
      lastWall = max(lastWall, wall)
      for task in tasks(in: runs) { finish(task.index, reason) }
      updateUrgencies()
    case .endOrdered(let numbers, let reason): for number in numbers { orderEnd(number.index - 1, reason) }
    case .held(let runs): for task in tasks(in: runs) { tasks[task.index - 1].isHeld = true }
    case .released(let runs): release(tasks(in: runs))
    case .jobAmended(let amendment): amend(amendment)
    case .prioritySet(let runs, let priority):
      for task in tasks(in: runs) { tasks[task.index - 1].priority = priority }
      updateUrgencies()
    case .resized(let runs, let change): for task in tasks(in: runs) { resize(task.index - 1, by: change) }
    case .seriesBegan(let runs): beginSeries(tasks(in: runs))
    case .limitChanged(let change): apply(change)
    case .policySet(let policy):
      self.policy = policy
      hasPlainCriteria = policy.criteria.terms == PriorityCriteria.plain.terms
    case .jobClosed(let number, let reason, let wall):
      lastWall = max(lastWall, wall)
      guard let id = parts[number]?.spec.id else { return }
      jobs[id]?.isOpen = false
      jobs[id]?.isStopped = reason != .none
      for waiting in jobs[id]?.dependents ?? [] { queueIfReady(waiting) }
    case .rackGranted(let grant):
      racks = max(racks, grant.rack.index)
      highestGeneration = max(highestGeneration, grant.generation)
    case .nodePlaced(let node, _):
      nodes = max(nodes, node.number.index)
      nodeNames[node.number] = node.name
      highestGeneration = max(highestGeneration, node.lowestGeneration)
    case .frameworkSubscribed(let framework):
      guard frameworkJobs.insert(framework.jobID).inserted else { return }
      add(framework.openJob(before: TaskNumber(UInt64(tasks.count)), TemplateNumber(0)))
    case .windowsSet(let node, let windows) where windows.contains { !$0.isOver }:
      nodesWithWindows.insert(node)
    case .windowsSet(let node, _), .nodeForgotten(let node): nodesWithWindows.remove(node)
    case .nodeMarked, .nodeReset, .nodeAwaited, .nodeReturned, .nodeDrained, .nodeResumed, .filesDeleted,
      .filesRecorded, .dataSetsPinned, .dataSetRecorded, .jobsArchived, .jobUnarchived, .jobsForgotten,
      .nodeKept, .versionSet, .frameworkRemoved, .endsAcknowledged, .roleSet, .roleForgotten, .accessChanged,
      .commanded, .receiptIssued, .poolChanged, .messagesChanged, .scheduleChanged, .writesSettled,
      .repeatsCounted:
      break
    }
  }

  private mutating func apply(_ change: LimitChange) {
    switch change {
    case .size(let task, let size): tasks[task.index - 1].size = size.resources
    case .bar(let bar) where bar.phase == .forgotten: barredNodes[bar.user]?.remove(bar.node)
    case .bar(let bar): barredNodes[bar.user, default: []].insert(bar.node)
    case .user(let record):
      users[record.name] = record
      updateUrgencies()
    case .operatorHold, .prologHold: break
    }
  }

  private mutating func assign(_ attempt: AttemptID, members: Int = 1, to task: TaskNumber) {
    tasks[task.index - 1].state = .assigned
    tasks[task.index - 1].attempt = attempt
    tasks[task.index - 1].isRestartOrdered = false
    tasks[task.index - 1].size = nil
    tasks[task.index - 1].assignedTemplate = tasks[task.index - 1].template
    for rank in 0..<members { taskOf[attempt.advanced(by: rank)] = task.index }
    highestAttempt = max(highestAttempt, attempt.advanced(by: members - 1))
  }

  private mutating func run(_ number: Int) {
    tasks[number - 1].state = .running
    for dependent in dependents(of: number) { queueIfReady(dependent) }
  }

  private mutating func resize(_ i: Int, by change: ResourceChange) {
    tasks[i].template = tasks[i].template.resized(by: change)
    tasks[i].shapeIndex = index(of: tasks[i].template.shape)
    // Its rank may now differ from that of the tasks with which it was submitted.
    tasks[i].templateIndex = -1 - i
  }

  private mutating func retry(_ end: TaskEnd) {
    let i = end.task.index - 1
    lastWall = max(lastWall, end.ended)
    if end.memoryStep > 0 { resize(i, by: tasks[i].assignedTemplate.change(forMemoryStep: end.memoryStep)) }
    if end.reason == .exitUnknown, tasks[i].template.onNodeLoss != .fail { tasks[i].losses += 1 }
    tasks[i].retries += 1
    if end.reason == .preempted { tasks[i].preemptions += 1 }
    tasks[i].state = .queued
    tasks[i].missing = .none
    tasks[i].mayWait = true
    guard end.reason == .inputChanged, !isReady(tasks[i]) else { return }
    tasks[i].state = .blocked
    updateUrgencies()
  }

  private mutating func orderEnd(_ i: Int, _ reason: FailureReason) {
    guard reason == .inputChanged || reason == .requeued else { return tasks[i].isCancelOrdered = true }
    tasks[i].isRestartOrdered = true
    if reason == .inputChanged { tasks[i].missing = .none }
  }

  private mutating func add(_ job: SubmittedJob) {
    lastWall = max(lastWall, job.submitted)
    let spec = job.spec
    let first = tasks.count + 1
    let layout = TaskLayout(of: job.spec)
    let templates = job.templates
    let shapes = templates.map { index(of: $0.shape) }
    let chains = Self.chains(of: spec)
    let part = LedgerPart(spec: spec, layout: layout, firstTask: first)
    parts[job.number] = part
    jobs[spec.id, default: LedgerJob(parts: [], isOpen: spec.isOpen)].parts.append(part)
    for index in 0..<layout.count {
      let entry = layout.entry(at: index)
      let template = templates[Int(spec.taskTemplates[entry])]
      let edges = edges(of: index, in: part, job.externalTargets)
      let array = layout.array(at: index)
      let amounts = template.shape.amounts
      var task = LedgerTask(
        job: spec.id,
        part: job.number,
        user: spec.user,
        role: spec.role,
        isOfFramework: frameworkJobs.contains(spec.id),
        templateIndex: Int(spec.taskTemplates[entry]),
        shapeIndex: shapes[Int(spec.taskTemplates[entry])],
        chain: chains?[entry],
        template: template,
        assignedTemplate: template,
        amounts: amounts,
        assignedAmounts: amounts,
        edges: edges,
        priority: template.priority,
        state: .blocked
      )
      task.isHeld = spec.isHeld
      task.mayWait = array.map { spec.arrays[$0].parallel > 0 } ?? false
      tasks.append(task)
    }
    indexDependents(of: part)
    for i in part.tasks { queueIfReady(i) }
    unfinishedCount += layout.count
    updateUrgencies()
  }

  mutating func queueIfReady(_ number: Int) {
    guard tasks[number - 1].state == .blocked, isReady(tasks[number - 1]) else { return }
    tasks[number - 1].state = .queued
    tasks[number - 1].wasReady = true
    if hasUnsyncedFiles, !tasks[number - 1].edges.isEmpty { tasks[number - 1].mayWait = true }
  }

  private mutating func finish(_ number: Int, _ reason: FailureReason) {
    tasks[number - 1].reason = reason
    tasks[number - 1].state = reason.outcome
    tasks[number - 1].isHeld = false
    unfinishedCount -= 1
    for dependent in dependents(of: number) { queueIfReady(dependent) }
  }

  private mutating func beginSeries(_ numbers: [TaskNumber]) {
    var reopened: Set<JobID> = []
    let completed = numbers.filter { tasks[$0.index - 1].state == .succeeded }
    for number in numbers {
      let i = number.index - 1
      reopened.insert(tasks[i].job)
      tasks[i].state = .blocked
      tasks[i].isCancelOrdered = false
      tasks[i].wasReady = false
      tasks[i].mayWait = true
      tasks[i].series += 1
      unfinishedCount += 1
    }
    for number in completed.flatMap({ dependents(of: $0.index) })
    where tasks[number - 1].state == .queued && !isReady(tasks[number - 1]) {
      tasks[number - 1].state = .blocked
    }
    for job in reopened { jobs[job]?.seriesCount += 1 }
    for number in numbers { queueIfReady(number.index) }
    updateUrgencies()
  }

  /// Whether another task of the same job couldn't start over if this task's repeat gave other results.
  func mayRejectRepeat(of task: LedgerTask) -> Bool {
    task.series > 0
      && tasks.contains {
        $0.job == task.job && $0.attempt != task.attempt
          && $0.template.onNodeLoss == .fail
      }
  }

  func count(_ state: TaskState, of job: JobID) -> Int {
    jobs[job]?.tasks.count { tasks[$0 - 1].state == state } ?? 0
  }

  var unfinished: [String] {
    tasks.indices.filter { !tasks[$0].state.isTerminal }.map {
      "task \($0 + 1) of \(tasks[$0].job) is \(tasks[$0].state) with attempt \(tasks[$0].attempt)"
    }
  }
}
