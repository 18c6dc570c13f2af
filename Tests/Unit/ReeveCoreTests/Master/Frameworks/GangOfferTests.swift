import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Frameworks: offers of several nodes") struct GangOfferTests {
  private var master = MasterStory.withFourNodes()

  private mutating func demand(nodes: Int, sameRack: Bool = false) -> [OfferID] {
    var demand = ShapeDemand(key: 1, resources: .cores(4), count: 1)
    demand.nodes = nodes
    demand.sameRack = sameRack
    master.say(.demand([demand]), on: 11)
    return master.offered(on: 11).map(\.id)
  }

  @Test mutating func `one task takes all nodes of the offer`() {
    let offers = demand(nodes: 3)
    #expect(master.offered(on: 11).map(\.nodes) == [["n3", "n4", "n1"]])
    #expect(master.rackCommands.compactMap(\.closedNodes) == [[1], [3, 4]])
    master.accept(offers, 2, of: "f", on: 11)
    #expect(master.refusal?.message == "an offer of 3 nodes is for exactly one task")
    master.accept(offers, 1, of: "f", on: 11)
    #expect(master.core.state.gangs[TaskNumber(1)]?.nodes == [3, 4, 1])
    #expect(master.rackCommands.compactMap(\.closedNodes) == [[], []])
    master.accept(offers, 1, of: "f", on: 11)
    #expect(master.reply == .success(1) && master.launches.count == 3)
  }

  @Test(arguments: [true, false]) mutating func `the loss of any node rescinds the offer`(isDrain: Bool) {
    let offers = demand(nodes: 3)
    if isDrain { master.order(.drain(["n1"], within: nil)) } else { master.turn(.rackDisconnected(1)) }
    #expect(offers.count == 1 && master.rescinded(on: 11) == offers)
  }

  @Test mutating func `a gang can't use a slice on one node`() {
    var spec = JobSpec.of(1, id: "f")
    spec.templates[0].nodes = 2
    spec.addition = "a"
    master.say(.accept(demand(nodes: 1), spec, hasRoom: true), on: 11)
    #expect(master.refusal?.field == "tasks[0].nodes")
  }

  @Test mutating func `an accept rejects an option without an effect`() {
    var spec = JobSpec.of(1, id: "f")
    spec.templates[0].sameRack = true
    spec.addition = "a"
    master.say(.accept(demand(nodes: 1), spec, hasRoom: true), on: 11)
    #expect(master.refusal?.field == "tasks[0].sameRack")
  }

  @Test mutating func `more nodes than the cluster or a rack has are rejected`() {
    _ = demand(nodes: 5)
    #expect(master.refusal?.message == "the task needs 5 nodes, but the cluster has only 4 suitable nodes")
    _ = demand(nodes: 3, sameRack: true)
    #expect(master.refusal?.hint == "leave out --same-rack")
  }
}
