import OrderedCollections
import ReeveModel

/// The allocator and its inputs, for queries. Don't keep it across a commit, which would then copy all jobs.
struct AllocatorView {
  let allocator: Allocator
  let cluster: Cluster
  let queue: SchedulingQueue
  let frameworks: FrameworkSessions
  let leadership: Leadership

  /// The plans of gangs, the oldest first.
  var plans: [(request: AllocationRequest, plan: GangPlan)] {
    allocator.claims.nodesByRequest.keys.compactMap { key in
      allocator.waits[key].flatMap { wait in wait.plan.map { (wait.request, $0) } }
    }
  }

  /// Tells the scaler which nodes gangs wait for, and which are kept from waiting tasks.
  func noteClaims(on nodes: inout [ObservedNode]) {
    let planned = Set(plannedGangs.flatMap { $0.nodes })
    let barred = Set(
      allocator.barred.nodes.intersection(allocator.claims.nodes).members().map {
        cluster.nodes.rooms[$0].number
      }
    )
    for i in nodes.indices {
      if planned.contains(nodes[i].status.number) { nodes[i].wasUsed = true }
      nodes[i].awaitsMaintenance = barred.contains(nodes[i].status.number)
    }
  }

  /// The gangs of `plans`. The task is `nil` if it belongs to a framework, the start if it is unknown.
  var plannedGangs: [(task: TaskNumber?, start: Instant?, nodes: [NodeNumber])] {
    plans.map { request, plan in
      (request.run?.front.first, plan.start, plan.nodes.map { cluster.nodes.rooms[$0].number })
    }
  }
}
