import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Scaler: machines of batch systems") struct QueuedMachineTests {
  private var scaler = ScalerStory(.named("a"))

  /// Orders the machines "x" and "y", which wait in the queue.
  init() {
    scaler.demand(8)
    list(.queued, .queued)
    scaler.reply(.started(pool: "a", key: "1-1", .success(2)))
    scaler.wait(2)
  }

  private mutating func list(_ states: ListedMachine.State..., key: String = "1-1") {
    scaler.listings["a"] = .success(
      zip(["x", "y"], states).map { id, state in
        var machine = ListedMachine(id: id, key: key, node: id)
        machine.state = state
        machine.reason = state == .queued ? "Priority" : "FAILED"
        return machine
      }
    )
  }

  @Test(.slow) mutating func `queued machines outlast joinWithin and a take-over, and use no hours`() {
    scaler.wait(1_000)
    #expect(scaler.effects == [])
    scaler.takeOver()
    scaler.wait(1_000)
    #expect(scaler.effects == [] && scaler.view?.machineTime == .zero)
    #expect(scaler.view?.sentence == "2 machines of pool \"a\" wait in the provider's queue: Priority.")
  }

  @Test(.slow) mutating func `joinWithin starts for each machine when it leaves the queue`() {
    scaler.wait(1_000)
    list(.active, .queued)
    scaler.wait(599)
    #expect(scaler.calls == [])
    scaler.wait(31)
    #expect(scaler.calls == ["a: stop x"] && scaler.phases == [.stopping, .starting])
    scaler.join("y")
    scaler.wait(10)
    #expect(scaler.phases == [.stopping, .running] && scaler.core.table.orders == [])
  }

  @Test mutating func `queued machines are cancelled when no task has needed them for the idle time`() {
    scaler.demand(0)
    scaler.wait(58)
    #expect(scaler.calls == [])
    scaler.wait()
    #expect(scaler.calls == ["a: stop x y"] && scaler.view?.failure == nil && scaler.core.table.orders == [])
  }

  @Test mutating func `a lower maximum cancels queued machines`() {
    scaler.change(.poolSet(PoolRecord(.named("a", max: 1))))
    #expect(scaler.calls == ["a: stop y"] && scaler.core.table.orders.map(\.expected) == [1])
  }

  @Test mutating func `the replacement of an interrupted machine stays in the queue`() {
    scaler.join("x")
    scaler.observation.nodes[0].status.health = NodeHealth(problem: "ends", interruption: .draining)
    scaler.wait(2)
    scaler.change(.poolSet(PoolRecord(.named("a", max: 1))))
    #expect(scaler.phases == [.running, .starting])
  }

  @Test mutating func `machines are replaced before their invitation expires`() {
    scaler.skip(MachinePool.queueTimeMax)
    #expect(scaler.calls == ["a: start 2 as 1-2", "a: stop x y"])
  }

  @Test(arguments: [ListedMachine.State.stopping, .ended])
  mutating func `a machine that has ended before the first list fails at once`(
    state: ListedMachine.State
  ) {
    scaler = ScalerStory(.named("a"))
    scaler.demand(8)
    list(state, .queued)
    scaler.reply(.started(pool: "a", key: "1-1", .success(2)))
    scaler.wait(10)
    let failure = ProviderFailure(.notJoined, "machine \"x\" ended before its node joined (FAILED)")
    #expect(scaler.view?.failure == failure && scaler.view?.neverJoined == 1)
    #expect(scaler.core.table.orders.map(\.expected) == [1])
    #expect(scaler.core.table.size == (state == .ended ? 1 : 2))
    #expect(scaler.calls == (state == .ended ? [] : ["a: stop x"]))
  }

  @Test mutating func `an agent that crashes before its first report fails at once`() {
    scaler.join("x")
    scaler.observation.nodes[0].status.state = .unknown
    scaler.wait()
    list(.ended, .queued)
    scaler.wait(2)
    #expect(scaler.phases == [.starting] && scaler.observation.nodes.isEmpty)
    #expect(scaler.view?.failure?.cause == .notJoined)
  }

  @Test mutating func `a removed pool says why it is still listed`() {
    scaler = ScalerStory(.named("a"))
    scaler.demand(1)
    scaler.reply(.started(pool: "a", key: "1-1", .failure(ProviderFailure(.failed, "timeout"))))
    scaler.removePool()
    #expect(scaler.view?.sentence.hasPrefix("Pool \"a\" is being removed. It stays for another 1m,") == true)
    scaler.wait(60)
    #expect(scaler.view == nil)
  }

  @Test(arguments: [false, true])
  mutating func `a removed pool stays until its provider lists the last machines`(hasNewLeader: Bool) {
    scaler = ScalerStory(.named("a"))
    scaler.demand(1)
    scaler.listings["a"] = .failure(ProviderFailure(.failed, "timeout"))
    scaler.reply(.started(pool: "a", key: "1-1", .success(1)))
    scaler.removePool()
    if hasNewLeader { scaler.takeOver() }
    scaler.wait(120)
    #expect(scaler.view?.sentence.hasSuffix("It can't list its machines: timeout.") == true)
    scaler.list("m")
    scaler.wait(10)
    #expect(scaler.calls.first == "a: stop m")
  }

  @Test mutating func `a removed pool stops the machine of a start that answers after a minute`() {
    scaler = ScalerStory(.named("a"))
    scaler.demand(1)
    scaler.removePool()
    scaler.wait(70)
    scaler.reply(.started(pool: "a", key: "1-1", .success(1)))
    scaler.wait(5)
    scaler.list("m")
    scaler.wait(10)
    #expect(scaler.calls.first == "a: stop m")
  }

  @Test mutating func `a new leader stops a late machine of a pool that is removed afterwards`() {
    scaler = ScalerStory(.named("a"))
    scaler.demand(1)
    scaler.reply(.started(pool: "a", key: "1-1", .failure(ProviderFailure(.failed, "timeout"))))
    scaler.demand(0)
    scaler.takeOver()
    scaler.removePool()
    scaler.list("m")
    scaler.wait(10)
    #expect(scaler.calls.first == "a: stop m")
  }

  @Test mutating func `a pool that never ordered is deleted although its provider fails`() {
    scaler = ScalerStory(.named("a"))
    scaler.listings["a"] = .failure(ProviderFailure(.failed, "no such file"))
    scaler.takeOver()
    scaler.removePool()
    #expect(scaler.view == nil)
  }

  /// A node that never had enough time shows that the pool's settings are wrong. A new one wouldn't help.
  @Test(arguments: [true, false])
  mutating func `an idle node that has become too old is replaced at once`(hadEnough: Bool) {
    var pool = MachinePool.named("a")
    pool.lifetime = .seconds(3_600)
    scaler = ScalerStory(pool)
    scaler.startMachine()
    for seconds: Int64 in [hadEnough ? 3_000 : 1_001, 1_000] {
      scaler.observation.nodes[0].status.attributes = [NodeLifetime.attribute(.seconds(seconds))]
      scaler.wait()
    }
    scaler.demand(1, of: Shape(.cores(1), [AttributeConstraint("time-left", in: ["30m"])]))
    #expect(scaler.phases == [hadEnough ? .draining : .running])
    #expect(scaler.calls == (hadEnough ? ["a: start 1 as 1-2"] : []))
  }
}
