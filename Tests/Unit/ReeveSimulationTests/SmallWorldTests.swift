import ReeveSimulation
import Testing

/// A few seeds that are fast enough without optimisation. There, they also check the assertions of the cores.
@Suite("Simulator: small worlds") struct SmallWorldTests {
  @Test(arguments: 1...2 as ClosedRange<UInt64>) func `every invariant holds`(seed: UInt64) {
    let result = simulate(SimulationOptions(seed: seed, nodes: 2, racks: 2, jobs: 3))
    #expect(result.findings == [], "\(result.command)")
    #expect(result.tally[.submitted] > 0)
  }
}
