import ReeveModel

/// Checks that tasks of one shape and role are assigned by rank, job and chain. `UserOrder` compares users.
///
/// All entries that make a task ready come before the assignment in the journal. The ledger is therefore up
/// to date.
struct PolicyOrder: Checker {
  static let invariant = "tasks of one shape are assigned in the order of the policy"

  /// Passed tasks with inputs, by index. They may follow at once, because such tasks are journaled by rack.
  private var passedOverTasks: [(index: Int, sentence: String)] = []

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    guard case .durable(let entry) = event else { return [] }
    guard let tasks = entry.assignedTasks else {
      defer { passedOverTasks = [] }
      if case .termBegan = entry { return [] }
      return passedOverTasks.map(\.sentence)
    }
    let assigned = tasks.map { $0.index - 1 }.filter { !ledger.tasks[$0].isOfFramework }
    let assignedTasks = Set(assigned)
    passedOverTasks.removeAll { assignedTasks.contains($0.index) }
    for ready in ledger.competingTasks where !assignedTasks.contains(ready) {
      let overtaker = assigned.last {
        ledger.areInterchangeable(ready, $0) && ledger.precedes(ready, $0)
          && (!ledger.ordersUsers || ledger.tasks[ready].user == ledger.tasks[$0].user)
          && !ledger.mayTakeGPURoom($0, keptFrom: ready)
          && !ledger.haveSeparateLanes(ready, $0)
      }
      guard let overtaker else { continue }
      let sentence =
        "task \(ready + 1) is ready, and task \(overtaker + 1) of its shape is assigned before it"
      guard ledger.tasks[ready].readsData else { return [sentence] }
      passedOverTasks.append((ready, sentence))
    }
    return []
  }
}

extension ReferenceLedger {
  /// In a queue of all users, a job that refers to values has its own lanes, because its launches can pause.
  /// If the task of one lane waits for its claimed node, those of another can join a backlog.
  fileprivate func haveSeparateLanes(_ a: Int, _ b: Int) -> Bool {
    guard !ordersUsers, tasks[a].part != tasks[b].part else { return false }
    return [a, b].contains { index in
      guard let spec = parts[tasks[index].part]?.spec else { return false }
      return (0..<spec.entryCount).contains { entry in
        spec.arguments[entry].contains { $0.hasSuffix(".\(References.key)}") }
      }
    }
  }

  /// A user who runs less than one such task may take the room of idle GPUs, which busier users must leave.
  fileprivate func mayTakeGPURoom(_ index: Int, keptFrom passed: Int) -> Bool {
    let gpu = CustomResourceAmount.gpuName
    guard tasks[index].user != tasks[passed].user, tasks[index].amounts[gpu] == 0,
      usage(of: tasks[passed].user) != .zero,
      tasks.contains(where: { $0.state == .queued && !$0.isHeld && $0.amounts[gpu] > 0 })
    else { return false }
    return !tasks[index].amounts.standard.fits(in: usage(of: tasks[index].user).standard)
  }
}
