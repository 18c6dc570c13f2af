import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Virtual nodes that go down") struct OutagesTests {
  private static let rule = Outages.Rule(meanUpTime: .seconds(10), repairTime: .seconds(2))

  /// Returns how long each node was up and down during `count` changes. Each change is taken `late` after its
  /// time.
  private func spans(_ count: Int, nodes: Int, seed: UInt64 = 1, late: TimeSpan = .zero)
    -> [(up: [TimeSpan], down: [TimeSpan])]
  {
    let start = Instant(microseconds: 0)
    var outages = Outages(Self.rule, nodes: nodes, seed: seed, at: start)
    var since = [Instant](repeating: start, count: nodes)
    var spans = [(up: [TimeSpan], down: [TimeSpan])](repeating: ([], []), count: nodes)
    for _ in 0..<count {
      guard let due = outages.nextDeadline, let index = outages.takeNext(at: due + late) else { return [] }
      if outages.isDown(index) {
        spans[index].up.append(due - since[index])
      } else {
        spans[index].down.append(due - since[index])
      }
      since[index] = due + late
    }
    return spans
  }

  @Test func `nodes are up for the given mean time, and down for the repair time`() {
    let spans = spans(40_000, nodes: 100)
    let up = spans.flatMap(\.up).map(\.seconds)
    let meanUptime: Double = up.reduce(0, +) / Double(up.count)
    #expect(abs(meanUptime - 10) < 0.4)
    #expect(abs(Double(up.count { $0 > 10 }) / Double(up.count) - 0.3679) < 0.02)
    #expect(spans.flatMap(\.down).allSatisfy { $0 == .seconds(2) })
  }

  @Test func `each node has its own times, which depend only on the seed`() {
    let (spans, late) = (spans(200, nodes: 3), spans(200, nodes: 3, late: .seconds(1)))
    for index in 0..<3 {
      #expect(spans[index].up.count > 10 && spans[index].up.prefix(10) == late[index].up.prefix(10))
    }
    #expect(spans[0].up.first != spans[1].up.first)
    #expect(spans[0].up.first != self.spans(200, nodes: 3, seed: 2)[0].up.first)
  }

  @Test func `no node goes down before its time`() throws {
    var outages = Outages(Self.rule, nodes: 5, at: Instant(microseconds: 0))
    let due = try #require(outages.nextDeadline)
    #expect(outages.takeNext(at: Instant(microseconds: due.microseconds - 1)) == nil)
    #expect((0..<5).allSatisfy { !outages.isDown($0) })
  }

  @Test func `a node that was down has lost its tasks and returns as a new incarnation`() throws {
    let agent = AgentCore(
      name: "n",
      address: "a:1",
      incarnation: 5,
      total: .cores(4),
      settings: .ofStories,
      at: .ms(0)
    )
    let outages = Outages(Self.rule, nodes: 1, at: Now.ms(0).boot)
    let down = try #require(outages.nextDeadline)
    var story = Story(AgentFleet([agent], outages: outages))
    func after(_ time: TimeSpan) -> Now { Now(boot: down + time, wall: .ms(0)) }
    story.at(0, .init(0, .placed(1)), .init(0, .rackConnected(1)), .init(0, .rackWelcomed(1, 3)))
    story.at(0, .init(0, .rackOrdered(1, .launch(.of([2, 1], as: 1, carrying: [oneCore])))))
    story.at(0, .init(0, .started(1, .ms(0))), .init(0, .started(2, .ms(0))))

    #expect(story.turn(after(.zero), []) == [.goDown(0, running: [1, 2])])
    // The node ignores events that arrive while it is down.
    story.turn(
      after(.seconds(1)),
      [.init(0, .ended(AttemptID(1).end(on: 1))), .init(0, .rackDisconnected(1))]
    )
    #expect(story.effects.isEmpty)
    #expect(story.turn(after(.seconds(2)), []) == [.comeUp(0)])

    story.turn(after(.seconds(2)), [.init(0, .placed(1)), .init(0, .rackConnected(2))])
    guard case .agent(0, .state(2, let registration))? = story.effects.first else {
      Issue.record("it does not state itself: \(story.effects)")
      return
    }
    #expect(registration.incarnation != 5 && registration.name == "n" && registration.total == .cores(4))
    #expect(registration.running.isEmpty && registration.ends.isEmpty && registration.obeyed == 3)
  }
}
