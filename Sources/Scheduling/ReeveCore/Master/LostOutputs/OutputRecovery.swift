import ReeveModel

/// Decides which tasks run again for the attempts that couldn't get their inputs.
struct OutputRecovery {
  /// The tasks to requeue, with the producers of their missing inputs.
  private(set) var readers: [(task: TaskNumber, producers: [TaskNumber])] = []
  /// The completed tasks to repeat.
  private(set) var losses: [TaskNumber: LostOutput] = [:]
  /// Each user has a finder, so that none can use up the budget of another.
  private(set) var finders: [UserNumber: ProducerFinder] = [:]

  /// Plans the recovery of all missing inputs of an attempt. If one can't return, the end becomes a plain failure.
  mutating func review(_ end: inout TaskEnd, in state: ClusterState) {
    let paths = end.detail?.missingInputs ?? []
    end.detail?.missingInputs = []
    guard end.reason == .dataMissing || end.reason == .dataUnavailable, let attempt = state.active[end.task],
      attempt.killReason == .none, state.jobs[attempt.job].framework == .batch,
      let producers = finders[state.jobs.user(of: attempt.job), default: ProducerFinder()].producers(
        of: paths,
        for: end.task,
        in: state
      )
    else { return }
    let needed = producers.filter {
      state.state(of: $0.task)?.isTerminal == true
        && attempt.attempt >= state.lostOutputs[$0.task]?.remadeBefore ?? AttemptID.none
    }
    for producer in needed {
      guard let obstacle = Self.obstacle(to: producer, for: end.task, in: state) else { continue }
      end.detail?.message += " \(obstacle)"
      return
    }
    for producer in needed {
      losses[producer.task] = LostOutput(
        path: producer.path,
        repeats: (state.lostOutputs[producer.task]?.repeats ?? 0) + 1
      )
    }
    readers.append((end.task, producers.map(\.task)))
    end.detail?.missingInputs = paths
  }

  /// Says why an ended task isn't repeated, with the command that does it. `nil`: it can be repeated.
  private static func obstacle(
    to producer: ProducerFinder.Producer,
    for reader: TaskNumber,
    in state: ClusterState
  ) -> String? {
    let name = state.fullName(of: producer.task)
    func sentence(_ reason: String, _ option: String = "completed") -> String {
      "Task \(name) doesn't make it again, because \(reason). Run both tasks with "
        + "`reeve retry --\(option) \(name.shellWord) \(state.fullName(of: reader).shellWord)`."
    }
    guard state.state(of: producer.task) != .skipped else {
      return "Task \(name) makes it, but wasn't needed."
    }
    guard state.state(of: producer.task) == .succeeded else {
      return sentence("it didn't complete", "cancelled")
    }
    guard state.sourceWithoutValues(for: [TaskRange(first: producer.task, count: 1)]) == nil else {
      return
        "Repeat the job with `reeve retry --completed \(state.jobs[state.jobs.job(of: reader)].spec.id)`."
    }
    let choice = state.templates[state.template(of: producer.task).index].onNodeLoss
    guard choice == .requeue else { return sentence("it has onNodeLoss: \(choice.word)") }
    // A pattern may match a misspelled input, which no repeat would make.
    let repeatsMax = producer.isCertain ? LostOutput.repeatsMax : 1
    guard let repeats = state.lostOutputs[producer.task]?.repeats, repeats >= repeatsMax else { return nil }
    return sentence("it was already repeated \(Amounts.count(Int(repeats), "time"))")
  }
}

extension TaskEnd {
  /// Whether the attempt lacked inputs that other tasks can make again.
  var awaitsInputs: Bool { reason != .none && detail?.missingInputs.isEmpty == false }
}
