import ReeveModel

/// Decides which tasks run again for the attempts that couldn't get their inputs.
struct OutputRecovery {
  /// The tasks to requeue, with the producers of their missing inputs.
  private(set) var readers: [(task: TaskNumber, producers: [TaskNumber])] = []
  private(set) var missingShares: [(name: String, job: JobNumber)] = []
  /// The completed tasks to repeat.
  private(set) var losses: [TaskNumber: RepeatRecord] = [:]
  /// Each user has a budget, so that none can use up that of another.
  private(set) var budgets: [UserNumber: WorkBudget] = [:]

  /// Plans the recovery of all missing inputs of an attempt. If one can't return, the end becomes a plain failure.
  mutating func review(_ end: inout TaskEnd, in state: ClusterState) {
    let names = end.detail?.missingInputs ?? []
    end.detail?.missingInputs = []
    guard end.reason == .dataMissing || end.reason == .dataUnavailable, let attempt = state.active[end.task],
      attempt.killReason == .none, state.jobs[attempt.job].framework == .batch
    else { return }
    let job = attempt.job
    let user = state.jobs.user(of: attempt.job)
    if let name = names.first, name.set != state.jobs[job].spec.fileID.text {
      // With --allow-pending, a task waits for a node with its share.
      guard state.jobs[job].spec.mayWaitForNodes else { return }
      end.detail?.missingInputs = names
      return missingShares.append((name.set, job))
    }
    var budget = budgets[user] ?? WorkBudget()
    guard !budget.isExhausted else { return }
    defer { budgets[user] = budget }
    let search = ProducerSearch(for: state.jobs[job].taskIndex(end.task), in: job, state, &budget)
    var producers: [TaskNumber] = []
    var lostPaths: [TaskNumber: String] = [:]
    for name in names {
      switch search.producer(of: name.path, in: state.jobs[job].head, state, &budget).outcome {
      case .unwritten: return
      // The next launch fails with this reason.
      case .ambiguous, .failed: continue
      case .file(let producer, let file):
        // The producer may have made the file since the launch.
        guard file.origin == name.origin || file.isOutdated else { continue }
        producers.append(producer)
        guard state.state(of: producer)?.isTerminal == true else { continue }
        if let obstacle = Self.obstacle(to: producer, making: name.path, for: end.task, in: state) {
          end.detail?.message += " \(obstacle)"
          return
        }
        lostPaths[producer] = name.path
      }
    }
    for (producer, path) in lostPaths {
      var record = state.repeats[producer] ?? RepeatRecord()
      record.lostPath = path
      record.losses = record.losses + 1
      losses[producer] = record
    }
    readers.append((end.task, producers))
    end.detail?.missingInputs = names
  }

  /// Says why an ended task isn't repeated, with the command that does it. `nil`: it can be repeated.
  private static func obstacle(
    to producer: TaskNumber,
    making path: String,
    for reader: TaskNumber,
    in state: ClusterState
  )
    -> String?
  {
    let name = state.fullName(of: producer)
    func sentence(_ reason: String, _ option: String = "completed") -> String {
      "Task \(name) doesn't make \(path.quoted) again, because \(reason). Run both tasks with "
        + "`reeve retry --\(option) \(name.shellWord) \(state.fullName(of: reader).shellWord)`."
    }
    guard state.state(of: producer) != .skipped else {
      return "Task \(name) makes \(path.quoted), but wasn't needed."
    }
    guard state.state(of: producer) == .succeeded else {
      return sentence("it didn't complete", "cancelled")
    }
    guard state.templates[state.template(of: producer).index].mayRunAgain else {
      return sentence("it has onNodeLoss: fail")
    }
    guard let repeats = state.repeats[producer]?.losses, repeats >= RepeatRecord.lossesMax else { return nil }
    return sentence("it was already repeated \(Amounts.count(Int(repeats), "time"))")
  }
}

extension TaskEnd {
  /// Whether the attempt lacked inputs that other tasks can make again.
  var awaitsInputs: Bool { reason != .none && detail?.missingInputs.isEmpty == false }
}
