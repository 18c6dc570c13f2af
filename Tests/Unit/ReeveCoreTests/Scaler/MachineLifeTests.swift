import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Scaler: the life of machines") struct MachineLifeTests {
  private var scaler = ScalerStory(.named("a"))
  private let work = [RemainingWork(Shape(.cores(1)), time: .seconds(10))]

  @Test mutating func `an idle node is drained, and its machine is stopped once no task can start there`() {
    scaler.startMachine()
    scaler.wait(58)
    #expect(scaler.effects == [])
    scaler.wait(10)
    #expect(scaler.effects.last == .drain(node: "m") && scaler.phases == [.draining])
    scaler.observation.nodes[0].isFenced = true
    scaler.wait()
    #expect(scaler.effects.first == .remove(node: "m") && scaler.calls == ["a: stop m"])
    scaler.list()
    scaler.wait(2)
    #expect(scaler.phases == [] && scaler.view?.machineTime == .seconds(73))
  }

  @Test mutating func `each task restarts the idle time, even one between two observations`() {
    scaler.startMachine()
    scaler.observation.nodes[0].attempts = work
    scaler.wait(600)
    #expect(scaler.effects == [])
    scaler.observation.nodes[0].attempts = []
    scaler.observation.nodes[0].wasUsed = true
    scaler.wait(600)
    #expect(scaler.effects == [])
  }

  @Test mutating func `a draining node on which a task starts is resumed, also by a new leader`() {
    scaler.startMachine()
    scaler.wait(60)
    scaler.observation.nodes[0].attempts = work
    scaler.takeOver()
    #expect(scaler.effects.last == .resume(node: "m") && scaler.phases == [.running])
  }

  @Test mutating func `a node with needed files stays, and the pool says why`() {
    scaler.startMachine()
    scaler.observation.nodes[0].keptBecause = "has outputs of job \"j\""
    scaler.wait(600)
    #expect(scaler.effects == [])
    #expect(scaler.view?.sentence.hasPrefix("1 idle machine is kept, because node \"m\" has outputs") == true)
    scaler.observation.nodes[0].keptBecause = ""
    scaler.wait()
    #expect(scaler.effects.last == .drain(node: "m"))
  }

  @Test mutating func `a machine that never joins is stopped, and the pool pauses`() {
    scaler.demand(1)
    scaler.reply(.started(pool: "a", key: "1-1", .success(1)))
    scaler.list("m")
    scaler.wait(599)
    #expect(scaler.calls == [])
    scaler.wait()
    #expect(scaler.calls == ["a: stop m"] && scaler.view?.neverJoined == 1)
    #expect(scaler.view?.failure == ProviderFailure(.notJoined, "1 machine didn't join within 10m"))
    scaler.list()
    scaler.wait(60)
    #expect(scaler.calls == ["a: start 1 as 1-2"])
  }

  @Test mutating func `a start that hangs beyond joinWithin is reported as the provider's failure`() {
    scaler.demand(1)
    scaler.wait(600)
    #expect(scaler.view?.failure?.cause == .failed && scaler.view?.neverJoined == 0)
    let failure = ProviderFailure(.failed, "`start` was killed")
    scaler.reply(.started(pool: "a", key: "1-1", .failure(failure)))
    #expect(scaler.view?.failure == failure)
  }

  @Test mutating func `of too many machines, those that join first stay`() {
    scaler.demand(1)
    scaler.reply(.started(pool: "a", key: "1-1", .success(2)))
    scaler.list("x", "y")
    scaler.wait(10)
    #expect(scaler.calls == [])
    scaler.join("y")
    scaler.wait()
    #expect(scaler.calls == ["a: stop x"] && scaler.phases == [.stopping, .running])
  }

  @Test mutating func `machines without an order are stopped, unless they have joined`() {
    scaler.list("x", "y", key: "unknown")
    scaler.join("y")
    scaler.wait(30)
    #expect(scaler.calls == ["a: stop x"] && scaler.phases == [.stopping, .running])
  }

  @Test(arguments: [false, true])
  mutating func `a stop is repeated until the machine is gone`(isStopping: Bool) {
    scaler.listings["a"] = .success([ListedMachine(id: "x", key: "other", node: "x", isStopping: isStopping)])
    scaler.wait(30)
    scaler.reply(.stopped(pool: "a", ProviderFailure(.busy, "too many requests")))
    #expect(scaler.view?.sentence == "Pool \"a\" can't stop its machines: too many requests.")
    scaler.wait(12)
    #expect(scaler.calls == ["a: stop x"])
    scaler.takeOver()
    #expect(scaler.calls == ["a: stop x"])
  }

  @Test mutating func `a machine that isn't listed is only gone when its node is lost, too`() {
    scaler.startMachine()
    scaler.observation.nodes[0].attempts = work
    scaler.list()
    scaler.wait(300)
    #expect(scaler.effects == [])
    scaler.observation.nodes[0].status.state = .lost
    scaler.wait(3)
    #expect(scaler.effects.first == .remove(node: "m") && scaler.phases == [] && scaler.calls == [])
  }

  @Test mutating func `a machine that ends before it joins counts as a failure`() {
    scaler.demand(1)
    scaler.reply(.started(pool: "a", key: "1-1", .success(1)))
    scaler.list("m")
    scaler.wait(2)
    scaler.list()
    scaler.wait(2)
    #expect(scaler.core.table.size == 0 && scaler.view?.failure?.cause == .notJoined)
  }

  @Test mutating func `a lost node of the pool is removed even if its machine was never listed`() {
    for name in ["m", "own"] { scaler.join(name) }
    scaler.observation.nodes[0].status.attributes = MachinePool.named("a").nodeAttributes
    for i in 0..<2 { scaler.observation.nodes[i].status.state = .lost }
    scaler.wait(700)
    #expect(scaler.effects == [.remove(node: "m")])
  }

  @Test mutating func `a removed pool lets its tasks finish, and is deleted with its last machine`() {
    scaler.startMachine()
    scaler.observation.nodes[0].attempts = work
    scaler.removePool()
    scaler.demand(100)
    #expect(scaler.effects == [])
    scaler.observation.nodes[0].attempts = []
    scaler.wait()
    scaler.observation.nodes[0].isFenced = true
    scaler.wait()
    #expect(scaler.calls == ["a: stop m"])
    scaler.list()
    scaler.wait(2)
    #expect(scaler.effects.last == .record(.poolDeleted("a")) && scaler.core.nextDeadline == nil)
  }
}
