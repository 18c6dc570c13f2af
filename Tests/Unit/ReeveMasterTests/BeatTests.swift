import ReeveRuntime
import Testing

@Suite("Streams: heartbeats") struct BeatTests {
  /// Sends heartbeats some time after a message. Returns the messages written and the real pause.
  private func written(after pause: Duration, count: Int = 3, hasNews: Bool) async throws
    -> (messages: [String], pause: Duration)
  {
    let outbox = Outbox<String>()
    outbox.post("order")
    let start = ContinuousClock.now
    _ = await outbox.next()
    try await Task.sleep(for: pause)
    for _ in 0..<count { outbox.postHeartbeat("beat", hasNews: hasNews) }
    let span = ContinuousClock.now - start
    outbox.post("next order")
    return (await outbox.next() ?? [], span)
  }

  @Test(arguments: [false, true])
  func `right after a message, only every third heartbeat with news is sent`(hasNews: Bool) async throws {
    var (messages, pause) = try await written(after: .zero, hasNews: hasNews)
    // Tries again if the machine was too busy.
    while pause >= .milliseconds(400) {
      (messages, pause) = try await written(after: .zero, hasNews: hasNews)
    }
    #expect(messages == (hasNews ? ["beat", "next order"] : ["next order"]))
  }

  @Test func `a heartbeat is sent 0.6 s after the last message`() async throws {
    let (messages, _) = try await written(after: .milliseconds(600), count: 1, hasNews: false)
    #expect(messages == ["beat", "next order"])
  }
}
