import ReeveModel

// The order of the queue, as far as the journal determines it.
extension ReferenceLedger {
  /// The indices of the queued tasks that compete for nodes.
  ///
  /// Retried tasks and those of limited arrays are left out, because they may wait for other reasons.
  var competingTasks: [Int] {
    let limited = tasksAtLimit
    return tasks.indices.filter {
      tasks[$0].state == .queued && !tasks[$0].isHeld && !tasks[$0].mayWait && !tasks[$0].isOfFramework
        && !limited.contains($0)
    }
  }

  /// The indices of the queued tasks that the limit of their user keeps from starting.
  var tasksAtLimit: Set<Int> {
    var limited: Set<Int> = []
    let queued = tasks.indices.filter { tasks[$0].state == .queued }
    for (name, indices) in Dictionary(grouping: queued, by: { tasks[$0].user }) {
      guard let user = users[name] else { continue }
      let used = limitedUse(of: name)
      limited.formUnion(indices.filter { !user.allows(used + tasks[$0].limitedAmounts) })
    }
    return limited
  }

  var ordersUsers: Bool { policy.order == .priority || policy.order == .fair }

  /// The smallest rank goes first. `nil`: the rank depends on the time, or on measured run times.
  func rank(at index: Int) -> Double? {
    switch policy.order {
    case .fcfs, .fair: 0
    case .priority: hasPlainCriteria ? -Double(urgencies[index]) : nil
    case .sjf: tasks[index].template.timeLimit?.seconds
    }
  }

  /// Whether each of two tasks can start wherever the other one can. Each role has its own limit and order.
  func areInterchangeable(_ a: Int, _ b: Int) -> Bool {
    // The computed properties of a task would copy it.
    tasks[a].shapeIndex == tasks[b].shapeIndex
      && tasks[a].template.inputs.isEmpty == tasks[b].template.inputs.isEmpty
      && tasks[a].runsAlone == tasks[b].runsAlone
      && tasks[a].template.memoryMax == tasks[b].template.memoryMax
      && tasks[a].role == tasks[b].role
      && (tasks[a].user == tasks[b].user || !hasBars(tasks[a].user) && !hasBars(tasks[b].user))
      && (!policy.backfills || tasks[a].template.timeLimit == tasks[b].template.timeLimit)
      && (nodesWithWindows.isEmpty || endAlike(tasks[a].template, tasks[b].template))
  }

  private func hasBars(_ user: String) -> Bool { barredNodes[user]?.isEmpty == false }

  /// Before a maintenance window, a task passes those that take longer to run or to stop.
  private func endAlike(_ a: TaskTemplate, _ b: TaskTemplate) -> Bool {
    a.timeLimit == b.timeLimit && a.grace == b.grace && a.checkpoint == b.checkpoint
  }

  /// Whether a task certainly comes before another one of the same user.
  func precedes(_ a: Int, _ b: Int) -> Bool {
    if let first = rank(at: a), let second = rank(at: b) {
      guard first == second else { return first < second }
    } else if tasks[a].part != tasks[b].part || tasks[a].templateIndex != tasks[b].templateIndex {
      return false
    } else if policy.looksAtPriorities, urgencies[a] != urgencies[b] {
      return urgencies[a] > urgencies[b]
    }
    // Tasks of equal rank pass each other to start near their inputs.
    guard tasks[a].template.inputs.isEmpty || tasks[b].template.inputs.isEmpty else { return false }
    guard tasks[a].part == tasks[b].part else { return tasks[a].part < tasks[b].part }
    guard let first = tasks[a].chain, let second = tasks[b].chain else { return false }
    return first == second ? a < b : first > second
  }

  /// Whether a task certainly comes first. Among equal ranks, a user without attempts comes before others.
  func isAhead(_ a: Int, of b: Int) -> Bool {
    guard tasks[a].role == tasks[b].role else { return false }
    guard ordersUsers, tasks[a].user != tasks[b].user else {
      return precedes(a, b)
    }
    guard let first = rank(at: a), let second = rank(at: b) else { return false }
    return first == second ? usage(of: tasks[a].user) == .zero : first < second
  }

  /// The resources of a user's attempts.
  func usage(of user: String) -> ResourceSet {
    tasks.indices.reduce(into: .zero) { sum, index in
      guard tasks[index].state.hasAttempt, tasks[index].user == user
      else { return }
      sum += tasks[index].heldAmounts
    }
  }

  /// The resources of a user's attempts, as its limit counts them.
  func limitedUse(of user: String) -> ResourceSet { limitedUse { tasks[$0].user == user } }

  func limitedUse(ofTasksAt isCounted: (Int) -> Bool) -> ResourceSet {
    tasks.indices.reduce(into: .zero) { sum, index in
      if tasks[index].state.hasAttempt, isCounted(index) { sum += tasks[index].limitedUse }
    }
  }

  /// The longest chain of dependent tasks that each entry begins. `nil`: it depends on measured run times.
  static func chains(of spec: JobSpec) -> [Float]? {
    var lengths = [Float](repeating: 0, count: spec.entryCount)
    guard !spec.dependencies.isEmpty else { return lengths }
    let limits = spec.taskTemplates.map { spec.templates[Int($0)].timeLimit }
    guard Set(spec.taskTemplates).count == 1 || !limits.contains(nil) else { return nil }
    let seconds = limits.map { Float($0?.seconds ?? 1) }
    lengths = seconds
    var openChains = Array(lengths.indices)
    while let entry = openChains.popLast() {
      for target in spec.dependencies[spec.dependencyRange(entry)].map(Int.init)
      where lengths[target] < seconds[target] + lengths[entry] {
        lengths[target] = seconds[target] + lengths[entry]
        openChains.append(target)
      }
    }
    return lengths
  }
}
