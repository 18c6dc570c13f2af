import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Scaler: ordering machines") struct GrowthTests {
  private var scaler = ScalerStory(.named("a"))

  @Test(arguments: [(1, 1, 1), (1_200, 1, 1), (1_201, 1, 2), (6_000, 1, 5), (9, 300, 3), (9, 36_000, 3)])
  mutating func `machines are ordered for the work, but not for more than the tasks fill`(
    tasks: Int,
    seconds: Int,
    machines: Int
  ) {
    scaler.demand(tasks, seconds: Int64(seconds))
    #expect(scaler.calls == ["a: start \(machines) as 1-1"])
  }

  @Test func `the largest part of a machine counts, also of memory and GPUs`() {
    var pool = MachinePool.named("a")
    pool.units = [CustomResourceAmount("gpu", 2)]
    let shapes = [
      Shape(.cores(1, memory: 8)): 3, Shape(.cores(1), [], PlacementRequest(units: [.init("gpu", 1)])): 3,
      Shape(.cores(1), [], PlacementRequest(isExclusive: true)): 6,
      Shape(.cores(1), [], PlacementRequest(units: [.init(gpuMillis: 500)])): 2,
      Shape(.cores(1), [], PlacementRequest(units: [.init(gpuMillis: 600)])): 3,
    ]
    for (shape, machines) in shapes {
      var scaler = ScalerStory(pool)
      scaler.demand(6, of: shape)
      #expect(scaler.calls == ["a: start \(machines) as 1-1"])
    }
  }

  @Test mutating func `tasks of different shapes share a machine`() {
    scaler.observation.demands = [3, 1].map {
      MachineDemand(Shape(.cores($0)), count: 1, time: .seconds(300))
    }
    scaler.wait()
    #expect(scaler.calls == ["a: start 1 as 1-1"])
  }

  @Test mutating func `a machine counts as capacity from its order on`() {
    scaler.demand(8)
    scaler.reply(.started(pool: "a", key: "1-1", .success(2)))
    scaler.wait(30)
    #expect(scaler.effects == [])
    scaler.list("x", "y")
    scaler.wait(30)
    #expect(scaler.calls == [] && scaler.phases == [.starting, .starting])
    scaler.demand(9)
    #expect(scaler.calls == ["a: start 1 as 1-2"])
  }

  @Test mutating func `a busy node takes the work that it can finish in time`() {
    scaler.join("own")
    scaler.observation.nodes[0].attempts = [RemainingWork(Shape(.cores(4)), time: .seconds(10))]
    scaler.demand(1_000, seconds: 1)
    #expect(scaler.calls == [])
    scaler.observation.nodes[0].attempts[0].time = .seconds(36_000)
    scaler.wait()
    #expect(scaler.calls == ["a: start 1 as 1-1"])
  }

  @Test mutating func `a short task gets a machine if a long one leaves it no room`() {
    scaler.join("own")
    scaler.observation.nodes[0].attempts = [RemainingWork(Shape(.cores(1)), time: .seconds(36_000))]
    scaler.demand(1, of: Shape(.cores(4)), seconds: 1)
    #expect(scaler.calls == ["a: start 1 as 1-1"])
  }

  @Test func `tasks go to the first pool that fits, and the rest to the next`() {
    var scaler = ScalerStory(.named("a", max: 2), .named("b"))
    scaler.demand(4, of: Shape(.cores(5)))
    #expect(scaler.effects == [])
    scaler.demand(20)
    #expect(scaler.calls == ["a: start 2 as 1-1", "b: start 3 as 1-2"])
    scaler = ScalerStory(.named("a"), .named("b"))
    scaler.demand(4, of: Shape(.cores(1), ["pool=b"]))
    #expect(scaler.calls == ["b: start 1 as 1-1"])
  }

  @Test func `all pools together stay within the cluster's limit`() {
    var scaler = ScalerStory(.named("a", max: 7), .named("b"))
    scaler.demand(1_000)
    #expect(scaler.calls == ["a: start 7 as 1-1", "b: start 3 as 1-2"])
    scaler.reply(.started(pool: "b", key: "1-2", .success(3)))
    #expect(scaler.calls == [])
    scaler.limit(machines: 11)
    #expect(scaler.calls == ["b: start 1 as 1-3"])
  }

  @Test mutating func `the limit on hours stops orders until it is set again`() {
    scaler.limit(machines: 10, machineTime: .seconds(3_600))
    scaler.startMachine()
    scaler.observation.nodes[0].attempts = [RemainingWork(Shape(.cores(4)), time: .seconds(9_000))]
    scaler.wait(3_600)
    scaler.demand(1)
    #expect(scaler.effects == [] && scaler.view?.sentence.contains("limit of 1h of machine time") == true)
    scaler.limit(machines: 10, machineTime: .seconds(3_600))
    #expect(scaler.calls == ["a: start 1 as 1-2"])
  }

  @Test func `without capacity, the next pool gets the order at once`() {
    var scaler = ScalerStory(.named("a"), .named("b"))
    scaler.demand(12)
    scaler.reply(.started(pool: "a", key: "1-1", .success(1)))
    #expect(scaler.calls == ["b: start 2 as 1-2"])
    #expect(
      scaler.view?.sentence
        == "Pool \"a\" has no capacity: the provider started 1 of 3 machines. The next try is in 1m."
    )
  }

  @Test mutating func `a failing pool is retried after 1, 2, 4 and at most 16 minutes`() {
    scaler.demand(1)
    for (i, minutes) in [1, 2, 4, 8, 16, 16].enumerated() {
      scaler.reply(.started(pool: "a", key: "1-\(i + 1)", .failure(ProviderFailure(.quota, "too many CPUs"))))
      scaler.wait(Int64(60 * minutes - 1))
      #expect(scaler.calls == [])
      scaler.wait()
      #expect(scaler.calls == ["a: start 1 as 1-\(i + 2)"])
    }
    scaler.reply(.started(pool: "a", key: "1-7", .failure(ProviderFailure(.denied, "wrong key"))))
    scaler.change(.poolSet(PoolRecord(.named("a"))))
    #expect(scaler.calls == ["a: start 1 as 1-8"])
  }

  @Test func `a pool that can't list its machines orders none`() {
    var scaler = ScalerStory(.named("a"), .named("b"))
    scaler.listings["a"] = .failure(ProviderFailure(.denied, "the token has expired"))
    scaler.wait(30)
    scaler.demand(1)
    #expect(scaler.calls == ["b: start 1 as 1-1"])
    #expect(scaler.view?.sentence == "Pool \"a\" can't list its machines: the token has expired.")
  }

  @Test mutating func `a new leader repeats an unanswered start with its key, and no other`() {
    scaler.demand(8)
    scaler.takeOver()
    #expect(scaler.calls == ["a: start 2 as 1-1"])
    scaler.reply(.started(pool: "a", key: "1-1", .success(2)))
    scaler.takeOver()
    #expect(scaler.effects == [])
    scaler.demand(12)
    #expect(scaler.calls == ["a: start 1 as 2-1"])
  }

  @Test mutating func `nothing is ordered for a while if nodes haven't reported`() {
    scaler.join("own")
    scaler.observation.nodes[0].status.state = .unknown
    scaler.demand(1)
    scaler.wait(14)
    #expect(scaler.calls == [])
    scaler.wait()
    #expect(scaler.calls == ["a: start 1 as 1-1"])
  }

  @Test mutating func `a pool whose idle node is smaller than it says orders no more for such tasks`() {
    scaler.startMachine()
    scaler.observation.nodes[0].status.total = .cores(2)
    scaler.demand(5, of: Shape(.cores(4)))
    #expect(scaler.effects == [])
  }
}
