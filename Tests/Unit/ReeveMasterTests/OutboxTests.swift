import ReeveRuntime
import Testing

@Suite("Outboxes") struct OutboxTests {
  @Test func `a slow reader gets few states, and the latest of each key`() async {
    let outbox = Outbox<Int>()
    for number in 0..<1_000 { outbox.post(number) { $0 == 0 } }
    let states = await outbox.next() ?? []
    #expect(states.count < 20 && states.first == 0 && states.last == 999)
  }
}
