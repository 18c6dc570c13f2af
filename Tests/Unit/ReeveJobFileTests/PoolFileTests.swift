import ReeveJobFile
import ReeveModel
import Testing

@Suite("Files with pools") struct PoolFileTests {
  private static let least = "name: a, provider: /a, cpus: 1, memory: 1GiB"

  private func read(_ text: String) throws(Refusal) -> [MachinePool] {
    try PoolFile.read(Array(text.utf8), in: "/etc/reeve")
  }

  @Test func `each key sets its field`() throws {
    let digits = String(repeating: "a", count: 64)
    let text = """
      pools:
        - {name: gpu, provider: ./bin/machines.sh, cpus: 0.5, memory: 2GiB, disk: 4096, max: 3, price: 0.5,
           resources: {gpu: 2}, attributes: {zone: [b, a], fast: true}, idle: 0, finishWithin: 2s, joinWithin: 3m,
           keepOutputs: 4s, package: "https://a", packageSHA256: \(digits), agentArguments: [--run-as, 7],
           options: {a: [~, True, +.5, 12, "x\\n"]}}
      """
    let size = Resources(cpuMillis: 500, memory: 2 << 30, disk: 4_096)
    var pool = MachinePool(name: "gpu", provider: "/etc/reeve/bin/machines.sh", resources: size)
    pool.machinesMax = 3
    pool.hourlyPrice = 0.5
    pool.units = [CustomResourceAmount("gpu", 2)]
    pool.attributes = [("fast", "true"), ("zone", "a"), ("zone", "b")].map { .init(name: $0.0, value: $0.1) }
    pool.idle = .zero
    pool.finishWithin = .seconds(2)
    pool.joinWithin = .seconds(180)
    pool.keepOutputs = .seconds(4)
    pool.packageURL = "https://a"
    pool.packageSHA256 = digits
    pool.agentArguments = ["--run-as", "7"]
    pool.options = #"{"a":[null,true,0.5,12,"x\n"]}"#
    #expect(try read(text) == [pool])
  }

  @Test(arguments: [
    ("pool: []", "pools", "no list"),
    ("pools: [{\(least)}]\nlimit: 3", "limit", "line 2, column 1: unknown key"),
    ("pools: [{\(least), idel: 1m}]", "pools[0].idel", "unknown key"),
    ("pools: [{\(least), idle: soon}]", "pools[0].idle", "line 1, column 62: invalid duration"),
    ("pools: [{\(least), max: 1.5}]", "pools[0].max", "invalid value"),
    ("pools: [{\(least), max: -1}]", "pools[0].max", "line 1, column 61"),
    ("pools: [{\(least), options: [a]}]", "pools[0].options", "invalid value"),
    ("pools: [{name: a, provider: /a, cpus: 1}]", "pools[0].memory", "has no memory"),
    ("pools: [{\(least)}, {\(least)}]", "pools[1].name", "twice"),
    ("pools: [{name: a, provider: slurm, cpus: 1, memory: 1GiB, time: 1s}]", "pools[0].time", "out of range"),
  ])
  func `a mistake names its field`(text: String, field: String, message: String) throws {
    let refusal = try #require(throws: Refusal.self) { try read(text) }
    #expect(refusal.field == field && refusal.message.contains(message), "\(refusal)")
  }
}
