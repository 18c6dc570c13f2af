package import ReeveModel

/// Collects one page of spans.
struct SpanScan {
  /// Work is counted like bytes of the response, so that one limit keeps the turn short and the message small.
  private enum Cost {
    static let page = 2 << 20
    static let span = 2_000
    static let result = 400
    static let skip = 100
    static let node = 50
  }
  private static let dependenciesMax = 100

  private let state: ClusterState
  /// `nil`: all tasks have ended.
  private var reasons: PendingReasons?
  private var query: SpanQuery
  private var page = SpanPage()
  private var room = Cost.page

  static func page(for query: SpanQuery, in state: ClusterState, reasons: PendingReasons?) -> SpanPage {
    var scan = SpanScan(state: state, reasons: reasons, query: query)
    let isComplete = query.keys == nil ? scan.addAllJobs() : scan.addNamedJobs()
    if !isComplete { scan.page.next = scan.query }
    return scan.page
  }

  // Each function that adds jobs returns `false` if the page is full before their end.

  private mutating func addAllJobs() -> Bool {
    let first = query.job
    for i in state.jobs.jobs.partitioningIndex(where: { $0.number >= first })..<state.jobs.jobs.count {
      let number = state.jobs.jobs[i].number
      if number != query.job {
        query.job = number
        query.position = 0
      }
      room -= Cost.skip
      guard room > 0, state.jobs.jobs[i].head != number || addJob(number, positions: nil) else {
        return false
      }
    }
    return true
  }

  private mutating func addNamedJobs() -> Bool {
    while let key = query.keys?.first {
      guard room > 0 else { return false }
      if let head = state.jobs[JobID(key.name)] {
        guard addJob(head, positions: key.ranges.isEmpty ? nil : positions(of: key.ranges, in: head)) else {
          return false
        }
      } else if let (part, index) = state.jobs.task(numbered: JobID(key.name)) {
        let start = state.jobs[part].position + index
        guard !key.ranges.isEmpty || addJob(state.jobs[part].head, positions: [start..<start + 1], in: part)
        else { return false }
      } else {
        page.unknownKeys.append(key)
      }
      room -= Cost.result + Cost.skip * key.ranges.count
      query.keys = query.keys?.dropFirst()
      query.position = 0
    }
    return true
  }

  private func positions(of indices: [ClosedRange<UInt32>], in head: JobNumber) -> [Range<Int>] {
    let job = state.jobs[head]
    if job.hasSeveralEntries { return indices.map { Int($0.lowerBound)..<Int($0.upperBound) + 1 } }
    return job.spec.arrays.first.map { array in indices.map { array.elements(within: $0) } } ?? []
  }

  /// With `part`, the job's other parts can't have these positions.
  private mutating func addJob(_ head: JobNumber, positions: [Range<Int>]?, in part: JobNumber? = nil) -> Bool
  {
    let ended = state.jobs.ended(head)
    guard ended == .none || query.since != nil,
      query.admits(
        user: state.jobs[head].spec.user,
        name: state.jobs[head].resized.isEmpty ? state.jobs[head].spec.name : nil,
        submitted: state.jobs[head].submitted,
        ended: ended
      )
    else { return true }
    var wanted = (positions ?? [0..<Int.max])[...]
    let parts = part.map { [$0] } ?? state.jobs.parts(of: head)
    for part in parts {
      let start = state.jobs[part].position
      let end = start + state.jobs[part].count
      guard query.position < end else { continue }
      while let range = wanted.first, max(range.lowerBound, query.position) < end {
        query.position = max(range.lowerBound, query.position, start)
        guard addTasks(of: state.jobs[part], from: start, to: min(end, range.upperBound)) else {
          return false
        }
        if range.upperBound <= end { wanted.removeFirst() }
      }
      if part != head, query.since != nil { page.listedJobs.append(part) }
    }
    room -= 10 * (parts.count - 1)
    page.listedJobs.append(head)
    if part == nil, !state.jobs.archivedAdditions(of: head).isEmpty { page.partialJobs.append(head) }
    return true
  }

  /// `start` is the position of the part's first task.
  private mutating func addTasks(of job: Job, from start: Int, to end: Int) -> Bool {
    while query.position < end {
      guard room > 0 else { return false }
      let rest = query.position - start..<end - start
      if query.since == nil, job.states[rest.lowerBound].isTerminal {
        let count = job.states.run(in: rest).indices.count
        query.position += count
        room -= Cost.skip + count / 16
      } else {
        page.spans.append(firstSpan(in: rest, of: job))
        query.position = page.spans[page.spans.count - 1].positions.upperBound
      }
    }
    return true
  }

  private mutating func firstSpan(in indices: Range<Int>, of job: Job) -> TaskSpan {
    let first = indices.lowerBound
    let task = job.task(indices.lowerBound)
    var span = TaskSpan(entry(at: first, of: job))
    var run = indices.prefix(1)
    span.state = job.states[first]
    span.priority = job.priority(at: first)
    span.restarts = state.restartCount(of: task)
    span.unstartedEnd = job.unstartedEnds[first]
    if span.state.isTerminal, span.unstartedEnd == nil {
      span.firstResult = job.spec.hasFiles ? job.spec.files.origin(of: first) ?? task : task
    }
    let taskCost = span.firstResult != nil || span.state == .running ? Cost.result * span.entry.nodes : 0
    if let number = job.layout.array(at: first) {
      let array = job.spec.arrays[number]
      let index = array.index(first - job.layout.arrays[number].start)
      let indexRun = array.runs[array.runs.partitioningIndex { $0.last >= index }]
      span.arrayIndex = index
      span.arrayStep = max(1, indexRun.step)
      span.entry.parallel = array.parallel
      if job.numbersTasks { span.serial = job.serial(at: first) }
      if span.state != .running, span.restarts == 0, span.firstResult ?? task == task {
        run = indices.prefix((Int(indexRun.last) - Int(index)) / Int(span.arrayStep) + 1)
        run = job.equalTasks(in: taskCost > 0 ? run.prefix(max(1, room / taskCost)) : run)
      }
    }
    span.positions = query.position..<query.position + run.count
    room -= Cost.span + taskCost * run.count + run.count / 16
    if span.state == .running {
      addAttempt(of: task, to: &span)
    } else if !span.state.isTerminal {
      span.pendingReason = reason(of: run, in: job)
      if span.restarts > 0 { span.entry.beginTime = max(span.entry.beginTime, retryTime(at: first, of: job)) }
    }
    return span
  }

  /// The end of the delay before a task's retry. `.none`: it had no delay.
  private func retryTime(at index: Int, of job: Job) -> WallTime {
    guard let retry = state.retryStates[job.task(index)], retry.retriedAt != .none else { return .none }
    let delay = retry.delay(by: state.templates[job.template(at: index).index].retry)
    return WallTime(microseconds: retry.retriedAt.microseconds.saturatingAdd(delay.microseconds))
  }

  private func addAttempt(of task: TaskNumber, to span: inout TaskSpan) {
    guard let active = state.active[task] else { return }
    let nodes = state.gangs[task]?.members.map { $0.node } ?? [active.node]
    span.nodes = nodes.filter { state.registry.has($0) }.map { state.registry[$0].name }.joined(
      separator: ","
    )
    span.started = active.started
    span.isStopping = active.killReason != .none || state.gangs[task]?.stopCause != nil
  }

  private mutating func reason(of indices: Range<Int>, in job: Job) -> PendingReason {
    let earlierNodeCount = reasons?.examinedNodeCount ?? 0
    let reason = reasons?.reason(at: indices.lowerBound, of: job) ?? .none
    room -= Cost.node * ((reasons?.examinedNodeCount ?? 0) - earlierNodeCount)
    return reason
  }

  private mutating func entry(at index: Int, of job: Job) -> TaskSpan.Entry {
    let template = state.templates[job.template(at: index).index]
    let number = job.layout.entry(at: index)
    let head = job.head
    var entry = TaskSpan.Entry()
    entry.job = state.jobs[head].spec.id
    entry.serial = state.jobs[head].serial
    entry.role = state.role(ofJob: head)
    entry.jobName = state.jobs[head].spec.name
    entry.user = state.jobs[head].spec.user
    entry.comment = state.jobs[head].spec.notes.comment
    entry.submitted = job.submitted
    entry.name = job.spec.taskNames[number]
    entry.isPartial = job.hasSeveralEntries
    entry.nodes = template.nodes
    entry.resources = template.resources
    entry.timeLimit = template.timeLimit
    entry.directory = template.directory ?? ""
    entry.beginTime = template.beginTime ?? WallTime.none
    entry.gpuMillis = template.placement.units[CustomResourceAmount.gpuName]?.millis ?? 0
    let partitions = template.constraints.first {
      $0.attribute == AttributeConstraint.partitionAttribute && !$0.isNegated
    }
    entry.partition = partitions?.values.joined(separator: ",") ?? ""
    if job.isForSlurm { entry.addSlurmLabels(of: template, isUpdated: job.resized[index] != nil) }
    for text in [entry.comment, entry.directory, entry.partition, entry.account, entry.qos] {
      room -= text.utf8.count
    }
    guard query.hasDetails else { return entry }
    var details = TaskSpan.Details()
    details.scriptPath = job.spec.notes.scriptPath
    details.outputFiles = template.outputFiles.relative(to: template.directory)
    details.dependencies = unmetDependencies(ofEntry: number, of: job)
    details.stdinPath = String((template[slurm: .stdin] ?? "").prefix(Limits.pathBytes))
    details.isSingleton = state.singletons.obstacle(to: job.number, in: state.jobs) != nil
    details.constraints = template.constraints
    details.isExclusive = template.placement.isExclusive
    details.mayRunAgain = template.mayRunAgain
    if template.environment.contains(where: { $0.name == "SLURM_MEM_PER_CPU" }) {
      details.memoryPerCPU = template.slurmCount("SLURM_MEM_PER_CPU")
    }
    room -= details.constraints.wireBytesMax
    details.processes = max(template.slurmCount("SLURM_NTASKS"), Int64(template.nodes))
    details.processCPUs = template.slurmCount("SLURM_CPUS_PER_TASK")
    room -= Cost.result * details.dependencies.count + 10 * template.environment.count
    for text in [
      details.scriptPath, details.stdinPath, details.outputFiles.stdout, details.outputFiles.stderr,
    ] {
      room -= text?.utf8.count ?? 0
    }
    entry.details = details
    return entry
  }

  /// As in Slurm, the task `*` marks a job that is an array.
  private func unmetDependencies(ofEntry entry: Int, of job: Job) -> [ExternalDependency] {
    job.spec.outerRange(entry).prefix(Self.dependenciesMax).compactMap { i in
      var dependency = job.spec.externalDependencies[i]
      let target = job.externalTargets[i]
      guard state.jobs.has(target.job), !state.isMet(dependency.kind.condition, by: target) else {
        return nil
      }
      let namesJob = dependency.task.isEmpty && (target.isWhole || dependency.kind.isEach)
      if namesJob, !state.jobs[target.job].spec.arrays.isEmpty { dependency.task = "*" }
      return dependency
    }
  }
}

extension TaskSpan.Entry {
  /// After an update, a task can have another name and comment than its job.
  fileprivate mutating func addSlurmLabels(of template: TaskTemplate, isUpdated: Bool) {
    func label(_ variable: SlurmVariable) -> String? {
      template[slurm: variable].map { String($0.prefix(Limits.pathBytes)) }
    }
    partition = label(.partition) ?? partition
    qos = label(.qos) ?? ""
    if role == Role.batchName { account = label(.account) ?? "" }
    guard isUpdated else { return }
    jobName = label(.name) ?? jobName
    comment = label(.comment) ?? comment
  }
}

extension Job {
  /// Slurm's commands show such a job as an array, with the positions of its tasks as indices.
  var hasSeveralEntries: Bool { isOfOpenJob || spec.entryCount != 1 }

  /// The first tasks of a range that differ only in their indices and results.
  fileprivate func equalTasks(in indices: Range<Int>) -> Range<Int> {
    var run = unstartedEnds.run(in: resized.run(in: priorities.run(in: indices).indices).indices).indices
    if spec.hasFiles { run = spec.files.reused.run(in: run).indices }
    return states.run(in: run).indices
  }
}

/// Lists the spans of archived jobs, without a core.
package struct ArchivedSpans: Sendable {
  private var state = ClusterState()

  package init(_ job: ArchivedJob) { state.insert(job) }

  package func page(for query: SpanQuery) -> SpanPage {
    SpanScan.page(for: query, in: state, reasons: nil)
  }
}
