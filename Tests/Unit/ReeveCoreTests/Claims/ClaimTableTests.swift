import ReeveCore
import ReeveModel
import Testing

@Suite("Claims: a task may start if it delays no claim of a better rank") struct ClaimTableTests {
  private var node = ClaimedNode(cpus: 8)
  private let large = Applicant.task(.cpus(7))

  @Test mutating func `a task ends before the claim starts, or fits beside it`() {
    node.run(.cpus(4), until: 100)
    node.wait(large)
    #expect(node.admits(.task(.cpus(1), queue: 1, limit: 100)) == 4)
    #expect(node.admits(.task(.cpus(1), queue: 1, limit: 101)) == 1)
    #expect(node.admits(.task(.cpus(2), queue: 1)) == 0)
  }

  @Test mutating func `no limit is short enough behind an attempt without one`() {
    node.run(.cpus(4))
    node.wait(large)
    #expect(node.admits(.task(.cpus(2), queue: 1, limit: 1)) == 0)
  }

  @Test mutating func `only a better rank in the same role passes a claim`() {
    node.run(.cpus(4), until: 100)
    node.wait(large)
    #expect(node.admits(.task(.cpus(2), queue: 1, rank: -1)) == 2)
    #expect(node.admits(.task(.cpus(2), queue: 1, rank: -1, role: 1)) == 0)
  }

  @Test mutating func `the older of two claims starts first, and the other one after it`() {
    let second = Applicant.task(.cpus(8), queue: 1)
    node.wait(.task(.cpus(7), limit: 50))
    node.wait(second)
    #expect(node.admits(large) == 1)
    #expect(node.admits(second) == 0)
    #expect(node.admits(.task(.cpus(1), queue: 2, limit: 50)) == 1)
    #expect(node.admits(.task(.cpus(1), queue: 2, limit: 51)) == 0)
    node.table.use(on: 0, by: large.key, count: 1)
    #expect(node.admits(second) == 1)
  }

  @Test mutating func `a task displaces the claims that it outranks, also after a change of its rank`() {
    node.wait(large)
    node.wait(.task(.cpus(8), queue: 1))
    #expect(node.table.nodes(of: large.key) == [0])
    node.table.setRank(of: .task(.cpus(8), queue: 1, rank: -1), start: nil)
    #expect(node.table.nodes(of: large.key) == [])
    let urgent = Applicant.task(.cpus(8), queue: 2, rank: -2)
    node.wait(urgent)
    #expect(node.table.nodes(of: Applicant.task(.cpus(8), queue: 1).key) == [])
    #expect(node.admits(urgent) == 1)
  }

  @Test mutating func `further claims of a request bind nobody before its turn`() {
    node.wait(large)
    node.table.setRank(of: large, start: nil, firmCount: 0)
    #expect(node.admits(.task(.cpus(2), queue: 1)) == 4)
    node.table.setRank(of: large, start: nil)
    #expect(node.admits(.task(.cpus(2), queue: 1)) == 0)
  }

  @Test mutating func `a task keeps its place in line before its turn`() {
    node.wait(large)
    node.wait(.task(.cpus(8), queue: 1))
    node.table.setRank(of: large, start: nil, firmCount: 0)
    #expect(node.admits(large) == 1)
  }

  @Test mutating func `room that was offered before the end of its attempt leaves nothing beside a claim`() {
    let ended = NodeOccupant(needs: .cpus(8), since: .second(0), latestEnd: .second(10))
    var claim = Claim(by: GangRule.self, on: 0, for: Applicant.task(.cpus(8)))
    claim.start = .second(100)
    node.table.add(claim)
    node.table.update(0, from: NodeTimeline(of: node.rooms[0], with: [ended], at: .second(0)), revision: 0)
    let counts = [100, 101].map { limit in
      node.table.admission(of: .task(.cpus(1), queue: 1, limit: limit), on: 0, at: .second(0)).count
    }
    #expect(counts == [.max, 0])
  }

  @Test mutating func `room that was offered before the end of its attempt counts once`() {
    let ended = NodeOccupant(needs: .cpus(8), since: .second(0), latestEnd: .second(1))
    node.run(.cpus(8), until: 100)
    let timeline = NodeTimeline(of: node.rooms[0], with: node.occupants + [ended], at: .second(0))
    #expect(timeline.start(of: large.needs, waitingSince: .second(0)).time == .second(100))
  }

  @Test mutating func `the patience of a task grows for attempts that start during its wait`() {
    node.run(.cpus(4), since: -10, endlessFrom: 50)
    #expect(node.timeline.start(of: large.needs, waitingSince: .second(0)).endlessFrom == .second(50))
    #expect(node.timeline.start(of: large.needs, waitingSince: .second(-510)).endlessFrom == .second(490))
  }
}
