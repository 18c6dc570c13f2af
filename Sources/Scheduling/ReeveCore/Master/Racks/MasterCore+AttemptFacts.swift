import ReeveModel

// Racks choose the victims of preemptions by these values.
extension MasterCore {
  /// Sends the role and priority of attempts that the rack scheduler hasn't launched itself.
  mutating func sendKnownAttempts(_ starts: [TaskStart], to rack: RackNumber) {
    for start in starts {
      guard let activeTask = cluster.state.current(start.task, start.attempt) else { continue }
      sendKnownAttempts(start.task, activeTask, to: rack)
    }
  }

  /// Sends the values of an attempt. Those of a gang go to the racks of all its members.
  mutating func sendKnownAttempts(_ task: TaskNumber, _ active: ActiveTask, to rack: RackNumber) {
    guard let gang = cluster.state.gangs[task] else {
      return cluster.racks.send(facts(of: task, active, attempt: active.attempt), to: rack)
    }
    for member in gang.members where !member.hasEnded {
      cluster.racks.send(
        facts(of: task, active, attempt: member.attempt),
        to: cluster.state.registry[member.node].rack
      )
    }
  }

  mutating func facts(of task: TaskNumber, _ active: ActiveTask, attempt: AttemptID) -> AttemptFacts {
    AttemptFacts(
      attempt: attempt,
      role: allocator.roleNumber(of: active.job, cluster),
      priority: allocator.rackPriority(
        of: task,
        at: cluster.state.jobs[active.job].taskIndex(task),
        in: active.job,
        cluster,
        queue
      ),
      nodes: UInt16(clamping: cluster.state.gangs[task]?.members.count ?? 1)
    )
  }
}
