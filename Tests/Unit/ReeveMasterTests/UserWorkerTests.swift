import Dispatch
import ReeveModel
import ReeveRuntime
import Testing

@Suite("The worker of a user", .timeLimit(.minutes(1))) struct UserWorkerTests {
  private struct EchoCore: Core {
    var nextDeadline: Instant? { nil }

    func handle(_ event: Int, at now: Now, into effects: inout [Int]) { effects.append(event) }
    func decide(at now: Now, into effects: inout [Int]) {}
  }

  private let loop = CoreLoop<EchoCore>(clock: BootClock())
  private let worker = UserWorker()

  /// Starts the core. After each turn with events, it waits for `journal`.
  private func startLoop(waitingFor journal: DispatchSemaphore) -> AsyncStream<[Int]> {
    let (turns, continuation) = AsyncStream.makeStream(of: [Int].self)
    loop.start("test core", core: EchoCore()) { events in
      continuation.yield(events)
      journal.wait()
    }
    return turns
  }

  @Test func `submissions share a turn if they arrive while the core is busy`() async throws {
    let journal = DispatchSemaphore(value: 0)
    var turns = startLoop(waitingFor: journal).makeAsyncIterator()
    defer { loop.stop() }
    loop.post([0], bytes: 100, toBatchOf: worker)
    #expect(await turns.next() == [0])
    for event in 1...50 {
      await worker.awaitTurn()
      loop.post([event], bytes: 100, toBatchOf: worker)
    }
    var laterTurns: [[Int]] = []
    while laterTurns.last?.last != 50 {
      journal.signal()
      laterTurns.append(try #require(await turns.next()))
    }
    journal.signal()
    #expect(laterTurns.flatMap { $0 } == Array(1...50))
    // Two turns suffice, but a step ends early if the core's thread loses its CPU.
    #expect(laterTurns.count < 10)
  }
}
