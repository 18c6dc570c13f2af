import ReeveModel

// The views of racks and the overview add up the views of nodes, so that they all agree.
extension Cluster {
  var nodeViews: some Sequence<NodeView> {
    state.registry.nodes.indices.lazy.map { NodeNumber(UInt32($0) + 1) }.filter { state.registry.has($0) }
      .map { view(of: $0) }
  }

  private func view(of number: NodeNumber) -> NodeView {
    let node = state.registry[number]
    var status =
      racks[node.rack].nodes[number]
      ?? NodeStatus(number: number, name: node.name, state: node.isLost ? .lost : .unknown)
    let index = nodes.index(of: number, in: node.rack)
    if let index, status.running > 0, nodes.rows[index].offer.extras.exclusiveCount > 0 {
      status.free = Resources(disk: status.free.disk)
      status.unitsFree = []
      status.gpuRemainders = []
    }
    var view = NodeView(
      status: status,
      rack: state.registry[node.rack].name,
      drain: state.registry.drains[number],
      usableDisk: index.map { nodes.rows[$0].total.standard.disk } ?? .max
    )
    view.bars = state.limits.bars.activeBars(on: number)
    return view
  }

  var rackViews: [RackView] {
    var sums: [String: Occupancy] = [:]
    for node in nodeViews where node.isInService { sums[node.rack, default: Occupancy()] += node.occupancy }
    return state.registry.rackList.map { rack in
      let entry = state.registry[rack]
      let row = racks[rack]
      // The entry counts only the gangs that begin in the rack.
      let otherGangs = state.gangs.count { task, gang in
        state.active[task]?.rack != rack && gang.members.contains { state.registry[$0.node].rack == rack }
      }
      return RackView(
        number: rack,
        name: entry.name,
        state: row.isSynchronized ? .connected : row.session != nil ? .recovering : .away,
        address: row.address,
        nodes: entry.nodeCount,
        occupancy: sums[entry.name] ?? Occupancy(),
        assigned: entry.waitingCount + entry.runningCount + otherGangs,
        generation: entry.generation,
        version: row.version
      )
    }
  }

  /// Adds the running tasks to the views of their nodes.
  func addingLoads(to views: [NodeView]) -> [NodeView] {
    typealias Sum = (owner: (FrameworkNumber, UserNumber), load: NodeView.Load)
    var sums = [[Sum]](repeating: [], count: state.registry.nodes.count + 1)
    var countedGangs = Set<TaskNumber>()
    for (task, attempt) in state.attemptsOnNodes where attempt.hasStarted && attempt.node.index < sums.count {
      let framework = state.jobs[attempt.job].framework
      let user = state.jobs.user(of: attempt.job)
      let node = attempt.node.index
      let template = attempt.template.index
      let i = sums[node].firstIndex { $0.owner == (framework, user) } ?? sums[node].count
      if i == sums[node].count {
        let load = NodeView.Load(
          framework: state.frameworks[framework].info.id,
          user: state.jobs.users[user].name
        )
        sums[node].append(((framework, user), load))
      }
      let request = ResourceSet(
        state.templates[template].resources,
        state.templates[template].placement.units
      )
      sums[node][i].load.tasks += 1
      sums[node][i].load.requested += request
      if state.isActiveGang(task), !countedGangs.insert(task).inserted {
        sums[node][i].load.repeatedTasks += 1
      }
    }
    return views.map { view in
      var view = view
      view.loads = sums[view.status.number.index].sorted { $0.owner < $1.owner }.map { $0.load }
      return view
    }
  }
}

extension NodeView {
  var isInService: Bool { status.state == .up && status.health.isHealthy && drain == nil }
}
