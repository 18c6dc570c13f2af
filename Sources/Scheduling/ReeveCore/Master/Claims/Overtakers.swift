import OrderedCollections
import ReeveModel

/// The requests that have got tasks in rounds that didn't see all blocked ones. Each queue or framework has one.
struct Overtakers: Sendable {
  struct Overtaker: Sendable {
    /// Its nodes are those of all such requests of its owner.
    var request: AllocationRequest
    /// The place of its account in the fair order, before it got the tasks.
    var place: ShareTree.Place
  }

  private var byOwner: OrderedDictionary<ShareTree.Member.Source, Overtaker> = [:]

  /// Keeps the request of an owner that is furthest back in its queue.
  mutating func add(_ request: AllocationRequest, at place: ShareTree.Place) {
    var overtaker = Overtaker(request: request, place: place)
    if let earlier = byOwner[request.key.owner] {
      if request.task.rank.outranks(earlier.request.task.rank) { overtaker.request = earlier.request }
      overtaker.request.nodes = request.nodes
      overtaker.request.nodes.formUnion(earlier.request.nodes)
    }
    byOwner[request.key.owner] = overtaker
  }

  var count: Int { byOwner.count }

  /// A request that would have come after a blocked one, and may have taken its nodes.
  func first(passing blocked: AllocationRequest, at place: ShareTree.Place) -> AllocationRequest? {
    byOwner.values.first { overtaker in
      let rank = overtaker.request.task.rank
      return
        (blocked.task.rank.outranks(rank)
        || !rank.outranks(blocked.task.rank) && place.precedes(overtaker.place))
        && blocked.nodes.intersects(overtaker.request.nodes)
    }?.request
  }
}
