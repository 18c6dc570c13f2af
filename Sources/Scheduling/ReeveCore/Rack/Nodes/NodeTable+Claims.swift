import ReeveModel

// Claims on custom resources, exclusive nodes and anti-affinity.
extension NodeTable {
  /// Replaces the claim of an attempt or reservation. An empty request only releases the old one.
  mutating func claim(_ request: PlacementRequest, by claimant: NodeClaims.Claimant, on node: Int) {
    if claims.claim(request, by: claimant) { refreshOpen(node) }
  }

  mutating func unclaim(_ claimant: NodeClaims.Claimant, on node: Int) {
    if claims.release(claimant) { refreshOpen(node) }
  }

  /// Number of tasks with this request that still fit, apart from cores, memory and disk.
  func room(for request: PlacementRequest, on node: Int) -> Int {
    guard !request.isExclusive || self[node].running == 0 && self[node].asides == 0 else { return 0 }
    return claims.room(for: request, on: node)
  }
}
