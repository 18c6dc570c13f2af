import ReeveModel

/// All results of a run, for the checks.
struct Record {
  /// Jobs that were acknowledged to the client.
  var acknowledged: [JobID: JobSpec] = [:]
  /// Jobs that the client asked to cancel, with or without an answer.
  var cancelsSent: Set<JobID> = []
  /// Cancels that were answered, with the number of tasks that they reached.
  var cancelsAnswered: [(job: JobID, ordered: Int)] = []
  /// The answers to commands that create a token. Each command names another user.
  var tokensAnswered: [(user: String, id: String)] = []
  /// Answers that can't be right, as sentences.
  var wrongAnswers: [String] = []
  /// The jobs as the last master showed them, after all had ended.
  var shown: [(id: JobID, counts: TaskCounts)] = []
  /// The journal's entries with their times.
  var entries: [(entry: JournalEntry, at: Int64)] = []
  var history = History()
  var faults = FaultLog()
}

/// Faults with their times, in microseconds of wall time like the journal's entries.
struct FaultLog {
  struct Entry {
    var fault: Fault
    var from: Int64
    var to: Int64
    /// Number of lines in the history before the machine died. Only for `killMachine`.
    var lines = 0
  }

  var entries: [Entry] = []
  /// Times without a process of a role.
  var absences: [Role: [(from: Int64, to: Int64)]] = [:]
}

/// A task according to the journal.
struct TaskAccount {
  var job: JobID
  var name: String
  var kind: Workload.Kind?
  var dependencies: [Int]
  /// All attempts, in order.
  var attempts: [AttemptID] = []
  var isCancelOrdered = false
  var ends: [TaskEnd] = []
  /// Times when attempts were given up. An attempt without a journaled start counts as returned, even if it
  /// ran.
  var givenUp: [AttemptID: Int64] = [:]
  var losses = 0

  var label: String { "\(job)/\(name)" }
}

/// The journal's entries by task, computed independently of the master.
struct Accounts {
  private(set) var tasks: [TaskAccount] = []
  private(set) var specs: [JobID: JobSpec] = [:]
  private(set) var taskOf: [AttemptID: Int] = [:]
  private(set) var nodeNames: [NodeNumber: String] = [:]
  private(set) var terms = 0

  init(_ entries: [(entry: JournalEntry, at: Int64)]) {
    for (entry, at) in entries { apply(entry, at) }
  }

  private mutating func apply(_ entry: JournalEntry, _ at: Int64) {
    switch entry {
    case .termBegan: terms += 1
    case .jobSubmitted(let job): add(job)
    case .assigned(_, let first, let numbers):
      for (k, number) in numbers.enumerated() {
        let attempt = first.advanced(by: k)
        tasks[number.index - 1].attempts.append(attempt)
        taskOf[attempt] = number.index - 1
      }
    case .returned(let attempts):
      for attempt in attempts { tasks[attempt.task.index - 1].givenUp[attempt.attempt] = at }
    case .lost(let attempts, _):
      for attempt in attempts {
        tasks[attempt.task.index - 1].givenUp[attempt.attempt] = at
        tasks[attempt.task.index - 1].losses += 1
      }
    case .resumed(let starts):
      for start in starts {
        tasks[start.task.index - 1].givenUp[start.attempt] = nil
        tasks[start.task.index - 1].losses -= 1
        // The attempt is the current one again.
        tasks[start.task.index - 1].attempts.removeAll { $0 == start.attempt }
        tasks[start.task.index - 1].attempts.append(start.attempt)
      }
    case .retried(let ends):
      // The node reported a shutdown, or doesn't know how the attempts ended.
      for end in ends where end.reason.isNodeLoss {
        tasks[end.task.index - 1].givenUp[end.attempt] = at
        if end.reason == .exitUnknown { tasks[end.task.index - 1].losses += 1 }
      }
    case .ended(let ends): for end in ends { tasks[end.task.index - 1].ends.append(end) }
    case .calledOff(let runs, let reason, let wall): for run in runs { endUnstarted(run, reason, wall) }
    case .endOrdered(let numbers, _): for n in numbers { tasks[n.index - 1].isCancelOrdered = true }
    case .nodePlaced(let node, _): nodeNames[node.number] = node.name
    case .started, .held, .released, .prioritySet, .seriesBegan, .resized, .repeatsCounted,
      .policySet,
      .jobClosed, .gangAssigned, .membersStarted, .membersEnded,
      .rackGranted,
      .nodeMarked,
      .nodeAwaited, .nodeReturned, .nodeDrained, .nodeResumed, .windowsSet, .filesDeleted, .jobAmended,
      .filesRecorded,
      .dataSetsPinned, .dataSetRecorded,
      .jobsArchived,
      .jobUnarchived,
      .jobsForgotten, .nodeKept, .nodeReset, .versionSet, .nodeForgotten,
      .frameworkSubscribed,
      .frameworkRemoved, .endsAcknowledged,
      .roleSet, .roleForgotten, .limitChanged, .accessChanged, .commanded, .receiptIssued, .poolChanged,
      .messagesChanged, .scheduleChanged,
      .writesSettled:
      break
    }
  }

  private mutating func endUnstarted(_ run: TaskRange, _ reason: FailureReason, _ wall: WallTime) {
    for number in run.first.index..<run.end.index {
      let task = TaskNumber(UInt64(number))
      tasks[number - 1].ends.append(TaskEnd(attempt: .none, task: task, reason: reason, ended: wall))
      if reason == .cancelled { tasks[number - 1].isCancelOrdered = true }
    }
  }

  private mutating func add(_ job: SubmittedJob) {
    let first = tasks.count
    specs[job.spec.id] = job.spec
    for i in 0..<job.spec.count {
      let command = job.spec.command(i)
      tasks.append(
        TaskAccount(
          job: job.spec.id,
          name: job.spec.taskNames[i],
          kind: command.count > 2 ? Workload.Kind(rawValue: command[2]) : nil,
          dependencies: job.spec.dependencies[job.spec.dependencyRange(i)].map { first + Int($0) }
        )
      )
    }
  }
}
