import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Scaler: interrupted machines") struct InterruptedMachineTests {
  private var scaler = ScalerStory(.named("a", max: 1))

  /// Runs a task on the only machine that the limits allow, and interrupts it.
  init() {
    scaler.limit(machines: 1)
    scaler.startMachine()
    interrupt(0)
  }

  private mutating func interrupt(_ node: Int) {
    scaler.observation.nodes[node].attempts = [RemainingWork(Shape(.cores(1)), time: .seconds(600))]
    scaler.observation.nodes[node].status.health = NodeHealth(problem: "reclaimed", interruption: .draining)
    scaler.wait()
  }

  private mutating func startReplacement() {
    scaler.reply(.started(pool: "a", key: "1-2", .success(1)))
    scaler.list("m", "n", key: "1-2")
    scaler.join("n")
    scaler.wait(2)
  }

  @Test mutating func `a replacement is ordered at once despite the limits, and stays while it is idle`() {
    #expect(scaler.calls == ["a: start 1 as 1-2"])
    #expect(scaler.view?.sentence.hasSuffix("Node \"m\" is interrupted: reclaimed.") == true)
    startReplacement()
    scaler.wait(30)
    #expect(scaler.effects == [] && scaler.view?.running == 1 && scaler.view?.stopping == 1)
  }

  @Test mutating func `a pool never has more than twice its maximum`() {
    startReplacement()
    interrupt(1)
    #expect(scaler.calls == [] && scaler.view?.interruptions == 2)
  }

  @Test mutating func `a new leader knows the interruption, stops the machine and keeps the count`() {
    startReplacement()
    scaler.observation.nodes[0].status = NodeStatus(number: 1, name: "m", state: .unknown)
    scaler.takeOver()
    #expect(scaler.view?.machines.map(\.isInterrupted) == [true, false])
    scaler.observation.nodes.removeFirst()
    scaler.wait()
    #expect(scaler.calls == ["a: stop m"])
    scaler.list("n")
    scaler.wait(2)
    #expect(
      scaler.view?.machines.count == 1 && scaler.view?.interruptions == 1 && scaler.view?.failure == nil
    )
  }

  @Test mutating func `a machine whose notice is withdrawn counts again`() {
    scaler.observation.nodes[0].status.health = .healthy
    scaler.wait()
    #expect(scaler.view?.running == 1 && scaler.view?.interruptions == 0)
  }
}
