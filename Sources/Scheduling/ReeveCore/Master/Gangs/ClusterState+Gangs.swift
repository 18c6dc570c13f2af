package import ReeveModel

extension ClusterState {
  var sortedGangs: [(key: TaskNumber, value: GangRecord)] { gangs.sorted { $0.key < $1.key } }

  @inline(__always) func isActiveGang(_ task: TaskNumber) -> Bool { !gangs.isEmpty && gangs[task] != nil }

  /// A member of a gang's current attempt. `nil`: it is unknown or has ended.
  func member(_ task: TaskNumber, _ attempt: AttemptID) -> GangRecord.Member? {
    guard let gang = gangs[task], let rank = gang.rank(of: attempt), !gang.members[rank].hasEnded else {
      return nil
    }
    return gang.members[rank]
  }

  /// The members on some nodes that haven't ended, by task and rank.
  func members(on isWanted: (NodeNumber) -> Bool) -> [(name: TaskAttempt, node: NodeNumber)] {
    var members: [(name: TaskAttempt, node: NodeNumber)] = []
    for (task, gang) in sortedGangs {
      for member in gang.members where !member.hasEnded && isWanted(member.node) {
        members.append((TaskAttempt(attempt: member.attempt, task: task), member.node))
      }
    }
    return members
  }

  /// The attempts of tasks on one node, and the members that haven't ended, in no particular order.
  ///
  /// A member has its node even before its start.
  package var attemptsOnNodes: [(task: TaskNumber, attempt: ActiveTask)] {
    var attempts: [(task: TaskNumber, attempt: ActiveTask)] = []
    attempts.reserveCapacity(active.count)
    for (task, attempt) in active where !isActiveGang(task) { attempts.append((task, attempt)) }
    for (task, gang) in gangs {
      guard var attempt = active[task] else { continue }
      for member in gang.members where !member.hasEnded {
        attempt.attempt = member.attempt
        attempt.started = member.started
        attempt.node = member.node
        attempt.rack = registry[member.node].rack
        attempts.append((task, attempt))
      }
    }
    return attempts
  }

  /// The nodes of the gangs that must stay in one rack, with their tasks.
  var nodesBoundToRack: [NodeNumber: TaskNumber] {
    var tasks: [NodeNumber: TaskNumber] = [:]
    for (task, gang) in sortedGangs where templates[template(of: task).index].sameRack {
      for member in gang.members where !member.hasEnded { tasks[member.node] = task }
    }
    return tasks
  }

  func memberViews(of task: TaskNumber) -> [MemberView] {
    guard let gang = gangs[task] else { return [] }
    return zip(gang.members, gang.memberResults).map { member, result in
      let node = registry[member.node]
      let rack = registry[node.rack].name
      return MemberView(result, attempt: member.attempt, node: node.name, rack: rack, isOver: member.hasEnded)
    }
  }
}
