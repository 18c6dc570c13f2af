import ReeveModel

// Placement requests of tasks.
extension RandomValues {
  mutating func rule() -> PlacementRule { one(of: PlacementRule.allCases) }
  mutating func placement() -> PlacementRequest {
    PlacementRequest(
      rule: some { $0.rule() },
      units: list { $0.taskUnits() },
      isExclusive: bool(),
      antiAffinity: word(),
      antiAffinityDomain: one(of: FailureDomain.allCases)
    )
  }
  mutating func taskUnits() -> CustomResourceAmount {
    guard bool() else { return units() }
    var fraction = CustomResourceAmount(gpuMillis: Int64(count(1...999)))
    if isFull || bool() { fraction.ids = [name()] }
    return fraction
  }
  mutating func units() -> CustomResourceAmount {
    isFull || bool()
      ? CustomResourceAmount(name(), ids: list(1...4) { $0.name() })
      : CustomResourceAmount(word(), Int64(bits(50)))
  }
  /// Custom resources as a node reports them.
  mutating func nodeUnits() -> [CustomResourceAmount] {
    let all = [
      CustomResourceAmount("fpga", ids: ["f"]), CustomResourceAmount("gpu", ids: ["0", "a:1"]),
      CustomResourceAmount("licence", ids: ["x"]),
    ]
    return isFull ? all : all.filter { _ in bool() }
  }
}
