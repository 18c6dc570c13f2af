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
  var passedFrameworkRequests: Set<RequestKey> = []
  /// The requests that fitted on no node, their frameworks, and the nodes for which they wait.
  var blocked: [(key: RequestKey, role: Int)] = []
  var contenders: Set<FrameworkNumber> = []
  var blockedNodes = NodeBitset()
  /// The requests that keep their claims, and the start of their wait.
  var waiting: Set<RequestKey> = []
  /// The requests that wait below their role's guarantee.
  var reclaimers: Set<RequestKey> = []
  /// The owners of the claims that bind all requests. `nil`: a slice may have changed them.
  var longestWaits: Set<RequestKey>?
  /// The `releaseCount` of the claims when they first refused a request. `nil`: they haven't.
  var releaseCountAtRefusal: Int?

  mutating func block(_ request: AllocationRequest) {
    if blocked.last?.key.framework != request.key.framework { contenders.insert(request.key.framework) }
    blocked.append((request.key, request.role))
    blockedNodes.formUnion(request.nodes)
  }
}
