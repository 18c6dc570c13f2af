import ReeveAPI
import ReeveGateway
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Feed of events", .timeLimit(.minutes(1))) struct EventHubTests {
  private let cluster = QuietCluster()

  private func makeFeed() -> EventHub { EventHub(cluster) { _, _, _ in Reeve_Api_V1_WatchTopicsResponse() } }

  private func running(_ events: [EventHub.TopicEvent]) -> [Int?] {
    events.map { if case .cluster(let overview) = $0.content { overview.tasks.running } else { nil } }
  }

  @Test func `slow and new listeners get only the newest state, and share its response`() async {
    let feed = makeFeed()
    let slow = feed.listen(to: [.cluster])
    let quick = feed.listen(to: [.cluster])
    for count in 0...2 {
      cluster.set(running: count)
      #expect(running(await quick.next()) == [count])
    }
    let late = feed.listen(to: [.cluster])
    let events = await slow.next() + late.next()
    #expect(running(events) == [2, 2])
    #expect(events.first?.response === events.last?.response)
    for listener in [slow, quick, late] { feed.leave(listener) }
    #expect(feed.listenerCount == 0)
  }

  @Test func `unchanged states are not sent, and no query is made without listeners`() async throws {
    let feed = makeFeed()
    let listener = feed.listen(to: [.cluster])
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
    let feed = makeFeed()
    let listener = feed.listen(to: [.job(JobID("nope"))])
    #expect(await listener.next().map(\.content) == [.problem(QuietCluster.refusal)])
    feed.leave(listener)
  }
}
