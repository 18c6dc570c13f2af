package import ReeveModel

/// Claims on custom resources, exclusive nodes and anti-affinity, by attempt or reservation.
///
/// Most attempts need none of these and aren't stored.
package struct NodeClaims: Sendable {
  /// Owner of a claim. The node is part of it, because a stray has a claim of its own.
  package enum Claimant: Hashable, Sendable {
    case attempt(AttemptID, node: Int)
    case hold(ReservationID, node: Int)

    fileprivate var node: Int {
      switch self {
      case .attempt(_, let node), .hold(_, let node): node
      }
    }
  }

  private var claims: [Claimant: PlacementRequest] = [:]
  /// By node index in `NodeTable`.
  private var nodes: [ClaimedNode] = []
  private var takenNodes = 0

  private struct ClaimedNode: Sendable {
    var has: [CustomResourceAmount] = []
    var used: [String: Int64] = [:]
    /// Number of claims per anti-affinity name. More than 1: the node registered them.
    var antiAffinity: [String: Int] = [:]
    /// Number of exclusive claims. More than 1: the node registered them.
    var takers = 0
  }

  package init() {}

  package var isEmpty: Bool { claims.isEmpty }

  /// Stores the custom resources of a node and keeps its claims.
  ///
  /// The index is a known one or the next free one.
  package mutating func note(_ node: Int, _ units: [CustomResourceAmount]) {
    if node == nodes.count { nodes.append(ClaimedNode()) }
    nodes[node].has = units
  }

  /// Replaces the claim of an attempt or reservation.
  /// - Returns: whether this makes the node exclusive.
  package mutating func claim(_ request: PlacementRequest, by claimant: Claimant) -> Bool {
    _ = release(claimant)
    guard request.claims else { return false }
    claims[claimant] = request.claimed
    let node = claimant.node
    for unit in request.units { nodes[node].used[unit.name, default: 0] &+= unit.count }
    if !request.antiAffinity.isEmpty { nodes[node].antiAffinity[request.antiAffinity, default: 0] += 1 }
    guard request.isExclusive else { return false }
    nodes[node].takers += 1
    if nodes[node].takers == 1 { takenNodes += 1 }
    return nodes[node].takers == 1
  }

  /// Releases the claim of an attempt or reservation.
  /// - Returns: whether the node is no longer exclusive.
  package mutating func release(_ claimant: Claimant) -> Bool {
    guard !claims.isEmpty, let request = claims.removeValue(forKey: claimant) else { return false }
    let node = claimant.node
    for unit in request.units { nodes[node].used[unit.name, default: 0] &-= unit.count }
    if let count = nodes[node].antiAffinity[request.antiAffinity] {
      nodes[node].antiAffinity[request.antiAffinity] = count > 1 ? count - 1 : nil
    }
    guard request.isExclusive else { return false }
    nodes[node].takers -= 1
    if nodes[node].takers == 0 { takenNodes -= 1 }
    return nodes[node].takers == 0
  }

  /// Whether a task or reservation has the node exclusively.
  package func isTaken(_ node: Int) -> Bool { takenNodes > 0 && nodes[node].takers > 0 }

  /// Number of tasks with this request that still fit on a node.
  ///
  /// For exclusive requests, the caller must check that the node is empty.
  package func room(for request: PlacementRequest, on node: Int) -> Int {
    guard request.antiAffinity.isEmpty || nodes[node].antiAffinity[request.antiAffinity] == nil else {
      return 0
    }
    return request.units.reduce(request.isExclusive || !request.antiAffinity.isEmpty ? 1 : .max) {
      least,
      unit in
      min(least, Int(free(unit.name, on: node) / unit.count))
    }
  }

  /// Whether an empty node could meet the request.
  package func mayFit(_ request: PlacementRequest, on node: Int) -> Bool {
    request.units.isEmpty || request.units.fits(in: nodes[node].has)
  }

  package func claim(of claimant: Claimant) -> PlacementRequest { claims[claimant] ?? .none }

  /// Custom resources and anti-affinity that are still missing after the release of some claims.
  package func lack(
    of request: PlacementRequest,
    on node: Int,
    after gone: [PlacementRequest]
  ) -> PlacementRequest {
    var lack = PlacementRequest()
    for unit in request.units {
      let freed = gone.reduce(0) { $0 + ($1.units[unit.name]?.count ?? 0) }
      let missing = unit.count - free(unit.name, on: node) - freed
      if missing > 0 { lack.units.append(CustomResourceAmount(unit.name, missing)) }
    }
    if !request.antiAffinity.isEmpty, let count = nodes[node].antiAffinity[request.antiAffinity],
      count > gone.count(where: { $0.antiAffinity == request.antiAffinity })
    {
      lack.antiAffinity = request.antiAffinity
    }
    return lack
  }

  private func free(_ name: String, on node: Int) -> Int64 {
    max(0, (nodes[node].has[name]?.count ?? 0).saturatingSubtract(nodes[node].used[name] ?? 0))
  }

  package func units(of node: Int) -> [CustomResourceAmount] { nodes[node].has }

  /// Free amounts of custom resources. They have no IDs, because only the node knows which are free.
  package func unitsFree(on node: Int) -> [CustomResourceAmount] {
    nodes[node].has.map { CustomResourceAmount($0.name, free($0.name, on: node)) }
  }

  package var claimants: Set<Claimant> { Set(claims.keys) }
}
