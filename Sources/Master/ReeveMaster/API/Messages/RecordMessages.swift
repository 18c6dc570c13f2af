import ReeveAPI
import ReeveModel
import ReeveOutput
import ReeveReplication

extension [Reeve_Api_V1_JobRecord] {
  /// Converts spans, and reads their results from the disk. The records aren't redacted.
  init(_ spans: [TaskSpan], history: FileHistory) throws {
    self.init()
    var results: [TaskView] = []
    for span in spans {
      guard let first = span.firstResult else { continue }
      var view = TaskView(number: first, name: "", job: span.entry.job, state: span.state)
      // Only the details name all nodes of a gang.
      if span.entry.nodes > 1 {
        view.details = TaskView.Details(command: [], environment: [], after: [], end: nil)
      }
      for _ in span.positions {
        results.append(view)
        view.number = TaskNumber(view.number.rawValue + 1)
      }
    }
    try history.fill(&results)
    var nextResult = 0
    var tasks = [Reeve_Api_V1_TaskRecord]()
    for (i, span) in spans.enumerated() {
      let task = Reeve_Api_V1_TaskRecord(span)
      if span.firstResult == nil {
        tasks.append(task)
      } else {
        for offset in 0..<task.count {
          tasks.append(task.element(offset, with: results[nextResult + Int(offset)]))
        }
        nextResult += span.positions.count
      }
      let isInOrder = i + 1 < spans.count && spans[i + 1].positions.lowerBound >= span.positions.upperBound
      if isInOrder, spans[i + 1].entry == span.entry { continue }
      append(Reeve_Api_V1_JobRecord(span.entry, tasks: tasks))
      tasks = []
    }
  }
}

extension Reeve_Api_V1_JobRecord {
  fileprivate init(_ entry: TaskSpan.Entry, tasks: [Reeve_Api_V1_TaskRecord]) {
    self.init()
    self.tasks = tasks
    jobID = entry.job.text
    number = Int64(clamping: entry.serial)
    name = entry.jobName
    user = entry.user
    role = entry.role
    comment = entry.comment
    directory = entry.directory
    createMicros = entry.submitted.microseconds
    beginMicros = entry.beginTime.microseconds
    taskID = entry.name
    partial = entry.isPartial
    maxParallel = Int32(clamping: entry.parallel)
    nodeCount = Int32(clamping: entry.nodes)
    partition = entry.partition
    cpus = Double(entry.resources.cpuMillis) / 1_000
    gpus = Double(entry.gpuMillis) / 1_000
    memoryBytes = entry.resources.memory
    timeLimitMicros = entry.timeLimit?.microseconds ?? 0
    account = entry.account
    qos = entry.qos
    guard let source = entry.details else { return }
    var message = Reeve_Api_V1_RecordDetails()
    message.scriptPath = source.scriptPath
    message.processCount = source.processes
    message.processCpus = source.processCPUs
    message.stdoutPath = source.outputFiles.stdout ?? ""
    message.stderrPath = source.outputFiles.stderr ?? ""
    message.dependencies = source.dependencies.map {
      Reeve_Api_V1_Dependency(on: $0.task, of: $0.job.text, $0.kind)
    }
    message.stdinPath = source.stdinPath
    message.singleton = source.isSingleton
    message.constraints = source.constraints.map(\.text)
    message.exclusive = source.isExclusive
    message.mayRequeue = source.mayRunAgain
    message.memoryBytesPerCpu = min(source.memoryPerCPU, Limits.bytes >> 20) << 20
    details = message
  }
}

extension Reeve_Api_V1_TaskRecord {
  fileprivate init(_ span: TaskSpan) {
    self.init()
    position = Int32(clamping: span.positions.lowerBound)
    count = Int32(clamping: span.positions.count)
    arrayIndex = Int32(clamping: span.arrayIndex)
    arrayStep = Int32(clamping: span.arrayStep)
    number = Int64(clamping: span.serial)
    priority = span.priority
    restartCount = Int32(clamping: span.restarts)
    state = Reeve_Api_V1_TaskState(span.state)
    pendingReason = Reeve_Api_V1_PendingReason(span.pendingReason)
    stopping = span.isStopping
    nodes = span.nodes
    startMicros = span.started.microseconds
    if let end = span.unstartedEnd {
      reason = Reeve_Api_V1_FailureReason(end.reason)
      endMicros = end.at.microseconds
    }
  }

  fileprivate func element(_ offset: Int32, with result: TaskView) -> Self {
    var task = element(offset)
    task.reason = Reeve_Api_V1_FailureReason(result.reason)
    task.status = result.status
    task.startMicros = result.started.microseconds
    task.endMicros = result.ended.microseconds
    task.cpuMicros = result.usage.cpu.microseconds
    task.peakMemoryBytes = result.usage.memoryPeak
    task.restartCount = max(restartCount, Int32(clamping: result.attempts - 1))
    task.nodes = result.details?.members.map(\.node).joined(separator: ",") ?? result.node
    return task
  }
}
