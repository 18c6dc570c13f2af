import ReeveModel

// Custom resources of nodes, and the placement of tasks.
extension Workload {
  /// Draws the custom resources of a node: none, some with IDs, some that are only counted, or both.
  static func units(of node: Int, _ chance: inout Generator) -> [CustomResourceAmount] {
    var units: [CustomResourceAmount] = []
    if chance.chance(0.4) {
      units.append(CustomResourceAmount("gpu", ids: (0..<chance.within(1...4)).map { "\(node):\($0)" }))
    }
    if chance.chance(0.2) { units.append(CustomResourceAmount("licence", Int64(chance.within(1...3)))) }
    return units
  }

  /// Draws a placement that at least this node can satisfy.
  mutating func placement(on node: Node) -> PlacementRequest {
    var request = PlacementRequest()
    guard random.chance(0.3) else { return request }
    if random.chance(0.4) { request.rule = random.pick(PlacementRule.allCases) }
    if random.chance(0.6) {
      request.units = node.units.map {
        $0.name == CustomResourceAmount.gpuName && random.chance(0.5)
          ? CustomResourceAmount(gpuMillis: random.pick([100, 250, 500, 700]))
          : CustomResourceAmount($0.name, Int64(random.within(1...Int($0.count))))
      }
    }
    request.isExclusive = random.chance(0.1)
    if random.chance(0.2) {
      request.antiAffinity = random.pick(["web", "db"])
      if random.chance(0.3) { request.antiAffinityDomain = .rack }
    }
    return request
  }
}
