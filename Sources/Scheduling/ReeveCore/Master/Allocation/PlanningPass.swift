import ReeveModel

/// The state of one pass over all requests, which makes the claims. A long pass takes several rounds, its slices.
///
/// Its cursor is in the queue, which sets the served lanes aside. Tasks can end between slices, so it keeps no task.
struct PlanningPass: Sendable {
  /// The requests that have passed blocked ones unseen, before this pass began.
  var overtakers = Overtakers()
  /// The first request that waits for each limit. Later ones leave enough for it.
  var keptLimits: [LimitOwner: KeptLimit] = [:]
  /// The same from the pass before, until this one is complete.
  var formerKeptLimits: [LimitOwner: KeptLimit] = [:]
  /// The waiting tasks with GPUs, the most urgent first.
  var gpuDemands: [IdleGPURule.Demand] = []
  /// The gangs whose plans had more nodes to choose from than they need.
  var flexibleGangs: [RequestKey] = []
  /// The number of placements in earlier rounds.
  var placementCount = 0
  /// The steps that each queue or framework may spend on choosing nodes, and those that it has spent.
  var searchStepsPerOwner = 0
  var searchSteps: [ShareTree.Member.Source: Int] = [:]
  /// The requests that have searched in this pass, and those that leave their owner's steps to later ones.
  var searchers: Set<RequestKey> = []
  var restingSearchers: Set<RequestKey> = []
  /// The owners of the resting requests that would have searched.
  var deferredOwners: Set<ShareTree.Member.Source> = []
  var passedFrameworkRequests: Set<RequestKey> = []
  /// The requests that fitted on no node, and the nodes for which they wait.
  var blocked: [(key: RequestKey, role: Int)] = []
  var blockedNodes = NodeBitset()
  /// The requests that keep their claims, and the start of their wait.
  var waiting: Set<RequestKey> = []
  /// The requests that wait below their role's guarantee.
  var reclaimers: Set<RequestKey> = []
  /// The owners of the claims that bind all requests. `nil`: a slice may have changed them.
  var longestWaits: Set<RequestKey>?
  /// The `releaseCount` of the claims when they first refused a request. `nil`: they haven't.
  var releaseCountAtRefusal: Int?

  func hasSearchStepsLeft(for owner: ShareTree.Member.Source) -> Bool {
    searchSteps[owner] ?? 0 < searchStepsPerOwner
  }

  /// Lets a resting request skip its search for claims. Preemption doesn't rest, because no later pass may follow.
  mutating func defersSearch(for request: RequestKey) -> Bool {
    guard restingSearchers.contains(request) else { return false }
    deferredOwners.insert(request.owner)
    return true
  }

  /// The requests that don't search in the next pass, because endless attempts have used up their owner's steps.
  ///
  /// They search again when they have left their turn to later ones, and none of these has done the same.
  func nextRestingSearchers(hasObstacle: (RequestKey) -> Bool) -> Set<RequestKey> {
    let failed = searchers.filter { !hasSearchStepsLeft(for: $0.owner) && hasObstacle($0) }
    let finishedOwners = deferredOwners.subtracting(failed.lazy.map(\.owner))
    return failed.union(restingSearchers.filter { !finishedOwners.contains($0.owner) && hasObstacle($0) })
  }

  mutating func block(_ request: AllocationRequest) {
    blocked.append((request.key, request.role))
    blockedNodes.formUnion(request.nodes)
  }
}
