import ReeveModel

/// The allocator and its inputs, for queries. Don't keep it across a commit, which would then copy all jobs.
struct AllocatorView {
  let allocator: Allocator
  let cluster: Cluster
  let queue: SchedulingQueue
  let frameworks: FrameworkSessions
  let leadership: Leadership

  /// The plans of gangs, the oldest first.
  var plans: [GangPlan] {
    allocator.holds.byOwner.values.sorted { $0.number < $1.number }.compactMap { $0.plan }
  }

  /// Tells the scaler which nodes gangs wait for, and which are kept from waiting tasks.
  func noteHolds(on nodes: inout [ObservedNode]) {
    let planned = Set(plannedGangs.flatMap { $0.nodes })
    let closed = Set(allocator.holds.maintenance.closedNodes.members().map { cluster.nodes.rooms[$0].number })
    for i in nodes.indices {
      if planned.contains(nodes[i].status.number) { nodes[i].wasUsed = true }
      nodes[i].awaitsMaintenance = closed.contains(nodes[i].status.number)
    }
  }

  /// The gangs of `plans`. The task is `nil` if it belongs to a framework, the start if it is unknown.
  var plannedGangs: [(task: TaskNumber?, start: Instant?, nodes: [NodeNumber])] {
    plans.map { plan in
      let nodes = allocator.holds.nodes(of: plan.request.key).map { cluster.nodes.rooms[$0].number }
      return (plan.request.run?.front.first, plan.start, nodes)
    }
  }
}
