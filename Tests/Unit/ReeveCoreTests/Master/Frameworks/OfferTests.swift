import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: the content and the limits of offers") struct OfferTests {
  var master = MasterStory.withFourNodes()
  let units = [CustomResourceAmount("gpu", 1), CustomResourceAmount("port", 2)]

  private mutating func accept(_ offers: [FrameworkOffer], _ defaults: [SliceDefaults]) {
    var spec = JobSpec.of(defaults.count, id: "f")
    spec.addition = "a"
    let defaults = spec.splitTemplates(by: defaults)
    master.say(.accept(offers.map(\.id), spec, hasRoom: true, defaults: defaults), on: 11)
  }

  @Test
  mutating func `tasks get the unset amounts of their slice, also when a new leader hears the accept again`()
    throws
  {
    master.say(
      .demand([ShapeDemand(key: 1, resources: .cores(2, memory: 1), units: units, count: 5)]),
      on: 11
    )
    let offers = master.offered(on: 11)
    #expect(offers.map(\.rack) == ["r2"] && offers.map(\.count) == [2] && offers.map(\.units) == [units])
    accept(offers, [.gpus, .gpus, .gpus])
    #expect(master.refusal?.code == .tooLarge)
    let defaults: [SliceDefaults] = [[.cpus, .memory, .gpus, .otherUnits], .gpus, .otherUnits]
    accept(offers, defaults)
    #expect(master.fullReply == .success(FrameworkReply(count: 3, usedSlices: [2])))
    let templates = master.core.state.jobs[JobNumber(2)].spec.templates
    #expect(templates.map(\.resources) == [.cores(2, memory: 1), .cores(1), .cores(1)])
    #expect(templates.map(\.placement.units) == [units, [units[0]], [units[1]]])
    #expect(templates[0].memoryLimit == 1 << 30 && master.core.violations() == [])
    master = MasterStory(after: master.entries)
    master.subscribe("f", on: 11)
    accept(offers, defaults)
    #expect(master.fullReply == .success(FrameworkReply(count: 3)) && master.newEntries == [])
  }

  @Test mutating func `offers must agree in the amounts that tasks don't set`() {
    master.say(.demand([1, 2].map { ShapeDemand(key: $0, resources: .cores(Int($0)), count: 1) }), on: 11)
    let offers = master.offered(on: 11)
    accept(offers, [.cpus])
    #expect(master.refusal?.field == "offers")
    accept(offers, [.memory])
    #expect(master.reply == .success(1))
  }

  @Test mutating func `a demand for too many GPUs is refused, unless it may wait`() {
    var demand = ShapeDemand(key: 1, resources: .cores(1), units: [CustomResourceAmount("gpu", 3)], count: 0)
    master.say(.demand([demand]), on: 11)
    #expect(master.refusal?.code == .exceedsLargestNode)
    demand.mayWaitForNodes = true
    master.say(.demand([demand]), on: 11)
    #expect(master.reply == .success(1))
  }

  @Test mutating func `a slice above the limit of its role is refused`() {
    master.order(
      .role(
        RoleChange(name: "external", limit: .amounts(Resources(cpuMillis: 1_000, memory: .max, disk: .max)))
      )
    )
    master.demand(1, of: .cores(2), on: 11)
    #expect(master.refusal?.code == .tooLarge)
  }

  @Test mutating func `a declined node comes again only after all others, which come quickly`() throws {
    master.say(.demand([ShapeDemand(key: 1, resources: .cores(1), count: 1, isPinned: true)]), on: 11)
    var nodes: [String?] = []
    for turn in 0..<8 {
      let granted = master.grantReservation()
      let offer = try #require(granted)
      #expect(offer.attributes.first?.value == offer.node && offer.address == "\(offer.node ?? ""):1")
      nodes.append(offer.node)
      master.say(.decline([offer.id]), on: 11)
      master.time += turn < 4 ? 100 : 200
      master.turn()
    }
    #expect(Set(nodes[..<4]).count == 4 && Set(nodes[4...]).count == 4)
  }

  @Test mutating func `a declined rack comes after the other one, even if it is preferred`() {
    master.say(.demand([ShapeDemand(key: 1, resources: .cores(1), count: 1, racks: ["r2"])]), on: 11)
    #expect(master.offered(on: 11).map(\.rack) == ["r2"])
    master.say(.decline(master.offered(on: 11).map(\.id)), on: 11)
    master.time += 100
    master.turn()
    #expect(master.offered(on: 11).map(\.rack) == ["r1"])
  }

  private mutating func answerQueries(upTo last: UInt64, bytes: Int64, on node: NodeNumber) {
    master.report(on: MasterStory.session(of: node)) {
      $0.data.holders = [InputHolder(query: 1, node: node, bytes: bytes)]
      $0.data.lastAnswered = last
    }
  }

  @Test mutating func `the nodes with most input bytes come first, and others only after the wait`() {
    let demand = ShapeDemand(
      key: 1,
      resources: .cores(4),
      count: 3,
      inputs: ["s:a", "s:b"],
      wait: .seconds(2)
    )
    master.reportNode(2, freeCores: 0)
    master.say(.demand([demand]), on: 11)
    answerQueries(upTo: 1, bytes: 10, on: 2)
    #expect(master.rackCommands.flatMap(\.reservations) == [])
    answerQueries(upTo: 1, bytes: 30, on: 4)
    #expect(master.rackCommands.flatMap(\.reservations).map(\.suggestedNode) == [4])
    master.time += 2_000
    master.reportNode(2)
    #expect(master.rackCommands.flatMap(\.reservations).map(\.suggestedNode) == [2, 1])
  }

  @Test mutating func `files are located on all racks, and a silent rack is an error`() {
    master.say(.locate(["s:a", "b"]), on: 11)
    #expect(
      master.rackCommands.map { $0.data.queries.flatMap(\.names).map(\.description) } == [
        ["s:a", "f:b"], ["s:a", "f:b"],
      ]
    )
    answerQueries(upTo: 2, bytes: 10, on: 3)
    #expect(master.reply == nil)
    answerQueries(upTo: 2, bytes: 10, on: 2)
    let locations = [
      LocatedInput("s:a", bytes: 10, nodes: ["n2", "n3"], racks: ["r1", "r2"]),
      LocatedInput("b", bytes: 0, nodes: [], racks: []),
    ]
    #expect(master.fullReply == .success(FrameworkReply(locations: locations)))
    for _ in 0...16 { master.say(.locate(["b"]), on: 11) }
    #expect(master.refusal?.code == .unavailable)
    master.time += 10_000
    master.turn()
    #expect(master.sent.count == 16 && master.refusal?.code == .unavailable)
  }

  @Test(arguments: [true, false]) mutating func `the slices in open offers are limited`(isPinned: Bool) {
    master.offer(.cores(256))
    let demands = (1...2).map {
      ShapeDemand(key: $0, resources: Resources(cpuMillis: 1), count: 200_000, isPinned: isPinned)
    }
    master.say(.demand(demands), on: 11)
    #expect(master.rackCommands.flatMap(\.reservations).count == (isPinned ? 1_024 : 0))
    #expect(master.offered(on: 11).reduce(0) { $0 + $1.count } == (isPinned ? 0 : 16_384))
    #expect(master.core.violations() == [])
  }

  @Test(arguments: [true, false]) mutating func `a silent framework pauses until it answers, or for 20 s`(
    answers: Bool
  ) {
    master.say(.demand((1...9).map { ShapeDemand(key: $0, resources: .cores(1), count: 16) }), on: 11)
    let offers = master.offered(on: 11).map(\.id)
    master.submit(.of(1))
    master.time += 1_000
    master.turn()
    #expect(master.rescinded(on: 11) == offers && master.offered(on: 11) == [] && master.launches.count == 1)
    for node: NodeNumber in [1, 3] { master.reportNode(node) }
    if answers {
      master.say(.decline(offers), on: 11)
    } else {
      master.time += 20_000
      master.turn()
    }
    #expect(master.offered(on: 11) != [])
  }
}
