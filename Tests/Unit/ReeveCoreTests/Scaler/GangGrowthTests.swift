import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Scaler: machines for gangs") struct GangGrowthTests {
  private var scaler = ScalerStory(.named("a"))
  private let gang = Shape(.cores(4), nodes: 4)

  @Test(arguments: [(1, 1, 4), (100, 1, 4), (2, 300, 8), (9, 300, 8)])
  mutating func `machines are ordered for whole gangs`(gangs: Int, seconds: Int, machines: Int) {
    scaler.demand(gangs, of: gang, seconds: Int64(seconds))
    #expect(scaler.calls == ["a: start \(machines) as 1-1"])
    scaler.reply(.started(pool: "a", key: "1-1", .success(machines)))
    #expect(scaler.calls == [])
  }

  @Test mutating func `the missing machines come from one pool`() {
    scaler = ScalerStory(.named("a", max: 2), .named("b", max: 3))
    scaler.demand(1, of: gang)
    #expect(scaler.calls == [])
    scaler.join("n")
    scaler.wait()
    #expect(scaler.calls == ["b: start 3 as 1-1"])
  }

  @Test(arguments: [(["--rack", "r"], 3), (["--rack=other"], 4)])
  mutating func `a gang in one rack needs a pool with a rack`(arguments: [String], machines: Int) {
    var pool = MachinePool.named("b")
    pool.agentArguments = arguments
    scaler = ScalerStory(.named("a"), pool)
    scaler.join("n")
    scaler.demand(1, of: Shape(.cores(4), nodes: 4, sameRack: true))
    #expect(scaler.calls == ["b: start \(machines) as 1-1"])
  }

  @Test mutating func `a machine isn't idle while the others boot`() {
    scaler.demand(1, of: gang)
    scaler.reply(.started(pool: "a", key: "1-1", .success(4)))
    scaler.list("w", "x", "y", "z")
    scaler.join("w")
    scaler.wait(200)
    #expect(scaler.phases == [.running, .starting, .starting, .starting])
  }
}
