import ReeveRuntime
import Testing

@Suite("Streams: heartbeats") struct BeatTests {
  private let outbox = Outbox<String>()

  /// Sends a heartbeat some time after a message. Returns the messages written and the real pause.
  private func written(after pause: Duration) async throws -> (messages: [String], pause: Duration) {
    outbox.post("order")
    _ = await outbox.next()
    let start = ContinuousClock.now
    try await Task.sleep(for: pause)
    outbox.postHeartbeat("beat")
    let span = ContinuousClock.now - start
    outbox.post("next order")
    return (await outbox.next() ?? [], span)
  }

  @Test func `a heartbeat is skipped right after another message`() async throws {
    var (messages, pause) = try await written(after: .zero)
    // Tries again if the machine was too busy.
    while pause >= .milliseconds(400) { (messages, pause) = try await written(after: .zero) }
    #expect(messages == ["next order"])
  }

  @Test func `a heartbeat is sent 0.6 s after the last message`() async throws {
    #expect(try await written(after: .milliseconds(600)).messages == ["beat", "next order"])
  }
}
