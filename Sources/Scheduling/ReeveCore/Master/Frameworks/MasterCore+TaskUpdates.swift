import ReeveModel

// Updates of the tasks of frameworks.
extension MasterCore {
  /// The maximum number of tasks or updates that a framework may name in one message.
  package static let namesMax = 10_000

  /// Sends all updates again that frameworks may have missed. Called when leading begins.
  mutating func noteUnacknowledged() {
    for task in cluster.state.frameworks.unacknowledged.keys.sorted() { markChanged(task) }
    for number in cluster.state.frameworks.live where number != .batch {
      for task in cluster.state.unfinishedTasks(of: number) { frameworks[number].recordChangedTask(task) }
    }
  }

  mutating func notifyFrameworks(into effects: inout [MasterEffect]) {
    guard frameworks.hasOthers else { return }
    for number in cluster.state.frameworks.live where number != .batch {
      guard let session = frameworks[number].session else { continue }
      let changedTasks = frameworks[number].takeChanged(in: cluster.state.term)
      guard !changedTasks.isEmpty else { continue }
      effects.append(.updated(session, changedTasks.map { cluster.state.update(of: $0.task, id: $0.id) }))
    }
  }

  mutating func acknowledge(
    _ updates: [UInt64],
    by framework: FrameworkNumber,
    into effects: inout [MasterEffect]
  ) {
    let endedTasks = frameworks[framework].acknowledge(updates).filter {
      cluster.state.frameworks.unacknowledged[$0] != nil
    }
    if !endedTasks.isEmpty { commit(.endsAcknowledged(endedTasks.sorted()), into: &effects) }
  }

  /// Sends the latest state of the named tasks again. No names: of all tasks that haven't ended or have an
  /// unacknowledged result.
  mutating func reconcile(
    _ names: [String],
    of framework: FrameworkNumber,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let tasks: [TaskNumber]
    if names.isEmpty {
      let endedTasks = cluster.state.frameworks.unacknowledged.keys.filter {
        cluster.state.jobs[cluster.state.jobs.job(of: $0)].framework == framework
      }
      tasks = cluster.state.unfinishedTasks(of: framework) + endedTasks.sorted()
    } else {
      tasks = try self.tasks(names, of: framework, into: &effects)
    }
    for task in tasks { frameworks[framework].recordChangedTask(task) }
    return tasks.count
  }

  mutating func kill(
    _ names: [String],
    of framework: FrameworkNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let tasks = try self.tasks(names, of: framework, into: &effects)
    // The framework doesn't seem to know the results of ended tasks. Send them again.
    for task in tasks where cluster.state.state(of: task)?.isTerminal ?? false {
      frameworks[framework].recordChangedTask(task)
    }
    return end(tasks.map { TaskRange(first: $0, count: 1) }, .cancelled, at: now.wall, into: &effects)
  }

  /// Finds tasks of a framework by name, each once. The framework gets an update without a state for unknown
  /// names.
  private func tasks(
    _ names: [String],
    of framework: FrameworkNumber,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> [TaskNumber] {
    guard names.count <= Self.namesMax else {
      throw Refusal(
        .tooLarge,
        field: "tasks",
        "the message names \(names.count) tasks, but the limit is \(Self.namesMax)",
        hint: "split it into several messages"
      )
    }
    let job = jobReference(of: framework).text
    var matchingRanges: [TaskRange] = []
    var unknownTasks: [TaskUpdate] = []
    var finder = EntryFinder()
    for name in names {
      guard !finder.budget.isExhausted else { throw Refusal.tooManySelectors }
      if case .success(let runs) = cluster.state.select(TaskSelector(job: job, task: name), &finder),
        !runs.isEmpty
      {
        matchingRanges += runs
      } else {
        unknownTasks.append(TaskUpdate(id: 0, task: name, state: nil))
      }
    }
    if !unknownTasks.isEmpty, let session = frameworks[framework].session {
      effects.append(.updated(session, unknownTasks))
    }
    return matchingRanges.distinct.flatMap { ($0.first.rawValue..<$0.end.rawValue).map { TaskNumber($0) } }
  }
}
