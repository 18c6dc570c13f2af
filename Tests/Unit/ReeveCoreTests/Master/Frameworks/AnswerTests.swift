import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: the time to answer, and declines") struct AnswerTests {
  var master = MasterStory.withFourNodes()

  private mutating func wait(milliseconds: Int64) {
    master.time += milliseconds
    master.turn()
  }

  @Test mutating func `a silent framework keeps offers for its time, and pauses 20 times as long`() {
    master.turn(
      .frameworkSubscribed(12, FrameworkInfo(id: "slow", role: "external", answerTime: .seconds(3)))
    )
    master.demand(16, of: .cores(1), on: 12)
    let offers = master.offered(on: 12).map(\.id)
    master.submit(.of(1))
    wait(milliseconds: 2_999)
    #expect(master.rescinded(on: 12) == [])
    wait(milliseconds: 1)
    #expect(master.rescinded(on: 12) == offers)
    for node: NodeNumber in [1, 3] { master.reportNode(node) }
    wait(milliseconds: 59_999)
    #expect(master.offered(on: 12) == [])
    wait(milliseconds: 1)
    #expect(master.offered(on: 12) != [])
  }

  @Test mutating func `late accepts double an undeclared time once per pause`() {
    master.demand(16, of: .cores(1), on: 11)
    let offers = master.offered(on: 11).map(\.id)
    master.submit(.of(1))
    wait(milliseconds: 1_000)
    for offer in offers { master.accept([offer], 1, of: "f", on: 11) }
    wait(milliseconds: 100)
    master.submit(.of(1, id: "second"))
    wait(milliseconds: 1_999)
    #expect(master.rescinded(on: 11) == [])
    wait(milliseconds: 1)
    #expect(master.rescinded(on: 11) != [])
  }

  @Test mutating func `the duration of a decline outlasts an accept for the same demand`() throws {
    master.demand(16, of: .cores(1), on: 11)
    let offers = master.offered(on: 11).map(\.id)
    try #require(offers.count == 2)
    master.say(.decline([offers[0], offers[0]], duration: .seconds(60)), on: 11)
    #expect(master.reply == .success(1))
    master.accept([offers[1]], 1, of: "f", on: 11)
    #expect(master.offered(on: 11) == [])
    wait(milliseconds: 59_999)
    #expect(master.offered(on: 11) == [])
    wait(milliseconds: 1)
    #expect(master.offered(on: 11) != [])
  }
}
