import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Weighted Dominant Resource Fairness") struct FairDivisionTests {
  /// The example of the paper: 9 CPUs and 18 GB. A needs 1 CPU and 4 GB for each task, B needs 3 CPUs and 1
  /// GB.
  @Test func `the paper's example gives both two thirds`() {
    let tasks = [Resources(cpuMillis: 1_000, memory: 4), Resources(cpuMillis: 3_000, memory: 1)]
    let due = FairDivision.shares(
      of: ResourceSet(Resources(cpuMillis: 9_000, memory: 18)) * 1_000,
      among: tasks.map { FairDivision.WeightedDemand(weight: 1, demanded: ResourceSet($0) * 1_000_000) }
    )
    #expect(abs(due[0] - 2.0 / 3) < 1e-6)
    #expect(abs(due[1] - 2.0 / 3) < 1e-6)
  }

  /// Computes the same division by bisection over a common level, as a reference.
  ///
  /// A claim that needs a used-up resource is fixed at its level. The others continue.
  private func bisected(_ claims: [FairDivision.WeightedDemand], of total: Resources) -> [Double] {
    func amounts(_ r: Resources) -> [Double] { [Double(r.cpuMillis), Double(r.memory), Double(r.disk)] }
    let rates = claims.map { claim in
      let dominant = claim.demanded.standard.dominantShare(of: total)
      return zip(amounts(claim.demanded.standard), amounts(total)).map {
        $1 > 0 && dominant > 0 ? $0 / $1 / dominant : 0
      }
    }
    let limits = claims.map { min($0.demanded.standard.dominantShare(of: total), $0.shareMax) }
    var fixed = [Double?](repeating: nil, count: claims.count)
    func shares(at level: Double) -> [Double] {
      claims.indices.map { fixed[$0] ?? min(limits[$0], level * claims[$0].weight) }
    }
    func use(_ shares: [Double]) -> [Double] {
      (0..<3).map { r in claims.indices.reduce(0) { $0 + shares[$1] * rates[$1][r] } }
    }
    for _ in claims.indices {
      var low = 0.0
      var high = 1e3
      for _ in 0..<200 {
        let middle = (low + high) / 2
        if use(shares(at: middle)).allSatisfy({ $0 <= 1 }) { low = middle } else { high = middle }
      }
      let reached = shares(at: low)
      let full = use(reached).map { $0 > 1 - 1e-7 }
      for i in claims.indices where fixed[i] == nil {
        let isStuck = (0..<3).contains { rates[i][$0] > 0 && full[$0] }
        if isStuck || reached[i] >= limits[i] - 1e-12 { fixed[i] = reached[i] }
      }
      if fixed.allSatisfy({ $0 != nil }) { break }
    }
    return fixed.map { $0 ?? 0 }
  }

  @Test(.slow, arguments: 0..<50) func `fair shares are the same by filling and by bisection`(seed: UInt64) {
    var dice = SeededRandom(seed)
    let total = Resources(cpuMillis: 1_000_000, memory: 4_000 << 30, disk: seed % 3 == 0 ? 0 : 1 << 44)
    let claims = (0..<Int.random(in: 1...40, using: &dice)).map { _ in
      let shape = Resources(
        cpuMillis: Int64.random(in: 0...8_000, using: &dice),
        memory: Int64.random(in: 0...64, using: &dice) << 30,
        disk: Int64.random(in: 0...64, using: &dice) << 30
      )
      return FairDivision.WeightedDemand(
        weight: Double.random(in: 0.1...5, using: &dice),
        demanded: ResourceSet(shape) * Int.random(in: 0...300, using: &dice),
        shareMax: Bool.random(using: &dice) ? .infinity : Double.random(in: 0...0.5, using: &dice)
      )
    }
    let due = FairDivision.shares(of: ResourceSet(total), among: claims)
    for (a, b) in zip(due, bisected(claims, of: total)) { #expect(abs(a - b) < 1e-5) }
  }

  /// Each framework answers every offer with tasks. In the end, each role must have its fair share.
  @Test(.slow, arguments: 0..<3) func `200 frameworks on 40 racks end up with their fair shares`(seed: UInt64)
  {
    var dice = SeededRandom(seed)
    let world = SharedCluster(racks: 40, frameworks: 200, dice: &dice)
    let claims = world.claims
    let due = FairDivision.shares(of: ResourceSet(world.total), among: claims)
    let got = world.run()
    for (a, b) in zip(got, due) { #expect(abs(a - b) <= 0.02, "\(a) where \(b) is due") }
  }

  @Test func `a GPU can be the dominant resource`() {
    let total = ResourceSet(.cores(100), [CustomResourceAmount("gpu", 4)])
    let training = ResourceSet(.cores(1), [CustomResourceAmount("gpu", 2)])
    let claims = [1, 3].map { FairDivision.WeightedDemand(weight: $0, demanded: training * 2) }
    #expect(FairDivision.shares(of: total, among: claims) == [0.25, 0.75])
  }
}
