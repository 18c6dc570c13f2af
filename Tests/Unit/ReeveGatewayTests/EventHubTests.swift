import NIOCore
import ReeveGateway
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Feed of events", .timeLimit(.minutes(1))) struct EventHubTests {
  private let cluster = QuietCluster()

  private func texts(_ events: [EventHub.TopicEvent]) -> [String] { events.map { String(buffer: $0.bytes) } }

  @Test func `slow listeners get only the newest state, and a resumed feed repeats nothing`() async {
    let feed = EventHub(cluster)
    let slow = feed.listen(to: [.cluster], after: 0)
    let quick = feed.listen(to: [.cluster], after: 0)
    #expect(texts(await quick.next())[0].contains("\"running\":0"))
    cluster.set(running: 1)
    #expect(texts(await quick.next())[0].contains("\"running\":1"))
    cluster.set(running: 2)
    let last = await quick.next()
    let told = await slow.next()
    #expect(texts(told) == texts(last))
    #expect(texts(told)[0].contains("\"running\":2"))

    let id = texts(told)[0].split(separator: "\n")[0].dropFirst("id: ".count)
    let back = feed.listen(to: [.cluster], after: feed.serial(ofEvent: String(id)))
    cluster.set(running: 3)
    #expect(texts(await back.next())[0].contains("\"running\":3"))
    // The ID of another master's event is unknown, so the feed starts again.
    let other = feed.listen(to: [.cluster], after: feed.serial(ofEvent: "other-99"))
    #expect(texts(await other.next())[0].contains("\"running\":3"))
    for listener in [slow, quick, back, other] { feed.leave(listener) }
    #expect(feed.listenerCount == 0)
  }

  @Test func `unchanged states are not sent, and no query is made without listeners`() async throws {
    let feed = EventHub(cluster)
    let listener = feed.listen(to: [.cluster], after: 0)
    #expect(await listener.next().count == 1)
    try await Task.sleep(for: .milliseconds(500))
    listener.wake()
    #expect(await listener.next().isEmpty)
    feed.leave(listener)
    try await Task.sleep(for: .milliseconds(250))
    let asked = cluster.asked
    try await Task.sleep(for: .milliseconds(500))
    #expect(cluster.asked == asked)
  }

  @Test func `a missing job is reported as a problem event`() async {
    let feed = EventHub(cluster)
    let listener = feed.listen(to: [.job(JobID("nope"))], after: 0)
    let event = texts(await listener.next())[0]
    #expect(event.contains("event: problem\n"))
    #expect(event.contains("\"status\":404"))
    feed.leave(listener)
  }
}
